// SPDX-License-Identifier: MIT
//
// The map of a cluster with sites: one box for each site, with its members in rows. Coordinates would scatter a site over the plane, since
// round trips inside a region differ little. The worst site comes first, and then the nearest.

import { milliseconds } from "./draw.js";

const GAP = 10, HEAD = 40, CELL_MOST = 44, NAMED_WIDTH = 110, NAMED_HEIGHT = 26;

export const hasSites = (members) => new Set(members.map((m) => m.site).filter(Boolean)).size > 1;

function describe([name, points]) {
  const alive = points.filter((p) => p.m.status === "alive").length, isOwn = points.some((p) => p.m.self);
  const trips = points.map((p) => p.m.rtt_ms).filter((ms) => ms !== undefined).toSorted((a, b) => a - b), rtt = trips[Math.floor(trips.length / 2)];
  return { name: name || "no site", points: points.toSorted((a, b) => a.m.name.localeCompare(b.m.name, "en", { numeric: true })),
    status: alive === points.length ? "alive" : alive === 0 ? "failed" : "suspect", distance: isOwn ? 0 : rtt ?? Number.MAX_VALUE,
    note: [`${alive} of ${points.length} alive`, isOwn ? "here" : milliseconds(rtt)].filter(Boolean).join(" · ") };
}

// Members get room for their names if all fit so.
function fill({ points, x, y, width, height }) {
  const [wide, high] = [width - GAP, Math.max(height - HEAD - GAP / 2, 1)], named = Math.floor(wide / NAMED_WIDTH);
  const isNamed = named > 0 && Math.ceil(points.length / named) * NAMED_HEIGHT <= high;
  const columns = isNamed ? named : Math.ceil(Math.sqrt(points.length * wide / high)), rows = Math.ceil(points.length / columns);
  const [across, down] = [wide / columns, Math.min(high / rows, CELL_MOST)];
  for (const [i, p] of points.entries()) {
    p.x = x + GAP / 2 + (i % columns) * across + Math.min(across / 2, 14);
    p.y = y + HEAD + (Math.floor(i / columns) + 0.5) * down;
  }
}

// Gives each point its x and y inside the frame, and returns the boxes.
export function layOutSites(points, frame) {
  const rank = (site) => ["failed", "suspect", "alive"].indexOf(site.status);
  const sites = [...Map.groupBy(points, (p) => p.m.site ?? "")].map(describe)
    .toSorted((a, b) => rank(a) - rank(b) || Math.round(a.distance / 5) - Math.round(b.distance / 5) || a.name.localeCompare(b.name));
  const columns = Math.min(sites.length, Math.max(1, Math.round(Math.sqrt(sites.length * frame.width / frame.height / 1.3))));
  const [width, height] = [(frame.width - GAP) / columns, (frame.height - GAP) / Math.ceil(sites.length / columns)];
  for (const [i, site] of sites.entries()) {
    Object.assign(site, { x: frame.x + GAP + (i % columns) * width, y: frame.y + GAP + Math.floor(i / columns) * height, width: Math.max(width - GAP, GAP + 1), height: Math.max(height - GAP, 1) });
    fill(site);
  }
  return sites;
}

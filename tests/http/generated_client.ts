// SPDX-License-Identifier: MIT
//
// Calls the operations through the client in ./client, which generated_client.py makes from an agent's openapi.json. The compiler checks the
// requests against that description, and the client checks each answer.
import { client } from "./client/client.gen.js";
import * as api from "./client/sdk.gen.js";

declare const process: { argv: string[]; exit(code: number): never };

function expect(got: unknown, wanted: unknown) {
    if (JSON.stringify(got) !== JSON.stringify(wanted)) throw new Error(`got ${JSON.stringify(got)} instead of ${JSON.stringify(wanted)}`);
}

// The client connects when its stream is first read. The agent then sends an id, which tells us that it is listening.
async function open<Data>(follow: (options: object) => Promise<{ stream: AsyncGenerator<Data> }>) {
    const { promise: isOpen, resolve, reject } = Promise.withResolvers();
    const { stream } = await follow({ onSseEvent: resolve, onSseError: reject, sseMaxRetryAttempts: 1 });
    const first = stream.next().then(({ value }) => value as Data);
    await isOpen;
    return { first };
}

client.setConfig({ baseUrl: process.argv[2], auth: "app", throwOnError: true });
const bytes = new Blob([new Uint8Array([0, 255, 10])]);
const inBase64 = "AP8K";

const events = await open((options) => api.followEvents({ path: { name: "deploy/eu west" }, ...options }));
await api.fireEvent({ path: { name: "deploy/eu west" }, query: { coalesce: false }, body: bytes });
const event = await events.first;
expect("payload" in event && [event.name, event.payload], ["deploy/eu west", inBase64]);

await api.setTag({ path: { key: "role" }, body: "cache" });
const queries = await open((options) => api.followQueries({ path: { name: "load" }, ...options }));
const filters = { node: ["n1", "n2"], tag: ["role=^cache$"] };
const asked = api.ask({ path: { name: "load" }, query: { ...filters, timeout: "1m", limit: 1, acks: true }, body: bytes });
const query = await queries.first;
expect([query.from, query.payload], ["n1", inBase64]);
await api.respond({ path: { name: "load" }, query: { id: query.id }, body: bytes });
expect((await asked).data, { answers: [{ from: "n1", payload: inBase64 }], acks: ["n1"], too_large: [], ended: "limit" });

const byTag = { path: { key: "backup" }, query: { tag: "role", value: "cache", count: 2, site_tag: "zone" } };
expect((await api.owners(byTag)).data, { owners: ["n1"], self: "n1" });
await api.deleteTag({ path: { key: "role" } });
expect((await api.owners(byTag)).data?.owners, []);

await api.register({ body: { name: "worker", id: "worker-1", port: 80, checks: [{ name: "alive", ttl: "1m" }] } });
const health = { path: { id: "worker-1" }, query: { state: "passing", check: "alive" }, body: "fine" } as const;
await api.report(health);
await api.deregister({ path: { id: "worker-1" } });
const refusal = await api.report({ ...health, throwOnError: false });
expect([refusal.response?.status, refusal.error?.error.endsWith("register it again")], [404, true]);

await api.addToCounter({ path: { name: "hits" }, query: { ttl: "1m" }, body: 5 });
expect(Number((await api.readCounter({ path: { name: "hits" } })).data?.total), 5);
await api.setGauge({ path: { name: "load" }, query: { ttl: "1m" }, body: -3 });
expect(Number((await api.readGauge({ path: { name: "load" }, query: { partial: true } })).data?.least), -3);
expect(Number((await api.deleteGauge({ path: { name: "load" } })).data?.shares), 0);

process.exit(0); // the streams are still open

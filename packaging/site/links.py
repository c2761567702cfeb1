# SPDX-License-Identifier: MIT
"""Checks a built site: each link leads to a file and to its anchor, and no page loads anything from another host."""

from __future__ import annotations

import os
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit


class Page(HTMLParser):
    def __init__(self, file: Path) -> None:
        super().__init__()
        self.anchors = {""}
        self.addresses: set[tuple[str, str]] = set()  # each with its tag
        self.feed(file.read_text(encoding="utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if value and name == "id":
                self.anchors.add(value)
            elif value and name in ("href", "src"):
                self.addresses.add((tag, value))


def fault_of(file: Path, tag: str, address: str, pages: dict[Path, Page]) -> str | None:
    parts = urlsplit(address)
    if parts.netloc:
        return None if tag == "a" else f"loads {address} from another host"
    if parts.scheme:
        return None

    target = Path(os.path.normpath(file.parent / unquote(parts.path))) if parts.path else file
    if not target.exists():
        return f"links to {address}, which does not exist"
    if target in pages and unquote(parts.fragment) not in pages[target].anchors:
        return f"links to {address}, but there is no such heading"
    return None


def faults(site: Path) -> list[str]:
    pages = {file: Page(file) for file in sorted(site.rglob("*.html"))}
    found = [(file, fault_of(file, tag, address, pages)) for file, page in pages.items() for tag, address in sorted(page.addresses)]
    return [f"{file.relative_to(site)} {fault}" for file, fault in found if fault]

# SPDX-License-Identifier: MIT
"""Derives the site's navigation from doc/README.md, so that the manual has one table of contents.

The links above its first heading are the section "Start". A bold row of a table begins a section. Under a heading without bold rows, each
row is a group in the heading's section. The pages outside doc/ come last.
"""

from __future__ import annotations

import os
import re
import sys
from itertools import groupby
from pathlib import Path
from typing import Union

from pages import CONTENTS

# As MkDocs takes it: a page, or a title with a page or further entries.
Entry = Union[str, dict[str, Union[str, list["Entry"]]]]


def capitalised(words: str) -> str:
    return words[0].upper() + words[1:]


def take_links(line: str, unlisted: set[Path]) -> list[Entry]:
    """A page stands only where it is named first."""
    entries: list[Entry] = []
    for link in re.findall(r"\]\(([^)#]+\.md)", line):
        page = Path(os.path.normpath(CONTENTS.parent / link))
        if page in unlisted:
            unlisted.remove(page)
            entries.append(str(page))
    return entries


def read_contents(text: str, unlisted: set[Path]) -> dict[str, list[Entry]]:
    sections: dict[str, list[Entry]] = {}
    title, has_groups = "Start", False
    for line in text.splitlines():
        heading = re.match(r"## (.*)|\| \*\*(.*?)\*\*", line)
        if heading:
            title, has_groups = heading[1] or heading[2], heading[1] is not None

        entries = take_links(line, unlisted)
        if has_groups and line.startswith("|") and len(entries) > 1:
            entries = [{capitalised(line.split("|")[1].strip()): entries}]
        if entries:
            sections.setdefault(title, []).extend(entries)
    return sections


def by_folder(pages: list[Path]) -> list[Entry]:
    entries: list[Entry] = []
    for folder, inside in groupby(pages, lambda page: page.parent):
        group: list[Entry] = [str(page) for page in inside]
        entries += [{capitalised(folder.name): group}] if folder.name and len(group) > 1 else group
    return entries


def navigation(texts: dict[Path, str], root: Path) -> list[Entry]:
    unlisted = set(texts) - {CONTENTS, Path("README.md")}
    sections = read_contents(texts[CONTENTS], unlisted)

    written = sorted((page for page in unlisted if (root / page).is_file()), key=lambda page: (page.parent, page.name != "README.md", page))
    forgotten = [str(page) for page in written if page.is_relative_to(CONTENTS.parent)]
    if forgotten:
        sys.exit(f"package: {CONTENTS} must list {', '.join(forgotten)}, because the site's navigation comes from it")

    sections["Project"] = by_folder(written)
    return [{title: entries} for title, entries in sections.items() if entries]

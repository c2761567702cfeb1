# SPDX-License-Identifier: MIT
"""Collects the site's pages: README.md, doc/, and every file of the source that their links lead to.

A page keeps its place in the tree, so its relative links stay right. A linked file that is no page or picture gets a page that shows it,
and a linked folder one that lists it.
"""

from __future__ import annotations

import html
import os
import re
import subprocess
import sys
from pathlib import Path

CONTENTS = Path("doc/README.md")
PICTURES = {".png", ".svg"}
CODE = r"^ *(?P<fence>`{3,})(?s:.*?)^ *(?P=fence)|`[^`\n]*`"
LINK = re.compile(rf"{CODE}|(?<=\]\()(?![a-z]+:)(?P<target>[^)#\s]+)", re.MULTILINE)


def man_page(source: Path) -> str:
    """Its headings become Markdown, so that they get anchors and show up in the search."""
    roff = subprocess.check_output(["scdoc"], input=source.read_bytes())
    text = subprocess.check_output(["mandoc", "-T", "html", "-O", "fragment"], input=roff).decode()

    parts = ["# Commands\n\nThis is the text of `man hearsay`."]
    for level, heading, body in re.findall(r"<h([12]) .*?><a .*?>(.*?)</a></h\1>(.*?)</?section", text, re.DOTALL):
        words = " ".join(html.unescape(re.sub("<.*?>", "", heading)).split())
        if level == "1":
            parts.append(f"## {words.capitalize().replace(' dns', ' DNS')}")
        else:
            command = re.match(r"hearsay [a-z-]+", words)
            parts.append(f"### {command[0]}\n\n`{words}`" if command else f"### {words}")
        parts.append(f'<div class="man">{body}</div>')
    return "\n\n".join(parts)


def markdown_of(source: Path) -> str:
    if source.is_dir():
        names = sorted(file.name for file in source.iterdir() if not file.name.startswith((".", "__pycache__")))
        return f"# {source.name}/\n\n" + "".join(f"- [`{name}`]({name})\n" for name in names)
    if source.suffix == ".scd":
        return man_page(source)

    text = source.read_text(encoding="utf-8", errors="replace")
    if source.suffix == ".md":
        return from_github(text)
    return f"# {source.name}\n\n`````{source.suffix[1:]}\n{text}\n`````\n"


def stricter_line(line: str, before: str) -> str:
    if line.startswith("|"):
        return re.sub(r"`[^`]*`", lambda code: code[0].replace(r"\|", "|"), line)

    follows_paragraph = before != "" and not re.match(r"[- ]|\d+\. ", before)
    if line.startswith("- ") and follows_paragraph:
        return f"\n{line}"
    return re.sub(r"^ {2,3}- ", "    - ", line)


def from_github(text: str) -> str:
    """Unlike GitHub, MkDocs needs an empty line before a list, four spaces before a nested item, and plain bars in a table's code."""
    lines, before, is_code = [], "", False
    for line in text.split("\n"):
        is_code ^= line.lstrip().startswith("```")
        lines.append(line if is_code else stricter_line(line, before))
        before = line
    return "\n".join(lines)


def page_of(source: Path) -> Path:
    if source.is_dir():
        return source / "README.md"
    return source if source.suffix in {".md", *PICTURES} else source.with_name(f"{source.name}.md")


class Pages:
    """The content of the site's files, by their paths below the root."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.texts: dict[Path, str] = {}
        self.pictures: set[Path] = set()

    def add(self, source: Path) -> Path:
        """Adds a file and all that it links to. Returns its page."""
        page = page_of(source)
        path = page.relative_to(self.root)
        if page.suffix in PICTURES:
            self.pictures.add(path)
        elif path not in self.texts:
            self.texts[path] = ""  # pages may link in a circle
            text = markdown_of(page if page.exists() else source)
            if path == CONTENTS:
                text = text.replace("`man hearsay`", "[commands](hearsay.1.scd)")
            self.texts[path] = LINK.sub(lambda found: self.follow(page, found["target"]) if found["target"] else found[0], text)
        return page

    def follow(self, page: Path, link: str) -> str:
        target = Path(os.path.normpath(page.parent / link))
        if not target.exists() or not target.is_relative_to(self.root):
            sys.exit(f"package: {page.relative_to(self.root)} links to {link}, which is no file of the source")
        return os.path.relpath(self.add(target), page.parent)

# SPDX-License-Identifier: MIT
"""Builds the manual and the playground as a static site, with MkDocs: build.py BUILD SITE. ./dev package calls it.

README.md is the first page. BUILD is the folder for the playground's objects. A broken link ends the build, and leaves SITE as it was.
"""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(1, str(HERE.parent))
import links
import playground
from navigation import Entry, navigation
from pages import CONTENTS, Pages

ROOT = HERE.parents[1]
HOME = Path("README.md")
BUTTONS = f"[Try it in your browser](play.html){{.md-button .md-button--primary}} [Read the manual]({CONTENTS}){{.md-button}}"
THEORY = Path("doc/gossip.md")
SCENES = {"Why gossip": "why", "Push, pull": "rumour", "Convergence": "why", "SWIM": "failure", "Anti-entropy": "split"}


def with_scenes(text: str) -> str:
    """Links each mechanism to its scene. Only the site has the playground beside the manual."""
    for heading, scene in SCENES.items():
        link = f"[Watch it in the playground](../play.html?{scene}){{.md-button}}"
        text, count = re.subn(rf"^## {heading}.*", rf"\g<0>\n\n{link}", text, flags=re.MULTILINE)
        if count == 0:
            sys.exit(f"package: no heading of {THEORY} begins with '{heading}'; correct SCENES in packaging/site/build.py")
    return text


def collect(root: Path) -> Pages:
    pages = Pages(root)
    for source in (root / HOME, *sorted((root / CONTENTS.parent).rglob("*.md"))):
        pages.add(source)

    title, introduction, rest = pages.texts[HOME].split("\n\n", 2)
    pages.texts[HOME] = "\n\n".join((title, introduction, BUTTONS, rest))
    if THEORY in pages.texts:
        pages.texts[THEORY] = with_scenes(pages.texts[THEORY])
    return pages


def write_sources(pages: Pages, play: str, folder: Path) -> None:
    files = {path: text.encode() for path, text in pages.texts.items()}
    files |= {path: (pages.root / path).read_bytes() for path in pages.pictures}
    files |= {Path(file.name): file.read_bytes() for file in (playground.ICON, HERE / "style.css")}
    files[Path("play.html")] = play.encode()

    for path, content in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(content)


def write_settings(pages: Pages, file: Path) -> None:
    entries: list[Entry] = [{"Overview": str(HOME)}, {"Playground": "play.html"}, {"All pages": str(CONTENTS)}]
    if playground.REPOSITORY:
        entries.append({"Source": playground.REPOSITORY})
    entries += navigation(pages.texts, pages.root)

    footer = f"hearsay {playground.VERSION}, under the MIT licence"
    file.write_text(json.dumps({"INHERIT": str(HERE / "mkdocs.yml"), "copyright": footer, "nav": entries}))  # JSON is YAML


def build(root: Path, play: str, site: Path) -> None:
    """Builds the pages below root, and play as the playground."""
    pages = collect(root)
    with tempfile.TemporaryDirectory() as folder:
        work = Path(folder)
        write_sources(pages, play, work / "docs")
        write_settings(pages, work / "mkdocs.yml")

        done = subprocess.run(["mkdocs", "build", "--strict"], cwd=work, stderr=subprocess.PIPE, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"{done.stderr}package: MkDocs has failed")

        (work / "site/404.html").unlink()  # its links would work only at the top of a host
        faults = links.faults(work / "site")
        if faults:
            sys.exit("\n".join(f"package: {fault}" for fault in faults))

        shutil.rmtree(site, ignore_errors=True)
        shutil.copytree(work / "site", site, ignore=shutil.ignore_patterns("*.map", "sitemap.xml*"))


if __name__ == "__main__":
    build(ROOT, playground.page(Path(sys.argv[1]), manual="index.html"), Path(sys.argv[2]))
    print(Path(sys.argv[2]) / "index.html")

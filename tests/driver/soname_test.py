#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# A compiled program depends on each public type and signature, so they must not change under a released soname. soname.txt has a checksum
# of each, and soname_test.py --write renews it. Comments, layout, the names of parameters and the choice of header do not count.
import os
import re
import shlex
import subprocess
import sys
import tempfile
import zlib
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RECORD = Path(__file__).with_name("soname.txt")


def preprocessed_headers() -> str:
    """Without the system's headers and the compiler's macros, the result is the same on all machines."""
    with tempfile.TemporaryDirectory() as folder:
        copies = Path(folder, "hearsay")
        copies.mkdir()
        for header in (ROOT / "include/hearsay").glob("*.h"):
            (copies / header.name).write_text(re.sub(r"# *include <(?!hearsay/).*?>", "", header.read_text("utf-8")), "utf-8")

        includes = "".join(f"#include <hearsay/{copy.name}>\n" for copy in sorted(copies.iterdir()))
        compiler = shlex.split(os.environ.get("CC", "cc"))
        return subprocess.check_output([*compiler, "-E", "-P", "-undef", "-nostdinc", "-I", folder, "-"], input=includes, text=True)


def declarations(source: str) -> Iterator[str]:
    tokens: list[str] = []
    depth = 0
    for token in re.findall(r"\w+|\S", source):
        tokens.append(token)
        depth += (token == "{") - (token == "}")
        if token == ";" and depth == 0:
            yield " ".join(tokens).replace(", }", "}")
            tokens = []


def without_parameter_names(declaration: str) -> str:
    name = r"(?<=[\w*])(?<!struct)(?<!enum)(?<!const) [a-z]\w*(?= [,)[])"
    return re.sub(r"\( (?!\*)[^;{}]*\)", lambda parameters: re.sub(name, "", parameters[0]), declaration)


def name_of(declaration: str) -> str:
    """A tag, or else the declared word. An enum without a tag goes by its first constant."""
    found = re.match(r"(?:typedef )?(\w+ \w+) \{|(\w+ \w+ ;)|enum \{ (\w+)", declaration)
    found = found or re.search(r"(\w+) (?:\) \(|\( (?!\*)|;)", declaration)
    assert found, declaration
    return next(filter(None, found.groups()))


def present_record() -> dict[str, str]:
    soname = re.findall(r"soversion : '(\d+)'", (ROOT / "src/driver/meson.build").read_text())[0]
    named = ((name_of(each), without_parameter_names(each)) for each in declarations(preprocessed_headers()))
    checksums = {name: f"{zlib.crc32(text.encode()):08x}" for name, text in named if not name.endswith(";")}  # skips `struct NAME;`
    return {"soname": f"libhearsay.so.{soname}", **dict(sorted(checksums.items()))}


def main() -> None:
    present = present_record()
    if sys.argv[1:] == ["--write"]:
        RECORD.write_text("".join(f"{name}: {value}\n" for name, value in present.items()))
        return

    recorded = dict(line.split(": ") for line in RECORD.read_text().splitlines())
    changed = [name for name in recorded if present.get(name) != recorded[name]]
    renewal = f"`{Path(__file__).resolve().relative_to(ROOT)} --write`"
    if changed and "soname" not in changed:
        sys.exit(f"These public declarations have changed or gone: {', '.join(changed)}.\n"
                 f"Raise the soname if {present['soname']} has been released (internals/extending.md). Then run {renewal}.")
    if present != recorded:
        sys.exit(f"The soname or a declaration is new. Run {renewal}.")


main()

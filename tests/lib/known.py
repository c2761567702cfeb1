# SPDX-License-Identifier: MIT
#
# Reads a list of known limitations, such as tests/disk_errors/known.txt. Each has its cause as a comment, a name in brackets, and regular
# expressions for "LABEL: FINDING". An empty line ends it.
import re
from pathlib import Path
from typing import Optional


class Limitations:
    def __init__(self, file: Path) -> None:
        self.entries: list[tuple[str, str]] = re.findall(r"^\[(.*)\]\n((?:.+\n)+)", re.sub("(?m)^#.*\n", "", file.read_text()), re.M)

    def name_of(self, finding: str) -> Optional[str]:
        return next((name for name, patterns in self.entries if any(re.search(pattern, finding) for pattern in patterns.splitlines())), None)

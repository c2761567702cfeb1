# SPDX-License-Identifier: MIT
#
# Breaks the network that own_host.enter has given a test. Packets vanish as they arrive, so their sender sees no error.
import subprocess
from collections.abc import Iterable

FIREWALL = "nft list tables"  # for own_host.enter


def drop(*rules: str) -> None:
    chain = "add table ip broken; add chain ip broken in { type filter hook input priority 0; }"
    subprocess.run(["nft", chain + "".join(f"; add rule ip broken in {rule} drop" for rule in rules)], check=True)


def separate(these: Iterable[str], those: Iterable[str]) -> None:
    """Cuts both directions, since members get around a cut in one."""
    near, far = ", ".join(these), ", ".join(those)
    drop(f"ip saddr {{ {near} }} ip daddr {{ {far} }}", f"ip saddr {{ {far} }} ip daddr {{ {near} }}")


def mend() -> None:
    subprocess.run(["nft", "add table ip broken; delete table ip broken"], check=True)

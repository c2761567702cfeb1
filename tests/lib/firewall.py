# SPDX-License-Identifier: MIT
#
# Breaks the network that own_host.enter has given a test. Packets vanish as they arrive, so their sender sees no error.
import subprocess
from collections.abc import Iterable, Sequence

FIREWALL = "nft list tables"  # for own_host.enter
BROKEN = "inet broken"  # a fault that ends at another time needs a table of its own


def add_rules(hook: str, *rules: str, kind: str = "filter", table: str = BROKEN, inside: Sequence[str] = ()) -> None:
    """`inside` is the command that enters another namespace."""
    chain = f"{table} {kind}_{hook}"
    commands = [f"add table {table}", f"add chain {chain} {{ type {kind} hook {hook} priority 0; }}", *(f"add rule {chain} {rule}" for rule in rules)]
    subprocess.run([*inside, "nft", "; ".join(commands)], check=True)


def drop(*rules: str, table: str = BROKEN, inside: Sequence[str] = ()) -> None:
    add_rules("input", *(f"{rule} drop" for rule in rules), table=table, inside=inside)


def separate(these: Iterable[str], those: Iterable[str], table: str = BROKEN) -> None:
    """Cuts both directions, since members get around a cut in one."""
    near, far = ", ".join(these), ", ".join(those)
    drop(f"ip saddr {{ {near} }} ip daddr {{ {far} }}", f"ip saddr {{ {far} }} ip daddr {{ {near} }}", table=table)


def mend(table: str = BROKEN, inside: Sequence[str] = ()) -> None:
    subprocess.run([*inside, "nft", f"add table {table}; delete table {table}"], check=True)

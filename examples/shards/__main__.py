# SPDX-License-Identifier: MIT
"""A store with a ring of shards, three replicas of each, and quorum reads and writes. doc/repair.md explains it."""

from __future__ import annotations

import argparse
import asyncio
import functools
import json
import pathlib
import socket
import sqlite3
import sys

import hearsay
from layout import Layout, Message, Refused
from moves import Operator
from server import CLIENT_PORT, serve

COMMANDS = {
    "serve": ("name host seeds*", "run a node, with its rows in NAME.db"),
    "create": ("names+", "give the shards to the first nodes"),
    "put": ("key value", "write a row"),
    "get": ("key", "read a row"),
    "delete": ("key", "delete a row"),
    "status": ("", "list the nodes"),
    "add": ("names+", "move shards to further nodes"),
    "remove": ("names+", "move all shards off these nodes, which must run"),
    "replace": ("lost names*", "restore the shards of a lost node on the others, and on these new ones"),
    "resume": ("", "finish a move whose command was interrupted"),
}


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="shards", description=__doc__)
    parser.add_argument("--node", default="127.0.0.1", help="the host of the node to ask (default 127.0.0.1)")
    parser.add_argument("--layout", default="layout.json", type=pathlib.Path, help="the operator's file (default layout.json)")
    commands = parser.add_subparsers(dest="command", required=True)
    for name, (arguments, text) in COMMANDS.items():
        command = commands.add_parser(name, help=text, description=text)
        for argument in arguments.split():
            if argument[-1] in "*+":
                command.add_argument(argument[:-1], nargs=argument[-1])
            else:
                command.add_argument(argument)
    return parser.parse_args()


def ask(host: str, request: Message) -> Message:
    try:
        with socket.create_connection((host, CLIENT_PORT), timeout=30) as connection:
            connection.sendall(json.dumps(request).encode() + b"\n")
            reply: Message = json.loads(connection.makefile().readline())
    except (OSError, ValueError) as error:
        raise Refused(f"the node at {host} does not answer ({error}); choose another with --node") from None
    if "error" in reply:
        raise Refused(reply["error"])
    return reply


def print_status(reports: Message) -> None:
    for name, report in reports.items():
        if "error" in report:
            print(report["error"])
        else:
            print(f"{name}: layout {Layout.load(report['layout']).number}, {report['shards']} shards, {report['rows']} rows")


def operate(operator: Operator, given: argparse.Namespace) -> None:
    names = frozenset(getattr(given, "names", ()))
    if given.command == "create":
        operator.create(names)
    elif given.command == "remove":
        operator.move(remove=names)
    elif given.command == "replace":
        operator.move(add=names, lost=frozenset([given.lost]))
    else:
        operator.move(add=names)


def main(given: argparse.Namespace) -> None:
    ask_node = functools.partial(ask, given.node)
    if given.command == "serve":
        asyncio.run(serve(given.name, given.host, given.seeds))
    elif given.command in ("put", "delete"):
        ask_node({"do": given.command, "key": given.key, "value": getattr(given, "value", None)})
    elif given.command == "get":
        value = ask_node({"do": "get", "key": given.key})["value"]
        if value is None:
            raise Refused(f"there is no row {given.key}")
        print(value)
    elif given.command == "status":
        print_status(ask_node({"do": "survey", "count": True})["reports"])
    else:
        operate(Operator(given.layout, ask_node), given)


if __name__ == "__main__":
    try:
        main(parse())
    except (Refused, hearsay.Error, OSError, sqlite3.Error) as error:
        sys.exit(f"shards: {error}")
    except KeyboardInterrupt:
        sys.exit("shards: interrupted; `resume` finishes a move that has begun")

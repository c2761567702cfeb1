# SPDX-License-Identifier: MIT
"""A model of a file system that knows what has been synced, and so what a power loss may leave.

An image maps each path to None for a directory, or to (inode, content) for a file.
"""
from __future__ import annotations

import os
import random
import shutil
from pathlib import Path
from typing import Callable

from recording import Operation

PAGE, SECTOR = 4096, 512
MODELS = ('synced', 'names', 'zeros', 'torn')  # see README.md; 'cache' loses nothing

Entry = tuple[object, bytes] | None
Image = dict[str, Entry]
Change = tuple[int, bytes | None]  # (offset, whole pages), or (size, None)


def _resize(content: bytearray, size: int) -> None:
    content[size:] = b''
    content.extend(bytes(size - len(content)))


def _put(content: bytearray, offset: int, data: bytes) -> None:
    _resize(content, max(len(content), offset))
    content[offset:offset + len(data)] = data


class File:
    def __init__(self, content: bytes = b'') -> None:
        self.cached, self.durable = bytearray(content), bytearray(content)
        self.unsynced: list[Change] = []
        self.cursor: int | None = None  # of write(2); None appends

    def write(self, offset: int | None, data: bytes) -> None:
        if offset is None and self.cursor is not None:
            offset, self.cursor = self.cursor, self.cursor + len(data)
        elif offset is None:
            offset = len(self.cached)
        _put(self.cached, offset, data)
        first, end = offset // PAGE * PAGE, -(-(offset + len(data)) // PAGE) * PAGE
        self.unsynced.append((first, bytes(self.cached[first:end])))

    def resize(self, size: int) -> None:
        _resize(self.cached, size)
        self.unsynced.append((size, None))

    def sync(self) -> None:
        self.durable, self.unsynced = self._with(self.unsynced, lambda: True), []

    def fail_sync(self) -> None:
        """Linux marks the pages clean, so a later fsync does not write them."""
        self.durable, self.unsynced = self._with(self.unsynced, lambda: False), []

    def after_power_loss(self, model: str, chance: random.Random) -> bytearray:
        match model:
            case 'cache':
                return self.cached
            case 'synced':
                return self.durable
            case 'names':
                return self._with([change for change in self.unsynced if change[1] is None], lambda: False)
            case 'zeros':
                return self._with(self.unsynced, lambda: False)
        share = chance.choice((0.5, 0.9, 1))
        return self._with(self.unsynced[:chance.randint(0, len(self.unsynced))], lambda: chance.random() < share)

    def _with(self, changes: list[Change], sector_arrives: Callable[[], object]) -> bytearray:
        content = bytearray(self.durable)
        for offset, data in changes:
            _resize(content, offset if data is None else max(len(content), offset + len(data)))
            for at in range(0, len(data or b''), SECTOR):
                if data and sector_arrives():
                    _put(content, offset + at, data[at:at + SECTOR])
        return content


Names = dict[str, File | None]


class Disk:
    def __init__(self, image: Image | None = None) -> None:
        self._load(image or {})

    def _load(self, image: Image) -> None:
        files = {entry[0]: File(entry[1]) for entry in image.values() if entry}
        self.directories = {path for path, entry in image.items() if entry is None}
        self.names: Names = {path: files[entry[0]] for path, entry in image.items() if entry}
        self.durable_names = dict(self.names)
        self.unsynced: dict[str, list[Names]] = {}  # for each directory its atomic changes

    def apply(self, operation: Operation) -> None:
        _, kind, path, arguments = operation
        file = self.names.get(path)
        match kind:
            case 'mkdir':
                self.directories.add(path)
            case 'open':
                truncates, appends = arguments
                if file is None:
                    file = File()
                    self._change_names({path: file})
                elif truncates:
                    file.resize(0)
                file.cursor = None if appends else 0
            case 'rename' if file is not self.names[arguments[0]]:
                self._change_names({path: self.names[arguments[0]], arguments[0]: None})
            case 'link':
                self._change_names({path: self.names[arguments[0]]})
            case 'unlink':
                self._change_names({path: None})
            case 'sync' if file is None:
                self._sync_directory(path)
            case 'sync' if file:
                file.sync()
            case 'sync-all':
                self._load(self.image('cache'))
            case 'failed-sync' if file:
                file.fail_sync()
            case 'write' if file:
                file.write(*arguments)
            case 'resize' if file:
                file.resize(*arguments)
            case 'extend' if file:
                file.resize(max(len(file.cached), *arguments))

    def image(self, model: str, chance: random.Random = random.Random(0)) -> Image:
        names = dict(self.durable_names)
        for changes in self.unsynced.values():
            count = 0 if model == 'synced' else chance.randint(0, len(changes)) if model == 'torn' else len(changes)
            for change in changes[:count]:
                names.update(change)

        image: Image = dict.fromkeys(sorted(self.directories))
        entries: dict[File, Entry] = {}
        for path, file in sorted((path, file) for path, file in names.items() if file):
            if file not in entries:
                entries[file] = (len(entries), bytes(file.after_power_loss(model, chance)))
            image[path] = entries[file]
        return image

    def _change_names(self, change: Names) -> None:
        self.names.update(change)
        for directory in sorted({os.path.dirname(path) for path in change}):
            part = {path: file for path, file in change.items() if os.path.dirname(path) == directory}
            self.unsynced.setdefault(directory or '.', []).append(part)

    def _sync_directory(self, path: str) -> None:
        for change in self.unsynced.pop(path, []):
            self.durable_names.update(change)


def replay(operations: list[Operation], image: Image | None = None, until: float = float('inf')) -> Disk:
    disk = Disk(image)
    for operation in operations:
        if operation.time > until:
            break
        disk.apply(operation)
    return disk


def read_image(root: Path) -> Image:
    return {str(path.relative_to(root)): None if path.is_dir() else (path.stat().st_ino, path.read_bytes()) for path in root.rglob('*')}


def write_image(root: Path, image: Image) -> None:
    shutil.rmtree(root, ignore_errors=True)
    root.mkdir(parents=True)
    written: dict[object, Path] = {}
    for path, entry in sorted(image.items()):
        if entry is None:
            (root / path).mkdir()
        elif entry[0] in written:
            os.link(written[entry[0]], root / path)
        else:
            (root / path).write_bytes(entry[1])
            written[entry[0]] = root / path


def contents(image: Image) -> dict[str, bytes]:
    return {path: entry[1] for path, entry in image.items() if entry}

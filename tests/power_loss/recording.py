# SPDX-License-Identifier: MIT
"""Records the file operations of a process tree with strace, and reads them back."""
import os
import re
from pathlib import Path
from typing import Any, NamedTuple

CALLS = ('?open,openat,write,writev,pwrite64,ftruncate,truncate,fallocate,fsync,fdatasync,?sync_file_range,syncfs,sync,'
         '?rename,?renameat,renameat2,?link,linkat,?unlink,unlinkat,?mkdir,mkdirat')
CALL = re.compile(r'(\w+)\((.*)\) += (-?\d+)(?:<([^>]*)>)?')
TEXT = re.compile(r'"([^"]*)"|<([^>]*)>')


class Operation(NamedTuple):
    time: float
    kind: str
    path: str  # relative to the recorded root
    arguments: tuple[Any, ...] = ()

    def __str__(self) -> str:
        return re.sub(r'([0-9a-f]{6})[0-9a-f]{58}', r'\1', f'{self.kind} {self.path}')


def command(trace: Path) -> list[str]:
    """The prefix that records a command. The command keeps its process id."""
    return ['strace', '-D', '-f', '--seccomp-bpf', '-qq', '-y', '-xx', '-ttt', '-s', '4194304', '-e', 'signal=none', '-e', 'trace=' + CALLS,
            '-o', str(trace)]


def read(trace: Path, root: Path) -> list[Operation]:
    """The successful operations below root, in the order in which they ended."""
    begun, operations = {}, []
    with open(trace) as lines:
        for line in lines:
            if not line.endswith('\n'):
                break
            thread, time, text = line.rstrip().split(None, 2)
            if text.endswith(' <unfinished ...>'):
                begun[thread] = text.removesuffix(' <unfinished ...>')
                continue
            if text.startswith('<...'):
                text = begun.pop(thread, '') + text.split('resumed>', 1)[1]
            call = CALL.match(text)
            found = call and '(deleted)' not in text and _decode(call[1], call[2], int(call[3]), call[4], root)
            if found and not found[1].startswith('..'):
                operations.append(Operation(float(time), found[0], found[1], found[2:]))
    return operations


def _unescape(text: str) -> bytes:
    return bytes.fromhex(text.replace('\\x', ''))


def _decode(name: str, arguments: str, result: int, opened: str, root: Path) -> tuple[Any, ...] | None:
    def path(*parts: bytes) -> str:
        return os.path.relpath(os.path.join('/', *map(os.fsdecode, parts)), root)

    texts = [_unescape(quoted or annotation) for quoted, annotation in TEXT.findall(arguments)]
    words = arguments.split(', ')
    if name == 'sync_file_range':  # failing_disk.c marks a failed fsync in this way
        return 'failed-sync', path(texts[0])
    if result < 0:
        return None

    match name:
        case 'open' | 'openat' if 'O_RDONLY' not in arguments and opened:
            return 'open', path(_unescape(opened)), 'O_TRUNC' in arguments, 'O_APPEND' in arguments
        case 'write' | 'writev':
            return 'write', path(texts[0]), None, b''.join(texts[1:])[:result]
        case 'pwrite64':
            return 'write', path(texts[0]), int(words[-1]), texts[1][:result]
        case 'ftruncate' | 'truncate':
            return 'resize', path(texts[0]), int(words[-1])
        case 'fallocate' if 'KEEP_SIZE' not in arguments:
            return 'extend', path(texts[0]), int(words[-2]) + int(words[-1])
        case 'fsync' | 'fdatasync':
            return 'sync', path(texts[0])
        case 'sync' | 'syncfs':
            return 'sync-all', '.'
        case 'rename' | 'link':
            return name, path(texts[1]), path(texts[0])
        case 'renameat' | 'renameat2' | 'linkat':
            return name.split('at')[0], path(*texts[2:]), path(*texts[:2])
        case 'unlink' | 'unlinkat' | 'mkdir' | 'mkdirat':
            return name.removesuffix('at'), path(*texts)
    return None

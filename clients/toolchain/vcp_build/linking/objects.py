# SPDX-License-Identifier: Apache-2.0
"""Reads and edits the symbols of WebAssembly object files, which llvm-objcopy cannot do.

Linking.md of WebAssembly's tool conventions defines the format.
"""

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from .. import BuildError, clang
from . import binary
from .binary import Reader, number, sized, vector

FUNCTION, DATA, SECTION = 0, 1, 3
WEAK, LOCAL, HIDDEN, UNDEFINED, EXPLICIT_NAME = 1, 2, 4, 0x10, 0x40
SEGMENTS, INITIALISERS, COMDATS, SYMBOLS = 5, 6, 7, 8
IMPORT_SECTION = 2
LINKING_VERSION = b"\2"
ARCHIVE_HEADERS = (b"!<arch>\n", b"!<thin>\n")


@dataclass
class Symbol:
    kind: int
    flags: int
    name: bytes
    place: list[int]  # An index, or for data its segment, offset and size.

    @property
    def hidden(self) -> bool:
        return bool(self.flags & HIDDEN)

    def encode(self) -> bytes:
        start, place = number(self.kind) + number(self.flags), b"".join(map(number, self.place))
        if self.kind == DATA:
            return start + sized(self.name) + place
        return start + place + (sized(self.name) if has_name(self.kind, self.flags) else b"")


class Object:
    """An object file. `encode` includes changes to its sections, parts and symbols."""

    def __init__(self, content: bytes, name: str) -> None:
        self.name = name
        try:
            self.sections = binary.read_sections(content)
            linking = Reader(custom_section(self.sections, b"linking"))
            linking.expect(LINKING_VERSION)
            self.parts = dict(binary.read_sections(binary.HEADER + linking.rest()))
            imported = imported_functions(self.sections)
            symbols, calls, segments = (
                Reader(self.parts.get(one, b"\0")) for one in (SYMBOLS, INITIALISERS, SEGMENTS)
            )
            self.symbols = [read_symbol(symbols, imported) for _ in range(symbols.number())]
            # Each is a priority and a function.
            self.initialisers = [
                (calls.number(), self.symbols[calls.number()]) for _ in range(calls.number())
            ]
            self.zeroed_segments = set()
            for index in range(segments.number()):
                label, _alignment, _flags = segments.sized(), segments.number(), segments.number()
                if label.startswith(b".bss"):
                    self.zeroed_segments.add(index)
        except (ValueError, IndexError) as error:
            raise BuildError(f"{name} is damaged; start from a clean source tree") from error
        shared = [
            one for one in self.symbols if one.kind in (FUNCTION, DATA) and not one.flags & LOCAL
        ]
        self.defined = {one.name: one for one in shared if not one.flags & UNDEFINED}
        self.required = {one.name for one in shared if one.flags & (UNDEFINED | WEAK) == UNDEFINED}

    def encode(self) -> bytes:
        parts = self.parts | {SYMBOLS: vector(one.encode() for one in self.symbols)}
        name = sized(b"linking")
        linking = LINKING_VERSION + b"".join(number(kind) + sized(parts[kind]) for kind in parts)
        return binary.write_sections(
            [
                (kind, name + linking if kind == binary.CUSTOM and one.startswith(name) else one)
                for kind, one in self.sections
            ]
        )


def read_objects(path: Path) -> list[Object]:
    """Returns an object or an archive's members. Other files are left for the linker to judge."""
    if is_archive(path):
        listing = subprocess.check_output([clang.AR, "tv", path]).splitlines()
        contents = Reader(subprocess.check_output([clang.AR, "p", path]))
        files = [
            (contents.take(int(size)), os.path.basename(os.fsdecode(name)))
            for _mode, _owner, size, *_date, name in map(bytes.split, listing)
        ]
    else:
        files = [(path.read_bytes(), path.name)]
    return [Object(content, name) for content, name in files if content.startswith(binary.HEADER)]


def is_archive(path: Path) -> bool:
    with path.open("rb") as file:
        return file.read(len(ARCHIVE_HEADERS[0])) in ARCHIVE_HEADERS


def custom_section(sections: binary.Sections, name: bytes) -> bytes:
    """Returns the content of the named section, which is empty if there is none."""
    found = (one for kind, one in sections if kind == binary.CUSTOM and one.startswith(sized(name)))
    return next(found, b"").removeprefix(sized(name))


def has_name(kind: int, flags: int) -> bool:
    return kind != SECTION and flags & (UNDEFINED | EXPLICIT_NAME) != UNDEFINED


def read_symbol(reader: Reader, imported: list[bytes]) -> Symbol:
    kind, flags = reader.number(), reader.number()
    if kind == DATA:
        name = reader.sized()
        place = [] if flags & UNDEFINED else [reader.number() for _ in range(3)]
        return Symbol(kind, flags, name, place)
    index = reader.number()
    if has_name(kind, flags):
        return Symbol(kind, flags, reader.sized(), [index])
    return Symbol(kind, flags, imported[index] if kind == FUNCTION else b"", [index])


def imported_functions(sections: binary.Sections) -> list[bytes]:
    table, memory = 1, 2
    reader, names = Reader(dict(sections).get(IMPORT_SECTION, b"\0")), []
    for _ in range(reader.number()):
        _module, name, kind = reader.sized(), reader.sized(), reader.number()
        if kind == FUNCTION:
            names.append(name)
        elif kind != memory:
            reader.take(1)  # The type of a table or global, or the attribute of a tag.
        if kind in (table, memory) and reader.number() & 1:
            reader.number()  # The limits have a maximum as well as a minimum.
        reader.number()
    return names

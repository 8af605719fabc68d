# SPDX-License-Identifier: Apache-2.0
"""Reads and writes the parts of WebAssembly's binary format that this build changes."""

from collections.abc import Iterable

HEADER = b"\0asm\1\0\0\0"
CUSTOM, TYPE, FUNCTION, TABLE, MEMORY, EXPORT = 0, 1, 3, 4, 5, 7
ELEMENT, CODE, DATA, DATA_COUNT = 9, 10, 11, 12
I32_CONST, I64_CONST, END = b"\x41", b"\x42", b"\x0b"

Sections = list[tuple[int, bytes]]


class Reader:
    """A position in a string of bytes."""

    def __init__(self, content: bytes, position: int = 0) -> None:
        self.content = content
        self.position = position

    def take(self, count: int) -> bytes:
        self.position += count
        return self.content[self.position - count : self.position]

    def expect(self, wanted: bytes) -> None:
        if (found := self.take(len(wanted))) != wanted:
            raise ValueError(f"expected the bytes {wanted.hex()}, but found {found.hex()}")

    def number(self) -> int:
        """Reads a number in LEB128 that is not negative."""
        value = shift = 0
        while True:
            [byte] = self.take(1)
            value |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return value

    def sized(self) -> bytes:
        return self.take(self.number())

    def rest(self) -> bytes:
        return self.take(len(self.content) - self.position)


def number(value: int, last_below: int = 0x80) -> bytes:
    """Encodes a number in LEB128."""
    encoded = bytearray()
    while value >= last_below:
        encoded.append(value & 0x7F | 0x80)
        value >>= 7
    return bytes([*encoded, value])


def i32_const(value: int) -> bytes:
    """Encodes the instruction for a constant below 2**31. The last byte's top bit is its sign."""
    return I32_CONST + number(value, last_below=0x40)


def sized(content: bytes) -> bytes:
    return number(len(content)) + content


def vector(items: Iterable[bytes]) -> bytes:
    listed = list(items)
    return number(len(listed)) + b"".join(listed)


def segment(offset: int, content: bytes) -> bytes:
    """Encodes a segment that initialises the first memory or table."""
    return b"\0" + i32_const(offset) + END + content


def read_sections(module: bytes) -> Sections:
    reader, sections = Reader(module), []
    reader.expect(HEADER)
    while reader.position < len(module):
        sections.append((reader.number(), reader.sized()))
    return sections


def write_sections(sections: Sections) -> bytes:
    return HEADER + b"".join(number(kind) + sized(content) for kind, content in sections)

# SPDX-License-Identifier: Apache-2.0
"""The module that wasm-ld has written, in a form whose functions can be searched and changed."""

import re
from collections.abc import Iterator
from functools import cache
from typing import NamedTuple

from . import binary
from .binary import Reader, number, sized, vector
from .objects import IMPORT_SECTION, custom_section

I32, I64, F32, F64, V128 = 0x7F, 0x7E, 0x7D, 0x7C, 0x7B
GET, CALL, CALL_INDIRECT, DROP = b"\x20", b"\x10", b"\x11", b"\x1a"
BR_TABLE, TRY_TABLE, CATCH_ALL = b"\x0e", b"\x1f", 2
FUNCTION_TYPE, FUNCTION_NAMES, GLOBAL_SECTION, TAG_SECTION = b"\x60", 1, 6, 13
# The instruction that pushes a zero of each type.
ZEROS = {
    I32: b"\x41\0",
    I64: b"\x42\0",
    F32: b"\x43" + bytes(4),
    F64: b"\x44" + bytes(8),
    V128: b"\xfd\x0c" + bytes(16),
}
LOADS = {I32: b"\x28", I64: b"\x29", F32: b"\x2a", F64: b"\x2b", V128: b"\xfd\x00"}
STORES = {I32: b"\x36", I64: b"\x37", F32: b"\x38", F64: b"\x39", V128: b"\xfd\x0b"}
# Matches any instruction but br_table and try_table. N stands for a number.
INSTRUCTION = rb"""
      [\x02-\x04\x08\x0c\x0d\x10\x12\x20-\x26\x3f-\x42\xd0\xd2] N
    | [\x00\x01\x05\x0a\x0b\x0f\x1a\x1b\x45-\xc4\xd1]
    | [\x11\x13\x1c\x28-\x3e] N N | \x43 .{4} | \x44 .{8}
    | \xfc (?: [\x00-\x07] | \x0a N N | \x0b N )
    | \xfd (?: [\x00-\x0b\x5c\x5d] N N | [\x0c\x0d] .{16} | [\x15-\x22] . | [\x54-\x5b] N N . | N )
""".replace(b"N", rb"[\x80-\xff]*+ .")


class Signature(NamedTuple):
    parameters: bytes
    results: bytes


class Module:
    def __init__(self, content: bytes) -> None:
        self.sections = binary.read_sections(content)
        self.types = [
            Signature(*(one.take(1), one.sized(), one.sized())[1:])
            for one in self.entries(binary.TYPE)
        ]
        # Only functions are imported.
        self.function_types = [
            (one.sized(), one.sized(), one.take(1), one.number())[-1]
            for one in self.entries(IMPORT_SECTION)
        ]
        codes = (one.sized() for one in self.entries(binary.CODE))
        self.bodies = dict(enumerate(codes, len(self.function_types)))
        self.function_types += [one.number() for one in self.entries(binary.FUNCTION)]
        self.exports = dict(
            (one.sized(), one.take(1), one.number())[::2] for one in self.entries(binary.EXPORT)
        )
        self.table: dict[int, int] = {}  # The function that each pointer stands for.
        for one in self.entries(binary.ELEMENT):
            one.expect(b"\0" + binary.I64_CONST)
            first = one.number()
            one.expect(binary.END)
            self.table |= {first + at: one.number() for at in range(one.number())}
        names = Reader(self._name_parts().get(FUNCTION_NAMES, b"\0"))
        self.names = {names.number(): names.sized() for _ in range(names.number())}

    def signature(self, function: int) -> Signature:
        return self.types[self.function_types[function]]

    def named(self, name: str) -> int:
        return next(index for index, one in self.names.items() if one == name.encode())

    def reads_parameter(self, function: int, parameter: int) -> bool:
        """Relies on LLVM, which never puts another value into a parameter that is unused."""
        body = self.bodies.get(function)
        return body is None or any(find_instructions(body, GET + number(parameter)))

    def type_index(self, signature: Signature) -> int:
        if signature not in self.types:
            self.types.append(signature)
            self.append(binary.TYPE, FUNCTION_TYPE + b"".join(map(sized, signature)))
        return self.types.index(signature)

    def add_function(self, signature: Signature, code: bytes) -> int:
        """Adds a function without locals, and returns a pointer to it."""
        pointer = next(reversed(self.table)) + 1
        self.table[pointer] = self.define(signature, vector([]) + code + binary.END)
        return pointer

    def define(self, signature: Signature, body: bytes) -> int:
        """Adds a function to which no pointer leads, and returns its index."""
        function = len(self.function_types)
        self.function_types.append(self.type_index(signature))
        self.bodies[function] = body
        return function

    def add_global(self, kind: int, initial_value: bytes) -> int:
        is_mutable = True
        return self.append(GLOBAL_SECTION, bytes([kind, is_mutable]) + initial_value + binary.END)

    def append(self, kind: int, entry: bytes) -> int:
        """Adds an entry to a section, and returns its index."""
        reader = Reader(dict(self.sections)[kind])
        count = reader.number()
        self.replace(kind, number(count + 1) + reader.rest() + entry)
        return count

    def encode(self) -> bytes:
        sections = dict(self.sections)
        self.replace(binary.FUNCTION, vector(number(self.function_types[i]) for i in self.bodies))
        self.replace(binary.CODE, vector(map(sized, self.bodies.values())))
        self.replace(binary.DATA_COUNT, number(Reader(sections[binary.DATA]).number()))
        functions = vector(map(number, self.table.values()))
        self.replace(binary.ELEMENT, vector([segment(min(self.table), functions)]))
        # This is a table of functions with 64-bit indices, a minimum and a maximum.
        self.replace(binary.TABLE, vector([b"\x70\x05" + 2 * number(max(self.table) + 1)]))
        names = vector(number(index) + sized(name) for index, name in self.names.items())
        parts = self._name_parts() | {FUNCTION_NAMES: names}
        label = sized(b"name")
        content = label + binary.write_sections(list(parts.items())).removeprefix(binary.HEADER)
        return binary.write_sections(
            [
                (kind, content if kind == binary.CUSTOM and old.startswith(label) else old)
                for kind, old in self.sections
            ]
        )

    def _name_parts(self) -> dict[int, bytes]:
        return dict(binary.read_sections(binary.HEADER + custom_section(self.sections, b"name")))

    def entries(self, kind: int) -> list[Reader]:
        """Returns the section's reader once for each entry."""
        reader = Reader(dict(self.sections).get(kind, b"\0"))
        return [reader] * reader.number()

    def replace(self, kind: int, content: bytes) -> None:
        self.sections = [(one, content if one == kind else old) for one, old in self.sections]


def i64_const(value: int) -> bytes:
    return binary.I64_CONST + number(value, last_below=0x40)


def segment(offset: int, content: bytes) -> bytes:
    return b"\0" + i64_const(offset) + binary.END + content


@cache
def instructions_before(start: bytes) -> re.Pattern[bytes]:
    return re.compile(b"(?:(?!%b)(?:%b))*" % (re.escape(start), INSTRUCTION), re.X | re.S)


def find_instructions(body: bytes, start: bytes) -> Iterator[int]:
    """Yields the positions of the instructions that begin with the bytes `start`."""
    reader, last = Reader(body), body.rfind(start)
    for _ in range(2 * reader.number()):  # Each group of locals has a count and a type.
        reader.number()
    while skipped := instructions_before(start).match(body, reader.position):
        reader.position = skipped.end()
        if reader.position > last:
            return
        if found := re.compile(INSTRUCTION, re.X | re.S).match(body, reader.position):
            yield reader.position
            reader.position = found.end()
        else:
            skip_table(reader)


def find_operands(body: bytes, opcode: bytes) -> Iterator[int]:
    """Yields the first operand of each instruction with this opcode."""
    return (Reader(body, at + len(opcode)).number() for at in find_instructions(body, opcode))


def skip_table(reader: Reader) -> None:
    if reader.content.startswith(BR_TABLE, reader.position):
        reader.expect(BR_TABLE)
        for _ in range(reader.number() + 1):
            reader.number()
        return
    reader.expect(TRY_TABLE)
    reader.number()  # The block's type.
    for _ in range(reader.number()):
        if reader.number() < CATCH_ALL:
            reader.number()  # The tag.
        reader.number()

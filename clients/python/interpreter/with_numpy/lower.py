# SPDX-License-Identifier: Apache-2.0
"""Turns a wasm64 module into a wasm32 module that still computes with 64-bit pointers.

    python3 lower.py IN OUT

numpy's default integer and its indices are as wide as a pointer, so only a 64-bit build computes
what a desktop does. The sandbox has 32-bit memories, which need no bounds checks. As the memory
never exceeds 4 GiB, it is enough to drop the upper half of each address where it is used.
"""

import re
import sys
from pathlib import Path

import binary
from binary import Reader, number, sized, vector

I32, I64, F32, F64, V128 = b"\x7f", b"\x7e", b"\x7d", b"\x7c", b"\x7b"
WRAP, EXTEND_SIGNED, SELECT, I64_BELOW = b"\xa7", b"\xac", b"\x1b", b"\x54"
GET, SET, TEE = b"\x20", b"\x21", b"\x22"
BR_TABLE, CALL_INDIRECT, MEMORY_SIZE, MEMORY_GROW = b"\x0e", b"\x11", b"\x3f", b"\x40"
MEMORY_COPY, MEMORY_FILL = b"\xfc\x0a", b"\xfc\x0b"
TRY_TABLE, CATCH, CATCH_REF = b"\x1f", b"\x00", b"\x01"
MAX_OFFSET = 2**32 - 1  # Code that never runs may have larger ones. An access traps with either.
IS_64_BIT = 4  # A flag in the limits of a memory or table.

LOADS = {bytes([code]) for code in range(0x28, 0x36)}
LOADS |= {bytes([0xFD, code]) for code in [*range(0x0B), 0x5C, 0x5D]}
ADDRESS_ON_TOP = {opcode: WRAP + opcode for opcode in (*LOADS, CALL_INDIRECT)}
LANE_ACCESSES = {bytes([0xFD, code]) for code in range(0x54, 0x5C)}
# The accesses that have an operand above the address, and the type of that operand.
STORES = dict.fromkeys([b"\xfd\x0b", *LANE_ACCESSES], V128) | {
    bytes([0x36 + i]): kind for i, kind in enumerate([I32, I64, F32, F64, I32, I32, I64, I64, I64])
}

# Matches a run of instructions that take no address, and then a scalar load or store or an indirect
# call, if one follows. A large module has millions of those.
STEP = re.compile(
    rb"""((?: [\x02-\x04\x08\x0c\x0d\x10\x20-\x24\x41\x42\xd0] [\x80-\xff]* [\x00-\x7f]  # a number
            | [\x00\x01\x05\x0a\x0b\x0f\x1a\x1b\x45-\xc4\xd1] | \xfc [\x00-\x07]         # none
            | \x43 .{4} | \x44 .{8}                                                      # a float
            | \xfd (?: [\x0c\x0d] .{16} | [\x15-\x22] .                                  # vectors
                     | [\x0e-\x14\x23-\x53\x5e-\x7f] | [\x80-\xff] \x01 )
         )*+)
         (?: ([\x11\x28-\x3e])
             ([\x80-\xff]* [\x00-\x7f]
              (?: [\x80-\xff]{0,3} [\x00-\x7f] | [\x80-\xff]{4} [\x00-\x0f] )) )?        # 32 bits
     """,
    re.VERBOSE | re.DOTALL,
)


class Function:
    """Lowers one function. Operands above an address wait in new locals while it is wrapped."""

    def __init__(self, body: bytes, parameters: int) -> None:
        self._reader = reader = Reader(body)
        self._groups = [(reader.number(), reader.take(1)) for _ in range(reader.number())]
        self._locals = parameters + sum(count for count, _ in self._groups)
        self._spares: dict[bytes, bytes] = {}
        self._accesses = dict(ADDRESS_ON_TOP)

    def lowered(self) -> bytes:
        reader, accesses = self._reader, self._accesses
        code: list[bytes] = []
        while reader.position < len(reader.content):
            for step in STEP.finditer(reader.content, reader.position):
                run, opcode, operands = step.groups()
                if not opcode:
                    break
                code += run, accesses.get(opcode) or self._access(opcode), operands
            reader.position = step.end()
            code.append(run)
            if reader.position < len(reader.content):
                code.append(self._instruction())
        groups = [*self._groups, *((1, kind) for kind in self._spares)]
        return vector(number(count) + kind for count, kind in groups) + b"".join(code)

    def _access(self, opcode: bytes) -> bytes:
        """Returns the opcode of an instruction that takes an address, after code that wraps it."""
        if opcode not in self._accesses:
            self._accesses[opcode] = self._below(STORES[opcode], WRAP) + opcode
        return self._accesses[opcode]

    def _instruction(self) -> bytes:
        reader = self._reader
        opcode = reader.take(2 if reader.content[reader.position] >= 0xFC else 1)
        if opcode in LOADS or opcode in STORES:
            alignment = self._numbers(1)
            offset = number(min(reader.number(), MAX_OFFSET))
            lane = self._numbers(1 if opcode in LANE_ACCESSES else 0)
            return self._access(opcode) + alignment + offset + lane
        if opcode == TRY_TABLE:
            block_type = self._block_type()
            return opcode + block_type + vector(self._handler() for _ in range(reader.number()))
        if opcode == BR_TABLE:
            count = reader.number()
            return opcode + number(count) + self._numbers(count + 1)
        if opcode == MEMORY_SIZE:
            return opcode + self._numbers(1) + EXTEND_SIGNED
        if opcode == MEMORY_GROW:
            return self._saturate_pages() + opcode + self._numbers(1) + EXTEND_SIGNED
        if opcode == MEMORY_COPY:
            return (
                WRAP + self._below(I32, self._below(I64, WRAP) + WRAP) + opcode + self._numbers(2)
            )
        if opcode == MEMORY_FILL:
            return self._below(I64, self._below(I32, WRAP)) + WRAP + opcode + self._numbers(1)
        raise ValueError(f"cannot lower the instruction {opcode.hex()}")

    def _block_type(self) -> bytes:
        """Copies a block's type. It is a signed number, so it may end in a byte of zeros."""
        start = self._reader.position
        self._reader.number()
        return self._reader.content[start : self._reader.position]

    def _handler(self) -> bytes:
        """Copies a clause of try_table: its kind, its tag unless it catches all, and its label."""
        kind = self._reader.take(1)
        return kind + self._numbers(2 if kind in (CATCH, CATCH_REF) else 1)

    def _numbers(self, count: int) -> bytes:
        """Copies the instruction's immediate operands."""
        return b"".join(number(self._reader.number()) for _ in range(count))

    def _spare(self, kind: bytes) -> bytes:
        return self._spares.setdefault(kind, number(self._locals + len(self._spares)))

    def _below(self, kind: bytes, code: bytes) -> bytes:
        """Returns code that applies `code` below the stack's top, whose type is `kind`."""
        return SET + self._spare(kind) + code + GET + self._spare(kind)

    def _saturate_pages(self) -> bytes:
        """Returns code that narrows a number of pages, so that a huge request still fails."""
        pages, too_many = self._spare(I64), binary.i32_const(1 << 17)
        fits = GET + pages + binary.I64_CONST + too_many[1:] + I64_BELOW
        return TEE + pages + WRAP + too_many + fits + SELECT


def parameter_counts(sections: dict[int, bytes]) -> list[int]:
    """Returns the number of parameters of each function that the module defines."""
    types, counts = Reader(sections[binary.TYPE]), []
    for _ in range(types.number()):
        types.expect(b"\x60")
        counts.append(len(types.sized()))
        types.sized()
    functions = Reader(sections[binary.FUNCTION])
    return [counts[functions.number()] for _ in range(functions.number())]


def lower_limits(reader: Reader) -> bytes:
    flags = reader.number()
    if not flags & IS_64_BIT:
        raise ValueError("the module's memory and table must have 64-bit indices")
    return number(flags - IS_64_BIT) + reader.rest()


def lower_segment(reader: Reader, is_data: bool) -> bytes:
    reader.expect(b"\0" + binary.I64_CONST)
    offset = reader.number()
    reader.expect(binary.END)
    # The linker writes a single segment of elements.
    return binary.segment(offset, sized(reader.sized()) if is_data else reader.rest())


def lower_section(kind: int, content: bytes, parameters: list[int]) -> bytes:
    reader = Reader(content)
    if kind == binary.MEMORY:
        return reader.take(1) + lower_limits(reader)
    if kind == binary.TABLE:
        return reader.take(2) + lower_limits(reader)
    if kind in (binary.ELEMENT, binary.DATA):
        return vector(lower_segment(reader, kind == binary.DATA) for _ in range(reader.number()))
    if kind == binary.CODE:
        bodies = [reader.sized() for _ in range(reader.number())]
        return vector(
            sized(Function(*one).lowered()) for one in zip(bodies, parameters, strict=True)
        )
    return content


def lower(module: bytes) -> bytes:
    sections = binary.read_sections(module)
    parameters = parameter_counts(dict(sections))
    return binary.write_sections(
        [(kind, lower_section(kind, content, parameters)) for kind, content in sections]
    )


if __name__ == "__main__":
    Path(sys.argv[2]).write_bytes(lower(Path(sys.argv[1]).read_bytes()))

# SPDX-License-Identifier: Apache-2.0
"""Knows what each instruction takes from the operand stack, and what it leaves there."""

from ..linking import binary
from ..linking.binary import Reader
from ..linking.linked import F32, F64, GLOBAL_SECTION, I32, I64, V128, Module
from ..tuning.instructions import (
    CALL,
    CALL_INDIRECT,
    GLOBAL_GET,
    GLOBAL_SET,
    NO_RESULT,
    operand_of,
)

Effect = tuple[int, bytes]  # These are the number of operands and the types of the results.
EXCEPTION = 0x69
SELECT, TYPED_SELECT, NULL, SATURATING, VECTOR = 0x1B, 0x1C, 0xD0, 0xFC, 0xFD


def _table(*rows: tuple[int, int | None, str]) -> dict[int, Effect]:
    """Each row has an effect, and the ranges of its opcodes. Later rows override earlier ones."""
    return {
        opcode: (operands, bytes([result] if result else []))
        for operands, result, ranges in rows
        for first, _, last in (one.partition("-") for one in ranges.split())
        for opcode in range(int(first, 16), int(last or first, 16) + 1)
    }


SCALARS = _table(
    (0, None, "01"),
    (1, None, "1a"),
    (2, None, "36-3e"),
    (0, I32, "3f 41"),
    (0, I64, "42"),
    (0, F32, "43"),
    (0, F64, "44"),
    (2, I32, "46-66 6a-78"),
    (2, I64, "7c-8a"),
    (2, F32, "92-98"),
    (2, F64, "a0-a6"),
    (1, I32, "28 2c-2f 40 45 50 67-69 a7-ab bc c0-c1 d1"),
    (1, I64, "29 30-35 79-7b ac-b1 bd c2-c4"),
    (1, F32, "2a 8b-91 b2-b6 be"),
    (1, F64, "2b 99-9f b7-bb bf"),
)
PREFIXED = {
    SATURATING: _table((1, I32, "00-03"), (1, I64, "04-07"), (3, None, "0a-0b")),
    VECTOR: _table(
        (2, V128, "0d-f7"),
        (0, V128, "0c"),
        (1, V128, "00-0a 0f-14 4d 5c-62 67-6a 74-75 7a 7c-81 87-8a 94"),
        (1, V128, "a0-a1 a7-aa c0-c1 c7-ca e0-e3 ec-ef f8-ff"),
        (3, V128, "52 105-108"),
        (2, None, "0b 58-5b"),
        (1, I32, "15-16 18-19 1b 53 63-64 83-84 a3-a4 c3-c4"),
        (1, I64, "1d"),
        (1, F32, "1f"),
        (1, F64, "21"),
    ),
}


class Effects(dict[bytes, Effect]):
    """Maps the instructions that use no label or local. The result of `select` is always I64."""

    def __init__(self, module: Module) -> None:
        self._module = module

    def __missing__(self, instruction: bytes) -> Effect:
        return self.setdefault(instruction, self._find(instruction))

    def block_results(self, opening: bytes) -> bytes:
        kind = Reader(opening, 1)
        index = kind.number()
        if kind.position == 2 and index >= NO_RESULT:
            return b"" if index == NO_RESULT else bytes([index])
        return self._module.types[index].results

    def _find(self, instruction: bytes) -> Effect:
        opcode, module = instruction[0], self._module
        if opcode in PREFIXED:
            return PREFIXED[opcode][operand_of(instruction)]
        if opcode == CALL:
            parameters, results = module.signature(operand_of(instruction))
            return len(parameters), results
        if opcode == CALL_INDIRECT:
            parameters, results = module.types[operand_of(instruction)]
            return len(parameters) + 1, results
        if opcode == GLOBAL_GET:
            return 0, self._global_types()[operand_of(instruction)]
        others = {
            GLOBAL_SET: (1, b""),
            SELECT: (3, bytes([I64])),
            TYPED_SELECT: (3, instruction[2:]),
            NULL: (0, instruction[1:]),
        }
        return others.get(opcode) or SCALARS[opcode]

    def _global_types(self) -> list[bytes]:
        types = []
        for reader in self._module.entries(GLOBAL_SECTION):
            types.append(reader.take(3)[:1])  # Its mutability and a constant's opcode follow.
            reader.number()
            reader.expect(binary.END)
        return types

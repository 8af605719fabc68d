# SPDX-License-Identifier: Apache-2.0
"""Splits the functions of a linked module into instructions, and joins them again."""

import re

from ..linking.binary import Reader, number, vector
from ..linking.linked import INSTRUCTION, Signature, skip_table

BLOCK, LOOP, IF, ELSE, END, TRY_TABLE = 0x02, 0x03, 0x04, 0x05, 0x0B, 0x1F
BRANCH, BRANCH_IF, BRANCH_TABLE, RETURN, CALL = 0x0C, 0x0D, 0x0E, 0x0F, 0x10
TRAP, THROW, RETHROW, CALL_INDIRECT = 0x00, 0x08, 0x0A, 0x11
GET, SET, TEE, GLOBAL_GET, GLOBAL_SET = range(0x20, 0x25)
NO_RESULT = 0x40
# These have no operand, so they are whole instructions.
NOT, WRAP = b"\x45", b"\xa7"
OPENS_BLOCK = (BLOCK, LOOP, IF, TRY_TABLE)
CONTROL = {*OPENS_BLOCK, ELSE, END, BRANCH, BRANCH_IF, BRANCH_TABLE, RETURN, TRAP, THROW, RETHROW}

ONE = re.compile(INSTRUCTION, re.VERBOSE | re.DOTALL)
SEVERAL = re.compile(b"(?:%b)*+" % INSTRUCTION, ONE.flags)


def encode(opcode: int, operand: int) -> bytes:
    return bytes([opcode]) + number(operand)


def operand_of(instruction: bytes) -> int:
    return instruction[1] if len(instruction) == 2 else Reader(instruction, 1).number()


class Function:
    """Has a byte for the type of each local, and an element of `code` for each instruction."""

    def __init__(self, signature: Signature, body: bytes) -> None:
        reader = Reader(body)
        self.parameters, self.results = signature
        self.locals = b"".join(reader.number() * reader.take(1) for _ in range(reader.number()))
        self.code: list[bytes] = []
        while run := SEVERAL.match(body, reader.position):
            self.code += ONE.findall(run[0])
            if run.end() == len(body):
                break
            reader.position = run.end()
            skip_table(reader)
            self.code.append(body[run.end() : reader.position])

    def body(self) -> bytes:
        groups = re.finditer(rb"(.)\1*", self.locals)
        return vector(number(len(one[0])) + one[1] for one in groups) + b"".join(self.code)

    def add_locals(self, types: bytes) -> int:
        """Returns the index of the first new local."""
        first = len(self.parameters) + len(self.locals)
        self.locals += types
        return first

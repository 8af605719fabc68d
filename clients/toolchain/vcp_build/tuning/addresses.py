# SPDX-License-Identifier: Apache-2.0
"""Computes with 32 bits where only the lower half of a result is used, as in an address.

The processor clears the upper half of such a result by itself. Otherwise each access to memory
waits for one more instruction, and often for another that widens its index.
"""

from ..linking.binary import I32_CONST, Reader, number
from .instructions import GET, SET, TEE, WRAP, Function

SHIFT_32 = b"\x74"
I64_CONST, SHIFT_64 = 0x42, 0x86
EXTENSIONS = (0xAC, 0xAD)
# These map an opcode for 64 bits to the one that gives the lower half of its result.
ARITHMETIC = {0x7C: 0x6A, 0x7D: 0x6B, 0x7E: 0x6C, 0x83: 0x71, 0x84: 0x72, 0x85: 0x73}
LOADS = {0x29: 0x28, 0x30: 0x2C, 0x31: 0x2D, 0x32: 0x2E, 0x33: 0x2F, 0x34: 0x28, 0x35: 0x28}

_CONSTANTS = [GET, 0x23, *range(0x41, 0x45)]
_UNARY = [TEE, *range(0x28, 0x36), 0x45, 0x50, *range(0x67, 0x6A), *range(0x79, 0x7C)]
_UNARY += [*range(0x8B, 0x92), *range(0x99, 0xA0), *range(0xA7, 0xC5)]
# The number of operands of the scalar instructions that have one result.
OPERANDS = (
    dict.fromkeys(range(0x45, 0xA7), 2)
    | dict.fromkeys(_UNARY, 1)
    | dict.fromkeys(_CONSTANTS, 0)
    | {0x1B: 3}
)
MAX_REACH = 64  # This keeps the time linear, and the recursion shallow.


def narrow_constant(instruction: bytes) -> bytes:
    if len(instruction) <= 5:
        return I32_CONST + instruction[1:]
    low = Reader(instruction, 1).number() & 0xFFFF_FFFF
    sign_bits = 0x7_0000_0000 if low >> 31 else 0
    return I32_CONST + (number(low | sign_bits) if sign_bits else number(low, last_below=0x40))


class Narrowing:
    """Writes the replacement of each instruction of `old` to the same place in `new`."""

    def __init__(self, code: list[bytes]) -> None:
        self.old, self.new = code, list(code)

    def end_of_previous_value(self, end: int) -> int | None:
        """Skips backwards over the expression that ends at `end`, unless it is too complex."""
        missing = 1
        for at in range(end, max(end - MAX_REACH, 0), -1):
            operands = OPERANDS.get(self.old[at][0])
            if operands is None:
                break
            missing += operands - 1
            if missing == 0:
                return at - 1
        return None

    def narrow(self, at: int, depth: int = 0) -> None:
        """Makes the value that is on top of the stack after this instruction a 32-bit one."""
        old, new = self.old, self.new
        opcode = old[at][0] if depth < MAX_REACH else -1
        if opcode in ARITHMETIC and (left := self.end_of_previous_value(at - 1)) is not None:
            new[at] = bytes([ARITHMETIC[opcode]])
            self.narrow(left, depth + 1)
            self.narrow(at - 1, depth + 1)
        elif opcode == SHIFT_64 and old[at - 1][0] == I64_CONST and old[at - 1][1] < 32:
            new[at - 1], new[at] = narrow_constant(old[at - 1]), SHIFT_32
            self.narrow(at - 2, depth + 1)
        elif opcode == I64_CONST:
            new[at] = narrow_constant(old[at])
        elif opcode in LOADS:
            new[at] = bytes([LOADS[opcode], min(old[at][1], 2)]) + old[at][2:]
        elif opcode in EXTENSIONS:
            new[at] = b""
        else:
            new[at] += WRAP

    def remove_wrap(self, at: int) -> None:
        old, new = self.old, self.new
        new[at] = b""
        # Lowering sets the value of a store aside, in order to wrap the address below it.
        is_store = old[at - 1][0] == SET and old[at + 1] == bytes([GET]) + old[at - 1][1:]
        if is_store and (address := self.end_of_previous_value(at - 2)) is not None:
            new[at - 1], new[at + 1] = b"", bytes([TEE]) + old[at + 1][1:]
            self.narrow(address)
        else:
            self.narrow(at - 1)


def narrow_addresses(function: Function) -> None:
    """This must be the last pass, since it leaves several instructions in one place."""
    narrowing = Narrowing(function.code)
    for at, instruction in enumerate(function.code):
        if instruction == WRAP:
            narrowing.remove_wrap(at)
    function.code = narrowing.new

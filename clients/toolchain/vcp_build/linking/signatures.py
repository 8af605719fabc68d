# SPDX-License-Identifier: Apache-2.0
"""Repairs direct calls whose declaration is missing or wrong, where that is harmless on x86-64.

Old C calls a void function as if it returned int. The linker sends such a call to a stub that
traps. This makes the stub call the function, if that finds all that it reads in x86's registers.
"""

import itertools
from typing import NamedTuple

from . import binary
from .linked import CALL, DROP, GET, I32, I64, ZEROS, Module

STUB = b"signature_mismatch:"
CONVERSIONS = {(I32, I64): b"\xad", (I64, I32): b"\xa7"}


class Register(NamedTuple):
    """The place of a value on x86-64, which counts the integers apart from the other values."""

    kind: int  # I64 stands for all integers.
    number: int


def registers(kinds: bytes) -> list[Register]:
    integers, others = itertools.count(), itertools.count()
    return [
        Register(I64, next(integers)) if kind in (I32, I64) else Register(kind, next(others))
        for kind in kinds
    ]


def stubs_in(module: Module) -> dict[int, bytes]:
    """Returns the index of each stub, and the name of the C function that it stands for."""
    names = module.names.items()
    return {index: name.removeprefix(STUB) for index, name in names if name.startswith(STUB)}


def repair(module: Module) -> None:
    """Rewrites the stubs. The module must export the real functions."""
    for stub, name in stubs_in(module).items():
        if name in module.exports and (code := forwarding_code(module, stub, module.exports[name])):
            module.bodies[stub] = binary.vector([]) + code + binary.END


def forwarding_code(module: Module, stub: int, real: int) -> bytes | None:
    (given, expected), (needed, returned) = module.signature(stub), module.signature(real)
    offered, code = registers(given), b""
    for index, (kind, register) in enumerate(zip(needed, registers(needed), strict=True)):
        if register in offered:
            source = offered.index(register)
            code += GET + binary.number(source) + CONVERSIONS.get((given[source], kind), b"")
        elif module.reads_parameter(real, index):
            return None
        else:
            code += ZEROS[kind]
    endings = {
        (returned, b""): DROP,
        (returned, returned): b"",
        (b"", bytes([I32])): ZEROS[I32],
        **{(bytes([old]), bytes([new])): one for (old, new), one in CONVERSIONS.items()},
    }
    ending = endings.get((returned, expected))
    return None if ending is None else code + CALL + binary.number(real) + ending

# SPDX-License-Identifier: Apache-2.0
"""Repairs calls whose declaration is missing or wrong, where that is harmless on x86-64.

Old C calls a void function as if it returned int. The linker sends such a call to a stub that
traps. This makes the stub call the function, if only integers differ and no argument is missing.
"""

import importlib
from typing import Any

STUB = b"signature_mismatch:"
I32, I64 = 0x7F, 0x7E
GET, CALL, DROP, ZERO = b"\x20", b"\x10", b"\x1a", b"\x41\x00"
CONVERSIONS = {(I32, I64): b"\xad", (I64, I32): b"\xa7"}
IMPORT_SECTION, FUNCTION_NAMES = 2, 1

Signature = tuple[bytes, bytes]


def forwarding_code(binary: Any, stub: Signature, real: Signature, index: int) -> bytes | None:
    (given, expected), (needed, returned) = stub, real
    pairs = list(zip(given, needed, strict=False))
    if len(given) < len(needed) or any(a != b and (a, b) not in CONVERSIONS for a, b in pairs):
        return None
    endings = {
        (returned, b""): DROP,
        (returned, returned): b"",
        (b"", bytes([I32])): ZERO,
        (bytes([I64]), bytes([I32])): CONVERSIONS[I64, I32],
    }
    if (returned, expected) not in endings:
        return None
    arguments = b"".join(
        GET + binary.number(i) + CONVERSIONS.get(one, b"") for i, one in enumerate(pairs)
    )
    return bytes(
        b"\0" + arguments + CALL + binary.number(index) + endings[returned, expected] + binary.END
    )


def function_names(binary: Any, sections: list[tuple[int, bytes]]) -> dict[int, bytes]:
    [names] = (one for kind, one in sections if kind == binary.CUSTOM and one.startswith(b"\4name"))
    reader = binary.Reader(names, len(b"\4name"))
    while reader.number() != FUNCTION_NAMES:
        reader.sized()
    reader = binary.Reader(reader.sized())
    return {reader.number(): reader.sized() for _ in range(reader.number())}


def stubs_in(module: bytes) -> dict[int, bytes]:
    """Returns the index of each stub, and the name of the C function that it stands for."""
    binary = importlib.import_module("binary")
    names = function_names(binary, binary.read_sections(module)) if STUB in module else {}
    return {
        index: name.removeprefix(STUB) for index, name in names.items() if name.startswith(STUB)
    }


def repair(module: bytes) -> bytes:
    """Rewrites the stubs. The module must export the real functions."""
    binary = importlib.import_module("binary")
    sections = binary.read_sections(module)
    kinds = (binary.TYPE, IMPORT_SECTION, binary.FUNCTION, binary.EXPORT, binary.CODE)
    types, imports, functions, exports, code = (binary.Reader(dict(sections)[one]) for one in kinds)
    known = [(types.take(1), types.sized(), types.sized())[1:] for _ in range(types.number())]
    first = imports.number()
    signatures = {first + i: known[functions.number()] for i in range(functions.number())}
    exported = dict(
        (exports.sized(), exports.take(1), exports.number())[::2] for _ in range(exports.number())
    )
    bodies = {first + i: code.sized() for i in range(code.number())}
    for stub, name in stubs_in(module).items():
        if (real := exported.get(name)) is not None:
            bodies[stub] = (
                forwarding_code(binary, signatures[stub], signatures[real], real) or bodies[stub]
            )
    new = binary.vector(map(binary.sized, bodies.values()))
    return bytes(
        binary.write_sections(
            [(kind, new if kind == binary.CODE else one) for kind, one in sections]
        )
    )

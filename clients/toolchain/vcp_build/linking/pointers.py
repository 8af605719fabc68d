# SPDX-License-Identifier: Apache-2.0
"""Lets a linked program call a function through a pointer of another type, as x86-64 does.

Each indirect call first looks up its target's type in memory. If the types differ, it calls a
sender instead, which stores the arguments as if in x86's registers. The target's receiver asks
linux/pointers.c whether the call is harmless, and then loads them. So the added code grows with the
number of types, and not with the number of their pairs.
"""

import struct
import subprocess

from . import binary, casts, linked
from .binary import Reader, i32_const, number
from .linked import (
    CALL,
    CALL_INDIRECT,
    DROP,
    F32,
    F64,
    GET,
    I32,
    I64,
    LOADS,
    V128,
    ZEROS,
    Module,
    Signature,
    i64_const,
)
from .objects import custom_section
from .signatures import CONVERSIONS, Register, registers

CHECK = "__vcp_check_call"
# A set of registers is a mask with these bits, followed by those for results. The C code has the
# same layout. No call offers BEYOND, which stands for all further arguments.
BITS = {I64: range(32), F32: range(32, 40), F64: range(40, 48), V128: range(48, 56)}
RESULT_BITS = {I32: 56, I64: 56, F32: 57, F64: 58, V128: 59}
BEYOND = 60
REGISTER_BYTES = 16
ENTRIES_OFFSET = 64 * REGISTER_BYTES
ENTRY = struct.Struct("<II")  # The type of a pointer's function, and a pointer to its receiver.
RECEIVER = Signature(bytes([I64]), b"")
# musl calls a thread's function from these, and the result rarely has a reader.
THREAD_STARTS = (b"start", b"start_c11")

GLOBAL_GET, GLOBAL_SET, SELECT, I32_EQUAL, I64_SHIFT = b"\x23", b"\x24", b"\x1b", b"\x46", b"\x86"
STORES = linked.STORES | {I32: CONVERSIONS[I32, I64] + linked.STORES[I64]}


def bytes_needed(module: Module) -> int:
    return ENTRIES_OFFSET + ENTRY.size * (max(module.table) + 1)


def adapt_calls(module: Module, address: int) -> None:
    """Rewrites the indirect calls. The memory at `address` must have `bytes_needed` to spare."""
    functions, bodies = dict(module.table), dict(module.bodies)
    adapters, indirect = Adapters(module, address), indirect_parameters(module)
    entries = bytes(ENTRY.size * min(functions))
    for function in functions.values():
        receiver = adapters.receiver(function, indirect.get(module.names.get(function, b""), 0))
        entries += ENTRY.pack(module.function_types[function], receiver)
    module.append(binary.DATA, linked.segment(address + ENTRIES_OFFSET, binary.sized(entries)))
    for function, body in bodies.items():
        if CALL_INDIRECT in body:
            starts_thread = module.names.get(function) in THREAD_STARTS
            module.bodies[function] = adapters.guard_calls(body, starts_thread)


class Adapters:
    """Adds senders and receivers to a module, and shares them wherever it can."""

    def __init__(self, module: Module, address: int) -> None:
        self._module, self._address = module, address
        target = number(module.add_global(I64, ZEROS[I64]))
        self._get_target, self._set_target = GLOBAL_GET + target, GLOBAL_SET + target
        self._guards: dict[tuple[int, bool], bytes] = {}
        self._receivers: dict[tuple[Signature, int, int], int] = {}

    def guard_calls(self, body: bytes, ignores_results: bool) -> bytes:
        pieces, copied = [], 0
        for position in linked.find_instructions(body, CALL_INDIRECT):
            reader = Reader(body, position + len(CALL_INDIRECT))
            type_index, _table = reader.number(), reader.number()
            key = type_index, ignores_results or reader.take(1) == DROP
            if key not in self._guards:
                self._guards[key] = self._guard(*key)
            pieces += [body[copied:position], self._guards[key]]
            copied = position
        return b"".join(pieces) + body[copied:]

    def receiver(self, function: int, indirect: int) -> int:
        signature = self._module.signature(function)
        read = {
            bit_of(one)
            for index, one in enumerate(registers(signature.parameters))
            if self._module.reads_parameter(function, index)
        }
        key = signature, mask_of(read | {RESULT_BITS[one] for one in signature.results}), indirect
        if key not in self._receivers:
            self._receivers[key] = self._module.add_function(RECEIVER, self._receive(*key))
        return self._receivers[key]

    def _guard(self, type_index: int, ignores_result: bool) -> bytes:
        """Returns code that replaces the pointer on the stack with a sender's, if it must."""
        signature = self._module.types[type_index]
        sender = self._module.add_function(signature, self._send(signature, ignores_result))
        matches = self._load_entry(0) + i32_const(type_index) + I32_EQUAL
        return self._set_target + self._get_target + i64_const(sender) + matches + SELECT

    def _send(self, signature: Signature, ignores_result: bool) -> bytes:
        code, bits = b"", [bit_of(one) for one in registers(signature.parameters)]
        for index, kind in enumerate(signature.parameters):
            code += self._store(kind, bits[index], GET + number(index))
        if not ignores_result:
            bits += [RESULT_BITS[one] for one in signature.results]
        code += i64_const(mask_of(set(bits) - {BEYOND}))
        code += self._load_entry(4) + CONVERSIONS[I32, I64] + self._call(RECEIVER)
        return code + b"".join(self._load(one, RESULT_BITS[one]) for one in signature.results)

    def _receive(self, signature: Signature, used: int, indirect: int) -> bytes:
        check = self._get_target + GET + number(0) + i64_const(used) + i64_const(indirect)
        check += CALL + number(self._module.exports[CHECK.encode()])
        check = self._get_target + check + self._set_target  # A warning makes indirect calls too.
        bits = map(bit_of, registers(signature.parameters))
        call = b"".join(map(self._load, signature.parameters, bits))
        call += self._get_target + self._call(signature)
        [kind] = signature.results or [I64]
        result = call if signature.results else call + ZEROS[kind]
        return check + self._store(kind, RESULT_BITS[kind], result)

    def _call(self, signature: Signature) -> bytes:
        return CALL_INDIRECT + number(self._module.type_index(signature)) + number(0)

    def _load_entry(self, offset: int) -> bytes:
        entry = self._get_target + i64_const(ENTRY.size.bit_length() - 1) + I64_SHIFT
        return entry + self._access(LOADS[I32], ENTRIES_OFFSET + offset)

    def _load(self, kind: int, bit: int) -> bytes:
        return ZEROS[I64] + self._access(LOADS[kind], bit * REGISTER_BYTES)

    def _store(self, kind: int, bit: int, value: bytes) -> bytes:
        return ZEROS[I64] + value + self._access(STORES[kind], bit * REGISTER_BYTES)

    def _access(self, opcode: bytes, offset: int) -> bytes:
        any_alignment = number(0)
        return opcode + any_alignment + number(self._address + offset)


def bit_of(register: Register) -> int:
    bits = BITS[register.kind]
    return bits[register.number] if register.number < len(bits) else BEYOND


def mask_of(bits: set[int]) -> int:
    return sum(1 << bit for bit in bits)


def indirect_parameters(module: Module) -> dict[bytes, int]:
    """Takes the masks of casts.py out of the module, and returns them by function name."""
    section = casts.SECTION.encode()
    lines = custom_section(module.sections, section)
    if lines:
        module.sections.remove((binary.CUSTOM, binary.sized(section) + lines))
    if b" _Z" in lines:  # The module's names are demangled.
        lines = subprocess.check_output(["llvm-cxxfilt-22"], input=lines)
    return {name: int(mask) for mask, name in (one.split(b" ", 1) for one in lines.splitlines())}

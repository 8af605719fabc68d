# SPDX-License-Identifier: Apache-2.0
"""Calls a module's export `prepare`, and makes the resulting memory the module's initial memory.

    python3 snapshot.py IN OUT

Nothing about this machine reaches the module, so the result is reproducible. The module's only
mutable global must be its stack pointer, which has its initial value again after the call.
"""

import operator
import struct
import sys
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import binary
import wasmtime  # type: ignore[import-not-found]
from binary import Reader, number, sized, vector

PAGE = 1 << 16
BLOCK = 1 << 12
SUCCESS, BAD_DESCRIPTOR, NOT_IMPLEMENTED = 0, 8, 52


def system_call(name: str, caller: wasmtime.Caller, *arguments: int) -> int:
    """Answers a WASI call as a machine without files, time and randomness would."""
    memory = caller["memory"]
    if name == "fd_write":
        _, buffers, _, written = arguments
        start, size = struct.unpack("<II", memory.read(caller, buffers, buffers + 8))
        sys.stderr.buffer.write(memory.read(caller, start, start + size))
        memory.write(caller, struct.pack("<I", size), written)
    elif name == "random_get":
        memory.write(caller, bytes(arguments[1]), arguments[0])
    elif name == "clock_time_get":
        memory.write(caller, bytes(8), arguments[2])
    elif name == "proc_exit":
        raise RuntimeError(f"the module exited with status {arguments[0]}")
    elif name == "environ_sizes_get":
        for result in arguments:
            memory.write(caller, bytes(4), result)
    else:
        return BAD_DESCRIPTOR if name == "fd_prestat_get" else NOT_IMPLEMENTED
    return SUCCESS


def matrix_product(caller: wasmtime.Caller, *arguments: int) -> None:
    """Computes the one product that numpy needs when it is imported: it tests a dot of floats."""
    bits, m, n, k, alpha, a, _, a_step, b, b_step, _, beta, c, _, _ = arguments
    if (bits, m, n, alpha, a_step, b_step, beta) != (32, 1, 1, 1, 1, 1, 0):
        raise RuntimeError(f"the module needs an unexpected product: {arguments}")
    memory = caller["memory"]
    x, y = (struct.unpack(f"<{k}f", memory.read(caller, at, at + 4 * k)) for at in (a, b))
    memory.write(caller, struct.pack("<f", sum(map(operator.mul, x, y))), c)


def prepared_memory(content: bytes) -> bytearray:
    config = wasmtime.Config()
    config.cranelift_opt_level = "none"
    config.cranelift_nan_canonicalization = True
    store = wasmtime.Store(wasmtime.Engine(config))
    module = wasmtime.Module(store.engine, content)
    imports = []
    for one in module.imports:
        function = matrix_product if one.module == "vcp" else partial(system_call, one.name)
        imports.append(wasmtime.Func(store, one.type, function, access_caller=True))
    exports = wasmtime.Instance(store, module, imports).exports(store)
    exports["prepare"](store)
    memory: bytearray = exports["memory"].read(store)
    # The stack comes first in the memory, and is no longer in use.
    stack = exports["__stack_high"].value(store)
    memory[:stack] = bytes(stack)
    return memory


def segments(memory: bytearray) -> Iterator[bytes]:
    """Yields a data segment for each run of blocks that are not all zero."""
    start = 0
    for end in range(0, len(memory) + BLOCK, BLOCK):
        if not any(memory[end : end + BLOCK]):
            if start < end:
                yield binary.segment(start, sized(bytes(memory[start:end])))
            start = end + BLOCK


def command_exports(section: bytes) -> Iterator[bytes]:
    reader = Reader(section)
    for _ in range(reader.number()):
        name, kind, index = reader.sized(), reader.take(1), reader.number()
        if name in (b"memory", b"_start"):
            yield sized(name) + kind + number(index)


def snapshot(module: bytes) -> bytes:
    memory, sections = prepared_memory(module), binary.read_sections(module)
    changed = {
        binary.MEMORY: vector([b"\0" + number(len(memory) // PAGE)]),
        binary.EXPORT: vector(command_exports(dict(sections)[binary.EXPORT])),
        binary.DATA: vector(segments(memory)),
    }
    return binary.write_sections([(kind, changed.get(kind, old)) for kind, old in sections])


if __name__ == "__main__":
    Path(sys.argv[2]).write_bytes(snapshot(Path(sys.argv[1]).read_bytes()))

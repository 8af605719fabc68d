# SPDX-License-Identifier: Apache-2.0
"""Calls a module's export `prepare`, and makes the resulting memory the module's initial memory.

    python3 snapshot.py IN OUT [STANDARD_INPUT]

Nothing about this machine reaches the module, so the result is reproducible. The module's only
mutable global must be its stack pointer, which has its initial value again after the call.
Compiling a large module takes minutes, so the machine code is kept beside IN.
"""

import ctypes
import hashlib
import io
import math
import struct
import sys
from collections.abc import Iterator
from functools import partial
from itertools import product
from pathlib import Path

import binary
import wasmtime  # type: ignore[import-not-found]
from binary import Reader, number, sized, vector

PAGE = 1 << 16
BLOCK = 1 << 12
SUCCESS, BAD_DESCRIPTOR, NOT_IMPLEMENTED = 0, 8, 52
STACK_BYTES = 2 << 20  # The most that Wasmtime allows without further settings.


def system_call(stdin: io.BytesIO, name: str, caller: wasmtime.Caller, *arguments: int) -> int:
    """Answers a WASI call as a machine without files, time and randomness would."""
    memory = caller["memory"]
    if name == "fd_write":
        _, buffers, count, written = arguments
        pieces = struct.iter_unpack("<II", memory.read(caller, buffers, buffers + 8 * count))
        text = b"".join(memory.read(caller, start, start + size) for start, size in pieces)
        sys.stderr.buffer.write(text)
        memory.write(caller, struct.pack("<I", len(text)), written)
    elif name == "fd_read" and arguments[0] == 0:
        _, buffers, _, done = arguments
        start, size = struct.unpack("<II", memory.read(caller, buffers, buffers + 8))
        size = stdin.readinto(memory.get_buffer_ptr(caller, size, start))
        memory.write(caller, struct.pack("<I", size), done)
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
    """Computes a product with the same bits as the sandbox, as vcp_matrix.h defines them."""
    bits, m, n, k, alpha, a, a_row, a_column, b, b_row, b_column, beta, c, c_row, c_column = (
        arguments
    )
    scalar = ctypes.c_float if bits == 32 else ctypes.c_double
    fused = ctypes.CFUNCTYPE(*[scalar] * 4)
    fma = fused(("fmaf" if bits == 32 else "fma", ctypes.CDLL("libm.so.6")))
    items = memoryview(caller["memory"].get_buffer_ptr(caller)).cast("B")
    elements = items.cast("f") if bits == 32 else items.cast("d")
    a, b, c = (address // elements.itemsize for address in (a, b, c))
    alpha, beta = scalar(alpha).value, scalar(beta).value  # type: ignore[assignment]
    for i, j in product(range(m), range(n)):
        total, at = 0.0, c + i * c_row + j * c_column
        for p in range(k if alpha else 0):
            x, y = elements[a + i * a_row + p * a_column], elements[b + p * b_row + j * b_column]
            total = fma(x, y, total)
        total = fma(alpha, total, beta * elements[at]) if beta else scalar(alpha * total).value
        elements[at] = math.nan if math.isnan(total) else total


def make_engine() -> wasmtime.Engine:
    config = wasmtime.Config()
    config.cranelift_opt_level = "none"
    config.cranelift_nan_canonicalization = True
    config.wasm_exceptions = True
    config.max_wasm_stack = STACK_BYTES
    return wasmtime.Engine(config)


def compiled(engine: wasmtime.Engine, path: Path) -> wasmtime.Module:
    """Compiles a module, unless that was done for the same bytes."""
    content = path.read_bytes()
    kept = path.with_suffix(f".{hashlib.sha256(content).hexdigest()[:16]}.compiled")
    try:
        return wasmtime.Module.deserialize_file(engine, str(kept))
    except wasmtime.WasmtimeError:  # It is missing, or it is for another engine or processor.
        module = wasmtime.Module(engine, content)
    for old in path.parent.glob(f"{path.stem}.*.compiled"):
        old.unlink()
    kept.with_suffix(".part").write_bytes(module.serialize())
    kept.with_suffix(".part").replace(kept)
    return module


def prepared_memory(linked: Path, stdin: io.BytesIO) -> bytearray:
    store = wasmtime.Store(make_engine())
    module, imports = compiled(store.engine, linked), []
    for one in module.imports:
        function = matrix_product if one.module == "vcp" else partial(system_call, stdin, one.name)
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
        if not memory[end : end + BLOCK].lstrip(b"\0"):
            if start < end:
                yield binary.segment(start, sized(bytes(memory[start:end])))
            start = end + BLOCK


def command_exports(section: bytes) -> Iterator[bytes]:
    reader = Reader(section)
    for _ in range(reader.number()):
        name, kind, index = reader.sized(), reader.take(1), reader.number()
        if name in (b"memory", b"_start"):
            yield sized(name) + kind + number(index)


def snapshot(module: bytes, memory: bytearray) -> bytes:
    sections, data = binary.read_sections(module), list(segments(memory))
    changed = {
        binary.MEMORY: vector([b"\0" + number(len(memory) // PAGE)]),
        binary.EXPORT: vector(command_exports(dict(sections)[binary.EXPORT])),
        binary.DATA_COUNT: number(len(data)),
        binary.DATA: vector(data),
    }
    return binary.write_sections([(kind, changed.get(kind, old)) for kind, old in sections])


def main(linked: Path, out: Path, stdin: Path = Path("/dev/null")) -> None:
    memory = prepared_memory(linked, io.BytesIO(stdin.read_bytes()))
    out.write_bytes(snapshot(linked.read_bytes(), memory))


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))

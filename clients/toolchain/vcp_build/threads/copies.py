# SPDX-License-Identifier: Apache-2.0
"""The linker's two passes for threads, one before and one after tuning.

The main thread never pauses, so it keeps the original functions and their speed. The other threads
run copies that can. linux/threads/generated.h declares the functions that get their code here.
"""

from ..linking import binary
from ..linking.binary import i32_const, number, vector
from ..linking.linked import I32, I64, TAG_SECTION, Module, Signature, find_instructions, i64_const
from ..tuning.instructions import (
    BLOCK,
    CALL,
    CALL_INDIRECT,
    END,
    GET,
    GLOBAL_GET,
    GLOBAL_SET,
    IF,
    NO_RESULT,
    NOT,
    RETHROW,
    RETURN,
    SET,
    THROW,
    TRAP,
    TRY_TABLE,
    WRAP,
    encode,
)
from . import pausing, polls, stacks
from .calls import CallGraph
from .effects import EXCEPTION, NULL, Effects
from .pausing import Runtime

# Beyond these, copies could exceed the sandbox's limits, so all threads share rewritten functions.
MAX_FUNCTIONS, MAX_CODE_BYTES = 100_000, 32 << 20
IS_NULL, I32_SUBTRACT, I64_OR, I64_EQUAL, I64_AND = b"\xd1", b"\x6b", b"\x84", b"\x51", b"\x83"
CATCH, CATCH_ALL_WITH_REFERENCE = b"\0", b"\3"
ADDRESS_BITS = 32


def has_threads(module: Module) -> bool:
    return b"__clone" in module.names.values()


def prepare(module: Module) -> None:
    """Replaces the marks of polls.py, and checks the threads' stacks."""
    poll = b""
    if has_threads(module):
        left = module.add_global(I32, i32_const(1))
        get, put = encode(GLOBAL_GET, left), encode(GLOBAL_SET, left)
        poll = get + i32_const(1) + I32_SUBTRACT + put + get + NOT + bytes([IF, NO_RESULT])
        poll += encode(CALL, module.named("__vcp_polls_before_spin")) + put
        poll += encode(CALL, module.named("__vcp_spin")) + bytes([END])
    for index, body in module.bodies.items():
        if polls.MARK in body:
            starts = list(find_instructions(body, polls.MARK))
            ends = (start + len(polls.MARK) for start in starts)
            pieces = zip([0, *ends], [*starts, len(body)], strict=True)
            module.bodies[index] = poll.join(body[begin:end] for begin, end in pieces)
    if poll:
        stacks.add_checks(module, CallGraph(module))


def add_pauses(module: Module) -> None:
    if not has_threads(module):
        return
    graph = CallGraph(module)
    switching = module.add_global(I32, i32_const(0))
    converters = add_exception_converters(module)
    push, pop = module.named("__vcp_push_frame"), module.named("__vcp_pop_frame")
    helpers = push, pop, module.named("__vcp_refuse_pause")
    pause, enter = module.named("__vcp_pause"), module.named("__vcp_enter_thread")
    likely = graph.likely_pausing()
    first = len(module.function_types)
    in_place = first + len(likely) >= MAX_FUNCTIONS
    in_place |= sum(map(len, module.bodies.values())) > MAX_CODE_BYTES
    # A caller that cannot pause would run on after its callee has, so none is left out then.
    chosen = sorted(graph.pausing() if in_place else likely)
    copies = {one: one if in_place else first + at for at, one in enumerate(chosen)}
    offset = 0 if in_place else max(module.table) + 1
    runtime = Runtime(module, Effects(module), copies, offset, switching, *helpers, *converters)
    bodies = {one: pausing.rewrite(one, runtime) for one in chosen if one != pause}
    toggle = encode(GLOBAL_GET, switching) + NOT + encode(GLOBAL_SET, switching)
    bodies[pause] = body_of(toggle, i32_const(1))
    module.bodies[pause] = body_of(i32_const(0))
    module.bodies[enter] = entering_code(runtime)
    for original, copy in copies.items():
        if not in_place:
            module.function_types.append(module.function_types[original])
            module.names[copy] = module.names.get(original, b"")
        module.bodies[copy] = bodies[original]
    if not in_place:
        double_table(runtime)


def body_of(*code: bytes, locals_: bytes = b"") -> bytes:
    return vector(b"\1" + bytes([one]) for one in locals_) + b"".join(code) + binary.END


def double_table(runtime: Runtime) -> None:
    """Rewritten code adds an offset when it calls a pointer, so pointers keep their values."""
    module = runtime.module
    # pointers.py sends each call of a null pointer to one of this type.
    signature = Signature(bytes([I64]), b"")
    call = encode(CALL_INDIRECT, module.type_index(signature)) + number(0)
    null = module.define(signature, body_of(encode(GET, 0), i32_const(0), call))
    for pointer in range(runtime.table_offset):
        function = module.table.get(pointer, null)
        module.table[runtime.table_offset + pointer] = runtime.copies.get(function, function)


def entering_code(runtime: Runtime) -> bytes:
    function, stack, resumes, own_stack = range(4)
    get_pointer, set_pointer = (
        encode(one, stacks.STACK_POINTER) for one in (GLOBAL_GET, GLOBAL_SET)
    )
    set_switching = encode(GLOBAL_SET, runtime.switching)
    call = encode(CALL_INDIRECT, runtime.module.type_index(Signature(b"", b""))) + number(0)
    return body_of(
        get_pointer + encode(SET, own_stack) + encode(GET, stack) + set_pointer,
        encode(GET, resumes) + set_switching,
        encode(GET, function) + WRAP + runtime.redirect(call),
        i32_const(0) + set_switching,
        get_pointer + encode(GET, own_stack) + set_pointer,
        locals_=bytes([I64]),
    )


def add_exception_converters(module: Module) -> tuple[int, int]:
    """Memory cannot hold an exception, so these two convert it to its tag and pointer, and back."""
    tags = range(len(module.entries(TAG_SECTION)))
    if not tags:
        return 0, 0
    value, close = encode(GET, 0), bytes([END])
    pack = [value, IS_NULL, bytes([IF, NO_RESULT]), i64_const(0), bytes([RETURN]), close]
    unpack = [bytes([BLOCK, EXCEPTION, TRY_TABLE, NO_RESULT])]
    unpack.append(vector([CATCH_ALL_WITH_REFERENCE + number(0)]))
    for tag in tags:
        mark = i64_const(tag + 1 << ADDRESS_BITS)
        catch = vector([CATCH + number(tag) + number(0), b"\2" + number(1)])
        pack += [bytes([BLOCK, NO_RESULT, BLOCK, I64, TRY_TABLE, NO_RESULT]), catch]
        pack += [value, bytes([RETHROW, END, TRAP, END]), mark, I64_OR, bytes([RETURN]), close]
        unpack += [value, i64_const(0xFF << ADDRESS_BITS), I64_AND, mark, I64_EQUAL]
        unpack += [bytes([IF, NO_RESULT]), value, i64_const((1 << ADDRESS_BITS) - 1), I64_AND]
        unpack += [encode(THROW, tag), close]
    exception, packed = bytes([EXCEPTION]), bytes([I64])
    return (
        module.define(Signature(exception, packed), body_of(*pack, bytes([TRAP]))),
        module.define(
            Signature(packed, exception), body_of(*unpack, bytes([END, NULL, EXCEPTION, END]))
        ),
    )

# SPDX-License-Identifier: Apache-2.0
"""The compiler's part in calls through a pointer of another type. pointers.py has the linker's."""

import re
import subprocess
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from .. import clang, order, say
from ..variadic import split_arguments

SECTION = "vcp.indirect"
# The optimiser leaves the calls of a thunk as they are, even if they have the wrong type.
THUNK = '"thunk"="vcp" '
# The groups of these two are the result, the name, and what follows the opening bracket.
FUNCTION = re.compile(r"\n(?:define|declare) ([^@\n]*) (@[\w.$]+)\((.*)")
CALL = re.compile(r"\n  (?:%\S+ = )?(?:\w*tail )?(?:call|invoke) ([^@\n]*?) ([@%][\w.$]+)\((.*)")
TYPE = re.compile(r"\b(?:void|ptr|i\d+|float|double|fp128)\b|<")
LOCAL = re.compile(r"%[\w.$]+")


def compile_file(
    arguments: Sequence[str], output: Path, rules: Sequence[clang.Rule], expanded: str = ""
) -> None:
    """Compiles like order.compile_file, but again if the optimiser uncovers a cast call.

    LLVM would turn such a call into a trap, or pass the bits of a double as an integer.
    """
    prepared = ""

    def prepare(module: str) -> str:
        nonlocal prepared
        module = mark_indirect_values(forget_unused_parameters(module))
        prepared = re.sub(r'(\nattributes .*)("target-cpu")', rf"\1{THUNK}\2", module)
        return prepared

    order.compile_file(arguments, output, [*rules, prepare], expanded)
    # The code generator gives such names to its own adapters.
    if output.is_file() and b"_bitcast" in output.read_bytes():
        levels = [one for one in arguments if one.startswith("-O")]
        to_ir = ["-w", "-S", "-emit-llvm", "-x", "ir", "-", "-o", "-"]
        optimised = subprocess.check_output(
            [clang.CLANG, *clang.TARGET, *levels, *to_ir], input=prepared, encoding="latin-1"
        )
        mended = hide_cast_targets(optimised.replace(THUNK, ""))
        clang.compile_file([*levels, "-x", "c", "/dev/null"], output, [lambda _: mended])


def forget_unused_parameters(module: str) -> str:
    """Removes the copies that would make every parameter look used in unoptimised code."""

    def without(pattern: str, mentions: int, body: str) -> str:
        counts = Counter(LOCAL.findall(body))
        return re.sub(pattern, lambda one: "" if counts[one[1]] == mentions else one[0], body)

    def forget(function: re.Match[str]) -> str:
        # `(void)name` leaves a load behind.
        body = without(r"\n  (%\d+) = load \w+, ptr %\w*\.addr\d*,.*", 1, function[0])
        return without(r"\n  store \w+ %\w+, ptr (%\w*\.addr\d*),.*", 2, body)

    return re.sub(r"(?s)\ndefine .*?\n}", forget, module) if " optnone " in module else module


def mark_indirect_values(module: str) -> str:
    """Tells linux/pointers.c which integers stand for structures or variadic arguments."""

    def mark_call(call: re.Match[str]) -> str:
        if call[2].startswith("@") or not (mask := indirect_mask(call[1], parameters_in(call))):
            return call[0]
        return (
            f"\n  store ptr {call[2]}, ptr @__vcp_indirect_target"
            f"\n  store i32 {mask}, ptr @__vcp_indirect_arguments{call[0]}"
        )

    pointed_to = set(re.findall(r"@[\w.$]++(?!\()", module))
    lines = "".join(
        rf"{mask} {one[2][1:]}\5Cn"
        for one in FUNCTION.finditer(module)
        if one[2] in pointed_to and (mask := indirect_mask(one[1], parameters_in(one)))
    )
    if lines:
        module += rf'module asm ".section .custom_section.{SECTION},\22\22,@"' + "\n"
        module += rf'module asm ".ascii \22{lines}\22"' + "\n"
    return (
        CALL.sub(mark_call, module) + "@__vcp_indirect_target = external global ptr\n"
        "@__vcp_indirect_arguments = external global i32\n"
    )


def parameters_in(found: re.Match[str]) -> list[str]:
    """Returns the parameters of a function, or those of the type that a call assumes."""
    text = found[1].rpartition(" (")[2] if found[1].endswith("...)") else found[3]
    return [] if text.startswith(")") else split_arguments(text)


def kind_of(text: str) -> str:
    """Returns a name that is equal for the types that WebAssembly does not tell apart."""
    name = "..." if text.startswith("...") else [*TYPE.findall(text), "void"][0]
    return {"ptr": "i64", "i1": "i32", "i8": "i32", "i16": "i32"}.get(name, name)


def indirect_mask(result: str, parameters: list[str]) -> int:
    if parameters and kind_of(parameters[0]) == "...":
        return 0  # The function has no prototype.
    integers = [True] if kind_of(result) in ("fp128", "i128") else []
    for one in parameters:
        if (kind := kind_of(one)) in ("fp128", "i128"):
            integers += [kind == "fp128"] * 2
        elif kind in ("i32", "i64", "..."):
            integers.append(kind == "..." or " byval(" in one or " sret(" in one)
    return sum(indirect << index for index, indirect in enumerate(integers[:31]))


def hide_cast_targets(module: str) -> str:
    """Makes those direct calls indirect that LLVM would get wrong. It can add and drop values."""
    functions = {one[2]: one for one in FUNCTION.finditer(module)}
    unprototyped = {name for name, one in functions.items() if one[3].startswith("...)")}
    hidden, incomplete = set(), set()

    def hide(call: re.Match[str]) -> str:
        name = call[2]
        if name in unprototyped:  # LLVM takes the type of one call for the function's.
            unprototyped.remove(name)
            functions[name] = call
        if name not in functions:
            return call[0]
        if not conflict(call, functions[name]):
            if reads_missing_argument(call, functions[name]):
                incomplete.add(name[1:])
            return call[0]
        hidden.add(name)
        pointer = f"%cast.{call.start()}"
        load = f"\n  {pointer} = load volatile ptr, ptr {name}.pointer"
        return load + call[0].replace(f"{name}(", f"{pointer}(", 1)

    module = CALL.sub(hide, module)
    for name in sorted(incomplete):
        say(f"warning: a call of {name} lacks an argument that it may read, so results may differ")
    return module + "".join(f"{one}.pointer = private global ptr {one}\n" for one in sorted(hidden))


def conflict(call: re.Match[str], function: re.Match[str]) -> bool:
    expected, returned = kind_of(call[1]), kind_of(function[1])
    given, needed = (list(map(kind_of, parameters_in(one))) for one in (call, function))
    if "..." in given + needed and given != needed:
        return False
    if expected not in ("void", returned):
        return True
    return any(a != b for a, b in zip(given, needed, strict=False))


def reads_missing_argument(call: re.Match[str], function: re.Match[str]) -> bool:
    missing = parameters_in(function)[len(parameters_in(call)) :]
    if not missing or not function[0].startswith("\ndefine") or call[1].endswith("...)"):
        return False
    body = function.string[function.end() : function.string.index("\n}", function.end())]
    return not set(LOCAL.findall(body)).isdisjoint(LOCAL.findall(" ".join(missing)))

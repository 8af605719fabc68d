# SPDX-License-Identifier: Apache-2.0
"""Passes variadic arguments as x86-64 does. This rule also applies to the libraries."""

import itertools
import re

VARIADIC_CALL = re.compile(
    r"^(  (?:%\S+ = )?(?:call|invoke) [^@\n]*\(([^()\n]*), \.\.\.\) [@%][^(\n]+\()(.*)", re.M
)
# C promotes small scalars, so an i8, i16 or float here is a structure with one member.
NARROW_ARGUMENT = re.compile(r"(i8|i16|i32|float) (?:noundef )?([^\s)]+)(\).*)?")
NEXT_ARGUMENT = re.compile(r"(%argp\.next\d* = getelementptr .*, i64 )4\b")


def split_arguments(text: str) -> list[str]:
    """Splits at the commas outside brackets. The last part keeps what follows the arguments."""
    parts, depth, start = [], 0, 0
    for mark in re.finditer(r"[][(){}<>,]", text):
        depth += (mark[0] in "([{<") - (mark[0] in ")]}>")
        if depth < 0:
            break
        if depth == 0 and mark[0] == ",":
            parts.append(text[start : mark.start()])
            start = mark.end() + 1
    return [*parts, text[start:]]


def widen_variadic_arguments(module: str) -> str:
    """Gives each variadic argument at least eight bytes, both in calls and in va_arg.

    Otherwise printf("%d %d", strlen(a), strlen(b)) would print both halves of the first length.
    """
    names = (f"%slot.{number}" for number in itertools.count())

    def widen(call: re.Match[str]) -> str:
        arguments, before = split_arguments(call[3]), ""
        for index in range(call[2].count(",") + 1, len(arguments)):
            if found := NARROW_ARGUMENT.fullmatch(arguments[index]):
                name, value = next(names), f"{found[1]} {found[2]}"
                if found[1] == "float":
                    before += f"  {name}.bits = bitcast {value} to i32\n"
                    value = f"i32 {name}.bits"
                before += f"  {name} = zext {value} to i64\n"
                arguments[index] = f"i64 {name}{found[3] or ''}"
        return before + call[1] + ", ".join(arguments)

    return NEXT_ARGUMENT.sub(r"\g<1>8", VARIADIC_CALL.sub(widen, module))

# SPDX-License-Identifier: Apache-2.0
"""Evaluates arguments and operands in the order that GCC uses on x86-64, or warns.

The language allows any order. clang goes from left to right and GCC mostly from right to left, so
Point(rand(), rand()) would be another point. In unoptimised IR, each argument is a run of adjoining
instructions, so the runs can change places.

    ir           parses a function, and writes it with its instructions in another order
    effects      says what each function and instruction may read or change
    expressions  finds the runs
    source       looks up what the IR omits, such as whether arguments are in braces
    calls        has GCC's rules for arguments
    operands     has GCC's rules for built-in operators
    temporaries  makes destructors follow the new order, also after an exception
    variables    has GCC's order for the initialisers of global variables
"""

import gc
import re
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from .. import clang, say
from . import calls, operands, variables
from .effects import Effects
from .expressions import Change, Expressions
from .ir import DEFINITION, Function, Module
from .source import LOCATION_OPTIONS, HiddenByMacro, Source, without_locations
from .temporaries import Temporaries

# With this option, the object of a method has another attribute than a reference.
OPTIONS = [*LOCATION_OPTIONS, "-fno-delete-null-pointer-checks"]
# Most functions work in any order, so a shape of code that we have missed must not stop a build.
UNEXPECTED_IR = (AssertionError, LookupError, RecursionError, UnboundLocalError, ValueError)


def compile_file(
    arguments: Sequence[str], output: Path, rules: Sequence[clang.Rule], expanded: str = ""
) -> None:
    """Compiles the file with which the arguments end, as `-x LANGUAGE FILE`, in GCC's order.

    If `expanded` is given, it takes the place of the file's preprocessed text.
    """
    *options, _, language, file = arguments
    gc.disable()  # Instructions form no cycles, so collections would only take time.
    source = Source(options, language, file)
    rules = [
        lambda text: _reorder_module(text, source),
        variables.initialise_constants_first,
        variables.initialise_shared_variables_later,
        *rules,
    ]
    if not expanded:
        with suppress(HiddenByMacro):
            clang.compile_file([*options, *OPTIONS, "-x", language, file], output, rules)
            return
    with source.expanded(expanded) as path:
        # An earlier attempt has printed clang's warnings.
        clang.compile_file([*options, *OPTIONS, "-w", str(path)], output, rules)


def _reorder_module(text: str, source: Source) -> str:
    module = Module(text)
    effects = Effects(module)
    source.read_locations(text)
    doubts: list[tuple[str, str]] = []

    def reorder(found: re.Match[str]) -> str:
        if not effects.deserves_a_look(found["name"]):
            return found[0]
        try:
            function = Function(module, found[0])
            reordered, refused = _reorder_function(Expressions(function, effects), source)
        except UNEXPECTED_IR as error:
            say(
                f"warning: cannot analyse {found['name'][1:]} ({error!r}), so GCC may evaluate its "
                "arguments in another order. Check the program with `vcp-build compare`."
            )
            return found[0]
        doubts.extend(
            (source.describe(function.code[one.index]), function.code[one.index].callee)
            for one in refused
        )
        return reordered or found[0]

    text = DEFINITION.sub(reorder, text)
    for place, callee in dict(doubts).items():
        parts = "arguments" if callee and not callee.startswith("@llvm.") else "operands"
        say(
            f"warning: {place}: GCC may evaluate these {parts} in another order. If they draw "
            "random numbers or have other side effects, compute them in separate statements"
        )
    return without_locations(text) + "".join(module.additions)


def _reorder_function(expressions: Expressions, source: Source) -> tuple[str, list[Change]]:
    """Returns the function's new text, if any, and the places that need a warning."""
    function, wanted = expressions.function, []
    for index, instruction in enumerate(function.code):
        change = calls.plan(expressions, source, index) if instruction.callee else None
        if not change and expressions.follows_side_effect(index):
            change = operands.plan(expressions, source, index)
        if change:
            wanted.append(change)
        expressions.add(index, change)
    if not wanted:
        return "", []
    temporaries = Temporaries(expressions)
    made, refused = [], []
    for change in wanted:
        if change.spans and temporaries.can_follow(change.region):
            function.permute(change.spans)
            made.append(change.region)
        elif change.deserves_warning:
            refused.append(change)
    temporaries.follow(made)
    return function.text() if made else "", refused

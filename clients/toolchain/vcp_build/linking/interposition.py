# SPDX-License-Identifier: Apache-2.0
"""Lets a program override a function that a shared library calls in the file that defines it."""

import re

from ..clang import Rule

FLAG = (
    '!999999999 = !{i32 1, !"SemanticInterposition", i32 1}\n!llvm.module.flags = !{!999999999}\n'
)
# GCC still looks into inline functions, templates and constants.
FIXED = re.compile(
    r"\n(?:define (?:\w+_odr|available_externally) (?!dso_local)"
    r"|@\S+ = (?:\w+_odr |available_externally )?(?=(?:unnamed_addr )?constant ))"
)


def rules_for(arguments: list[str]) -> list[Rule]:
    """Follows GCC, which does not inline a public function in code for a shared library."""
    modes = [one.lower() for one in arguments if re.fullmatch("-f(no-)?(pi[ce]|PI[CE])", one)]
    applies = modes[-1:] == ["-fpic"] and "-fno-semantic-interposition" not in arguments
    return [allow_overriding] if applies else []


def allow_overriding(module: str) -> str:
    return FIXED.sub(r"\g<0>dso_local ", module) + FLAG

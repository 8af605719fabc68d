# SPDX-License-Identifier: Apache-2.0
"""Gives a linked module a 32-bit memory, and suits its code and data to the sandbox's engine."""

import importlib
import re
from typing import Any

from ..linking import binary
from ..linking.linked import Module
from . import addresses, branches, data, inlining
from .instructions import Function

MULTIPLY_ADDS = rb"\xfd [\x85-\x88] \x02"


def import_lowering() -> Any:
    """Returns the program that lowers numpy, which has no fused multiply-add of its own."""
    lower: Any = importlib.import_module("lower")
    pattern = lower.STEP.pattern.replace(b"|", b"| " + MULTIPLY_ADDS + b" |", 1)
    lower.STEP = re.compile(pattern, lower.STEP.flags)
    return lower


def tune(module: Module) -> None:
    """Afterwards the code has 32-bit addresses, so only `encode` can write the module."""
    data.remove_runs(module)
    lower, wide_bodies = import_lowering(), dict(module.bodies)

    def lowered(index: int) -> Function:
        signature = module.signature(index)
        body = lower.Function(wide_bodies[index], len(signature.parameters)).lowered()
        return Function(signature, body)

    inliner = inlining.Inliner(module, lowered)
    for index in module.bodies:
        function = lowered(index)
        inliner.inline_calls(function)
        branches.simplify_branches(function)
        addresses.narrow_addresses(function)
        module.bodies[index] = function.body()
    inliner.empty_unused_functions()


def encode(module: Module) -> bytes:
    lower = importlib.import_module("lower")
    return binary.write_sections(
        [
            (kind, content if kind == binary.CODE else lower.lower_section(kind, content, []))
            for kind, content in binary.read_sections(module.encode())
        ]
    )

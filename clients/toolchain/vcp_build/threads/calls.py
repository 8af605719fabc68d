# SPDX-License-Identifier: Apache-2.0
"""Finds the functions that a thread can run, and those in which it can pause."""

import re

from ..linking.linked import Module, find_instructions, find_operands
from ..openmp.flow import inverted, reachable
from ..tuning.instructions import CALL, CALL_INDIRECT, GLOBAL_GET

# Most functions can reach one of these, which end the program or call only the C++ library.
NEVER_PAUSES = re.compile(
    rb"abort|__assert_fail|__dynamic_cast|_Unwind_CallPersonality"
    rb"|(std|__cxxabiv1)::_*(terminate|unexpected)\(.*"
)


class CallGraph:
    """Assumes that a call through a pointer reaches any function whose address is taken.

    Types would exclude little, and pointers.py lets a program call a function by another type.
    """

    def __init__(self, module: Module) -> None:
        self._module = module
        self.callees: dict[int, set[int]] = {}
        self.indirect: set[int] = set()  # These call through pointers.
        self.framed: set[int] = set()  # These may have a frame on the stack in memory.
        for index, body in module.bodies.items():
            self.callees[index] = set(find_operands(body, bytes([CALL]))) & module.bodies.keys()
            if any(find_instructions(body, bytes([CALL_INDIRECT]))):
                self.indirect.add(index)
            if GLOBAL_GET in body:
                self.framed.add(index)
        self.callers = inverted(self.callees)
        starters = self.callers.get(module.named("__wasm_call_ctors"), [])
        targets = (module.bodies.keys() & module.table.values()) - set(starters)
        self.in_threads = reachable(self.callees, targets)

    def never_pausing(self) -> set[int]:
        names = self._module.names.items()
        return {index for index, name in names if NEVER_PAUSES.fullmatch(name)}

    def pausing(self, excluded: set[int]) -> set[int]:
        """Returns the functions of threads that can reach a pause, without passing the excluded."""
        callers = self.callers | {one: list[int]() for one in excluded}
        found = reachable(callers, {self._module.named("__vcp_pause"), *self.indirect})
        return (found - excluded) & self.in_threads

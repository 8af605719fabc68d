# SPDX-License-Identifier: Apache-2.0
"""Finds the functions that a thread can run, and those in which it can pause."""

import re

from ..linking.linked import Module, find_instructions, find_operands
from ..openmp.flow import inverted, reachable
from ..tuning.instructions import CALL, CALL_INDIRECT, CONTROL, GLOBAL_GET, Function, operand_of

# Most functions can reach one of these, which end the program or call only the C++ library.
NEVER_PAUSES = re.compile(
    rb"abort|__assert_fail|__dynamic_cast|_Unwind_CallPersonality"
    rb"|(std|__cxxabiv1)::_*(terminate|unexpected)\(.*"
)
PRINTS = re.compile(rb"v?f?printf|f?puts|fputc|fwrite|perror|fflush")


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

    def pausing(self) -> set[int]:
        """Returns the functions of threads that can reach a pause."""
        return self._reaching_pause(self.callees, self.indirect)

    def likely_pausing(self) -> set[int]:
        """Leaves out those that reach one only while they end the program. It traps there."""
        names = self._module.names.items()
        callees = {index: set[int]() for index, name in names if NEVER_PAUSES.fullmatch(name)}
        indirect = self.indirect - callees.keys()
        for abort in (index for index, name in names if name == b"abort"):
            for caller in set(self.callers.get(abort, ())) - callees.keys():
                callees[caller] = self._callees_unless_aborting(caller, abort)
        return self._reaching_pause(self.callees | callees, indirect)

    def _callees_unless_aborting(self, caller: int, abort: int) -> set[int]:
        """Ignores the calls that print a message just before abort."""
        function = Function(self._module.signature(caller), self._module.bodies[caller])
        callees, is_aborting = set(), False
        for one in reversed(function.code):
            if one[0] == CALL:
                callee = operand_of(one)
                is_aborting |= callee == abort
                if not (is_aborting and PRINTS.fullmatch(self._module.names.get(callee, b""))):
                    callees.add(callee)
            is_aborting &= one[0] not in CONTROL
        return callees

    def _reaching_pause(self, callees: dict[int, set[int]], indirect: set[int]) -> set[int]:
        starts = {self._module.named("__vcp_pause"), *indirect}
        return reachable(inverted(callees), starts) & self.in_threads

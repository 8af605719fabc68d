# SPDX-License-Identifier: Apache-2.0
"""Estimates what each function of a module may read or change."""

import re
from collections import defaultdict

from .ir import LIBRARY, SYMBOL, Module

# An effect is a set of these bits. The first two concern variables whose address is never taken.
READS_LOCAL, WRITES_LOCAL, READS, WRITES = 1, 2, 4, 8
# It may advance a generator, a stream or the program's own state, unlike building a string.
DRAWS = 16
UNKNOWN = READS | WRITES | DRAWS

CALL = re.compile(rf" (?:call|invoke) [^@\n]*?([@%]{SYMBOL})\(")
STORE = re.compile(r"\n  (?:store .*, ptr |call void @llvm\.mem[^(]*\()[^@%\n]*([@%][^,]+)")
MEMBER = re.compile(r"\n  (%\S+) = getelementptr .*?, ptr ([^,]+)")
VARIABLE = re.compile(r"\n  (%\S+) = alloca ")
MATHEMATICS = (
    "(a?(sin|cos|tan)h?|atan2|exp(2|m1)?|log(2|10|1p)?|pow|sqrt|cbrt|hypot|fmod|erfc?|[lt]gamma"
    "|ldexp|l*round|l*rint|floor|ceil)"
)
ONLY_READS = re.compile(
    rf"""@(llvm\.|__errno_location|__dynamic_cast|__(mul|div).c3
         |_ZNSt7__cxx1112basic_stringI.*C[12].*[PR]K
         |_Z(Stpl.*|NKSt7__cxx1112)basic_string(?!.*4copy)|_ZNSt7__cxx119to_string
         |({MATHEMATICS}|ato[ifl]|to(upper|lower))[fl]?$)""",
    re.VERBOSE,
)
KEEPS_NO_STATE = re.compile(
    r"@(_Z(n[wa]|d[la])|__cxa_|(m|c|re)alloc$|free$|sn?printf$|mem(cpy|move|set)$"
    r"|str(n?(cpy|cat|dup)|error|to[dflu]+)$)"
)
LIBRARY_STATE = re.compile(r"_engine|random_device|^@_ZNS[io]|basic_[io]stream|\dpop(_|Ev)")


def interfere(effects: list[int], visibly: bool = False) -> bool:
    """Returns true if the order may matter, or with `visibly`, if that deserves a warning."""
    pairs = [(DRAWS, DRAWS)] if visibly else [(WRITES, READS), (WRITES_LOCAL, READS_LOCAL)]
    earlier = 0
    for effect in effects:
        if any((effect & a and earlier & b) or (effect & b and earlier & a) for a, b in pairs):
            return True
        earlier |= effect
    return False


class Effects:
    """The effect of each function, including the functions that it calls."""

    def __init__(self, module: Module) -> None:
        self._module = module
        self._effects: dict[str, int] = {}
        self._callees = {name: CALL.findall(body) for name, body in module.bodies.items()}
        self.assigned: dict[str, set[str]] = {}  # The objects that each function itself stores to.
        callers = defaultdict(list)
        for name in module.headers:
            known = self._known_effect(name)
            self._effects[name] = known or self._own_effect(name)
            for callee in () if known else self._callees[name]:
                callers[module.aliases.get(callee, callee)].append(name)
        pending = list(callers)
        while pending:
            callee = pending.pop()
            for caller in callers[callee]:
                if self.of(callee) & ~self._effects[caller]:
                    self._effects[caller] |= self.of(callee)
                    pending.append(caller)

    def of(self, callee: str) -> int:
        return self._effects.get(self._module.aliases.get(callee, callee), UNKNOWN)

    def deserves_a_look(self, name: str) -> bool:
        """Spares most of the standard library, which is written to work in any order."""
        if name.startswith("@_ZTW"):
            return False  # It only returns a thread-local variable, and its blocks have no names.
        if not LIBRARY.match(name):
            return True
        return sum(bool(self.of(callee) & DRAWS) for callee in self._callees[name]) > 1

    def _known_effect(self, name: str) -> int:
        """Returns a function's whole effect, or 0 if its body must tell."""
        attributes = self._module.attributes(self._module.headers[name])
        if ONLY_READS.match(name) or re.search(r"memory\((none|read)\)", attributes):
            return READS
        if "noreturn" in attributes or self._module.is_destructor(name):
            return READS | WRITES
        is_library = LIBRARY.match(name)
        if is_library and LIBRARY_STATE.search(name):
            return UNKNOWN
        if name in self._module.bodies:
            return 0
        return READS | WRITES if is_library or KEEPS_NO_STATE.match(name) else UNKNOWN

    def _own_effect(self, name: str) -> int:
        body = self._module.bodies[name]
        bases: dict[str, str] = {}
        for member, pointer in MEMBER.findall(body):
            bases[member] = bases.get(pointer, pointer)
        own = {"%agg.result", *VARIABLE.findall(body)}
        if self._module.is_constructor(name):
            own.update(re.findall(r"(%this\d+) = ", body))
        self.assigned[name] = {bases.get(one, one) for one in STORE.findall(body)} - own
        if not (self.assigned[name] or re.search(" = (atomicrmw|cmpxchg) ", body)):
            return READS
        return READS | WRITES if LIBRARY.match(name) else UNKNOWN

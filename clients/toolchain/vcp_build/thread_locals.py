# SPDX-License-Identifier: Apache-2.0
"""Gives each thread its own thread-local variables. See linux/thread_locals.h."""

import re

GLOBAL = r'@(?:"[^"]*"|[\w.$]+)'
VARIABLE = rf"(?m)^({GLOBAL}) = [a-z_ ]*thread_local"
DEFINITION = rf"(?m)^({GLOBAL} = (?!extern)[a-z_ ]*thread_local\S*) (?:global|constant) (.*)"
FUNCTION = r"(?m)^(define .*\{\n(?:\S+:.*\n)?)((?:.*\n)*?)(?=\})"
ADDRESS = rf"call [^@\n]*@llvm\.threadlocal\.address\.p0\([^@]*({GLOBAL})\).*"
CONSTANT = r'\b(getelementptr[a-z ]*|ptrtoint) \(((?:"[^"\n]*"|[^()"\n])*?%own\.local\.[^()]*)\)'
OFFSET = "@__vcp_locals_offset"


def relocate(module: str) -> str:
    """Gathers the variables in a section, and adds the running thread's offset to each use."""
    if " thread_local" not in module:
        return module
    variables = set(re.findall(VARIABLE, module))
    module = re.sub(DEFINITION, r'\1 global \2, section "vcp_thread_locals"', module)
    module = re.sub(ADDRESS, r"bitcast ptr \1 to ptr", module)
    module = re.sub(FUNCTION, lambda found: found[1] + _relocate_in(found[2], variables), module)
    return f"{module}{OFFSET} = external hidden global i64\n"


def _relocate_in(body: str, variables: set[str]) -> str:
    """Computes the addresses at the function's start, since a call stays in one thread."""
    values: dict[str, str] = {}

    def compute(instruction: str) -> str:
        return values.setdefault(instruction, f"%own.local.{len(values)}")

    def address(found: re.Match[str]) -> str:
        if found[0] not in variables:
            return found[0]
        # With getelementptr, the optimiser would assume that the result is inside the original.
        offset = compute(f"load i64, ptr {OFFSET}")
        moved = compute(f"add i64 ptrtoint (ptr {found[0]} to i64), {offset}")
        return compute(f"inttoptr i64 {moved} to ptr")

    body = re.sub(GLOBAL, address, body)
    changes = len(values)
    while changes:  # An expression around such an address is no longer a constant.
        body, changes = re.subn(CONSTANT, lambda found: compute(f"{found[1]} {found[2]}"), body)
    return "".join(f"  {name} = {text}\n" for text, name in values.items()) + body

# SPDX-License-Identifier: Apache-2.0
"""Decides how many members each parallel region may have, from the calls in the linked program."""

import re

from .. import say
from ..linking import binary
from ..linking.linked import CALL, CALL_INDIRECT, Module, find_operands
from .flow import inverted, reachable

UNLIMITED = 2**31 - 1
# Members that wait at a barrier share the stack. With frames below 8 KiB, they take at most 1 MiB.
MOST_WAITING_MEMBERS = 128
# This matches a read of the stack pointer, followed by a constant of three bytes or more.
LARGE_FRAME = re.compile(rb"\x23\x80{4}\0.{0,8}\x42[\x80-\xff]{2}", re.S)
WAITS = (
    r"__kmpc_(barrier|cancel_barrier|copyprivate|doacross_wait)|__vcp_omp_alternate"
    r"|_*pthread_(barrier_|cond_timed)wait|sem_timedwait"
)
# The first only waits during a race. The others call handlers and thread functions through
# pointers, and those calls are not part of a region's work.
NOT_FOLLOWED = r"__cxa_guard_acquire|__vcp_(main|system_call|wait|wake)|exit"
NOT_FOLLOWED += r"|.*::_*(terminate|unexpected)\(.*"


def limit_teams(module: Module) -> None:
    """Fills in the functions through which the runtime asks for the limits."""
    if questions := _named(module, r"__vcp_omp_largest_team\.\d+"):
        for function, answer in _decide(module, questions).items():
            module.bodies[function] = binary.vector([]) + binary.i32_const(answer) + binary.END


def _decide(module: Module, questions: set[int]) -> dict[int, int]:
    """Returns the value that each of those functions must return."""
    callees = _call_graph(module)
    regions = {one: region for one in questions for region in callees[one]}
    # A nested region has its own team, so its barriers do not concern its callers.
    callers = inverted(callees)
    callers |= {one: [] for one in (*regions.values(), *_named(module, NOT_FOLLOWED))}

    def calling(pattern: str) -> set[int]:
        return reachable(callers, _named(module, pattern)).intersection(regions.values())

    numbered = calling("omp_get_(ancestor_)?thread_num")
    # A loop that polls seldom waits. If the work is divided by thread number, regardless of the
    # team's size, then a team of one is the greater risk.
    spinning = calling("__vcp_omp_poll") - (numbered - calling("omp_get_num_threads"))
    waiting_once = calling("__vcp_omp_sole_.*")
    large = {one for one in waiting_once if LARGE_FRAME.search(module.bodies[one])}
    # After the barrier, the members continue in descending order.
    alone = calling(WAITS) | spinning | large | (waiting_once & calling("__kmpc_ordered"))
    if alone and _named(module, "omp_set_num_threads|__kmpc_push_num_threads"):
        _warn([module.names[one] for one in alone])

    limits = dict.fromkeys(waiting_once, MOST_WAITING_MEMBERS) | dict.fromkeys(alone, 1)
    answers = {one: limits.get(regions.get(one, 0), UNLIMITED) for one in questions}
    if alone & numbered or calling("__vcp_omp_poll"):
        answers |= dict.fromkeys(_named(module, "__vcp_omp_largest_promise"), 1)
    return answers


def _call_graph(module: Module) -> dict[int, set[int]]:
    """Returns each function's callees. The node ~TYPE stands for all pointers of that type."""
    callees = {
        function: {*find_operands(body, CALL), *(~it for it in find_operands(body, CALL_INDIRECT))}
        for function, body in module.bodies.items()
    }
    for function in module.table.values():
        callees.setdefault(~module.function_types[function], set()).add(function)
    return callees


def _named(module: Module, pattern: str) -> set[int]:
    matches = re.compile(pattern.encode()).fullmatch
    return {function for function, name in module.names.items() if matches(name)}


def _warn(regions: list[bytes]) -> None:
    names = {re.sub(r"( \()?\.omp_outlined.*", "", one.decode(errors="replace")) for one in regions}
    say(
        "warning: the program has OpenMP regions whose threads may wait for each other, in "
        f"{', '.join(sorted(names))}. They get one thread, however many they ask for, which "
        "changes any result that depends on the number of threads. To be safe, use the program's "
        "option for one thread, or build it without -fopenmp."
    )

# SPDX-License-Identifier: Apache-2.0
"""Adapts clang's IR for OpenMP to our runtime, and marks the places where threads wait.

A mark is a call of the runtime, so that teams.py finds it in the linked program.
"""

import re

from .. import say
from ..thread_locals import GLOBAL
from .flow import Flow, inverted, reachable

FUNCTION = re.compile(rf"^(define [^@\n]*({GLOBAL})\((.*)\{{\n)((?:.*\n)*?)(?=\}})", re.M)
FORK = re.compile(rf"@__kmpc_fork_(call|teams)\(ptr @\d+, i32 (\d+), ptr ({GLOBAL})")
BARRIER = re.compile(r"  call void @__kmpc_(barrier|copyprivate)\(.*\n")
REDUCE = re.compile(r"  %\S+ = call i32 @__kmpc_reduce\w*\((ptr @\d+, i32 [^,]+),[^)]*\)(.*)")
USES_SECOND_PARAMETER = re.compile(r"(%\d+) = load ptr, ptr %\.addr1\b.*\1\b", re.S)
NEW_TASK = re.compile(rf"(%\S+) = call ptr @__kmpc_omp_task_alloc\(.*, ptr ({GLOBAL})\)")
RUN_TASK = re.compile(r"(%\S+ = call i32) @__kmpc_omp_task\((ptr @\d+), (i32 \S+, ptr (\S+))\)(.*)")
# These are the ordered loops whose chunks may alternate between the members.
ALTERNATES = re.compile(r"@__kmpc_dispatch_init_\w+\(ptr \S+ i32 \S+ i32 (65|69|5368709(77|81)),")
SEES_OTHER_THREADS = re.compile(
    r"load (volatile|atomic(?!.*@_ZGV|.*\n.*atomic_cont))|(%\S+) = atomicrmw .*\n.*\2\b"
    r"|cmpxchg (?!(.*\n){1,4}.*atomic_cont)"
    r"|@(__kmpc_(flush|critical|omp_taskyield)|omp_(set|test)_\w*lock|pthread_\w+lock"
    r"|sched_yield|(u|nano)?sleep\b"
    r"|_ZN?V?K?St\d+(_*atomic|mutex|lock_guard|unique_lock|scoped_lock|this_thread))"
)
# The C++ library has atomic counters, such as shared_ptr's, for which nobody waits.
IN_CXX_LIBRARY = re.compile(r"@_ZN?V?K?(St|9__gnu_cxx)")
DECLARATIONS = """
@__vcp_omp_zero = internal global i32 0
declare void @__vcp_omp_fork_call(ptr, i32, ptr, ...) nounwind
declare void @__vcp_omp_fork_teams(ptr, i32, ptr, ...) nounwind
declare void @__vcp_omp_sole_barrier(ptr, i32) nounwind
declare void @__vcp_omp_sole_copyprivate(ptr, i32, i64, ptr, ptr, i32) nounwind
declare void @__vcp_omp_begin_task(ptr, i32, ptr) nounwind
declare void @__vcp_omp_end_task(ptr, i32, ptr) nounwind
declare void @__vcp_omp_alternate() nounwind
declare void @__vcp_omp_poll() nounwind
"""
# The second function only shows teams.py which region it stands for, and gets its code there.
REGION = """
define internal void @__vcp_omp_member.{number}(ptr %values) nounwind {{
{call}
  ret void
}}
define internal i32 @__vcp_omp_largest_team.{number}(ptr %values) noinline optnone {{
{call}
  %unknown = load volatile i32, ptr %values
  ret i32 %unknown
}}
"""


def adapt(module: str) -> str:
    functions = {found[2]: found for found in FUNCTION.finditer(module)}
    regions = {found[3]: number for number, found in enumerate(FORK.finditer(module))}
    observers = _observers({name: found[4] for name, found in functions.items()})
    readers_of_originals = [
        name
        for name, found in functions.items()
        if name.startswith("@.omp_initializer.") and USES_SECOND_PARAMETER.search(found[4])
    ]

    def adapt_function(found: re.Match[str]) -> str:
        flow = Flow(found[4])
        if found[2] in regions:
            _remove_final_barrier(flow)
        if any(f"{name}(" in found[4] for name in readers_of_originals):
            _delay_reductions(flow)
        if found[2] in regions:
            _rename_sole_barrier(flow)
        if not IN_CXX_LIBRARY.match(found[2]):
            _mark_waits(flow, observers)
        return found[1] + _call_tasks_directly(flow.text())

    def adapt_fork(found: re.Match[str]) -> str:
        number = regions[found[3]]
        return (
            f"@__vcp_omp_fork_{found[1]}(ptr @__vcp_omp_largest_team.{number}, "
            f"i32 {found[2]}, ptr @__vcp_omp_member.{number}"
        )

    _warn_about_vector_sums(module)
    module = FORK.sub(adapt_fork, FUNCTION.sub(adapt_function, module))
    for name, number in regions.items():
        module += REGION.format(number=number, call=_call_region(name, functions[name][3]))
    if "declare void @__kmpc_barrier(" not in module:
        module += "declare void @__kmpc_barrier(ptr, i32) nounwind\n"
    return _remove_hints(module) + DECLARATIONS


def _call_region(name: str, parameters: str) -> str:
    """Unpacks the captured values, since a call must match the function's exact type."""
    lines, arguments = [], ["ptr @__vcp_omp_zero"] * 2
    for index, kind in enumerate(re.findall(r", (\w+) ", parameters)[1:]):
        lines.append(f"  %at.{index} = getelementptr i64, ptr %values, i64 {index}")
        lines.append(f"  %value.{index} = load {kind}, ptr %at.{index}")
        arguments.append(f"{kind} %value.{index}")
    return "\n".join([*lines, f"  call void {name}({', '.join(arguments)}) noinline"])


def _barriers(flow: Flow) -> list[tuple[str, re.Match[str]]]:
    return [(label, one) for label, text in flow.blocks.items() for one in BARRIER.finditer(text)]


def _remove_final_barrier(flow: Flow) -> None:
    barriers = _barriers(flow)
    # After an earlier barrier, members may use each other's variables, which the last keeps alive.
    if barriers and all(label.startswith("copyin.") for label, _ in barriers[:-1]):
        label, last = barriers[-1]
        if last[1] == "barrier" and flow.only_returns(label, last.end()):
            flow.blocks[label] = last.string[: last.start()] + last.string[last.end() :]


def _delay_reductions(flow: Flow) -> None:
    """Lets all members read omp_orig before one changes it. GCC has a barrier for this too."""
    for label, text in flow.blocks.items():
        flow.blocks[label] = REDUCE.sub(r"  call void @__kmpc_barrier(\1)\2\n\g<0>", text)


def _rename_sole_barrier(flow: Flow) -> None:
    """Tells the runtime of a region's barrier if no member can reach a second one there."""
    barriers = _barriers(flow)
    has_fixed_frame = not re.search(r"= alloca .*, i\d+ ", flow.text())
    if len(barriers) == 1 and has_fixed_frame:
        [(label, sole)] = barriers
        if label not in flow.after(label):
            renamed = sole[0].replace("__kmpc_", "__vcp_omp_sole_")
            flow.blocks[label] = flow.blocks[label].replace(sole[0], renamed)


def _observers(bodies: dict[str, str]) -> set[str]:
    """Returns the functions that can see what another thread does while they run."""
    own = {name: body for name, body in bodies.items() if not IN_CXX_LIBRARY.match(name)}
    callers = inverted({name: re.findall(rf"({GLOBAL})\(", body) for name, body in own.items()})
    return reachable(callers, (name for name in own if SEES_OTHER_THREADS.search(own[name])))


def _mark_waits(flow: Flow, observers: set[str]) -> None:
    """Marks ordered loops that alternate, and loops that may spin until another thread acts."""
    body, entry = flow.text(), next(iter(flow.blocks))
    marks = [(entry, "alternate")] if ALTERNATES.search(body) else []
    for head, text in flow.open_loops():
        callees = re.findall(rf"(?!@llvm\.)({GLOBAL})\(", text)
        is_idle = "  store " not in text and len(callees) <= 1
        if is_idle or SEES_OTHER_THREADS.search(text) or not observers.isdisjoint(callees):
            # A call inside a handler would have to name that handler.
            marks.append((entry if "catchpad" in body else head, "poll"))
    for label, name in marks:
        call = f"\n  call void @__vcp_omp_{name}()\n"
        flow.blocks[label] = flow.blocks[label].replace("\n", call, 1)


def _call_tasks_directly(body: str) -> str:
    """Lets the optimiser inline tasks. Recursion would otherwise be three times as deep."""
    entries = dict(NEW_TASK.findall(body))

    def call(found: re.Match[str]) -> str:
        start, place, arguments, task, handler = found.groups()
        if task not in entries:
            return found[0]
        return (
            f"call void @__vcp_omp_begin_task({place}, {arguments}){handler}\n"
            f"  {start} {entries[task]}({arguments}) alwaysinline{handler}\n"
            f"  call void @__vcp_omp_end_task({place}, {arguments}){handler}"
        )

    return RUN_TASK.sub(call, body)


def _warn_about_vector_sums(module: str) -> None:
    hint = re.search(r'(?m)^(!\d+) = !\{!"llvm.loop.vectorize.enable", i1 true', module)
    if not hint:
        return
    for loop in re.findall(rf"(?m)^(!\d+) = distinct .*{hint[1]}\b", module):
        end = re.search(rf"br label %(omp\S+), !llvm.loop {loop}\b", module)
        if not end:
            continue
        start = module.rfind(f"\n{end[1]}:", 0, end.start())
        before = module[module.rfind("\ndefine ", 0, start) : start]
        sums = re.findall(r"store (?:float|double) [01]\.0+e\+00(, ptr %[\w.]+,)", before)
        if any(one in module[start : end.start()] for one in sums):
            say(
                "warning: an OpenMP simd loop reduces floating-point numbers. It takes them in "
                "order, which GCC may not, so the last bits can differ."
            )
            return


def _remove_hints(module: str) -> str:
    """Keeps the optimiser from assuming LLVM's runtime, and from reordering a loop's iterations."""
    hints = r'(?m)^(!\d+ = .*!")(openmp"|llvm\.loop\.(vectorize|parallel_accesses))'
    module = re.sub(hints, r"\1ignored.\2", module)
    return re.sub(r"(?m)^(attributes .*) norecurse", r"\1", module)

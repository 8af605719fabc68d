# SPDX-License-Identifier: Apache-2.0
"""Destroys exactly the temporaries that exist, in the reverse of their new order.

clang's cleanups assume that arguments are built from left to right. So a reordered expression gets
a list, in which each temporary is entered once it is complete, and a function that destroys what
is in the list. That function replaces clang's calls of the destructors, and also runs first when
an exception leaves the expression.
"""

import re
from bisect import bisect_left
from collections import defaultdict

from .expressions import CLEANUP_STATE, Expressions
from .ir import Instruction, value_of

PERSONALITY = "@__gxx_wasm_personality_v0"
DESTROY_ONE = """  %slot.{n} = getelementptr ptr, ptr %list, i64 {n}
  %object.{n} = load ptr, ptr %slot.{n}
  %exists.{n} = icmp ne ptr %object.{n}, null
  br i1 %exists.{n}, label %destroy.{n}, label %done.{n}
destroy.{n}:
  store ptr null, ptr %slot.{n}
  %this.{n} = call ptr {destructor}(ptr %object.{n})
  br label %done.{n}
done.{n}:
"""
CLEANUP = """
{label}:
  %{label}.pad = cleanuppad within {parent} []
  %{label}.call = call ptr {destroy} nounwind [ "funclet"(token %{label}.pad) ]
  cleanupret from %{label}.pad unwind {onward}"""


class Temporaries:
    """The temporaries of one function."""

    def __init__(self, expressions: Expressions) -> None:
        self._expressions, self._function = expressions, expressions.function
        self._code, self._module = self._function.code, self._function.module
        self._uses: dict[str, list[int]] = defaultdict(list)
        for index, one in enumerate(self._code):
            for value in one.values:
                self._uses[value].append(index)
        self._completed: dict[int, list[str]] = defaultdict(list)
        self._obstacles: list[int] = []
        for name, origin in expressions.origin.items():
            if name not in expressions.temporaries:
                continue
            if self._destructions(name):
                if completion := self._completion(name):
                    self._completed[completion].append(name)
                else:
                    self._obstacles.append(origin)
            elif self._is_destroyed_in_a_loop(name):
                self._obstacles.append(origin)

    def can_follow(self, region: range) -> bool:
        """Returns false if the region has a temporary that cannot be entered in a list."""
        obstacles = self._obstacles
        return bisect_left(obstacles, region.start) == bisect_left(obstacles, region.stop)

    def follow(self, regions: list[range]) -> None:
        """Adapts the cleanups, once the regions have been permuted."""
        stop = 0
        for region in sorted(regions, key=lambda one: (one.start, -one.stop)):
            if region.start >= stop:  # An inner region shares the list of the outermost one.
                stop = region.stop
                self._protect_other_cleanups(region)
                self._keep_list(region)

    def _destructions(self, name: str) -> list[int]:
        return [i for i in self._uses[name] if self._module.is_destructor(self._code[i].callee)]

    def _is_destroyed_in_a_loop(self, name: str) -> bool:
        return any(
            self._code[use].result.startswith("%arraydestroy.done")
            for index in self._uses[name]
            if self._code[index].result.startswith("%array.begin")
            for use in self._uses[self._code[index].result]
        )

    def _completion(self, name: str) -> int | None:
        """Returns the index after which a temporary is complete."""
        origin = self._expressions.origin[name]
        builders, others = [], []
        for index in self._uses[name]:
            one = self._code[index]
            if one.callee.startswith("@llvm.lifetime"):
                continue
            if not one.callee or one.callee.startswith("@llvm."):
                others.append(index)
                continue
            if self._module.is_destructor(one.callee):
                break
            first = one.arguments[0]
            if value_of(first) == name and (
                " sret(" in first or self._module.is_constructor(one.callee)
            ):
                builders.append(index)
                continue
            runs = self._expressions.between(origin, self._expressions.end_of_arguments(index))
            return runs[0].stop - 1 if runs else None
        # No call takes the whole object, as in make().member.
        if builders and len(others) == 1 and builders[-1] < others[0]:
            run = self._expressions.between(origin, others[0])[0]
            return run.stop - 1 if run.last_jump < run.stop else None
        return self._end_of(origin) if builders == [origin] and not others else None

    def _end_of(self, index: int) -> int:
        """Returns the first index after which code can use the result of an instruction."""
        index += self._code[index].opcode == "invoke"
        while self._code[index + 1].opcode == "phi":
            index += 1
        return index

    def _protect_other_cleanups(self, region: range) -> None:
        """Lets an exception pass the cleanups of code that has not run yet, such as a `new`."""
        first, path = self._code[self._function.order[region.start]], self._function.path
        for index in region:
            one = self._code[index]
            if one.text.startswith("  store i1 true") and CLEANUP_STATE.match(one.address):
                first.before += f"  store i1 false, ptr {one.address}\n"
            if one.opcode != "label":
                if uses := [use for use in self._uses[one.result] if path[use] != path[index]]:
                    self._pass_through_memory(index, uses)

    def _pass_through_memory(self, index: int, uses: list[int]) -> None:
        """Gives handlers a value whose instruction no longer precedes them on every path."""
        value, slot = self._code[index].result, f"%order.saved.{index}"
        # A cleanup needs only an object's address, and the size or placement of its memory.
        typed = re.compile(rf"\b(ptr|i\d+|float|double) [^,]*{re.escape(value)}(?![\w.])")
        kind = next((m[1] for use in uses if (m := typed.search(self._code[use].text))), "ptr")
        self._code[0].after += f"\n  {slot} = alloca {kind}"
        self._code[self._end_of(index)].after += f"\n  store {kind} {value}, ptr {slot}"
        for use in dict.fromkeys(uses):
            one = self._code[use]
            # The phi of a loop over an array follows its label and the branch that enters it.
            loader = self._code[use - 2] if one.opcode == "phi" else one
            loader.before += f"  {slot}.{use} = load {kind}, ptr {slot}\n"
            one.text = re.sub(rf"{re.escape(value)}(?![\w.])", f"{slot}.{use}", one.text)

    def _keep_list(self, region: range) -> None:
        order = self._function.order[region.start : region.stop]
        entries = [
            (index, name)
            for index in order
            for name in self._completed.get(index, ())
            if self._destructions(name)[0] not in region  # As in a statement expression.
        ]
        if not entries:
            return
        slots, kind = f"%order.list.{region.start}", f"[{len(entries)} x ptr]"
        empty = f"  store {kind} zeroinitializer, ptr {slots}\n"
        # An exception can also reach the cleanup of a region that a ?: has skipped.
        self._code[0].after += f"\n  {slots} = alloca {kind}\n{empty}"
        self._code[order[0]].before += empty
        for number, (index, name) in enumerate(entries):
            self._code[index].after += (
                f"\n  {slots}.{number} = getelementptr ptr, ptr {slots}, i64 {number}"
                f"\n  store ptr {name}, ptr {slots}.{number}"
            )
        names = [name for _, name in entries]
        destroy = f"{self._define_destroyer(names)}(ptr {slots})"
        self._drop_lifetimes(region, names)
        self._replace_destructors(names, destroy)
        cleanups = self._existing_cleanups(region, names, destroy)
        for index in reversed(order[order.index(entries[0][0]) + 1 :]):
            if self._may_throw(self._code[index]):
                self._unwind_through(index, destroy, cleanups)

    def _define_destroyer(self, names: list[str]) -> str:
        symbol = f"@order.destroy.{len(self._module.additions)}"
        steps = [
            DESTROY_ONE.format(n=number, destructor=self._code[self._destructions(name)[0]].callee)
            for number, name in enumerate(names)
        ]
        self._module.additions.append(
            f"define internal ptr {symbol}(ptr %list) inlinehint null_pointer_is_valid {{\n"
            f"entry:\n{''.join(reversed(steps))}  ret ptr %list\n}}\n"
        )
        return symbol

    def _drop_lifetimes(self, region: range, listed: list[str]) -> None:
        """Keeps the other temporaries valid, since the destructors in the list may read them."""
        used = {value for index in region for value in self._code[index].values}
        for name in used.difference(listed) & self._expressions.temporaries:
            for index in self._uses[name]:
                if self._code[index].callee.startswith("@llvm.lifetime"):
                    self._code[index].text = ""

    def _replace_destructors(self, names: list[str], destroy: str) -> None:
        previous = 0
        for index in sorted(index for name in names for index in self._destructions(name)):
            one = self._code[index]
            is_repeated = all(
                self._code[i].callee.startswith("@llvm.lifetime")
                for i in range(previous + 1, index)
            )
            if is_repeated and one.opcode == "call":
                one.text = ""
            else:
                one.text = one.text.replace(f"{one.callee}({one.arguments[0]})", destroy)
            previous = index

    def _existing_cleanups(self, region: range, names: list[str], destroy: str) -> dict[str, str]:
        """Returns the label of clang's innermost cleanup, for each destination that it leads to.

        With a further handler, LLVM may nest the rest of the function in a `try`, and the sandbox
        limits the sum of the handlers around a function's calls.
        """
        path = self._function.path
        handlers = {path[index] for name in names for index in self._destructions(name)}
        if not (handlers := handlers - {path[region.start]}):
            return {}
        start = bisect_left(path, min(handlers))
        label, pad, first = self._code[start : start + 3]
        if pad.opcode != "cleanuppad":
            return {}
        if destroy not in first.text:
            call = f'call ptr {destroy} nounwind [ "funclet"(token {pad.result}) ]'
            pad.after += f"\n  %order.first.{region.start} = {call}"
        destinations = [f"label {label.result}"]
        while index := self._function.defined.get(value_of(destinations[-1])):
            last = self._code[bisect_left(path, path[index] + 1) - 1]
            if last.opcode != "cleanupret":
                break
            destinations.append(last.text.rpartition(" unwind ")[2])
        return dict.fromkeys(destinations, label.result[1:])

    def _may_throw(self, one: Instruction) -> bool:
        if one.opcode == "invoke":
            return True
        if not one.callee or one.callee.startswith("@llvm.") or '"funclet"' in one.text:
            return False
        return "nounwind" not in self._module.attributes(one.text)

    def _unwind_through(self, index: int, destroy: str, cleanups: dict[str, str]) -> None:
        """Makes a call's exception empty the list before it goes where it went."""
        one = self._code[index]
        if one.opcode == "call":
            self._require_personality()
            call = one.text.replace(" call ", " invoke ", 1).partition(", !")[0]
            one.text = f"{call}\n          to label %order.next.{index} unwind to caller"
            one.after = f"\norder.next.{index}:{one.after}"
        call, _, onward = one.text.partition(", !")[0].rpartition(" unwind ")
        funclet = re.search(r'"funclet"\(token (\S+)\)', call)
        parent = funclet[1] if funclet else "none"
        own = f"order.cleanup.{index}"
        label = cleanups.setdefault(onward, own)
        one.text = f"{call} unwind label %{label}"
        if label == own:
            # A `try` reaches as far as its handler, so that follows the last call that needs it.
            one.text += CLEANUP.format(label=label, parent=parent, destroy=destroy, onward=onward)

    def _require_personality(self) -> None:
        if PERSONALITY not in self._module.headers:
            self._module.headers[PERSONALITY] = "(...)"
            self._module.additions.append(f"declare i32 {PERSONALITY}(...)\n")
        if PERSONALITY not in self._function.header:
            self._function.header = re.sub(
                r"(?= !| \{$)", f" personality ptr {PERSONALITY}", self._function.header, count=1
            )

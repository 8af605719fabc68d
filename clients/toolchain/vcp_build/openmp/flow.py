# SPDX-License-Identifier: Apache-2.0
"""Answers questions about the control flow of a function in clang's unoptimised IR."""

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import TypeVar

Node = TypeVar("Node")

LOOP_HEAD = re.compile(r"(while\.(cond|body)|for\.cond|do\.body)\d*")
HAS_NO_EFFECT = re.compile(r"\S.*|  (br |ret |call void @llvm\.(lifetime|stackrestore)).*|")
ADVANCED = re.compile(r"store \w+ %(?:inc|dec|add|sub|mul|div|sh[lr])[\w.]*, ptr (%[\w.]+)")
VALUE = re.compile(r"%[\w.]+")


def reachable(edges: Mapping[Node, Iterable[Node]], starts: Iterable[Node]) -> set[Node]:
    """Returns the starts, and all nodes to which a path leads from them."""
    seen, waiting = set(), list(starts)
    while waiting:
        if (node := waiting.pop()) not in seen:
            seen.add(node)
            waiting.extend(edges.get(node, ()))
    return seen


def inverted(edges: Mapping[Node, Iterable[Node]]) -> dict[Node, list[Node]]:
    result: dict[Node, list[Node]] = {}
    for source, targets in edges.items():
        for target in targets:
            result.setdefault(target, []).append(source)
    return result


class Flow:
    """The basic blocks of a function, by their labels. Each text begins with the label's line."""

    def __init__(self, body: str) -> None:
        texts = filter(None, re.split(r"(?m)^(?=\S+:)", body))
        self.blocks = {text.partition(":")[0]: text for text in texts}
        self._successors = {
            label: re.findall(r"label %([\w.]+)", text) for label, text in self.blocks.items()
        }

    def text(self) -> str:
        return "".join(self.blocks.values())

    def after(self, label: str) -> set[str]:
        """Returns the blocks that can run after this one."""
        return reachable(self._successors, self._successors[label])

    def only_returns(self, label: str, position: int) -> bool:
        """Returns true if the function does nothing from that position in a block onwards."""
        rest = self.blocks[label][position:] + "".join(self.blocks[b] for b in self.after(label))
        return all(map(HAS_NO_EFFECT.fullmatch, rest.splitlines()))

    def open_loops(self) -> Iterator[tuple[str, str]]:
        """Yields the head and text of each loop that advances no variable of its condition."""
        predecessors, labels = inverted(self._successors), list(self.blocks)
        for head in filter(LOOP_HEAD.fullmatch, labels):
            ends = set(predecessors.get(head, ())).intersection(labels[labels.index(head) :])
            if not ends:
                continue
            text = self._joined(reachable({**predecessors, head: []}, ends), "")
            counters = {*ADVANCED.findall(text), *VALUE.findall(self._joined(ends, "for.inc"))}
            condition = self._joined([head, *ends], ("while.cond", "for.cond", "do.cond"))
            if counters.isdisjoint(VALUE.findall(condition)):
                yield head, text

    def _joined(self, labels: Iterable[str], prefix: str | tuple[str, ...]) -> str:
        """Returns the instructions of those blocks whose labels have the prefix."""
        return "".join(self.blocks[b].partition("\n")[2] for b in labels if b.startswith(prefix))

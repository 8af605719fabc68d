# SPDX-License-Identifier: Apache-2.0
"""The state of a call's documents while they are written."""

from __future__ import annotations

import json
from collections import deque
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from types import FunctionType, ModuleType
from typing import Any

from ..calls.encoding import PLAIN, Encoder, Node, expand
from ..calls.rebuilding import STAGES
from .habits.references import Habits
from .origins import Origin, Origins, top_level


class Unsendable(TypeError):
    """A value cannot be sent. `trail` has the names through which it was reached."""

    def __init__(self, trail: Sequence[str], reason: str) -> None:
        super().__init__(f"it uses {describe(trail)}: {reason}" if trail else reason)


def describe(trail: Sequence[str]) -> str:
    return ", which uses ".join(trail)


def is_code(value: object) -> bool:
    """Returns whether a node can create a value before any variable is set."""
    return is_method(value) or issubclass(type(value), (type, ModuleType))


def is_method(value: Any) -> bool:
    kind = type(value)
    if kind in (staticmethod, classmethod):
        return is_method(value.__func__)
    if kind is property:
        return all(it is None or is_method(it) for it in (value.fget, value.fset, value.fdel))
    return kind is FunctionType


@dataclass(frozen=True)
class Terms:
    """The options of a function that affect what is sent, and which warnings apply."""

    has_scratch: bool = False
    keeps_files: bool = False  # the option `out`
    env: Collection[str] = ()  # the names of its environment variables
    stores_large_values: bool = False
    running_clock: bool = False
    returns_printed: bool = False  # the option `stdout`
    is_reusable: bool = False  # Such calls must keep the tasks of earlier releases.


@dataclass
class Context:
    """The state that all layers of a function's calls share."""

    function: object
    origins: Origins
    has_packages: bool
    files: Collection[str]  # top-level modules that the caller sends with `files`
    terms: Terms
    returnable: dict[str, Any] = field(default_factory=dict)  # classes and sentinels, by key
    source_files: set[str] = field(default_factory=set)  # as nodes name them in warnings

    def key_of(self, value: object, prefix: str = "") -> str:
        """Returns the key by which results name a class, a sentinel or an estimator's function. It
        stays the same in all calls, although each may bring other classes."""
        name, count = prefix + getattr(value, "__qualname__", "object"), 0
        while self.returnable.setdefault(f"{name}#{count}", value) is not value:
            count += 1
        return f"{name}#{count}"


class Layer(Encoder):
    """One document of a call. It omits the code that the layers below it have already sent.
    The subclass `Sender` decides how each value travels."""

    def __init__(self, context: Context, below: Layer | None = None) -> None:
        super().__init__(dict(below.keys) if below else {})
        self.context = context
        self.origins = context.origins
        self.trail: tuple[str, ...] = ()
        # The top-level modules that a node needs, and those it can do without, with their trails.
        self.required: dict[str, tuple[str, ...]] = dict(below.required) if below else {}
        self.optional: dict[str, tuple[str, ...]] = dict(below.optional) if below else {}
        # Further modules that the interpreter should have if it can.
        self.wanted: set[str] = set(below.wanted) if below else set()
        self.reads_annotations: bool = below.reads_annotations if below else False
        self.unannotated: list[FunctionType] = list(below.unannotated) if below else []
        self.habits: Habits = below.habits if below else Habits()  # see `own_habits`
        self._has_own_habits = below is None
        self.has_naive_times: bool = below.has_naive_times if below else False  # among its values
        self.files: dict[str, Path | bytes] = {}  # those that its values bring along, by path
        self.frozen: dict[int, dict[str, Any]] = {}  # earlier copies of namespaces, by their ids
        self.finds_methods = True  # whether it sends the static and class methods of libraries
        self.warnings: list[str] = []
        self.random_generators: list[tuple[object, tuple[str, ...]]] = []  # with their trails
        self.done: set[object] = set(below.done) if below else set()  # see `is_new`
        self._names: dict[int, tuple[str, object]] = dict(below._names) if below else {}
        self._steps: dict[str, list[Any]] = {stage: [] for stage in STAGES}
        self._pending: deque[tuple[tuple[str, ...], Callable[[], None]]] = deque()
        self._last: deque[tuple[tuple[str, ...], Callable[[], None]]] = deque()

    def write(self, value: Any, **more: Any) -> bytes:
        """Returns the document for a value. Raises Unsendable."""
        try:
            tree = self.encode(value)
            while self._pending or self._last:
                self.trail, work = (self._pending or self._last).popleft()
                work()
            self.add_riders([tree, self._steps, self.shared])
            parts = {**self._steps, "shared": self.shared, **more}
            document = {"value": tree, **{name: part for name, part in parts.items() if part}}
            text = json.dumps(document, default=expand, separators=(",", ":"), check_circular=False)
        except RecursionError:
            raise Unsendable(self.trail, "a value is nested too deeply") from None
        except TypeError as error:
            raise Unsendable(self.trail, str(error)) from error.__cause__
        return text.encode()

    def own_habits(self) -> Habits:
        """Returns the habits for changing them. Most calls bring no code, and need no copy."""
        if not self._has_own_habits:
            self.habits, self._has_own_habits = self.habits.copy(), True
        return self.habits

    def add_riders(self, trees: Any) -> None:
        """Adds the steps that the layer's complete code and values, its `trees`, call for."""

    def step(self, stage: str, *parts: Any) -> None:
        self._steps[stage].append(parts)

    def later(self, work: Callable[[], None], name: str | None = None) -> None:
        """Queues work until the current value is complete, since code may refer to itself."""
        self._pending.append(((*self.trail, name) if name else self.trail, work))

    def at_last(self, encode: Callable[[], Any]) -> Node:
        """Returns a tree that is filled in when the modules that the layer needs are known."""
        node = Node(None)
        self._last.append((self.trail, lambda: setattr(node, "tree", encode())))
        return node

    def assign(self, target: Any, name: str, value: Any, shown: str | None = None) -> None:
        """Sets an attribute on the node. `target` is a tree, and `shown` extends the trail."""

        def work() -> None:
            is_simple = type(value) in (*PLAIN, int) or is_code(value)
            self.step("link" if is_simple else "fill", "set", target, name, self.encode(value))

        self.later(work, shown)

    def frozen_value(self, namespace: dict[str, Any], name: str, current: Any) -> Any:
        """Returns the value that a global variable had in a snapshot, or else the current one."""
        return self.frozen.get(id(namespace), {}).get(name, current)

    def is_new(self, *what: object) -> bool:
        """Returns true the first time that this layer or one below it is asked about `what`."""
        is_new = what not in self.done
        self.done.add(what)
        return is_new

    def name(self, value: object) -> tuple[str, bool]:
        """Returns the key of a module's namespace, a function or a cell, and whether it is new."""
        is_new = id(value) not in self._names
        return self._names.setdefault(id(value), (str(len(self._names)), value))[0], is_new

    def require(self, module: str) -> None:
        if self.origins.of(module) is not Origin.STANDARD:
            self.required.setdefault(top_level(module), self.trail)

    def reduce(
        self, create: Any, args: Any, state: Any = None, items: Any = None, pairs: Any = None
    ) -> Any:
        """Encodes the parts of a recipe, as `__reduce__` returns them."""
        contents = [state, items and list(items), pairs and list(pairs)]
        return {"__reduce__": [self.encode(create), self.items(args), *self.items(contents)]}

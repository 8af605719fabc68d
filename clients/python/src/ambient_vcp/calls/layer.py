# SPDX-License-Identifier: Apache-2.0
"""Encodes a value for a node, together with all code that it refers to."""

from __future__ import annotations

import json
import math
import re
import sys
from collections import deque
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, field
from types import FunctionType, ModuleType
from typing import Any

from . import sending_classes, sending_functions
from .encoding import PLAIN, Encoder, expand, type_name
from .origins import Origin, Origins, is_ours, top_level
from .rebuilding import STAGES
from .reducing import Result, has_own_recipe, reduced

STREAMS = ("stdin", "stdout", "stderr")
EXTENSION_PACKAGES = {"__arrays__": ("numpy",), "__frames__": ("numpy", "pandas")}
RANDOM_GENERATORS = re.compile(r"random\.Random|numpy\.random\.[\w.]*(Generator|RandomState)")


class Unsendable(TypeError):
    """A value cannot be sent. `trail` has the names through which it was reached."""

    def __init__(self, trail: Sequence[str], reason: str) -> None:
        super().__init__(f"it uses {describe(trail)}: {reason}" if trail else reason)


def describe(trail: Sequence[str]) -> str:
    return ", which uses ".join(trail)


def _numpys_nan() -> float:
    return getattr(sys.modules.get("numpy"), "nan", math.nan)


def _float_tree(value: float) -> Any:
    """Keeps the identity of `math.nan` and `numpy.nan`, on which `is`, `in` and sets depend."""
    if value is math.nan:
        return {"__nan__": "math"}
    return {"__nan__": "numpy"} if value is _numpys_nan() else value


@dataclass
class Context:
    """The state that all layers of a function's calls share."""

    function: object
    origins: Origins
    has_packages: bool
    files: Collection[str]  # top-level modules that the caller sends with `files`
    returnable: dict[str, Any] = field(default_factory=dict)  # classes and sentinels, by key

    def key_of(self, value: object) -> str:
        """Returns the key by which results name a class or a sentinel. It stays the same in all
        calls, although each may bring other classes."""
        name, count = getattr(value, "__qualname__", "object"), 0
        while self.returnable.setdefault(f"{name}#{count}", value) is not value:
            count += 1
        return f"{name}#{count}"


class Layer(Encoder):
    """One document of a call. It omits the code that the layers below it have already sent."""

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
        self.warnings: list[str] = []
        self.random_generators: list[tuple[object, tuple[str, ...]]] = []  # with their trails
        self.done: set[object] = set(below.done) if below else set()  # see `is_new`
        self._names: dict[int, tuple[str, object]] = dict(below._names) if below else {}
        self._steps: dict[str, list[Any]] = {stage: [] for stage in STAGES}
        self._pending: deque[tuple[tuple[str, ...], Callable[[], None]]] = deque()

    def write(self, value: Any, **more: Any) -> bytes:
        """Returns the document for a value. Raises Unsendable."""
        try:
            tree = self.encode(value)
            while self._pending:
                self.trail, work = self._pending.popleft()
                work()
            parts = {**self._steps, "shared": self.shared, **more}
            document = {"value": tree, **{name: part for name, part in parts.items() if part}}
            text = json.dumps(document, default=expand, separators=(",", ":"), check_circular=False)
        except RecursionError:
            raise Unsendable(self.trail, "a value is nested too deeply") from None
        except TypeError as error:
            raise Unsendable(self.trail, str(error)) from error.__cause__
        return text.encode()

    def step(self, stage: str, *parts: Any) -> None:
        self._steps[stage].append(parts)

    def later(self, work: Callable[[], None], name: str | None = None) -> None:
        """Queues work until the current value is complete, since code may refer to itself."""
        self._pending.append(((*self.trail, name) if name else self.trail, work))

    def assign(self, target: Any, name: str, value: Any, shown: str | None = None) -> None:
        """Sets an attribute on the node. `target` is a tree, and `shown` extends the trail."""

        def work() -> None:
            is_simple = type(value) in (*PLAIN, int) or sending_classes.is_code(value)
            self.step("link" if is_simple else "fill", "set", target, name, self.encode(value))

        self.later(work, shown)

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

    def encode(self, value: Any) -> Any:
        kind = type(value)
        if kind is float:
            return _float_tree(value)
        if kind in PLAIN or kind is int:
            return super().encode(value)
        if kind is Result:
            return self.reduce(*value.recipe)
        if is_ours(value):
            if not hasattr(value, "__wrapped__"):
                raise TypeError(f"a {kind.__name__} belongs to the caller; nodes have no mesh")
            return self.encode(value.__wrapped__)  # On a node, it is a plain function.
        if kind is FunctionType or issubclass(kind, (type, ModuleType)) or kind is object:
            return self._code(value)
        return super().encode(value)

    def items(self, values: Iterable[Any], encode: Callable[[Any], Any] | None = None) -> list[Any]:
        trees = super().items(values, encode)
        if math.nan in trees or _numpys_nan() in trees:  # `in` finds a NaN by its identity.
            return [_float_tree(tree) if type(tree) is float else tree for tree in trees]
        return trees

    def _code(self, value: Any) -> Any:
        if isinstance(value, ModuleType):
            return sending_functions.send_module(self, value)
        is_function = type(value) is FunctionType
        home = value.__globals__.get("__name__") if is_function else None
        if not (home and self.origins.of(home) is Origin.LOCAL):
            if id(value) not in self.keys and (tree := self._imported(value)):
                return tree
        if is_function:
            return sending_functions.send_function(self, value)
        if id(value) not in self.keys:
            key = self.keys[id(value)] = self.context.key_of(value)
            if type(value) is object:
                self.step("create", "sentinel", key)
            else:
                sending_classes.send_class(self, key, value)
        return {"__sent__": self.keys[id(value)]}

    def _imported(self, value: Any) -> dict[str, Any] | None:
        streams = (["sys", name] for name in STREAMS if value is getattr(sys, name))
        if (path := next(streams, None) or self.origins.import_path(value)) is None:
            return None
        self.require(path[0])
        return {"__import__": path}

    def _other(self, value: Any) -> Any:
        kind = type(value)
        package = top_level(kind.__module__)
        if callable(value) and (tree := self._imported(value)):
            return tree
        if not self.origins.is_imported(package):
            self.encode(kind)
        if id(kind) not in self.keys or not has_own_recipe(kind):
            if tree := self._extended(value):
                return self._with_packages(tree, value)
        if tree := self._imported(value):
            return tree
        is_installed = self.origins.of(package) is Origin.PACKAGE
        is_unavailable = is_installed and not self.context.has_packages
        if (is_unavailable or kind is memoryview) and (tree := self._as_base(value)) is not None:
            return tree
        if RANDOM_GENERATORS.fullmatch(type_name(kind)):
            self.random_generators.append((value, self.trail))
        return self.reduce(*reduced(value))

    def _with_packages(self, tree: dict[str, Any], value: Any) -> Any:
        packages = EXTENSION_PACKAGES.get(next(iter(tree)), ())
        if packages and isinstance(value, (float, str)):  # Release 0.2.0 sent these without numpy.
            self.optional.setdefault("numpy", self.trail)
            self.wanted.add("numpy")
            return {"__either__": [tree, value]}
        for package in packages:
            self.required.setdefault(package, self.trail)
        return tree

    def reduce(
        self, create: Any, args: Any, state: Any = None, items: Any = None, pairs: Any = None
    ) -> Any:
        """Encodes the parts of a recipe, as `__reduce__` returns them."""
        contents = [state, items and list(items), pairs and list(pairs)]
        return {"__reduce__": [self.encode(create), self.items(args), *self.items(contents)]}

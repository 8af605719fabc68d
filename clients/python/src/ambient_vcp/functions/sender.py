# SPDX-License-Identifier: Apache-2.0
"""Encodes a value for a node, together with all code that it refers to."""

from __future__ import annotations

import math
import re
import sys
from collections.abc import Callable, Iterable
from datetime import datetime
from decimal import Decimal
from pathlib import Path
from types import FunctionType, MethodType, ModuleType
from typing import Any

from ..calls.encoding import PLAIN, type_name
from . import sending_classes, sending_functions, sending_science
from .habits.references import dotted_name, is_notable
from .layer import Layer
from .origins import Origin, is_ours, top_level
from .reducing import Encoded, Extended, Result, has_own_recipe, reduced
from .riders import science
from .riding import is_rider, send_rider
from .sent_paths import SentPath
from .storing import stored
from .watching import keep_printed_text, may_lose_results, watch_code, watch_paths, watch_refusals

STREAMS = ("stdin", "stdout", "stderr")
EXTENSION_PACKAGES = {"__arrays__": ("numpy",), "__frames__": ("numpy", "pandas")}
RANDOM_GENERATORS = re.compile(r"random\.Random|numpy\.random\.[\w.]*(Generator|RandomState)")


def _numpys_nan() -> float:
    return getattr(sys.modules.get("numpy"), "nan", math.nan)


def _float_tree(value: float) -> Any:
    """Keeps the identity of `math.nan` and `numpy.nan`, on which `is`, `in` and sets depend."""
    if value is math.nan:
        return {"__nan__": "math"}
    return {"__nan__": "numpy"} if value is _numpys_nan() else value


class Sender(Layer):
    def encode(self, value: Any) -> Any:
        kind = type(value)
        if kind is float:
            return _float_tree(value)
        if kind in PLAIN or kind is int:
            return super().encode(value)
        if kind is datetime and value.tzinfo is None:
            self.has_naive_times = True
        if kind is Encoded:
            return value.tree
        if kind is Extended:
            value.begin(self)
            tree = self.encode(value.value)
            self.at_last(lambda: value.extend(self))
            return tree
        if kind is Result:
            return self.reduce(*value.recipe)
        if kind is SentPath:
            self.files[value._place] = value._source
            return self.reduce(Path, [value._place])
        if kind is bytes and (tree := self._stored(value)):
            return tree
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

    def add_riders(self, trees: Any) -> None:
        may_lose = may_lose_results(self, trees)  # This must not see the text of riders.
        sending_science.provide_for_results(self)
        if self._has_own_habits:
            watch_code(self)
            keep_printed_text(self)
            watch_refusals(self)  # It completes the stream for printed text.
        watch_paths(self, may_lose)

    def _content(self, value: Any) -> Any:
        if type(value).__name__ == "memmap" and getattr(value, "mode", None) in ("r+", "w+"):
            self.warnings.append(
                "a numpy.memmap travels as a copy, so what a call writes to it is lost; return the "
                'values instead, and open a file that calls only read with mode="r"'
            )
        return self._stored(value) or super()._content(value)

    def _stored(self, value: Any) -> Any:
        return self.context.terms.stores_large_values and stored(self, value)

    def _code(self, value: Any) -> Any:
        if isinstance(value, ModuleType):
            return sending_functions.send_module(self, value)
        is_function = type(value) is FunctionType
        if is_function and is_rider(value):
            return send_rider(self, value)
        if is_function and (method := sending_science.unwrapped(value)) is not value:
            return self.encode(method)
        home = value.__globals__.get("__name__") if is_function else None
        if not (home and self.origins.of(home) is Origin.LOCAL):
            if id(value) not in self.keys and (tree := self._imported(value)):
                return tree
        if is_function and (tree := self._library_method(value)):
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
        if name := dotted_name(value):
            self._refer_to(name)
        streams = (["sys", name] for name in STREAMS if value is getattr(sys, name))
        if (path := next(streams, None) or self.origins.import_path(value)) is None:
            return None
        self.require(path[0])
        self._refer_to(".".join(path))
        return {"__import__": path}

    def _library_method(self, value: Any) -> Any:
        found = self.finds_methods and self.origins.owner_of(value)
        return found and self.reduce(getattr, found)

    def _refer_to(self, name: str) -> None:
        if self.trail and (self.trail[-1], name) in self.habits.aliases:
            return  # Each use of this variable has been judged.
        if name not in self.habits.references and is_notable(name):
            self.own_habits().add_value(name)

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
        if science.is_scientific(kind):
            return self._scientific(value, package)
        is_installed = self.origins.of(package) is Origin.PACKAGE
        is_unavailable = is_installed and not self.context.has_packages
        if (is_unavailable or kind is memoryview) and (tree := self._as_base(value)) is not None:
            return tree
        if kind is MethodType and value.__name__ not in self.habits.names:
            self.own_habits().names.add(value.__name__)  # It can be called without its name.
        if kind is MethodType and sending_science.unwrapped(value.__func__) is value.__func__:
            if tree := self._library_method(value):
                return tree
        if RANDOM_GENERATORS.fullmatch(type_name(kind)):
            self.random_generators.append((value, self.trail))
        return self.reduce(*reduced(value))

    def _scientific(self, value: Any, package: str) -> Any:
        """Encodes an object of SciPy or scikit-learn. One that is also a dictionary or a tuple does
        not select their interpreter, because release 0.2.0 sent it as that."""

        def as_needed() -> Any:
            needed = {*self.required, *self.wanted}
            is_there = package in needed or (package == "scipy" and "sklearn" in needed)
            return sending_science.send(self, value) if is_there else self._as_base(value)

        is_plain = isinstance(value, (dict, tuple)) and not hasattr(type(value), "tocoo")
        if is_plain and self.origins.is_imported(package) and not self.context.has_packages:
            return self.at_last(as_needed)
        return sending_science.send(self, value)

    def _with_packages(self, tree: dict[str, Any], value: Any) -> Any:
        if isinstance(value, Decimal):
            self._refer_to("decimal.Decimal")
        packages = EXTENSION_PACKAGES.get(next(iter(tree)), ())
        if packages and isinstance(value, (float, str)):  # Release 0.2.0 sent these without numpy.
            self.optional.setdefault("numpy", self.trail)
            self.wanted.add("numpy")
            return {"__either__": [tree, value]}
        for package in packages:
            self.required.setdefault(package, self.trail)
        return tree

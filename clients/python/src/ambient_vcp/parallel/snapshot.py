# SPDX-License-Identifier: Apache-2.0
"""A map's function and everything that it uses, as they were when the map was started.

A batch usually refers to the snapshot, which travels once as a file. It has its own copy of the
function instead if `reuse` needs the task of an earlier release, or if an argument is also part of
a global variable and must stay the same object. Such a copy is used only if it equals the snapshot.
"""

from __future__ import annotations

import dataclasses
import enum
import functools
import json
import re
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from types import FunctionType
from typing import Any

from ..calls.encoding import Node
from ..functions.definition import Definition
from ..functions.habits.random_generators import state_of
from ..functions.layer import Context, Layer
from ..functions.origins import THIS_PACKAGE, top_level
from ..functions.reducing import Encoded
from ..functions.sender import Sender
from .changes import Changes
from .extras import Item, mutable, shared_values

MODULE = "_vcp_snapshot"  # where a node keeps the values for the layer above
# These names are numbered in the order of encoding, so they differ between layers.
NUMBERED = re.compile(r'"__sent__": "([^"]+)"|"/(\.ambient_vcp/values/\d+)"')

Rows = Sequence[Sequence[Any]]


class Snapshot:
    """Adds a function to the shared part of a definition. `first` has the initializer's call, if
    there is one, and `rows` the arguments of each call, if they are known already. With `waits`,
    the caller cannot change them. Raises TypeError if a part cannot be sent."""

    def __init__(
        self, definition: Definition, function: Any, first: list[Item], rows: Rows, waits: bool
    ) -> None:
        self.changes = None if waits else Changes(rows)
        code = self.changes.common_code.values() if self.changes else _common_code(rows)
        self._common_code = list(code)
        self._function = function
        self._first = first
        self.shared: list[Encoded] = []  # the mutable values that several calls can reach
        self._layer = layer = definition.share(self._fill)
        self.generator_states = {id(it): state_of(it) for it, _ in layer.random_generators}
        # The methods of arguments may use further variables of these modules.
        named = [vars(sys.modules["__main__"]), *(it for _, it in layer._names.values())]
        self._namespaces = {id(it): it.copy() for it in named if type(it) is dict}
        if self.changes:
            # Classes are numbered as they are sent, and a checksum must not affect that.
            context = dataclasses.replace(layer.context, returnable={**layer.context.returnable})
            paths = (it for it in layer.files.values() if isinstance(it, Path))
            checksum = functools.partial(_checksum_of_code, context, layer, self._namespaces)
            self.changes.watch(paths, checksum)

    def _fill(self, layer: Layer) -> None:
        trees = {"first": layer.encode(self._first[0])} if self._first else {}
        trees["function"] = layer.encode(self._function)
        for code in self._common_code:
            if _is_sent(code, layer):
                layer.encode(code)

        def export() -> None:
            if shared := [*shared_values(layer), *mutable(layer, [self._function])]:
                trees["shared"] = layer.encode(shared)
                self.shared.append(_reference("shared"))
            layer.step("create", "module", MODULE, MODULE, True, {})
            for name, tree in trees.items():
                layer.step("fill", "set", {"__sent__": MODULE}, name, tree)

        layer.at_last(export)

    def referring(self, items: list[Item]) -> list[Any]:
        """Returns the calls of a batch, with references to the initializer and the function."""
        function = _reference("function")
        calls = [(function if it is self._function else it, *rest) for it, *rest in items]
        return [_reference("first"), *calls] if self._first else calls

    def freeze_variables(self, layer: Layer) -> None:
        layer.frozen = self._namespaces

    def continue_in(self, layer: Layer) -> None:
        """Prepares the layer of a batch that refers to this snapshot."""
        self.freeze_variables(layer)
        layer.files.update(self._layer.files)
        layer.warnings += self._layer.warnings
        layer.changes += self._layer.changes
        layer.random_generators += self._layer.random_generators

    def is_apart_from(self, layer: Layer) -> bool:
        """Returns whether a layer has no second copy of an object in this snapshot."""
        common = (node.value for key, node in layer._seen.items() if key in self._layer._seen)
        return all(isinstance(it, enum.Enum) for it in mutable(layer, common))

    def is_copied_in(self, layer: Layer) -> bool:
        """Returns whether a layer has encoded the function with the same values. Looking at the
        values again would miss a change that the caller's thread has undone since."""
        return self._checksums <= set(self._checksums_of(layer))

    @functools.cached_property
    def _checksums(self) -> set[int]:
        return set(self._checksums_of(self._layer))

    def _checksums_of(self, layer: Layer) -> Iterator[int]:
        """Yields a checksum for each variable, and for the function's and initializer's data."""
        meanings = {key: identity for identity, (key, _) in layer._names.items()}
        meanings.update((key, identity) for identity, key in layer.keys.items())
        meanings.update((path, hash(content)) for path, content in layer.files.items())
        for value in mutable(layer, [self._function, *self._first]):
            yield _checksum([id(value), layer._seen[id(value)]], meanings)
        for step in (*layer._steps["link"], *layer._steps["fill"]):
            if step[0] == "set" and step[1] != {"__sent__": MODULE}:
                yield _checksum(step, meanings)


def _is_sent(code: Any, layer: Layer) -> bool:
    home = top_level(code.__module__)
    return home != THIS_PACKAGE and not layer.origins.is_imported(home)


def _checksum_of_code(context: Context, below: Layer, frozen: dict[int, Any], code: Any) -> int:
    """Hashes what a batch would add to a snapshot for a class or a function."""
    if not _is_sent(code, below):
        return 0
    layer = Sender(context, below)
    layer.frozen = frozen
    try:
        return hash((layer.write(code), *layer.files.values()))
    except (TypeError, RuntimeError, ValueError):  # Only the batches that have it should fail.
        return 0


def _common_code(rows: Rows) -> Iterator[Any]:
    """Yields the functions that all calls get as an argument, and the classes of their others."""
    for column in zip(*rows, strict=False):
        codes = (it if isinstance(it, (type, FunctionType)) else type(it) for it in column)
        if (first := next(codes, None)) is not None and all(it is first for it in codes):
            yield first


def _reference(name: str) -> Encoded:
    return Encoded({"__import__": [MODULE, name]})


def _checksum(tree: Any, meanings: dict[str, int]) -> int:
    """Hashes a tree in a way that does not depend on the rest of its layer."""
    visited: dict[Node, int] = {}

    def expand(node: Node) -> Any:
        if node in visited:
            return {"__same__": visited[node]}
        visited[node] = len(visited)
        return node.tree

    text = json.dumps(tree, default=expand, check_circular=False, ensure_ascii=False)
    return hash(NUMBERED.sub(lambda it: str(meanings.get(it[1] or it[2], it[0])), text))

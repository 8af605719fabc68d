# SPDX-License-Identifier: Apache-2.0
"""Adds riders to the batches that need them, and to no others."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from ..base.released_words import reports_set_global
from ..calls.encoding import Node
from ..functions.layer import Layer
from ..functions.origins import top_level
from ..functions.riders import batch, nested, worker
from ..functions.riding import run_first

Item = tuple[Any, Any, Any]  # a function, its arguments and its keyword arguments


def add_worker(
    layer: Layer, items: list[Item], initializer: Any, reports_changes: bool, below: Iterable[Any]
) -> None:
    """Adds the rider `worker` to a layer that has encoded the items and their code. `below` are
    the mutable values in a snapshot."""
    shared = [*shared_values(layer), *below] if len(items) > 1 or reports_changes else []
    if reports_changes and not shared:
        parts = ((function, *args, *keywords.values()) for function, args, keywords in items)
        reports_changes = bool(list(mutable(layer, parts)))
    if initializer is not None:  # Setting globals is its purpose.
        name = getattr(getattr(initializer, "func", initializer), "__name__", "")
        layer.warnings = [it for it in layer.warnings if not reports_set_global(it, name)]
    if shared or reports_changes or initializer is not None:
        args = batch.run, shared, initializer is not None, reports_changes
        run = layer.reduce(worker.wrap, args)
        layer.step("fill", "set", {"__sent__": batch.__name__}, "run", run)


def replace_joblib(layer: Layer) -> None:
    """Adds the rider `nested`, unless the layer's code names a part of joblib that it lacks."""
    used = (it.partition("(")[0] for it in layer.habits.references if top_level(it) == "joblib")
    if {it.rpartition(".")[2] for it in used} <= {*nested.MEMBERS, "joblib"}:
        if layer.required.pop("joblib", None) is not None:
            run_first(layer, nested.install, worker.checksum)


def shared_values(layer: Layer) -> Iterator[Any]:
    """Yields the mutable values of a layer that several calls can reach."""
    nodes = [*layer._repeated, *_nodes(layer._steps["fill"])]
    return mutable(layer, (node.value for node in nodes))


def _nodes(tree: Any) -> Iterator[Node]:
    if isinstance(tree, Node):
        yield tree
    elif isinstance(tree, (dict, list, tuple)):
        for part in tree.values() if isinstance(tree, dict) else tree:
            yield from _nodes(part)


def mutable(layer: Layer, values: Iterable[Any]) -> Iterator[Any]:
    """Yields those of the encoded values that have an identity and a state on a node."""
    for value in values:
        if type(value) in (tuple, frozenset):
            yield from mutable(layer, value)
        elif node := layer._seen.get(id(value)):
            if type(node.tree) is not dict or "__import__" not in node.tree:
                yield value

# SPDX-License-Identifier: Apache-2.0
"""Adds objects of SciPy and scikit-learn to a layer, and lets its calls return such objects."""

from __future__ import annotations

import functools
import inspect
import operator
import sys
from typing import Any

from ..calls.encoding import type_name
from ..science import building, catalog, versions
from .layer import Layer
from .origins import top_level
from .reducing import Recipe, Result, reduced
from .riders import science
from .riding import run_first

TABLES = {
    "rows": catalog.ROWS,
    "inner": sorted(building.INNER_FORMS),
    "left_out": catalog.LEFT_OUT,
    "mixins": catalog.MIXINS,
    "warm_starts": catalog.WARM_STARTS,
}
# These callbacks report to the caller's process through a socket.
CALLBACKS = ("sklearn.callback._progressbar", "sklearn.callback._scoring_monitor")
COPIES = {"scoring": ("scorer_", "_scorer")}  # A fit copies this parameter into these attributes.


def provide_for_results(layer: Layer) -> None:
    """Adds the rider, if the layer's calls may use one of the packages."""
    if any(it in layer.required or it in layer.wanted for it in catalog.PACKAGES):
        layer.context.returnable[catalog.TAG] = True
        run_first(layer, science.install, TABLES)


def unwrapped(function: Any) -> Any:
    """Returns a transformer's method as its class defines it. A node wraps it again."""
    is_wrapper = getattr(function, "__globals__", {}).get("__name__") == "sklearn.utils._set_output"
    return vars(function).get("__wrapped__", function) if is_wrapper else function


def send(layer: Layer, value: Any) -> Any:
    """Returns the tree of an object. Raises TypeError if it has private parts, and nodes have
    another version of its package."""
    kind = type(value)
    if kind.__module__ in CALLBACKS:
        raise TypeError(f"a {kind.__name__} cannot report from nodes; remove this callback")
    form = _forms(len(sys.modules)).get(id(kind), ("", ""))[1]
    if recipe := _public_recipe(form, value):
        return layer.reduce(*recipe)
    state = getattr(value, "__dict__", {})
    if form != "mapping" and (form != "tuple" or building.needs_same_version(form, state)):
        homes = (top_level(it.__module__) for it in kind.__mro__)
        if differs := versions.difference(next(it for it in homes if it in catalog.PACKAGES)):
            raise TypeError(f"{type_name(kind)} depends on its version, and {differs}")
    if top_level(kind.__module__) == "scipy":
        return layer.reduce(*reduced(value))
    _give_functions(layer, state)
    generators = layer.random_generators.copy()
    is_tree = type_name(kind) == "sklearn.tree._tree.Tree"
    tree = layer.reduce(*(_tree_recipe(value) if is_tree else reduced(value)))
    layer.random_generators[:] = generators  # Estimators copy theirs in any pool of workers.
    return tree


@functools.lru_cache(maxsize=1)
def _forms(modules: int) -> dict[int, tuple[str, str]]:
    """Returns the catalog's entries, which can change only with the number of imported modules."""
    return science.find(catalog.ROWS)


def _public_recipe(form: str, value: Any) -> Recipe | None:
    """Returns a recipe that works between versions, if the object has one."""
    kind = type(value)
    if form == "sparse":
        shape, data, places = science.sparse(value).values()
        layout = {"dok": "coo", "lil": "csr"}.get(value.format, value.format)
        plain = getattr(sys.modules["scipy.sparse"], layout + kind.__name__[3:])
        recipe = plain, ((data, tuple(places)) if layout == "coo" else (data, *places), shape)
        return recipe if plain is kind else (kind, (Result(recipe),))
    if form == "spline":
        # The constructor would refuse the knots that SplineTransformer gives a constant feature.
        arguments = (value.t, value.c, value.k) if hasattr(value, "t") else (value.c, value.x)
        call = "construct_fast", *arguments, value.extrapolate, value.axis
        return Result((operator.methodcaller, call)), (kind,)
    if form == "distribution" and (parts := science.distribution(value)):
        if parts["generator"] is None:
            family = getattr(sys.modules["scipy.stats"], parts["name"])
            return functools.partial(family, **parts["keywords"]), parts["args"]
    return None


def _tree_recipe(tree: Any) -> Recipe:
    """Returns a tree's recipe without the padding of its nodes, which a node adds again."""
    create, args, state = tree.__reduce__()
    dtype = state["nodes"].dtype
    nodes = state["nodes"].astype([(name, dtype[name]) for name in dtype.names])
    return create, args, {**state, "nodes": nodes}


def _give_functions(layer: Layer, state: dict[str, Any]) -> None:
    """Lets a result have the functions of an estimator again, but only in the same attributes."""
    for name, value in state.items():
        is_function = inspect.isroutine(value) or type_name(type(value)) == "numpy.ufunc"
        if is_function and not inspect.ismethod(value):
            for attribute in (name, *COPIES.get(name, ())):
                if layer.is_new("given", attribute, value):
                    key = layer.context.key_of(value, f"{attribute}=")
                    call = layer.reduce(science.remember, (attribute, value, key))
                    layer.step("fill", "set", {"__sent__": science.__name__}, "_", call)

# SPDX-License-Identifier: Apache-2.0
"""Builds results, sparse arrays, interpolators, distributions and other small objects."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import scipy

from .attributes import check_values, has_only_numbers, store
from .checks import array, count, indices, items, one_or_more, require

MAX_LENGTH = 1 << 40  # of a sparse array's axis, so that sums of indices cannot overflow
MAX_BROADCAST = 1 << 16  # values that parameters may expand to, beyond their own number
MAX_DEGREE = 5  # for which FITPACK has room on the stack; BSpline.integrate does not check it


def mapping(kind: Any, members: Any) -> Any:
    """Builds a dictionary whose members are also its attributes. numpy would follow a member
    `__array_interface__` to any address."""
    check_values({name: it for name, it in members.items() if str.isidentifier(name)})
    is_private = any(name.startswith("_") for name in members.keys() - {"_order_keys"})
    require(not is_private, "the name of a member begins with an underscore")
    value = kind.__new__(kind)
    dict.update(value, members)
    return value


def named_tuple(kind: Any, fields: Any, state: Any) -> Any:
    require(tuple(fields) == kind._fields, "it has other fields")
    require(state.keys() >= set(getattr(kind, "_extra_fields", ())), "it lacks a field")
    check_values(fields)
    value = tuple.__new__(kind, fields.values())
    return _filled(value, state) if state else value


def attributes(kind: Any, state: Any) -> Any:
    if "Q" in state:  # The order of a solver's dense output sizes an array.
        count(state["order"], "its order", most=array(state["Q"], "Q", (None, None)).size)
    if "_score_func" in state and not has_only_numbers(state["_kwargs"]):
        is_metric = getattr(state["_score_func"], "__module__", "").startswith("sklearn.metrics.")
        require(is_metric, "the keyword arguments of your own score must be numbers")
    return _filled(object.__new__(kind), state)


def _filled(value: Any, state: dict[str, Any]) -> Any:
    check_values(state)
    store(value, state)
    if type(value).__name__ in ("BinomTestResult", "QuantileTestResult", "TtestResult"):
        vars(value)["_xp"] = scipy._lib._array_api.array_namespace(np.empty(0))
    return value


def sparse(kind: Any, shape: Any, data: Any, places: Any) -> Any:
    """Builds a sparse array. SciPy's own `check_format` overlooks the rows of an empty one."""
    shape = tuple(count(it, "its shape", most=MAX_LENGTH) for it in items(shape, "its shape"))
    layout = kind.__name__[:3]
    data = array(data, "its data", (None,) * {"bsr": 3, "dia": 2}.get(layout, 1)).copy()
    require(data.dtype != np.float16, "its data has the wrong type")
    if layout == "dia":
        rows, columns = shape
        [offsets] = items(places, "its offsets", 1)
        offsets = indices(offsets, "its offsets", columns + 1, (len(data),), start=-rows)
        return kind((data, offsets), shape=shape)
    if layout in ("coo", "dok"):
        axes = zip(items(places, "its coordinates"), shape, strict=True)
        coordinates = tuple(indices(it, "its coordinates", end, data.shape) for it, end in axes)
        built = _sibling(kind, "coo")((data, coordinates), shape=shape)
        return built.asformat(layout)
    outer, inner = (1, *shape) if len(shape) == 1 else shape[::-1] if layout == "csc" else shape
    if layout == "bsr":
        height, width = data.shape[1:]
        require(height and width and not outer % height and not inner % width, "its blocks differ")
        outer, inner = outer // height, inner // width
    within, starts = items(places, "its indices", 2)
    within = indices(within, "its indices", inner, (len(data),))
    starts = indices(starts, "its indptr", len(data) + 1, (outer + 1,))
    is_ordered = starts[0] == 0 and starts[-1] == len(data) and (starts[:-1] <= starts[1:]).all()
    require(is_ordered, "its indptr is out of order")
    if layout == "lil":
        return _sibling(kind, "csr")((data, within, starts), shape=shape).tolil()
    return kind((data, within, starts), shape=shape)


def _sibling(kind: Any, layout: str) -> Any:
    return getattr(scipy.sparse, layout + kind.__name__[3:])


def spline(kind: Any, arguments: Any, extrapolate: Any, axis: Any) -> Any:
    """Builds a spline with the constructor of its base class, which checks the shapes."""
    base = next(it for it in kind.__mro__ if it.__name__ in ("BSpline", "BPoly", "PPoly"))
    first, second, *degree = items(arguments, "its arguments", 2 + (base.__name__ == "BSpline"))
    require(array(first, "its data").size and array(second, "its data").size, "it is empty")
    require(type(extrapolate) in (bool, np.bool_, int, str), "its extrapolate has the wrong type")
    require(all(it <= MAX_DEGREE for it in degree), f"its degree is above {MAX_DEGREE}")
    if degree and -np.inf < first.min() == first.max() < np.inf:
        # SplineTransformer has such knots for a constant feature, but the constructor refuses them.
        [knots] = array(first, "its knots", (None,), "f").shape
        made = base(np.arange(knots), second.copy(), *degree, extrapolate, count(axis, "its axis"))
        return base.construct_fast(first.astype(float), made.c, made.k, made.extrapolate, axis)
    made = base(first.copy(), second.copy(), *degree, extrapolate, count(axis, "its axis"))
    return made if kind is base else kind.construct_fast(made.c, made.x, made.extrapolate, axis)


def fitpack(kind: Any, knots: Any, coefficients: Any, degree: Any, ext: Any, residual: Any) -> Any:
    """Builds a spline of FITPACK, without the data that it was fitted to."""
    knots = array(knots, "its knots", (None,), "f").astype(float)
    coefficients = array(coefficients, "its coefficients", knots.shape, "f").astype(float)
    degree = count(degree, "its degree", most=MAX_DEGREE)
    scipy.interpolate.BSpline(knots, coefficients, degree)
    value = kind._from_tck((knots, coefficients, degree), count(ext, "its ext", most=3))
    value._data = (*value._data[:10], residual and float(residual), *value._data[11:])
    return value


def from_arguments(kind: Any, arrays: Any, options: Any) -> Any:
    """Calls a constructor that checks the shapes of its arrays."""
    allowed = {"axis", "bounds_error", "bw_method", "fill_value", "kind", "method", "weights"}
    require(options.keys() <= allowed, "it has unknown options")
    check_values(options)
    for each in items(arrays, "its arguments"):
        for part in each if type(each) is tuple else (each,):
            # An empty array can have any other lengths. Only L-BFGS may have made no step.
            is_filled = array(part, "its data").size or (not options and not len(part))
            require(is_filled, "its data is empty")
    if kind.__name__ == "RegularGridInterpolator":
        # The other methods solve a system of equations now, with options that it has not kept.
        require(options["method"] in ("linear", "nearest"), "its method must be linear or nearest")
        require(all(axis.size > 1 for axis in arrays[0]), "an axis of its grid is too short")
        arrays = [tuple(axis.copy() for axis in arrays[0]), arrays[1]]
    if kind.__name__ == "interp1d":
        if type(options["kind"]) is not str:
            count(options["kind"], "its degree", most=MAX_DEGREE)
        options = {**options, "assume_sorted": True}
    for name in {"fill_value", "weights"} & options.keys():
        for part in one_or_more(options[name]):
            require(part is None or type(part) is str or _is_numeric(part), f"its {name} is wrong")
    return kind(*arrays, **options)


def _is_numeric(value: Any) -> bool:
    if type(value) in (list, tuple):
        return all(map(_is_numeric, value))
    is_numpys = type(value) is np.ndarray or isinstance(value, np.generic)
    return value.dtype.kind in "biufc" if is_numpys else type(value) in (bool, int, float, complex)


def _family(name: Any) -> Any:
    family = vars(scipy.stats).get(name)
    is_known = isinstance(family, (scipy.stats.rv_continuous, scipy.stats.rv_discrete))
    require(is_known, "it is not one of SciPy's distributions")
    return family


def distribution(kind: Any, name: Any, args: Any, keywords: Any, generator: Any) -> Any:
    values = [*items(args, "its parameters"), *keywords.values()]
    require(_is_numeric(values), "its parameters are not numbers")
    shapes = [np.shape(it) for it in values]
    most = MAX_BROADCAST + sum(map(math.prod, shapes))
    if name != "poisson_binom":  # Its one parameter is a list, which nothing is broadcast with.
        expanded = math.prod(max(it, 1) for it in np.broadcast_shapes(*shapes))
        require(expanded <= most, "its parameters expand too far")
    frozen = _family(name)(*args, **keywords)
    if generator is not None:
        frozen.random_state = generator
    return frozen


def fit(kind: Any, name: Any, data: Any, params: Any, success: Any, message: Any) -> Any:
    family = _family(name)
    require(_is_numeric(items(params, "its parameters")), "its parameters are not numbers")
    # The constructor would evaluate the likelihood of a successful fit, which can take long.
    outcome = scipy.optimize.OptimizeResult(x=params, success=False)
    value = kind(family, array(data, "its data"), hasattr(family, "pmf"), outcome)
    vars(value).update(success=success, message=message)
    return value


def generator(kind: Any, numbers: Any) -> Any:
    """Builds a random generator. None stands for numpy's global one."""
    if numbers is None:
        return np.random.mtrand._rand
    if kind is np.random.Generator:
        value = kind(np.random.PCG64(0))
        value.bit_generator.state = numbers
        return value
    name, key, position, *spare = items(numbers, "its state", 5)
    value = kind(0)
    key = indices(key, "its key", 1 << 32, (624,))
    value.set_state((name, key, count(position, "its position", most=len(key)), *spare))
    return value


def masked(kind: Any, data: Any, mask: Any) -> Any:
    """Builds a masked array of objects, such as a column of a search's `cv_results_`."""
    return kind(array(data, "its data", None, "O"), array(mask, "its mask", data.shape, "b"))

# SPDX-License-Identifier: Apache-2.0
"""Lets a call return objects of SciPy and scikit-learn, by taking them apart as the caller's folder
`science` expects."""

import sys
from types import SimpleNamespace
from typing import Any

from ambient_vcp.calls.encoding import Encoder, type_name

TAG = "__science__"
PACKAGES = ("scipy", "sklearn")
# These modules of the snapshot put durations into their results. The sandbox's clock would make
# them a few microseconds, so they become NaN.
TIMING = (
    "scipy.optimize._trustregion_constr.minimize_trustregion_constr",
    "sklearn.model_selection._search",
    "sklearn.model_selection._validation",
)

catalog: dict[str, Any] = {}
given: dict[tuple[str, int], str] = {}  # the keys of the caller's functions, by attribute and id


def install(tables: dict[str, Any]) -> None:
    catalog.update(tables)
    vars(sys.modules["ambient_vcp.guest"])["Encoder"] = ScienceEncoder
    for module in filter(None, map(sys.modules.get, TIMING)):
        vars(module)["time"] = SimpleNamespace(time=lambda: float("nan"))


def remember(attribute: str, function: Any, key: str) -> None:
    given[attribute, id(function)] = key


def is_scientific(kind: type) -> bool:
    return any(str(it.__module__).partition(".")[0] in PACKAGES for it in kind.__mro__)


def find(rows: list[list[str]]) -> dict[int, tuple[str, str]]:
    """Returns the names and forms of the catalog's entries that are imported, by their ids."""
    found = {}
    for form, module, names in rows:
        members = getattr(sys.modules.get(module), "__dict__", {})
        for name in members.keys() & names.split():
            found[id(members[name])] = f"{module}.{name}", form
    return found


class ScienceEncoder(Encoder):
    def __init__(self, keys: dict[int, str]) -> None:
        super().__init__(keys)
        self._named = find([row for row in catalog["rows"] if row[0] == "named"])
        self._classes = find([row for row in catalog["rows"] if row[0] != "named"])
        self._holders: list[str] = []  # the objects that the current value is inside

    def encode_like_json(self, value: Any) -> Any:
        if isinstance(value, (dict, tuple)) and is_scientific(type(value)):
            return self.encode(value)
        return super().encode_like_json(value)

    def _other(self, value: Any) -> Any:
        kind = type(value)
        name, form = self._named.get(id(value)) or self._classes.get(id(kind), ("", ""))
        if id(kind) in self.keys and is_scientific(kind):
            bases = {it.__module__ for it in kind.__mro__ if id(it) not in self.keys}
            is_simple = bases.issubset(catalog["mixins"]) and "sklearn.base" in bases
            name, form = self.keys[id(kind)], "own" if is_simple else ""
        is_misplaced = form in catalog["inner"] and not self._holders
        parts = READERS[form](value) if form and not is_misplaced else None
        if parts is None:
            return self._unlisted(value)
        package = "sklearn" if form == "own" else name.partition(".")[0]
        version = sys.modules[package].__version__ if package in PACKAGES else None
        self._holders.append(kind.__name__)
        state = parts.pop("state", None)
        trees = {part: self.encode(it) for part, it in parts.items()}
        if state is not None:
            state = state if form == "own" else self._kept(kind, state)
            trees["state"] = self._attributes(kind, state)
        self._holders.pop()
        return {TAG: [name, version, trees]}

    def _kept(self, kind: type, state: dict[str, Any]) -> dict[str, Any]:
        kept = {name: it for name, it in state.items() if name not in catalog["left_out"]}
        if kept.get("warm_start") and not kind.__module__.startswith(catalog["warm_starts"]):
            if any(name.endswith("_") for name in kept):
                kept["warm_start"] = False
                self.note(f"a {kind.__name__} that arrives without warm_start")
        return kept

    def _attributes(self, kind: type, state: dict[str, Any]) -> dict[str, Any]:
        trees = {}
        for name, value in state.items():
            self._holders[-1] = f"{kind.__name__}.{name}"
            key = given.get((name, id(value)))
            trees[name] = {TAG: [key]} if key else self.encode(value)
        return trees

    def _unlisted(self, value: Any) -> Any:
        kind = type(value)
        where = f" in {self._holders[-1]}" if self._holders else ""
        if is_scientific(kind):
            raise TypeError(
                f"a {type_name(kind)}{where} cannot be returned, because the caller cannot check "
                "it; return the predictions, arrays or numbers that you need from it"
            )
        if self._holders and callable(value) and id(kind) not in self.keys:
            raise TypeError(
                f"the function {getattr(value, '__name__', kind.__name__)}{where} cannot be "
                "returned, because a node must not choose the code that the caller runs; create "
                "the object that holds it in the caller, and pass that as an argument"
            )
        return super()._other(value)


def _estimator(value: Any) -> dict[str, Any]:
    state = dict(vars(value))
    if "cvargs" in state:  # A repeated splitter keeps the class and arguments of the plain one.
        del state["cv"]
        state.update(state.pop("cvargs"))
    if type(value).__name__ == "KernelDensity" and "tree_" in state:
        tree, weights = state["tree_"], state["tree_"].sample_weight
        state["tree_"] = _array(tree.data), None if weights is None else _array(weights)
    elif type(state.get("tree_")).__name__ == "Tree":
        state["tree_"] = _tree(state["tree_"])
    return {"state": state}


def _array(value: Any) -> Any:
    return sys.modules["numpy"].asarray(value)


def _fields(nodes: Any) -> dict[str, Any]:
    return {name: nodes[name] for name in nodes.dtype.names if nodes[name].any()}


def _tree(value: Any) -> dict[str, Any]:
    _, (_, n_classes, _, n_categories), state = value.__reduce__()
    fields, values = _fields(state["nodes"]), state["values"]
    return dict(fields=fields, values=values, n_classes=n_classes, n_categories=n_categories)


def sparse(value: Any) -> dict[str, Any]:
    plain = value.asformat({"dok": "coo", "lil": "csr"}.get(value.format, value.format))
    if plain.format == "dia":
        data, places = plain.data, [plain.offsets]
    elif plain.format == "coo":
        data, places = plain.data, list(getattr(plain, "coords", None) or (plain.row, plain.col))
    else:
        end = plain.indptr[-1]
        data, places = plain.data[:end], [plain.indices[:end], plain.indptr]
    return dict(shape=tuple(map(int, value.shape)), data=data, places=places)


def _spline(value: Any) -> dict[str, Any]:
    move, axis = sys.modules["numpy"].moveaxis, value.axis
    if hasattr(value, "t"):
        arguments = [value.t, move(value.c, 0, axis), value.k]
    else:
        arguments = [move(value.c, (0, 1), (axis, axis + 1)), value.x]
    return dict(arguments=arguments, extrapolate=value.extrapolate, axis=axis)


def _fitpack(value: Any) -> dict[str, Any]:
    knots, given_coefficients, degree = value._eval_args
    coefficients = 0.0 * knots
    coefficients[: len(given_coefficients)] = given_coefficients[: len(knots)]
    parts = dict(knots=knots, coefficients=coefficients, degree=degree)
    return dict(parts, ext=value.ext, residual=value._data[10])


def _arguments(value: Any) -> dict[str, Any]:
    name = type(value).__name__
    if name == "LbfgsInvHessProduct":
        return dict(arrays=[value.sk, value.yk], options={})
    if name == "gaussian_kde":
        options = dict(bw_method=value.factor, weights=value.weights)
        return dict(arrays=[value.dataset], options=options)
    options = dict(bounds_error=value.bounds_error, fill_value=value.fill_value)
    if name == "interp1d":
        kind = value._spline.k if value._kind == "spline" else value._kind
        return dict(arrays=[value.x, value.y], options=dict(options, kind=kind, axis=value.axis))
    options["method"] = value.method
    return dict(arrays=[tuple(value.grid), value.values], options=options)


def _family(family: Any) -> str | None:
    """Returns the name of a distribution, if it is one that SciPy exports."""
    exported: Any = vars(sys.modules["scipy.stats"]).get(family.name)
    is_same = type(exported) is type(family) and (exported.a, exported.b) == (family.a, family.b)
    return family.name if is_same else None


def distribution(value: Any) -> dict[str, Any] | None:
    name = _family(value.dist)
    generator = None if _is_global(value.random_state) else value.random_state
    parts = dict(name=name, args=value.args, keywords=value.kwds, generator=generator)
    return parts if name else None


def _fit(value: Any) -> dict[str, Any] | None:
    parts = dict(name=_family(value._dist), data=_array(value._data), params=list(value.params))
    return dict(parts, success=value.success, message=value.message) if parts["name"] else None


def _is_global(generator: Any) -> bool:
    return generator is sys.modules["numpy.random"].mtrand._rand


def _generator(value: Any) -> dict[str, Any] | None:
    if _is_global(value):
        return {"numbers": None}
    is_legacy = hasattr(value, "get_state")
    numbers = value.get_state(legacy=False) if is_legacy else value.bit_generator.state
    is_usual = numbers["bit_generator"] == ("MT19937" if is_legacy else "PCG64")
    return {"numbers": value.get_state() if is_legacy else numbers} if is_usual else None


def _masked(value: Any) -> dict[str, Any] | None:
    mask = sys.modules["numpy.ma"].getmaskarray(value)
    return dict(data=_array(value.data), mask=mask) if value.dtype.kind == "O" else None


def _partial(value: Any) -> dict[str, Any] | None:
    check_array = getattr(sys.modules.get("sklearn.utils"), "check_array", None)
    return {"keywords": value.keywords} if value.func is check_array and not value.args else None


# Each returns the parts of an object, or None if it cannot be returned. `state` has attributes.
READERS: dict[str, Any] = {
    "arguments": _arguments,
    "attributes": lambda it: {"state": vars(it)},
    "distribution": distribution,
    "estimator": _estimator,
    "fit": _fit,
    "fitpack": _fitpack,
    "generator": _generator,
    "mapping": lambda it: {"members": dict(it)},
    "masked": _masked,
    "named": lambda it: {},
    "own": lambda it: {"state": vars(it)},
    "partial": _partial,
    "predictor": lambda it: dict(
        fields=_fields(it.nodes), binned=it.binned_left_cat_bitsets, raw=it.raw_left_cat_bitsets
    ),
    "slice": lambda it: {"limits": [it.start, it.stop, it.step]},
    "sparse": sparse,
    "spline": _spline,
    "tuple": lambda it: dict(
        fields=dict(zip(it._fields, it, strict=True)), state=getattr(it, "__dict__", {})
    ),
}

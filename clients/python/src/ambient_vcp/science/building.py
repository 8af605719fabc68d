# SPDX-License-Identifier: Apache-2.0
"""Finds the class that a result names, and the function that builds its instances."""

from __future__ import annotations

import importlib
from collections.abc import Mapping
from typing import Any

from .catalog import FORMS, PACKAGES, PUBLIC_FORMS
from .versions import difference

# The module and function that build each form. They are imported when needed, because the caller
# may have only one of the packages, or neither.
BUILDERS = {
    "arguments": "scipy_objects.from_arguments",
    "distribution": "scipy_objects.distribution",
    "fit": "scipy_objects.fit",
    "fitpack": "scipy_objects.fitpack",
    "mapping": "scipy_objects.mapping",
    "masked": "scipy_objects.masked",
    "sparse": "scipy_objects.sparse",
    "spline": "scipy_objects.spline",
    "tuple": "scipy_objects.named_tuple",
    "attributes": "scipy_objects.attributes",
    "generator": "scipy_objects.generator",
    "estimator": "estimators.estimator",
    "own": "estimators.own_estimator",
    "partial": "estimators.partial",
    "predictor": "trees.predictor",
}
INNER_FORMS = {"generator", "named", "partial", "slice"}  # They occur only inside other objects.


class Refused(ValueError):
    """A result is not accepted. The message has no text that a node chose freely."""


def needs_same_version(form: str, state: Any) -> bool:
    """Returns whether an object has private parts. `state` has the attributes of a tuple."""
    return form not in PUBLIC_FORMS or any(name.startswith("_") for name in state)


def build(name: str, version: Any, parts: Any, sent: Mapping[str, Any], size: int) -> Any:
    """Returns the object that a node described. `name` is in the catalog, or is the key of one of
    the caller's own estimators in `sent`. `size` is about the description's number of bytes."""
    form = FORMS.get(name, "own")
    module, _, short = (f"sklearn.{sent[name].__name__}" if form == "own" else name).rpartition(".")
    package = module.partition(".")[0]
    differs = difference(package, version) if package in PACKAGES else None
    if differs and needs_same_version(form, parts.get("state", ())):
        raise Refused(f"the result's {short} is not accepted: {differs}")
    try:
        if form == "own":
            return _builder(form)(sent[name], parts["state"], set(map(id, list(sent.values()))))
        kind = getattr(importlib.import_module(module), short)
        if form == "named":
            return kind
        if form == "slice":
            return slice(*parts["limits"])
        return _builder(form)(kind, **{**parts, "size": size} if form == "estimator" else parts)
    except Exception as error:
        if differs:  # Another version may have moved the class, or changed its fields.
            raise Refused(f"the result's {short} is not accepted: {differs}") from error
        if isinstance(error, Refused):
            raise Refused(f"the result's {short} is not accepted: {error}") from None
        raise


def _builder(form: str) -> Any:
    module, _, function = BUILDERS[form].partition(".")
    return getattr(importlib.import_module(f".{module}", __package__), function)

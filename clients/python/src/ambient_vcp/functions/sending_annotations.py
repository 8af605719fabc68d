# SPDX-License-Identifier: Apache-2.0
"""Adds annotations to a layer."""

from __future__ import annotations

import annotationlib
import inspect
import typing
from typing import Any

from ..calls.encoding import PLAIN
from .layer import Layer
from .origins import Origin


def send_annotations(layer: Layer, tree: Any, owner: Any) -> None:
    """Sends the types of a class or a function. Those that would need a package, or are not
    defined, travel as text."""
    try:
        found = inspect.get_annotations(owner)
        texts = {name: inspect.formatannotation(it) for name, it in found.items()}
    except NameError:  # They are evaluated only now, and one may name an undefined type.
        found = annotationlib.get_annotations(owner, format=annotationlib.Format.FORWARDREF)
        texts = annotationlib.get_annotations(owner, format=annotationlib.Format.STRING)
    if found:
        sent = {
            name: it if _needs_no_package(layer, it) else texts[name] for name, it in found.items()
        }
        layer.step("fill", "annotate", tree, layer.encode(sent))


def _needs_no_package(layer: Layer, annotation: Any) -> bool:
    if type(annotation) in (*PLAIN, int, typing.TypeVar) or annotation in (..., typing.Any):
        return True
    if (origin := typing.get_origin(annotation)) is not None:
        is_special = origin in (typing.Union, typing.Literal, typing.ClassVar)
        parts = [*([] if is_special else [origin]), *typing.get_args(annotation)]
        return all(_needs_no_package(layer, part) for part in parts)
    is_class = isinstance(annotation, type)
    return is_class and layer.origins.of(annotation.__module__) is not Origin.PACKAGE

# SPDX-License-Identifier: Apache-2.0
"""Recreates the caller's classes on a node. This Python generates the methods of dataclasses,
named tuples and enumerations again, because they have no source and differ between versions."""

from __future__ import annotations

import types

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def create(
    name: str,
    bases: tuple[Any, ...],
    metaclass: type,
    members: dict[str, Any],
    named_tuple: dict[str, Any] | None = None,
    dataclass: dict[str, Any] | None = None,
) -> type:
    """Creates a class with the members that its metaclass and decorator need to see."""
    if named_tuple is not None:
        return _named_tuple(name, members, **named_tuple)
    if dataclass is not None:
        members = {**members, **_fields(dataclass["fields"])}

    def fill(namespace: dict[str, Any]) -> None:
        for key, member in members.items():  # An enumeration must see each assignment.
            namespace[key] = member

    kind = types.new_class(name, bases, {"metaclass": metaclass}, fill)
    if dataclass is not None:
        import dataclasses

        kind = dataclasses.dataclass(**dataclass["options"])(kind)
    return kind


def _named_tuple(name: str, members: dict[str, Any], fields: list[str], defaults: Any) -> type:
    import collections

    create: Any = collections.namedtuple
    kind: type = create(name, fields, rename=True, defaults=defaults)
    for key, member in members.items():
        setattr(kind, key, member)
    return kind


def _fields(fields: list[tuple[str, str, dict[str, Any]]]) -> dict[str, Any]:
    """Returns the members that declare the fields of a dataclass."""
    import dataclasses

    annotations: dict[str, Any] = {}
    members: dict[str, Any] = {"__annotations__": annotations}
    for name, role, options in fields:
        if role == "_FIELD_CLASSVAR":
            import typing

            annotations[name] = typing.ClassVar
        else:
            annotations[name] = dataclasses.InitVar if role == "_FIELD_INITVAR" else object
            members[name] = dataclasses.field(**options)
    return members

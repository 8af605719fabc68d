# SPDX-License-Identifier: Apache-2.0
"""Adds classes to a layer, member by member.

Running a class statement again would give its attributes new values, and a notebook does not even
record where the statement was.
"""

from __future__ import annotations

import abc
import dataclasses
import enum
import functools
import sys
import types
import typing
from collections.abc import Iterator
from typing import Any

from ..calls.encoding import type_name
from .function_source import UNPICKLED
from .layer import Layer, is_method
from .origins import THIS_PACKAGE, top_level
from .sending_annotations import send_annotations
from .sending_functions import send_namespace

HEAP_TYPE = 1 << 9
GENERATORS = {"collections", "dataclasses", "enum", "reprlib", "typing"}  # They add methods.
DATACLASS_OPTIONS = ("init", "repr", "eq", "order", "unsafe_hash", "frozen")
FIELD_OPTIONS = ("default", "default_factory", "init", "repr", "hash", "compare", "kw_only")
MISSING = type(dataclasses.MISSING)  # A class that loky has returned has another instance of it.
DESCRIPTORS_OF_STORAGE = (types.MemberDescriptorType, types.GetSetDescriptorType)

# The members that a node's Python creates itself, or that only other versions have.
RECREATED = set(
    """
    __annotate__ __annotate_func__ __annotations__ __annotations_cache__
    __callable_proto_members_only__ __classdictcell__ __dataclass_fields__ __dataclass_params__
    __doc__ __firstlineno__ __module__ __non_callable_proto_members__ __orig_bases__ __parameters__
    __protocol_attrs__ __slotnames__ __slots__ __static_attributes__ __type_params__ _abc_impl
    _is_protocol
    """.split()
)


def send_class(layer: Layer, key: str, kind: type) -> None:
    if not kind.__flags__ & HEAP_TYPE or top_level(kind.__module__) == THIS_PACKAGE:
        raise TypeError(f"nodes cannot import {type_name(kind)}")
    if kind.__module__ in sys.modules and not layer.origins.is_imported(kind.__module__):
        send_namespace(layer, vars(sys.modules[kind.__module__]))
    members = dict(_own_members(kind))
    first = {name: members.pop(name) for name in _first_members(kind, members)}
    layer.step("create", "class", key, layer.encode(_described(kind, first)))
    tree = {"__sent__": key}
    for name, value in members.items():
        layer.assign(tree, name, value, f"{kind.__name__}.{name}")
    if issubclass(kind, enum.Enum):
        _send_enum_attributes(layer, kind)
    if isinstance(kind, abc.ABCMeta):
        layer.later(functools.partial(_send_virtual_subclasses, layer, tree, kind))
    layer.later(functools.partial(send_annotations, layer, tree, kind))


def _described(kind: Any, first: dict[str, Any]) -> dict[str, Any]:
    """Returns the arguments from which a node creates a class."""
    members = {name: getattr(kind, name) for name in ("__module__", "__qualname__", "__doc__")}
    members.update(first)
    bases = vars(kind).get("__orig_bases__", kind.__bases__)
    description = {"name": kind.__name__, "bases": bases, "metaclass": type(kind)}
    if _is_typed_dict(kind):  # Its instances are plain dictionaries.
        description.update(bases=(typing.TypedDict,), metaclass=vars(typing)["_TypedDictMeta"])
    elif _is_named_tuple(kind):
        fields = {"fields": list(kind._fields), "defaults": kind.__new__.__defaults__}
        description.update(bases=(), named_tuple=fields)
    elif issubclass(kind, enum.Enum):
        members.update(_enum_values(kind))
    elif "__dataclass_fields__" in vars(kind):
        description["dataclass"] = _dataclass(kind)
    elif "__slots__" in vars(kind):
        members["__slots__"] = kind.__slots__
    return {**description, "members": members}


def _is_typed_dict(kind: type) -> bool:
    """Also recognises those of typing_extensions."""
    return type(kind).__name__ == "_TypedDictMeta"


def _is_named_tuple(kind: type) -> bool:
    return tuple in kind.__bases__ and {"_fields", "_field_defaults"} <= vars(kind).keys()


def _own_members(kind: type) -> Iterator[tuple[str, Any]]:
    is_enum = issubclass(kind, enum.Enum)
    skipped = {*RECREATED, *(getattr(kind, "_member_map_", ()) if is_enum else ())}
    if _is_typed_dict(kind):  # Newer versions add members with values that nodes lack.
        skipped.update(vars(kind).keys() - {"__total__", "__required_keys__", "__optional_keys__"})
    if _is_named_tuple(kind):
        skipped.update(vars(kind)["_fields"])
    for name, value in vars(kind).items():
        if name in skipped or isinstance(value, DESCRIPTORS_OF_STORAGE) or _is_generated(value):
            continue
        is_internal = is_enum and name[0] == "_" == name[-1] and name != "_boundary_"
        if not is_internal or is_method(value):
            yield name, value


def _is_generated(member: Any) -> bool:
    function = member.__func__ if type(member) in (staticmethod, classmethod) else member
    if type(function) is not types.FunctionType:
        return False
    if _is_compiled_from_string(function):
        # Dataclasses and named tuples compile their special methods from strings.
        return function.__name__.startswith("__")
    inner = getattr(function, "__wrapped__", None)
    is_standard = function.__globals__.get("__name__") in GENERATORS
    return is_standard and (inner is None or _is_generated(inner))


def _is_compiled_from_string(function: types.FunctionType) -> bool:
    code, home = function.__code__, str(function.__globals__.get("__name__"))
    if code.co_filename != UNPICKLED:
        return code.co_filename == "<string>"
    return home.startswith("namedtuple_") or "__create_fn__." in getattr(code, "co_qualname", "")


def _first_members(kind: type, members: dict[str, Any]) -> list[str]:
    """Returns the methods that a class is created with. Hooks that ran when the caller created
    classes and enumerators come later, because their effects are sent and must not be repeated."""
    if issubclass(kind, (type, enum.Enum)):
        return []
    hooks = ("__init_subclass__", "__set_name__")
    return [name for name, value in members.items() if is_method(value) and name not in hooks]


def _dataclass(kind: Any) -> dict[str, Any]:
    options = {name: getattr(kind.__dataclass_params__, name) for name in DATACLASS_OPTIONS}
    bases = [vars(base).get("__dataclass_fields__", {}) for base in kind.__mro__[1:]]
    fields = []
    for name, field in kind.__dataclass_fields__.items():
        if not any(inherited.get(name) is field for inherited in bases):
            given = {option: getattr(field, option) for option in FIELD_OPTIONS}
            given = {key: it for key, it in given.items() if type(it) is not MISSING}
            role = field._field_type.name
            given["metadata"] = dict(field.metadata)
            fields.append((name, role, {} if role == "_FIELD_CLASSVAR" else given))
    return {"options": {**options, "slots": "__slots__" in vars(kind)}, "fields": fields}


def _enum_values(kind: Any) -> dict[str, Any]:
    base = kind._member_type_
    for member in kind.__members__.values() if base is not object else ():
        if base not in (int, float, str) or base.__eq__(member, member._value_) is not True:
            raise TypeError(f"the members of {kind.__qualname__} differ from their values")
    return {name: member._value_ for name, member in kind.__members__.items()}


def _send_enum_attributes(layer: Layer, kind: Any) -> None:
    for member in kind.__members__.values():
        for name, value in vars(member).items():
            if not name[0] == "_" == name[-1]:
                shown = f"{kind.__name__}.{member._name_}.{name}"
                layer.assign(layer.encode(member), name, value, shown)


def _send_virtual_subclasses(layer: Layer, tree: Any, kind: type) -> None:
    registry = abc._get_dump(kind)[0]  # type: ignore[attr-defined]
    for subclass in sorted(filter(None, (reference() for reference in registry)), key=type_name):
        layer.step("link", "register", tree, layer.encode(subclass))

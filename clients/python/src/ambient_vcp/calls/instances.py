# SPDX-License-Identifier: Apache-2.0
"""Encodes and decodes instances of the classes that were sent.

Decoding allocates an object and stores its attributes directly. It calls no constructor, property
or other method of the class.
"""

from __future__ import annotations

import sys

from .decoding import expect

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Container
    from typing import Any

    from .decoding import Decoder
    from .encoding import Encoder

STATELESS = ("abc", "collections.abc", "typing")  # Base classes from these modules hold no data.
SLOT = type(type(lambda: None).__dict__["__globals__"])  # types.MemberDescriptorType


def encode(encoder: Encoder, value: Any) -> list[Any] | None:
    kind = type(value)
    if kind is object:
        return [encoder.keys[id(value)]]
    key = encoder.keys[id(kind)]
    if _derives(kind, "Enum"):
        return [key, value._value_ if _derives(kind, "Flag") else value._name_]
    base = _built_in_base(kind, encoder.keys)
    if base is None:
        return None
    content = None if base is object else encoder.encode(_content(base, value))
    state = state_of(value)
    return [key, content, dict(zip(state, encoder.items(state.values()), strict=True))]


def decode(decoder: Decoder, index: int | None, key: str, *parts: Any) -> Any:
    kind = decoder.sent[key]
    if type(kind) is object:
        return kind
    if _derives(kind, "Flag"):
        return kind(expect(int, *parts))
    if _derives(kind, "Enum"):
        return kind._member_map_[expect(str, *parts)]
    content, state = parts
    base = _built_in_base(kind, {id(each) for each in list(decoder.sent.values())})
    if base is None:
        raise ValueError(f"an instance of {kind.__qualname__} cannot be created safely")
    value = _create(decoder, index, kind, base, content)
    slots = _slots(kind)
    for name, item in zip(state, decoder.items(list(expect(dict, state).values())), strict=True):
        if name in slots:
            slots[name].__set__(value, item)
        else:
            object.__getattribute__(value, "__dict__")[name] = item
    return value


def _create(decoder: Decoder, index: int | None, kind: Any, base: Any, content: Any) -> Any:
    if base is object:
        return decoder.keep(index, object.__new__(kind))
    if type(content) is dict and content.keys() == {"__same__"}:
        raise ValueError("the content of an instance cannot be shared")  # It would be copied.
    if base is tuple:
        items = expect(tuple, decoder.decode(content))
        if len(items) != len(getattr(kind, "_fields", items)):
            raise ValueError(f"a {kind.__qualname__} has the wrong number of fields")
        return decoder.keep(index, tuple.__new__(kind, items))
    value = decoder.keep(index, base.__new__(kind))
    base.__init__(value, expect(base, decoder.decode(content)))
    return value


def _content(base: Any, value: Any) -> Any:
    return dict(dict.items(value)) if base is dict else base(base.__iter__(value))


def state_of(value: Any) -> dict[str, Any]:
    """Returns the attributes that an object holds itself, in its dictionary or in slots."""
    state = dict(vars(value)) if type(value).__dictoffset__ else {}
    state.pop("__orig_class__", None)  # Box[int]() records its type there.
    for name, slot in _slots(type(value)).items():
        try:
            state[name] = slot.__get__(value)
        except AttributeError:  # The slot is empty.
            pass
    return state


def _slots(kind: type) -> dict[str, Any]:
    classes = [vars(each) for each in reversed(kind.__mro__) if "__slots__" in vars(each)]
    return {name: slot for each in classes for name, slot in each.items() if type(slot) is SLOT}


def _derives(kind: type, name: str) -> bool:
    return getattr(sys.modules.get("enum"), name, None) in kind.__mro__


def _built_in_base(kind: type, sent: Container[int]) -> type | None:
    """Returns the class that allocates instances, or None if they need more than attributes. A
    finaliser would run with attributes that the result chose."""
    others = [each for each in kind.__mro__ if id(each) not in sent]
    bases = [each for each in others if each.__module__ not in STATELESS]
    is_simple = len(bases) <= 2 and bases[0] in (object, tuple, list, dict)
    return bases[0] if is_simple and not hasattr(kind, "__del__") else None

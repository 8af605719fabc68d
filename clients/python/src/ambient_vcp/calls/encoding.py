# SPDX-License-Identifier: Apache-2.0
"""Turns values into JSON trees. A value that JSON lacks becomes an object with one member, whose
name is a tag such as `__tuple__`."""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from typing import Any

PLAIN = {str, float, bool, type(None)}
LARGE = 1 << 14_000  # Python refuses to write more than 4,300 decimal digits.
EXTENSIONS = {"numpy": "arrays", "pandas": "frames"}  # the module that encodes a package's types


class Node:
    """A mutable object in a tree. If it occurs again, it moves to the table of shared objects."""

    def __init__(self, value: object) -> None:
        self.value = value  # Holding the object keeps its id unique.
        self.tree: Any = None
        self.index: int | None = None


def expand(node: Node) -> Any:
    """Returns the JSON form of a node. This is the `default` function for writing a tree."""
    return node.tree if node.index is None else {"__same__": node.index}


def is_tag(name: str) -> bool:
    return name[:2] == "__" == name[-2:]


def extension(name: str) -> Any:
    """Imports a sibling module that encodes and decodes further types."""
    return __import__(f"{__package__}.{name}", fromlist=["*"])


def type_name(kind: type) -> str:
    return f"{kind.__module__}.{kind.__qualname__}"


def base64(content: Any) -> str:
    import binascii

    return binascii.b2a_base64(content, newline=False).decode()


class Encoder:
    """Encodes the values of one document. `keys` names the classes and sentinels that both sides
    know, by their ids."""

    def __init__(self, keys: dict[int, str]) -> None:
        self.keys = keys
        self.changes: list[str] = []  # how decoded values will differ
        self._repeated: list[Node] = []
        self._seen: dict[int, Node] = {}
        self._open: set[int] = set()

    @property
    def shared(self) -> list[Any]:
        """The trees of the objects that occur several times."""
        return [node.tree for node in self._repeated]

    def result(self, tree: Any) -> Any:
        """Returns the document of a result. For plain values, that is their usual JSON."""
        return {"__shared__": [self.shared, tree]} if self._repeated else tree

    def encode(self, value: Any) -> Any:
        """Encodes a value so that it keeps its type, and mutable parts their identity."""
        kind = type(value)
        if kind in PLAIN:
            return value
        if kind is int:
            return value if -LARGE < value < LARGE else {"__int__": hex(value)}
        if kind is tuple:
            return {"__tuple__": self.items(value)}
        if kind is bytes:
            return {"__bytes__": base64(value)}
        if kind is frozenset:
            return {"__frozenset__": self.items(extension("standard").in_order(value))}
        if (node := self._seen.get(id(value))) is None:
            node = self._seen[id(value)] = Node(value)
            node.tree = self._content(value)
        elif node.index is None:
            node.index = len(self._repeated)
            self._repeated.append(node)
        return node

    def encode_like_json(self, value: Any) -> Any:
        """Encodes a value so that tuples become lists, and numbers that are keys become strings."""
        kind = type(value)
        if id(kind) in self.keys or not isinstance(value, (list, tuple, dict, bytearray)):
            return self.encode(value)
        if isinstance(value, bytearray):
            return self.encode(self._as(bytes, value))
        if id(value) in self._open:
            raise TypeError(f"a {kind.__name__} contains itself")
        self._open.add(id(value))
        if isinstance(value, dict):
            tree = self._members(self._with_text_keys(self._as(dict, value)), self.encode_like_json)
        else:
            tree = self.items(self._as(list, value), self.encode_like_json)
        self._open.remove(id(value))
        return tree

    def items(self, values: Iterable[Any], encode: Callable[[Any], Any] | None = None) -> list[Any]:
        items = list(values)
        kinds = set(map(type, items))  # This is much quicker than encoding each item.
        if kinds <= PLAIN or (kinds == {int} and -LARGE < min(items) <= max(items) < LARGE):
            return items
        return list(map(encode or self.encode, items))

    def note(self, change: str) -> None:
        if change not in self.changes:
            self.changes.append(change)

    def _content(self, value: Any) -> Any:
        kind = type(value)
        if kind is list:
            return self.items(value)
        if kind is dict:
            return self._members(value, self.encode)
        if kind is set:
            return {"__set__": self.items(extension("standard").in_order(value))}
        if kind is bytearray:
            return {"__bytearray__": base64(value)}
        return self._other(value)

    def _other(self, value: Any) -> Any:
        tree = self._extended(value) or self._as_base(value)
        if tree is None:
            tree = extension("standard").encode_fixed_zone(self, value)
        if tree is None:
            is_local = "<locals>" in type(value).__qualname__
            hint = "; define its class outside the function" if is_local else ""
            raise TypeError(f"a {type_name(type(value))} cannot be returned{hint}")
        return tree

    def _extended(self, value: Any) -> dict[str, Any] | None:
        kind = type(value)
        if id(kind) in self.keys or (kind is object and id(value) in self.keys):
            name = "instances"
        else:
            name = EXTENSIONS.get(str(kind.__module__).partition(".")[0], "standard")
        parts = extension(name).encode(self, value)
        if parts is None:
            return None
        if name != "instances" and kind.__hash__ is not None:
            del self._seen[id(value)]  # Equal dates give equal bytes, whether identical or not.
        return {f"__{name}__": parts}

    def _as_base(self, value: Any) -> Any:
        """Encodes an instance of a subclass as its built-in base class, or returns None."""
        for base in (dict, list, tuple, set, frozenset, bytes, bytearray, int, float, str):
            if isinstance(value, base):
                return self.encode(self._as(base, value))
        return self.encode(self._as(bytes, value)) if isinstance(value, memoryview) else None

    def _as(self, base: type, value: Any) -> Any:
        if type(value) is base:
            return value
        self.note(f"a {type(value).__name__} that arrives as {base.__name__}")
        return str.__str__(value) if base is str else base(value)

    def _members(self, value: dict[Any, Any], encode: Callable[[Any], Any]) -> Any:
        if set(map(type, value)) <= {str} and not (len(value) == 1 and is_tag(*value)):
            return dict(zip(value, self.items(value.values(), encode), strict=True))
        return {"__items__": [self.items(value), self.items(value.values(), encode)]}

    def _with_text_keys(self, value: dict[Any, Any]) -> dict[Any, Any]:
        """Converts keys as JSON does. If JSON would refuse one of them, all stay as they are."""
        kinds = set(map(type, value))
        if kinds <= {str} or not all(map(self._is_json_key, kinds)):
            return value
        import json

        texts: dict[str, Any] = {}
        for key, item in value.items():
            text = str.__str__(key) if isinstance(key, str) else json.dumps(key)
            if text in texts:
                raise TypeError(f"the key {key!r} needs @mesh.function(exact=True)")
            if type(key) is not str:
                self.note(f"a key of type {type(key).__name__} that arrives as str")
            texts[text] = item
        return texts

    def _is_json_key(self, kind: type) -> bool:
        return id(kind) not in self.keys and issubclass(kind, (int, *PLAIN))

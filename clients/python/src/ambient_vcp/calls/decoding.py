# SPDX-License-Identifier: Apache-2.0
"""Turns JSON trees back into values.

Results pass through this module and its extensions, so they treat a tree as untrusted: they create
only the types that they name themselves, and never iterate over a decoded value.
"""

from __future__ import annotations

from .encoding import extension, is_tag

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any, TypeVar

    T = TypeVar("T")

EXTENSIONS = {f"__{name}__": name for name in ("standard", "instances", "arrays", "frames")}


def expect(kind: type[T], value: Any) -> T:
    if type(value) is not kind:
        raise ValueError(f"expected {kind.__name__}, not {type(value).__name__}")
    return value


def from_base64(text: Any) -> bytes:
    import binascii

    return binascii.a2b_base64(expect(str, text))


class Decoder:
    """Decodes the trees of one document. `sent` has the classes and sentinels that both sides know,
    and `shared` the trees of the objects that occur several times."""

    def __init__(self, sent: Mapping[str, Any], shared: list[Any]) -> None:
        self.sent = sent
        self.shared = shared
        self._begun: set[int] = set()
        self._objects: dict[int | None, Any] = {}

    def decode(self, tree: Any, index: int | None = None) -> Any:
        """Decodes a tree. `index` is its place among the shared ones."""
        if type(tree) is list:
            items: list[Any] = self.keep(index, [])
            items += self.items(tree)
            return items
        if type(tree) is not dict:
            return tree
        if len(tree) == 1 and is_tag(*tree):
            [(tag, content)] = tree.items()
            return self._tagged(tag, content, index)
        members: dict[str, Any] = self.keep(index, {})
        members.update(zip(tree, self.items(list(tree.values())), strict=True))
        return members

    def keep(self, index: int | None, value: T) -> T:
        """Records an object before it is filled, so that its parts can refer to it."""
        self._objects[index] = value
        return value

    def items(self, trees: Any) -> list[Any]:
        if {list, dict}.isdisjoint(map(type, expect(list, trees))):
            return list(trees)
        return list(map(self.decode, trees))

    def keys(self, trees: Any) -> list[Any]:
        """Decodes values that will be hashed and compared."""
        return self.items(trees)

    def _tagged(self, tag: str, content: Any, index: int | None) -> Any:
        if tag in EXTENSIONS:
            return extension(EXTENSIONS[tag]).decode(self, index, *expect(list, content))
        if tag == "__same__":
            return self._same(expect(int, content))
        if tag == "__tuple__":
            return tuple(self.items(content))
        if tag == "__bytes__":
            return from_base64(content)
        if tag == "__bytearray__":
            return bytearray(from_base64(content))
        if tag == "__int__":
            return int(content, 16)
        if tag == "__frozenset__":
            return frozenset(self.keys(content))
        if tag == "__set__":
            members: set[Any] = self.keep(index, set())
            members.update(self.keys(content))
            return members
        if tag == "__items__":
            keys, values = content
            mapping: dict[Any, Any] = self.keep(index, {})
            mapping.update(zip(self.keys(keys), self.items(values), strict=True))
            return mapping
        raise ValueError(f"the tag {tag} is unknown")

    def _same(self, index: int) -> Any:
        if index not in self._objects:
            if index in self._begun or not 0 <= index < len(self.shared):
                raise ValueError("a value contains itself, or refers to a missing one")
            self._begun.add(index)
            self._objects[index] = self.decode(self.shared[index], index)
        return self._objects[index]

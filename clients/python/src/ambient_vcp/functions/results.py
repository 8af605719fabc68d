# SPDX-License-Identifier: Apache-2.0
"""Decodes results, which come from machines that the caller does not trust."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Mapping
from typing import Any

from ..calls.decoding import Decoder, expect
from ..science import building, catalog
from .riders import paths, returned_errors

# Everything but hashing and comparing is linear in the size of a result. Those two have a budget,
# in units of about one visited value.
BASE_BUDGET = 4_000_000
BUDGET_PER_BYTE = 8
CHARACTERS_PER_UNIT = 64
MESSAGE_CHARACTERS = 200
COPY_FACTOR = 4  # Checking an object of SciPy or scikit-learn may copy what it shares with others.
STRAY_TEXT = "; if the function writes to the real standard output, use stdout=True"
SLOW_KEYS = "its keys and set members would take too long to compare"


def decode_result(content: bytes, sent: Mapping[str, Any]) -> Any:
    """Decodes a function's output. Raises ValueError if it is malformed or too costly."""
    try:
        tree, shared = json.loads(content), []
        if type(tree) is dict and tree.keys() == {"__shared__"}:
            shared, tree = tree["__shared__"]
        budget = BASE_BUDGET + BUDGET_PER_BYTE * len(content)
        return _BoundedDecoder(sent, expect(list, shared), budget).decode(tree)
    except building.Refused as error:
        raise ValueError(str(error)) from error.__cause__
    except Exception as error:  # Each constructor has its own way to reject its arguments.
        reason = f"{type(error).__name__}: {error}"[:MESSAGE_CHARACTERS]
        advice = STRAY_TEXT if isinstance(error, json.JSONDecodeError) else ""
        raise ValueError(f"the result cannot be decoded: {reason!r}{advice}") from error


def is_array_hook(attribute: str) -> bool:
    """Returns whether numpy would take an attribute for the address of an array's data."""
    return attribute.startswith("__array")


class _BoundedDecoder(Decoder):
    """Refuses keys that all have one hash, or that repeat shared objects exponentially often. Also
    decodes the objects of SciPy and scikit-learn, for the calls that use them."""

    def __init__(self, sent: Mapping[str, Any], shared: list[Any], budget: int) -> None:
        super().__init__(sent, shared)
        self._budget = budget
        self._costs: dict[int, int] = {}
        self._unfinished: set[int] = set()  # the shared objects that are being decoded
        self._has_cycle = False
        self._depth = 0  # in objects of SciPy and scikit-learn

    def keys(self, trees: Any) -> list[Any]:
        if set(map(type, expect(list, trees))) <= {str}:  # Their hashes cannot be predicted.
            return self.items(trees)
        costs = list(map(self._cost, trees))
        self._spend(sum(costs))
        keys = self.items(trees)
        hashes = list(map(hash, keys))
        equal = Counter(hashes)
        self._spend(sum(cost * (equal[each] - 1) for cost, each in zip(costs, hashes, strict=True)))
        return keys

    def _tagged(self, tag: str, content: Any, index: int | None) -> Any:
        if tag == catalog.TAG and tag in self.sent:
            return self._scientific(*expect(list, content))
        match tag, content:
            # An estimator would read or write at a path that the node chose.
            case paths.TAG, [str(kind), str(text)] if not self._depth:
                return paths.KINDS[kind](text)
            case returned_errors.TAG, _ if tag in self.sent and not self._depth:
                self._spend(self._cost(content), "its exceptions share too much of their data")
                return self.sent[tag](self.decode(content))
            case "__instances__", [str(key), *_] if key not in self.sent:
                raise ValueError(f"neither the function nor its arguments have the class {key}")
            case "__instances__", [_, _, dict(state)] if any(map(is_array_hook, state)):
                raise ValueError("an instance poses as an array")
        return super()._tagged(tag, content, index)

    def _same(self, index: int) -> Any:
        if index in self._unfinished:
            self._has_cycle = True
            return super()._same(index)
        self._unfinished.add(index)
        value = super()._same(index)
        self._unfinished.remove(index)
        return value

    def _scientific(self, name: str, version: Any, trees: Any) -> Any:
        if catalog.FORMS.get(name) in building.INNER_FORMS and not self._depth:
            raise ValueError("it has a function or a part of an estimator on its own")
        cost = self._cost(trees)
        self._spend(COPY_FACTOR * cost, "its objects share too much of their data")
        self._depth += 1
        parts = {
            part: self._attributes(tree) if part == "state" else self.decode(tree)
            for part, tree in expect(dict, trees).items()
        }
        self._depth -= 1
        if self._has_cycle:  # A container that is not yet full would pass any check.
            raise ValueError("it has both a cycle and an object of SciPy or scikit-learn")
        return building.build(name, version, parts, self.sent, CHARACTERS_PER_UNIT * cost)

    def _attributes(self, trees: Any) -> dict[str, Any]:
        """Decodes attributes. Each may have a function that the caller sent in one of that name."""
        state = {}
        for name, tree in expect(dict, trees).items():
            match tree:
                case {catalog.TAG: [str(key)]} if key.startswith(f"{name}="):
                    state[name] = self.sent[key]
                case _:
                    state[name] = self.decode(tree)
        return state

    def _spend(self, cost: int, fault: str = SLOW_KEYS) -> None:
        self._budget -= cost
        if self._budget < 0:
            raise ValueError(fault)

    def _cost(self, tree: Any) -> int:
        """Estimates the work of hashing a value, or of comparing it with another."""
        if type(tree) is str:
            return 1 + len(tree) // CHARACTERS_PER_UNIT
        if type(tree) is list:
            return 1 + sum(map(self._cost, tree))
        if type(tree) is not dict:
            return 1
        match tree:
            case {"__same__": int(index)} if len(tree) == 1:
                if index not in self._costs:
                    self._costs[index] = 1  # Hashing a cycle ends in a RecursionError.
                    self._costs[index] = self._cost(self.shared[index])
                return self._costs[index]
            case {"__int__": str(digits)} if len(tree) == 1:  # Fractions and decimals divide it.
                return self._cost(digits) ** 2
            case {"__instances__": [str(key), *_]} if len(tree) == 1:
                if self.sent[key].__hash__ is object.__hash__:
                    return 1
        return self._cost(list(tree.values()))

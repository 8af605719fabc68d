# SPDX-License-Identifier: Apache-2.0
"""Decodes results, which come from machines that the caller does not trust."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Mapping
from typing import Any

from ..calls.decoding import Decoder, expect

# Everything but hashing and comparing is linear in the size of a result. Those two have a budget,
# in units of about one visited value.
BASE_BUDGET = 4_000_000
BUDGET_PER_BYTE = 8
CHARACTERS_PER_UNIT = 64
MESSAGE_CHARACTERS = 200


def decode_result(content: bytes, sent: Mapping[str, Any]) -> Any:
    """Decodes a function's output. Raises ValueError if it is malformed or too costly."""
    try:
        tree, shared = json.loads(content), []
        if type(tree) is dict and tree.keys() == {"__shared__"}:
            shared, tree = tree["__shared__"]
        budget = BASE_BUDGET + BUDGET_PER_BYTE * len(content)
        return _BoundedDecoder(sent, expect(list, shared), budget).decode(tree)
    except Exception as error:  # Each constructor has its own way to reject its arguments.
        reason = f"{type(error).__name__}: {error}"[:MESSAGE_CHARACTERS]
        raise ValueError(f"the result cannot be decoded: {reason!r}") from error


class _BoundedDecoder(Decoder):
    """Refuses keys that all have one hash, or that repeat shared objects exponentially often."""

    def __init__(self, sent: Mapping[str, Any], shared: list[Any], budget: int) -> None:
        super().__init__(sent, shared)
        self._budget = budget
        self._costs: dict[int, int] = {}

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

    def _spend(self, cost: int) -> None:
        self._budget -= cost
        if self._budget < 0:
            raise ValueError("its keys and set members would take too long to compare")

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

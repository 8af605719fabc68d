# SPDX-License-Identifier: Apache-2.0
"""Notices when several calls get copies of one random generator, and so draw the same numbers."""

from __future__ import annotations

import pickle

REMEMBERED = 1000


class SentGenerators:
    """The random generators in the arguments of a client's recent calls."""

    def __init__(self) -> None:
        # Each entry holds its generator, so that no other object can get the same id.
        self._states: dict[int, tuple[object, int]] = {}

    def repeats(self, generator: object) -> bool:
        """Records a generator, and returns whether it was sent before in the same state."""
        try:
            entry = generator, hash(pickle.dumps(generator))
        except (pickle.PicklingError, AttributeError):  # It may hold a lambda, for example.
            return False
        is_repeated = self._states.get(id(generator)) == entry
        if len(self._states) >= REMEMBERED:
            self._states.clear()
        self._states[id(generator)] = entry
        return is_repeated

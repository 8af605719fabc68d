# SPDX-License-Identifier: Apache-2.0
"""Suggests larger batches if tasks spend most of their work on the initializer.

A node's clock is simulated, so a task cannot time its parts. One further task therefore runs the
initializer alone, and its gas is compared with that of the batches.
"""

from __future__ import annotations

from typing import Any

from ..base.errors import logger

MIN_TASKS = 4
MIN_GAS = 200_000_000  # Tasks below this average take too little time for it to matter.


class InitializerCost:
    """The cost of the tasks of one pool or loop. `option` sets the size of its batches."""

    def __init__(self, option: str) -> None:
        self._option = option
        self._tasks = self._gas = 0
        self._is_measured = False

    def add(self, result: dict[str, Any]) -> bool:
        """Counts a batch. Returns true once, when the initializer has become worth measuring."""
        self._tasks += 1
        self._gas += result.get("gas_used", 0)
        if self._is_measured or self._tasks < MIN_TASKS or self._gas < self._tasks * MIN_GAS:
            return False
        self._is_measured = True
        return True

    def compare(self, result: dict[str, Any]) -> None:
        """Takes the result of the task that ran only the initializer."""
        share = min(result.get("gas_used", 0) * self._tasks / self._gas, 1)
        if share > 0.5:
            logger.warning(
                "each task starts a new worker and runs the initializer again, which takes %d%% of "
                "its work; pass a larger %s, so that more calls share a task",
                100 * share,
                self._option,
            )

# SPDX-License-Identifier: Apache-2.0
"""Differential privacy for each record: `pip install "ambient-vcp[privacy]"`."""

from .fl.records.ledger import BudgetExceeded, Ledger

__all__ = ["BudgetExceeded", "Ledger"]

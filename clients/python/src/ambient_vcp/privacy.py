# SPDX-License-Identifier: Apache-2.0
"""Differential privacy for each record: `pip install "ambient-vcp[privacy]"`.

ledger = privacy.Ledger.create("ledger", epsilon=1, delta=1e-5)   # later: privacy.Ledger("ledger")

def train(weights):
    return privacy.descend(gradient, features, labels, rate=1), 1

job.join(train, ledger=ledger)           # The job must have record_privacy.

`train_torch` takes the place of `descend` for PyTorch.
"""

from .fl.records.descent import descend
from .fl.records.ledger import BudgetExceeded, Ledger
from .fl.records.pytorch import train_torch

__all__ = ["BudgetExceeded", "Ledger", "descend", "train_torch"]

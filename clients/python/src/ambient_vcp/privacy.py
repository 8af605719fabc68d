# SPDX-License-Identifier: Apache-2.0
"""Differential privacy for each record: `pip install "ambient-vcp[privacy]"`.

ledger = privacy.Ledger.create("ledger", epsilon=1, delta=1e-5)   # later: privacy.Ledger("ledger")
training, held_back = privacy.split(patient_ids, [0.8, 0.2])

def train(weights):
    return privacy.descend(gradient, features[training], labels[training], rate=1), 1

job.join(train, ledger=ledger)           # The job must have record_privacy.

`train_torch` takes the place of `descend` for PyTorch.
"""

from .fl.records.descent import descend
from .fl.records.ledger import BudgetExceeded, Charge, Ledger
from .fl.records.pytorch import train_torch
from .fl.records.splits import split

__all__ = ["BudgetExceeded", "Charge", "Ledger", "descend", "split", "train_torch"]

# SPDX-License-Identifier: Apache-2.0
"""What the type of a PyTorch dataset tells about it, without reading a record."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Sized
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

import torch
from torch.utils.data import ConcatDataset, Dataset, Subset, TensorDataset

from .splits import Positions

RECORDS_PER_READ = 32


@dataclass(frozen=True)
class Table:
    """Records that are `rows` of tensors. No code of the user reads them, and all have one form."""

    columns: list[Any]
    rows: Any

    @staticmethod
    def of(dataset: Any) -> Table | None:
        with suppress(Exception):  # A subset's indices can be anything.
            if type(dataset) is Subset and (whole := Table.of(dataset.dataset)):
                chosen = torch.as_tensor(dataset.indices)
                if chosen.ndim == 1 and chosen.dtype == torch.int64:
                    return Table(whole.columns, whole.rows[chosen])
            if type(dataset) is TensorDataset and all(
                (type(each), each.layout, len(each)) == (torch.Tensor, torch.strided, len(dataset))
                for each in dataset.tensors
            ):
                columns = [each.detach() for each in dataset.tensors]
                return Table(columns, torch.arange(len(dataset)))
        return None

    def batch(self, positions: list[int]) -> list[Any]:
        rows = self.rows[positions]
        return [column[rows] for column in self.columns]

    def digests(self) -> Iterator[bytes]:
        """Yields a hash of each record's values."""
        with suppress(Exception):  # They serve only a warning, and not every type converts.
            for rows in self.rows.split(RECORDS_PER_READ):
                parts = [each[rows].reshape(len(rows), -1).cpu().double() for each in self.columns]
                for values in torch.cat(parts, dim=1).numpy():
                    yield hashlib.sha256(values).digest()


def declared_template(dataset: Any) -> tuple[Any, ...] | None:
    """Returns a record of zeros if the dataset has a form even when it is empty."""
    if type(dataset) is Subset:
        return declared_template(dataset.dataset)
    if type(dataset) is ConcatDataset:
        return declared_template(dataset.datasets[0])
    if type(dataset) is TensorDataset:
        return tuple(each.new_zeros(each.shape[1:]) for each in dataset.tensors)
    return None


def has_foreign_subset(dataset: Any, depth: int = 6) -> bool:
    """Says whether a dataset is or wraps a `Subset` whose indices are not from `privacy.split`."""
    attributes = getattr(dataset, "__dict__", {})
    if isinstance(dataset, Subset):
        part, whole = attributes.get("indices"), attributes.get("dataset")
        if not (isinstance(part, Positions) and isinstance(whole, Sized) and part.fits(len(whole))):
            return True
    inner = [*attributes.values()]
    if isinstance(dataset, ConcatDataset):
        inner += attributes.get("datasets", [])
    return depth > 0 and any(
        has_foreign_subset(each, depth - 1) for each in inner if isinstance(each, Dataset)
    )

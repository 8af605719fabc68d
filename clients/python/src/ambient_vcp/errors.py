# SPDX-License-Identifier: Apache-2.0
"""The exceptions of this package, under the names that tracebacks and pickles give them."""

from .base.errors import (
    ApiError,
    MeshError,
    MeshWarning,
    ReceiptError,
    RepairFailed,
    ResultsDiffer,
    Unreachable,
    WrongFile,
)
from .tasks.answers import TaskFailed

__all__ = [
    "ApiError", "MeshError", "MeshWarning", "ReceiptError", "RepairFailed", "ResultsDiffer",
    "TaskFailed", "Unreachable", "WrongFile",
]  # fmt: skip

for _name in __all__:
    globals()[_name].__module__ = __name__

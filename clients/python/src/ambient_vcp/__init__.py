# SPDX-License-Identifier: Apache-2.0
"""Run WebAssembly programs and Python functions on an Ambient VCP mesh."""

from . import old_paths, parallel  # noqa: F401
from .blocking import Blobs, Function, Mesh, Models, Sets, Task
from .blocking.executor import Executor
from .errors import (
    ApiError,
    MeshError,
    MeshWarning,
    ReceiptError,
    RepairFailed,
    ResultsDiffer,
    TaskFailed,
    Unreachable,
)
from .functions import AsyncFunction
from .functions.sent_paths import send
from .mesh import AsyncMesh
from .models import (
    AsyncModels,
    Classification,
    Embedding,
    Entity,
    ImageClass,
    Score,
    Tensors,
    TextEntities,
    Transcript,
)
from .parallel.pool import Pool
from .parallel.pool_results import AsyncResult
from .receipts import Receipt
from .receipts.checks.check import ReceiptCheck
from .sets import AsyncSets, SetInfo
from .sets.check_report import CheckFinding, CheckReport
from .storage import AsyncBlobs, BlobInfo
from .tasks.answers import Answer, Event, NodeInfo, TaskInfo
from .tasks.retries import RepairReport
from .tasks.waiting import AsyncTask

__all__ = [
    "Answer",
    "ApiError",
    "AsyncBlobs",
    "AsyncFunction",
    "AsyncMesh",
    "AsyncModels",
    "AsyncResult",
    "AsyncSets",
    "AsyncTask",
    "BlobInfo",
    "Blobs",
    "CheckFinding",
    "CheckReport",
    "Classification",
    "Embedding",
    "Entity",
    "Event",
    "Executor",
    "Function",
    "ImageClass",
    "Mesh",
    "MeshError",
    "MeshWarning",
    "Models",
    "NodeInfo",
    "Pool",
    "Receipt",
    "ReceiptCheck",
    "ReceiptError",
    "RepairFailed",
    "RepairReport",
    "ResultsDiffer",
    "Score",
    "SetInfo",
    "Sets",
    "Task",
    "TaskFailed",
    "TaskInfo",
    "Tensors",
    "TextEntities",
    "Transcript",
    "Unreachable",
    "send",
]

parallel.register()

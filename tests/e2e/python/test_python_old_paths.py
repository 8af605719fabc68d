# SPDX-License-Identifier: Apache-2.0
"""Programs and pickles of earlier releases find the package's modules where they were."""

import importlib
import pickle
import traceback

import pytest

import ambient_vcp
from ambient_vcp.net import transport

# The modules in which release 0.3.0 defined the classes that it exports.
HOMES = {
    "answers": "Answer Event NodeInfo TaskInfo",
    "blocking": "Blobs Function Mesh Models Sets Task",
    "checks.check": "ReceiptCheck",
    "errors": "ApiError MeshError MeshWarning ReceiptError TaskFailed Unreachable",
    "functions": "AsyncFunction",
    "many.executor": "Executor",
    "mesh": "AsyncMesh",
    "models": "AsyncModels Classification Embedding ImageClass",
    "receipts": "Receipt",
    "sets": "AsyncSets SetInfo",
    "storage": "AsyncBlobs BlobInfo",
    "waiting": "AsyncTask",
}
# Pickles of answers, receipts and lists also name these classes.
INNER_CLASSES = [
    "checks.check.Claims", "checks.evidence.Witnesses", "claims.Request", "errors.WrongFile",
    "tables.Table",
]


def unpickled_class(module, name):
    return pickle.loads(f"cambient_vcp.{module}\n{name}\n.".encode())


@pytest.mark.parametrize("module", HOMES)
def test_exported_classes_are_found_in_their_old_modules(module):
    for name in HOMES[module].split():
        assert unpickled_class(module, name) is getattr(ambient_vcp, name)


@pytest.mark.parametrize("path", INNER_CLASSES)
def test_classes_inside_pickles_are_found_in_their_old_modules(path):
    module, _, name = path.rpartition(".")
    assert unpickled_class(module, name).__name__ == name


def test_an_old_path_gives_the_module_itself_so_that_its_settings_can_be_changed():
    assert importlib.import_module("ambient_vcp.transport") is ambient_vcp.transport is transport


def test_tracebacks_name_errors_as_before():
    [line] = traceback.format_exception_only(ambient_vcp.Unreachable("no answer"))
    assert line == "ambient_vcp.errors.Unreachable: no answer\n"

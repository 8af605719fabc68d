# SPDX-License-Identifier: Apache-2.0
"""Provides the version of joblib that the tests use."""

import importlib
import sys
from pathlib import Path
from typing import Any

import pytest

from harness.tools.packages import CACHE, installed

JOBLIB = ["joblib==1.6.0", "cloudpickle==3.1.3"]


def joblib_folder() -> Path:
    install = [sys.executable, "-m", "pip", "install", "--quiet", "--target", "site-packages"]
    return installed(CACHE / "joblib", JOBLIB, [*install, *JOBLIB]) / "site-packages"


def import_joblib(patch: pytest.MonkeyPatch) -> Any:
    patch.syspath_prepend(joblib_folder())
    return importlib.import_module("joblib")

# SPDX-License-Identifier: Apache-2.0
"""Keeps modules importable where earlier releases had them, for old programs and pickles."""

import sys
from importlib import import_module


def keep(old_folder: str, folder: str, names: str) -> None:
    """Gives modules of `folder` a second name in `old_folder`. Both names yield the same object."""
    parent = f"ambient_vcp.{old_folder}".rstrip(".")
    for name in names.split():
        module = import_module(f"ambient_vcp.{folder}.{name}")
        sys.modules[f"{parent}.{name}"] = vars(import_module(parent))[name] = module


keep("", "base", "progress tables")
keep("", "net", "authority connection failover tls_advice transport")
keep("", "receipts", "checks claims")
keep("", "tasks", "answers arguments files logs receipt_source result_folder submission")
keep("", "tasks", "uploads waiting work")
keep("", "functions", "function_names function_source")
keep("", "models", "model_files")
keep("", "blocking", "loop")
keep("calls", "functions", "definition delivery environment layer origins results")
keep("checks", "receipts.checks", "basics chains check comparisons evidence methods rounds")
keep("functions", "functions.habits", "file_reports random_generators settings top_level")
keep("many", "blocking", "callbacks executor")
keep("uploads", "tasks.uploads", "content shared_files uploader")

# SPDX-License-Identifier: Apache-2.0
"""Imports scikit-learn for the interpreter's snapshot."""

import importlib
import os

# A task imports the others by itself, which takes a few milliseconds each.
PRELOADED = """
    calibration cluster compose datasets decomposition discriminant_analysis dummy ensemble
    feature_selection gaussian_process impute inspection linear_model manifold metrics mixture
    model_selection naive_bayes neighbors neural_network pipeline preprocessing svm tree
    """.split()


def import_sequential_joblib() -> None:
    """Imports joblib so that every backend runs its jobs one after another, without a warning."""
    os.environ["JOBLIB_MULTIPROCESSING"] = "0"
    parallel = importlib.import_module("joblib.parallel")
    parallel.register_parallel_backend("loky", parallel.LokyBackend)
    parallel.register_parallel_backend("multiprocessing", parallel.MultiprocessingBackend)


environment = dict(os.environ)
import_sequential_joblib()
for name in PRELOADED:
    importlib.import_module(f"sklearn.{name}")
# The packages have set variables for OpenMP, but a task has only its own environment.
os.environ.clear()
os.environ.update(environment)

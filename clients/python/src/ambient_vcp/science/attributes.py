# SPDX-License-Identifier: Apache-2.0
"""Checks the attributes of objects by their names, so that a result cannot replace a method, name a
file, or choose what is called."""

from __future__ import annotations

import os
import re
from collections.abc import Callable
from typing import Any

import numpy as np

from .catalog import LEFT_OUT, PACKAGES
from .checks import holds_frozen, is_int, is_splitter, is_text, one_or_more, require

MAX_JOBS = max(64, os.cpu_count() or 1)
RESPONSES = ("auto", "decision_function", "predict", "predict_log_proba", "predict_proba")
ENCODINGS = ("ascii", "cp1252", "iso-8859-1", "latin-1", "latin1", "utf-16", "utf-8", "utf8")
HIGHS_OPTIONS = """disp dual_feasibility_tolerance ipm_optimality_tolerance maxiter presolve
    primal_feasibility_tolerance time_limit""".split()

# scikit-learn looks for these attributes, and calls the methods of what it finds.
HOOKS = {"_callback_fit_ctx", "_metadata_request", "_parent_callback_ctx", "_skl_callbacks"}

# The attributes that may hold something callable. Any other could be taken for a method.
CALLABLE = set(
    """
    _f _score_func _scorer analyzer dtype dtype_exclude dtype_include feature_names_out func hess
    hess_inv inverse_func k1 k2 kernel kernel_ pooling_func preprocessor refit score_func scorer_
    scoring sol tokenizer""".split()
)


def _matches(pattern: str) -> Callable[[Any], bool]:
    return lambda value: type(value) is str and re.fullmatch(pattern, value) is not None


def _names_responses(value: Any) -> bool:
    return all(is_text(it, *RESPONSES) for it in one_or_more(value))


def has_only_numbers(keywords: Any) -> bool:
    """Returns whether keyword arguments have no text, which could name a file, and no array, which
    could be written to."""
    if type(keywords) is not dict:
        return False
    values = [it for each in keywords.values() for it in one_or_more(each)]
    return all(it is None or isinstance(it, (int, float, np.number, type)) for it in values)


def _has_only(*names: str) -> Callable[[Any], bool]:
    return lambda value: has_only_numbers(value) and value.keys() <= set(names)


def _is_flag_or_square(value: Any) -> bool:
    if type(value) is np.ndarray:
        return len(set(value.shape)) == 1
    return type(value) in (bool, np.bool_, str)


def _is_simple_start(value: Any) -> bool:
    if isinstance(value, np.ndarray):
        return value.dtype.kind in "biuf" and bool(np.isfinite(value).all())
    is_dummy = type(value).__name__ in ("DummyClassifier", "DummyRegressor")
    return is_dummy or not hasattr(type(value), "fit")


# The values other than None that an attribute may have, as a test and in words.
LIMITS: dict[str, tuple[Callable[[Any], bool], str]] = {
    "memory": (lambda value: False, "None, because it names a folder"),
    "input": (lambda value: is_text(value, "content"), "'content', because the others open files"),
    "encoding": (_matches("(?ai)" + "|".join(ENCODINGS)), f"one of {', '.join(ENCODINGS)}"),
    "n_jobs": (lambda value: is_int(value) and value <= MAX_JOBS, f"at most {MAX_JOBS}"),
    "pre_dispatch": (
        lambda value: is_int(value) or _matches(r"all|([\d.]{1,5} ?\* ?)?n_jobs")(value),
        "a number or a multiple of n_jobs",
    ),
    "importance_getter": (_matches(r"[a-z]\w*(\.[a-z]\w*)*"), "the name of a public attribute"),
    # The compiled metrics do not compare their vectors and matrices with the data.
    "metric_params": (_has_only("p"), "None, or have only p"),
    "kernel_params": (_has_only("coef0", "degree", "gamma"), "None, or have only a kernel's own"),
    # HiGHS has other options, which name files that it writes.
    "solver_options": (_has_only(*HIGHS_OPTIONS), f"None, or among {', '.join(HIGHS_OPTIONS)}"),
    # Coordinate descent takes the rows of this matrix for the number of features.
    "precompute": (_is_flag_or_square, "True, False, 'auto' or a square array"),
    # Boosting does not compare the length of its first estimate with the data, and t-SNE builds an
    # endless tree from a NaN.
    "init": (_is_simple_start, "a name, a finite array or a dummy estimator"),
    "kw_args": (has_only_numbers, "None, or have only numbers"),
    "inv_kw_args": (has_only_numbers, "None, or have only numbers"),
    "test_fold": (lambda value: type(value) is np.ndarray, "an array"),
    **dict.fromkeys(
        ("_response_method", "chain_method_", "response_method", "stack_method_"),
        (_names_responses, "the name of a method that predicts"),
    ),
}
# A search sets these parameters when it is fitted again, and its user may set the best ones.
CANDIDATES = ("param_grid", "param_distributions", "best_params_")


def check_values(state: dict[str, Any]) -> None:
    """Checks what the attributes of one of the packages' own objects hold."""
    for name, value in state.items():
        require(type(name) is str and name.isidentifier(), "an attribute has an invalid name")
        require(name in CALLABLE or not callable(value), f"its {name[:40]} is callable")
        _check_limit(name, value)
        if name in CANDIDATES:
            _check_candidates(value, is_single=name == "best_params_")


def _check_limit(name: str, value: Any) -> None:
    if name in LIMITS and value is not None:
        is_allowed, allowed = LIMITS[name]
        require(is_allowed(value), f"its {name} must be {allowed}")


def _check_candidates(grids: Any, *, is_single: bool) -> None:
    for grid in one_or_more(grids):
        require(type(grid) is dict, "its candidates are not dictionaries")
        require(not holds_frozen(grid), "its candidates must not be frozen")
        for path, values in grid.items():
            if (name := path.rpartition("__")[2]) in (*LIMITS, "cv"):
                require(is_single or type(values) in (list, tuple), f"its {name} needs a list")
                for value in [values] if is_single else values:
                    _check_limit(name, value)
                    require(name != "cv" or is_splitter(value), "its cv must not list the splits")


def store(target: Any, state: dict[str, Any], *, is_own: bool = False) -> None:
    """Gives an object its attributes, without running any of its code. `is_own` says that its class
    is the caller's, whose defaults the attributes may replace."""
    kind = type(target)
    fields = {*getattr(kind, "_extra_fields", ()), *getattr(kind, "__dataclass_fields__", ())}
    for name in state.keys() - fields:
        require(name.isidentifier(), "an attribute has an invalid name")
        is_special = name in HOOKS or (
            name.startswith("__") if is_own else "__" in name or name in LEFT_OUT
        )
        owners = [each for each in kind.__mro__ if name in vars(each)]
        is_default = is_own and all(_is_own_default(each, name) for each in owners)
        require(not is_special and (is_default or not owners), f"it must not set {name[:40]}")
    vars(target).update(state)


def _is_own_default(owner: type, name: str) -> bool:
    is_packages = owner.__module__.partition(".")[0] in PACKAGES
    return not is_packages and not hasattr(vars(owner)[name], "__get__")

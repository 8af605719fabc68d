# SPDX-License-Identifier: Apache-2.0
"""Builds scikit-learn's estimators, and the small objects that they contain."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from typing import Any

import numpy as np
import sklearn

from . import models, trees
from .attributes import check_values, has_only_numbers, store
from .catalog import MIXINS, WARM_STARTS
from .checks import count, indices, one_or_more, require

# For each base class, the attribute without which its methods reach no compiled code, and the
# function that checks an estimator which has it.
CHECKS: dict[str, tuple[str, Callable[[Any], None]]] = {
    "BaseDecisionTree": ("tree_", trees.rebuild_decision_tree),
    "BaseGradientBoosting": ("estimators_", trees.check_boosting),
    "BaseHistGradientBoosting": ("_predictors", trees.check_histogram_boosting),
    "BaseLibSVM": ("support_vectors_", models.check_svm),
    "BaseSGD": ("coef_", models.check_coefficients),
    "CountVectorizer": ("vocabulary_", models.check_vocabulary),
    "DictVectorizer": ("vocabulary_", models.check_vocabulary),
    "ElasticNet": ("coef_", models.check_coefficients),
    "EmpiricalCovariance": ("location_", models.check_covariance),
    "FeatureHasher": ("n_features", models.check_hashing),
    "HDBSCAN": ("_single_linkage_tree_", models.check_linkage),
    "HashingVectorizer": ("n_features", models.check_hashing),
    "IsotonicRegression": ("X_thresholds_", models.rebuild_isotonic),
    "KernelDensity": ("tree_", models.rebuild_density),
    "LabelBinarizer": ("classes_", models.check_labels),
    "LatentDirichletAllocation": ("exp_dirichlet_component_", models.check_topics),
    "LogisticRegression": ("coef_", models.check_coefficients),
    "MultiLabelBinarizer": ("_cached_dict", models.rebuild_label_columns),
    "NeighborsBase": ("_fit_X", models.rebuild_neighbours),
    "OneHotEncoder": ("_n_features_outs", models.check_one_hot),
    "OneVsRestClassifier": ("estimator", models.check_one_vs_rest),
    "PolynomialFeatures": ("_max_degree", models.check_polynomial),
    "TargetEncoder": ("cv", models.check_encodings),
    "_BaseKMeans": ("cluster_centers_", models.check_centres),
    "_BinMapper": ("bin_thresholds_", trees.check_bins),
    "_GeneralizedLinearRegressor": ("coef_", models.rebuild_link),
}

# Methods allocate this many values for each sample. An honest estimator has data for each of them.
COUNTS = """
    _n_components _n_features_out n_classes_ n_neighbors n_outputs_ n_trees_per_iteration_
    """.split()


@functools.cache
def _parameters(kind: type) -> frozenset[str]:
    return frozenset(inspect.signature(kind).parameters)


def estimator(kind: Any, state: Any, size: int) -> Any:
    """Builds an estimator, a splitter or a kernel from a result of about `size` bytes. Whatever its
    constructor sets comes from the constructor, because `fit` trusts that."""
    check_values(state)
    model = kind(**{name: state[name] for name in _parameters(kind) & state.keys()})
    learned = {name: it for name, it in state.items() if name not in vars(model)}
    store(model, {name: it for name, it in learned.items() if name not in _parameters(kind)})
    if learned.keys() - {"_sklearn_output_config"}:
        _check_fitted(model, size)
    for base in kind.__mro__:
        attribute, check = CHECKS.get(base.__name__, ("", None))
        if check and attribute in vars(model):
            check(model)
    return model


def _check_fitted(model: Any, size: int) -> None:
    state = vars(model)
    if hasattr(type(model), "_parameter_constraints"):
        model._validate_params()  # Only `fit` would.
    if not type(model).__module__.startswith(WARM_STARTS):
        require(not state.get("warm_start"), "it must not have warm_start")
    if "n_features_in_" in state:
        count(state["n_features_in_"], "n_features_in_")
    for name in state.keys() & COUNTS:
        if type(state[name]) is np.ndarray:
            indices(state[name], name, size)
        elif state[name] is not None:
            for each in one_or_more(state[name]):
                count(each, name, most=size)


def own_estimator(kind: Any, state: Any, sent: set[int]) -> Any:
    """Builds an instance of a class of the caller's. `sent` has the ids of those classes."""
    foreign = {each.__module__ for each in kind.__mro__ if id(each) not in sent}
    is_simple = foreign.issubset(MIXINS) and not hasattr(kind, "__del__")
    require(is_simple and issubclass(kind, sklearn.base.BaseEstimator), "its class is not allowed")
    value = object.__new__(kind)
    store(value, state, is_own=True)
    return value


def partial(kind: Any, keywords: Any) -> Any:
    require(has_only_numbers(keywords), "its keyword arguments must be numbers")
    return kind(sklearn.utils.check_array, **keywords)

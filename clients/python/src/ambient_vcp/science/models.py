# SPDX-License-Identifier: Apache-2.0
"""Checks the estimators other than trees whose attributes reach compiled code."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import scipy.sparse
import sklearn

from .checks import (
    array,
    count,
    detached,
    holds_frozen,
    indices,
    is_int,
    is_splitter,
    is_text,
    items,
    require,
)

MAX_DEGREE = 1000
LABELS = "biufOSUmM"  # as kinds of numpy's types


def _is_csr(value: Any) -> bool:
    return type(value) in (scipy.sparse.csr_array, scipy.sparse.csr_matrix)


def check_coefficients(model: Any) -> None:
    """Checks the arrays that further training updates in place."""
    names = {"coef_", "_standard_coef", "_average_coef"} & vars(model).keys()
    found = [it for it in map(vars(model).get, names) if it is not None]
    shapes = [(it if _is_csr(it) else array(it, "coef_")).shape for it in found]
    for shape in shapes:
        fits = len(shape) in (1, 2) and shape[-1] == model.n_features_in_
        require(fits and 0 < math.prod(shape) == math.prod(shapes[0]), "coef_ has the wrong shape")


def check_svm(model: Any) -> None:
    """Checks the counts from which libsvm derives the sizes of all arrays."""
    require(type(model.kernel) is str, "its kernel must be given by name")
    require(type(model._sparse) is bool, "_sparse has the wrong type")
    is_precomputed = model.kernel == "precomputed"
    samples = count(items(model.shape_fit_, "shape_fit_", 2)[0], "shape_fit_")
    model.support_ = indices(model.support_, "support_", samples)
    vectors = len(model.support_)
    if sklearn.base.is_classifier(model):
        counts = model._n_support = indices(model._n_support, "n_support_", vectors + 1)
        require(len(counts) >= 2 and counts.sum() == vectors, "n_support_ does not add up")
    else:  # A fit to sparse data leaves these counts uninitialised.
        model._n_support = np.full(2, vectors, np.int32)
    classes = len(model._n_support)
    pairs = classes * (classes - 1) // 2
    array(model._intercept_, "intercept_", (pairs,))
    require(type(model._effective_probability) in (bool, np.bool_), "probability is wrong")
    for each in (model._probA, model._probB):
        array(each, "probA_ or probB_", (pairs if model._effective_probability else 0,))
    shape = (vectors, model.n_features_in_)
    if model._sparse:
        support, dual = model.support_vectors_, model._dual_coef_
        require(_is_csr(support) and _is_csr(dual) and not is_precomputed, "it is not sparse")
        require(support.shape == shape, "support_vectors_ has the wrong shape")
        is_full = dual.has_canonical_format and dual.data.size == (classes - 1) * vectors
        require(is_full, "dual_coef_ has the wrong shape")
        model._dual_coef_ = dual.copy()
    else:
        array(model.support_vectors_, "support_vectors_", (0, 0) if is_precomputed else shape)
        array(model._dual_coef_, "dual_coef_", (classes - 1, vectors))


def check_centres(model: Any) -> None:
    centres = array(model.cluster_centers_, "cluster_centers_", (None, model.n_features_in_))
    require(centres.size, "it has no centres")
    if "_counts" in vars(model):
        array(model._counts, "_counts", (len(centres),))
    model._n_threads = sklearn.utils._openmp_helpers._openmp_effective_n_threads()


def check_linkage(model: Any) -> None:
    merges = array(model._single_linkage_tree_, "its linkage", (None,), "V").copy()
    require(merges.dtype == sklearn.cluster._hdbscan._tree.HIERARCHY_dtype, "its linkage is wrong")
    for side in ("left_node", "right_node"):
        indices(merges[side], "its linkage", 2 * len(merges) + 1)
    model._single_linkage_tree_ = merges


def check_covariance(model: Any) -> None:
    """Checks the matrices that SciPy's Mahalanobis distance reads without looking at their size."""
    [features] = array(model.location_, "location_", (None,)).shape
    array(model.covariance_, "covariance_", (features, features))
    if model.precision_ is not None:
        array(model.precision_, "precision_", (features, features))


def rebuild_neighbours(model: Any) -> None:
    """Builds the search tree again from the samples."""
    samples = model._fit_X if _is_csr(model._fit_X) else array(model._fit_X, "its samples")
    options = {it: getattr(model, it) for it in ("leaf_size", "metric", "metric_params", "p")}
    search = sklearn.neighbors.NearestNeighbors(algorithm=model._fit_method, **options).fit(samples)
    require(search.n_features_in_ == model.n_features_in_, "its samples have other features")
    require(search.effective_metric_ == model.effective_metric_, "its metric changed after the fit")
    learned = vars(search).keys() - search.get_params().keys()
    vars(model).update((name, getattr(search, name)) for name in learned)
    if sklearn.base.is_classifier(model):
        require(type(model.outputs_2d_) is bool, "outputs_2d_ has the wrong type")
        if not model.outputs_2d_:
            classes = len(array(model.classes_, "classes_", (None,), LABELS))
            model._y = indices(model._y, "its labels", classes, (model.n_samples_fit_,))


def rebuild_density(model: Any) -> None:
    samples, weights = items(model.tree_, "tree_", 2)
    weights = weights if weights is None else array(weights, "its weights")
    fitted = sklearn.base.clone(model).fit(array(samples, "its samples"), sample_weight=weights)
    model.tree_ = fitted.tree_


def rebuild_isotonic(model: Any) -> None:
    steps = array(model.X_thresholds_, "X_thresholds_", (None,))
    model._build_f(steps, array(model.y_thresholds_, "y_thresholds_", steps.shape))


def rebuild_link(model: Any) -> None:
    model._base_loss = model._get_loss()


def check_one_hot(model: Any) -> None:
    """Checks that each category falls into the columns of its feature in the sparse output."""
    given = items(model.categories_, "categories_", model.n_features_in_)
    model.categories_ = [array(it, "categories_", (None,), LABELS).copy() for it in given]
    features = len(given)
    require(type(model._infrequent_enabled) is bool, "_infrequent_enabled has the wrong type")
    groups: list[Any] = [None] * features
    rare, dropped = groups, model._drop_idx_after_grouping
    if model._infrequent_enabled:
        rare = items(model._infrequent_indices, "_infrequent_indices", features)
        groups = [*items(model._default_to_infrequent_mappings, "its groups", features)]
        model._default_to_infrequent_mappings = groups
    if dropped is not None:
        dropped = array(dropped, "drop_idx_", (features,), "O").copy()
        model._drop_idx_after_grouping = dropped
    widths = []
    for i, categories in enumerate(model.categories_):
        width = len(categories)
        # A search for NaN would end after the last category.
        is_early = categories.dtype.kind == "f" and np.isnan(categories[:-1]).any()
        require(not is_early, "categories_ has NaN before its end")
        require((rare[i] is None) == (groups[i] is None), "its infrequent categories are wrong")
        if groups[i] is not None:
            groups[i] = indices(groups[i], "its groups", width, (width,))
            width = int(groups[i].max()) + 1
        if dropped is not None and dropped[i] is not None:
            count(dropped[i], "drop_idx_", most=width - 1)
            width -= 1
        widths.append(width)
    model._n_features_outs = widths


def check_labels(model: Any) -> None:
    """Checks the order of the classes, because a binary search finds the columns of the output."""
    classes = model.classes_ = array(model.classes_, "classes_", (None,), LABELS).copy()
    require((classes[:-1] < classes[1:]).all(), "classes_ is out of order")


def rebuild_label_columns(model: Any) -> None:
    """Numbers the columns of the sparse output again. It has one for each distinct class."""
    classes = array(model.classes_, "classes_", (None,), LABELS)
    model._cached_dict = None
    require(len(model._build_cache()) == len(classes), "classes_ has duplicates")


def check_topics(model: Any) -> None:
    array(model.exp_dirichlet_component_, "its topics", (None, model.n_features_in_), "f")


def check_encodings(model: Any) -> None:
    """Checks that each column of the output is written, because it is not cleared. A fit hands the
    indices of its splits to compiled code."""
    require(is_splitter(model.cv), "its cv must not list the splits")
    if "encodings_" in vars(model):
        classes = len(model.classes_) if model.target_type_ == "multiclass" else 1
        items(model.encodings_, "encodings_", model.n_features_in_ * classes)


def check_vocabulary(model: Any) -> None:
    """Checks the columns of the sparse output."""
    require(type(model.vocabulary_) is dict, "vocabulary_ has the wrong type")
    model.vocabulary_ = model.vocabulary_.copy()  # Neighbours write to their metric_params.
    columns = model.vocabulary_.values()
    is_inside = all(is_int(it) and 0 <= it < len(columns) for it in columns)
    require(is_inside, "vocabulary_ has an index that is out of range")


def check_hashing(model: Any) -> None:
    count(model.n_features, "n_features", least=1)


def check_polynomial(model: Any) -> None:
    """Checks the width of the output, which is allocated without being cleared."""
    least = count(model._min_degree, "its degree", most=MAX_DEGREE)
    most = count(model._max_degree, "its degree", most=MAX_DEGREE)
    widths = [
        model._num_combinations(
            model.n_features_in_, it, most, model.interaction_only, model.include_bias
        )
        for it in (0, least)
    ]
    require(widths == [model._n_out_full, model.n_output_features_], "its width is wrong")


def check_one_vs_rest(model: Any) -> None:
    """For several labels at once, the positions of the estimators' answers become the rows of a
    sparse matrix. Only linear models and SVCs are known to give one answer for each sample."""
    require(not holds_frozen(model.estimator), "its estimator must not be frozen")
    if "estimators_" not in vars(model):
        return
    labels = model.label_binarizer_
    require(type(labels) is sklearn.preprocessing.LabelBinarizer, "it has no label_binarizer_")
    model.label_binarizer_ = detached(labels)
    if is_text(labels.y_type_, "multiclass"):
        return
    model.estimators_ = [detached(it) for it in items(model.estimators_, "estimators_")]
    for each in model.estimators_:
        if type(each) is sklearn.multiclass._ConstantPredictor:
            require(array(each.y_, "y_").size == 1, "y_ has the wrong shape")
            continue
        if isinstance(each, sklearn.svm._base.BaseSVC):
            classes = array(each.classes_, "classes_", (None,), LABELS)
            require(len(classes) == len(each._n_support) == 2, "an SVC has more than two classes")
            continue
        decide = getattr(type(each), "decision_function", None)
        is_linear = decide is sklearn.linear_model._base.LinearClassifierMixin.decision_function
        require(is_linear, "with two classes or several labels, it needs linear models or SVCs")
        require(array(each.coef_, "coef_").shape[:-1] in ((), (1,)), "coef_ has the wrong shape")
        is_single = isinstance(each.intercept_, (float, np.floating))
        require(is_single or array(each.intercept_, "intercept_").size == 1, "it has intercepts")

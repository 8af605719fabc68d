# SPDX-License-Identifier: Apache-2.0
"""Builds decision trees, and checks the estimators that walk them in compiled code."""

from __future__ import annotations

import functools
from typing import Any

import numpy as np
import sklearn

from .checks import array, count, detached, indices, is_text, items, require

LEAF = -1
BITSET = 8  # words for 256 categories


def _records(fields: Any, dtype: Any, length: int) -> Any:
    """Returns the nodes of a tree. A field that is left out is zero."""
    records = np.zeros(count(length, "its number of nodes", least=1), dtype)
    for name, values in fields.items():
        require(name in dtype.names, "its nodes have an unknown field")
        records[name] = array(values, name, records[name].shape, dtype[name].base.kind)
    return records


def _check_branches(is_inner: Any, left: Any, right: Any) -> None:
    """Checks that each node but the first has one parent, which precedes it."""
    parents = np.tile(np.flatnonzero(is_inner), 2)
    children = np.concatenate([left[is_inner], right[is_inner]])
    is_complete = np.array_equal(np.sort(children), np.arange(1, len(is_inner)))
    require(is_complete and (children > parents).all(), "its nodes do not form a tree")


def _tree(fields: Any, values: Any, n_classes: Any, n_categories: Any) -> Any:
    length, outputs, classes = array(values, "its values", (None,) * 3, "f").shape
    require(values.size, "it has no values")
    n_classes = indices(n_classes, "n_classes", classes + 1, (outputs,), start=1).astype(np.intp)
    features = len(array(n_categories, "n_categories", (None,), "i"))
    nodes = _records(fields, sklearn.tree._tree.NODE_DTYPE, length)
    is_inner = nodes["left_child"] != LEAF
    _check_branches(is_inner, nodes["left_child"], nodes["right_child"])
    require(features and (nodes["right_child"][~is_inner] == LEAF).all(), "a leaf has a child")
    indices(nodes["feature"][is_inner], "its features", features)
    built = sklearn.tree._tree.Tree(features, n_classes, outputs, n_categories)
    values = np.ascontiguousarray(values, np.float64)
    built.__setstate__({"max_depth": 0, "node_count": length, "nodes": nodes, "values": values})
    built.max_depth = built.compute_node_depths().max() - 1  # It sizes the buffer for paths.
    return built


def rebuild_decision_tree(model: Any) -> None:
    require(type(model.tree_) is dict, "its tree_ is not a tree")
    model.tree_ = _tree(**model.tree_)
    features = model.tree_.n_features
    require(model.n_features_in_ == features, "its tree has other features")
    if model.is_categorical_ is not None:  # Its length becomes the width of the data.
        array(model.is_categorical_, "is_categorical_", (features,), "b")


def check_boosting(model: Any) -> None:
    """Checks that the data is as wide as all trees expect, and that the first estimate has a column
    for each tree of a stage."""
    is_classifier = sklearn.base.is_classifier(model)
    classes = count(model.n_classes_, "n_classes_", least=2) if is_classifier else 1
    width = classes if classes > 2 else 1
    require(model.n_trees_per_iteration_ == width, "its stages have the wrong number of trees")
    stages = array(model.estimators_, "estimators_", (None, width), "O")
    model.estimators_ = np.frompyfunc(detached, 1, 1)(stages)
    for each in model.estimators_.flat:
        is_tree = type(each) is sklearn.tree.DecisionTreeRegressor and "tree_" in vars(each)
        require(is_tree, "a stage has no tree")
        require(each.n_features_in_ == model.n_features_in_, "a tree has other features")
        # The first estimate would have as many rows as the tree's preprocessor chooses to return.
        require(each.is_categorical_ is None, "a stage has categories")
    if not is_text(model.init_, "zero"):
        first = model.init_ = detached(model.init_)
        dummy = sklearn.dummy.DummyClassifier if is_classifier else sklearn.dummy.DummyRegressor
        require(type(first) is dummy, "its init must be None or 'zero'")
        require(count(first.n_outputs_, "n_outputs_") == 1, "its init has several outputs")
        if is_classifier:
            require(is_text(first._strategy, "prior"), "its init must be None or 'zero'")
            array(first.class_prior_, "class_prior_", (classes,), "f")
    model._loss = model._get_loss(sample_weight=None)


def predictor(kind: Any, fields: Any, binned: Any, raw: Any) -> Any:
    dtype = sklearn.ensemble._hist_gradient_boosting.common.PREDICTOR_RECORD_DTYPE
    nodes = _records(fields, dtype, len(array(fields["is_leaf"], "is_leaf", (None,))))
    is_inner = nodes["is_leaf"] == 0
    _check_branches(is_inner, nodes["left"], nodes["right"])
    array(raw, "its bitsets", array(binned, "its bitsets", (None, BITSET)).shape)
    indices(nodes["bitset_idx"][is_inner & (nodes["is_categorical"] != 0)], "bitset_idx", len(raw))
    return kind(nodes, binned, raw)


def check_bins(mapper: Any) -> None:
    features = len(array(mapper.n_bins_non_missing_, "n_bins_non_missing_", (None,)))
    thresholds = items(mapper.bin_thresholds_, "bin_thresholds_", features)
    mapper.bin_thresholds_ = [array(it, "bin_thresholds_") for it in thresholds]


def check_histogram_boosting(model: Any) -> None:
    package = sklearn.ensemble._hist_gradient_boosting
    features = model.n_features_in_
    bins = model._bin_mapper = detached(model._bin_mapper)
    require(type(bins) is package.binning._BinMapper, "it has no bins")
    is_categorical = array(bins.is_categorical_, "is_categorical_", (features,), "bu").copy()
    bins.is_categorical_ = is_categorical
    for stage in items(model._predictors, "_predictors"):
        for each in items(stage, "a stage", model.n_trees_per_iteration_):
            require(type(each) is package.predictor.TreePredictor, "a stage has no tree")
            inner = each.nodes[each.nodes["is_leaf"] == 0]
            used = indices(inner["feature_idx"], "its features", features)
            has_categories = is_categorical[used[inner["is_categorical"] != 0]].all()
            require(has_categories, "a tree takes a number for a category")
    if model._preprocessor is not None:
        model._preprocessor = detached(model._preprocessor)
        _check_keeps_width(model._preprocessor, features)
    model._loss = model._get_loss(sample_weight=None)


def _check_keeps_width(columns: Any, features: int) -> None:
    """Checks the transformer that encodes categories, because the trees read its output without
    looking at its width."""
    fault = "its preprocessor could change the number of features"
    require(type(columns) is sklearn.compose.ColumnTransformer, fault)
    encoding, passing = items(columns.transformers_, "transformers_")[:2]
    encoder, checker = items(encoding, "a step", 3)[1], items(passing, "a step", 3)[1]
    require(type(encoder) is sklearn.preprocessing.OrdinalEncoder, fault)
    require(type(checker) is sklearn.preprocessing.FunctionTransformer, fault)
    require(type(checker.func) is functools.partial and columns.transformer_weights is None, fault)
    mask = array(encoding[2], "its columns", (features,), "b").copy()
    steps = [("encoder", encoder, mask), ("numerical", checker, ~mask)]
    require(np.array_equal(array(passing[2], "its columns", None, "b"), ~mask), fault)
    if "feature_names_in_" in vars(columns):
        array(columns.feature_names_in_, "feature_names_in_", (features,), "O")
    columns.transformers_ = steps
    columns._transformer_to_input_indices = {
        **{name: np.flatnonzero(chosen).tolist() for name, _, chosen in steps},
        "remainder": [],
    }

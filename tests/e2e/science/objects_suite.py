# SPDX-License-Identifier: Apache-2.0
"""Objects of SciPy and scikit-learn as arguments and results, with both halves on this machine.
Needs the versions that the interpreters have."""

import importlib
import json

import numpy as np
import pytest
import scipy
import sklearn
from scipy import interpolate, optimize, sparse, stats
from sklearn import base, cluster, linear_model, metrics, model_selection, pipeline, preprocessing
from sklearn.ensemble import GradientBoostingRegressor
from sklearn.feature_extraction.text import CountVectorizer
from sklearn.frozen import FrozenEstimator
from sklearn.manifold import TSNE
from sklearn.multiclass import OneVsRestClassifier
from sklearn.utils import Bunch, all_estimators

from ambient_vcp import MeshWarning
from ambient_vcp.functions.definition import Definition
from ambient_vcp.functions.results import decode_result
from ambient_vcp.science import catalog, estimators
from science.cases import COMPILED, COMPOSED, SCIPY, A, B, T, X, Y, answers, assert_equal
from science.forked import NodeError, encoded, made_on_node, output_of, returned, same

pytestmark = pytest.mark.filterwarnings("ignore", "error::ambient_vcp.MeshWarning")

CASES = COMPILED | COMPOSED
LISTED = {name.rpartition(".")[2] for name, form in catalog.FORMS.items() if form == "estimator"}
COVERED = {type(model).__name__ for model, _, _ in COMPOSED.values()}
COVERED |= {"ColumnTransformer", "HashingVectorizer", "IsotonicRegression", "LabelBinarizer",
            "LabelEncoder", "MultiLabelBinarizer", "OneVsRestClassifier", "TfidfVectorizer"}
WITH_DEFAULTS = [kind for name, kind in all_estimators() if name in LISTED - COVERED]
SMALL = {"n_estimators": 2, "n_components": 2, "cv": 2, "perplexity": 5, "n_init": 1}


def test_the_tables_name_what_exists():
    found = [getattr(importlib.import_module(name.rpartition(".")[0]), name.rpartition(".")[2])
             for name in catalog.FORMS]
    bases = {each.__name__ for kind in found if isinstance(kind, type) for each in kind.__mro__}
    assert bases >= estimators.CHECKS.keys()


@pytest.mark.parametrize("name", SCIPY)
def test_an_object_of_scipy_works_after_both_ways(name):
    make, use = SCIPY[name]
    value = make()
    found = returned(name, made_on_node)
    assert_equal((found, use(found)), (value, use(value)))
    if name not in ("fit", "kde"):  # They hold a local class and a lambda, as pickle finds too.
        assert_equal(use(returned(value)), use(value))


def check_round_trip(model, data, target):
    unfitted = returned(model)
    assert_equal(unfitted, model)
    model = unfitted.fit(data, target)
    found = returned(model)
    assert_equal((found, answers(found, data)), (model, answers(model, data)))
    assert repr(found) == repr(model) or " at 0x" in repr(model)


@pytest.mark.parametrize("name", CASES)
def test_an_estimator_answers_alike_after_both_ways(name):
    check_round_trip(*CASES[name])


@pytest.mark.parametrize("kind", WITH_DEFAULTS)
def test_each_other_estimator_in_the_catalog_does_too(kind):
    model = kind()
    model.set_params(**{name: it for name, it in SMALL.items() if name in model.get_params(False)})
    needs_columns = kind.__name__.startswith(("MultiTask", "PLS", "CCA"))
    check_round_trip(model, X, X[:, :2] if needs_columns else Y)


@pytest.mark.parametrize("name", ["sgd", "mini-batches", "perceptrons", "scaler"])
def test_training_goes_on_from_a_returned_estimator(name):
    model, data, target = CASES[name]
    model = base.clone(model)
    if hasattr(model, "random_state"):
        model.random_state = 0
    found = returned(model.fit(data, target))
    assert_equal(found.partial_fit(data, target), model.partial_fit(data, target))


def double(values):
    return 2 * values


def own_score(model, data, target):
    return -abs(model.predict(data) - target).sum()


class Shift(base.TransformerMixin, base.BaseEstimator):
    offset_ = 0

    def fit(self, data, target=None, sample_weight=None):
        self.offset_ = data.mean()
        return self

    def transform(self, data):
        return data - self.offset_


def fit(model):
    return model.fit(X, A)


def test_own_functions_and_estimators_come_back_as_themselves():
    steps = pipeline.make_pipeline(preprocessing.FunctionTransformer(double), Shift(),
                                   linear_model.Ridge())
    search = model_selection.GridSearchCV(steps, {"ridge__alpha": [1, 2]}, scoring=own_score)
    found = returned(search, fit)
    assert found.best_estimator_[0].func is double and found.scorer_ is own_score
    assert type(found.best_estimator_[1]) is Shift
    assert_equal(found.predict(X), fit(search).predict(X))
    assert np.isnan([found.refit_time_, *found.cv_results_["mean_fit_time"]]).all()


def test_a_function_comes_back_only_where_it_was_sent():
    content, _, definition = encoded(preprocessing.FunctionTransformer(double))
    moved = content.replace(b'"inverse_func":null,', b"").replace(b'"func":', b'"inverse_func":')
    for forged in (moved, b'{"__science__": ["func=double#0"]}',
                   content.replace(b'"kw_args":null', b'"kw_args":{"path":"a"}')):
        with pytest.raises(ValueError):
            definition.result(forged)


def transformer_of(function):
    return preprocessing.FunctionTransformer(function)


def test_a_function_of_a_package_comes_back_if_it_is_listed_or_was_sent():
    assert returned(np.log1p, transformer_of).func is np.log1p
    assert returned(transformer_of(np.arctan)).func is np.arctan
    with pytest.raises(NodeError, match="arctan in FunctionTransformer.func cannot be returned"):
        returned(np.arctan, transformer_of)


def test_an_encoding_may_be_in_capitals():
    assert returned(CountVectorizer(encoding="UTF-8")).encoding == "UTF-8"


def test_a_warm_start_is_dropped_aloud():
    content, changes, definition = encoded(linear_model.Lasso(warm_start=True), fit)
    assert changes == "a Lasso that arrives without warm_start"
    assert definition.result(content).warm_start is False


class Wider(linear_model.Ridge):
    pass


@pytest.mark.parametrize("function, message", [
    (lambda _: [cluster.Birch().fit(X)], r"sklearn\.cluster\._birch\.Birch cannot .* predictions"),
    (lambda _: pipeline.make_pipeline(cluster.Birch()), r"Birch in Pipeline\.steps cannot"),
    (lambda _: preprocessing.FunctionTransformer(double), r"double in FunctionTransformer\.func"),
    (lambda _: Wider(), "Wider cannot be returned"),
    (lambda _: stats.rv_discrete(values=([1], [1]))(), "rv_discrete_frozen cannot be returned"),
    (lambda _: metrics.r2_score, "function cannot be returned"),
])
def test_a_node_refuses_what_is_not_listed(function, message):
    with pytest.raises(NodeError, match=message):
        returned(None, function)


@pytest.mark.parametrize("model, attribute, value", [
    (pipeline.make_pipeline(linear_model.Ridge()), "memory", "folder"),
    (CountVectorizer(), "input", "filename"),
    (CountVectorizer(), "encoding", "idna"),
    (linear_model.LinearRegression(), "n_jobs", 10**6),
    (linear_model.Ridge(), "predict", 1),
    (linear_model.Ridge(), "transform", interpolate.CubicSpline(T, A)),
    (linear_model.Ridge(), "__array_interface__", {}),
    (linear_model.Ridge(), "_skl_callbacks", []),
    (Shift(), "transform", 1),
    (cluster.DBSCAN(), "metric_params", {"VI": X}),
    (metrics.get_scorer("r2"), "_response_method", "set_params"),
    (model_selection.GridSearchCV(None, {}), "param_grid", {"text__input": ["filename"]}),
    (model_selection.GridSearchCV(None, {}), "best_params_", {"memory": "folder"}),
    (model_selection.GridSearchCV(None, {}), "pre_dispatch", "9**9**9"),
    (fit(linear_model.Ridge()), "n_outputs_", 10**9),
])
def test_a_result_cannot_choose_files_methods_or_sizes(model, attribute, value):
    returned(model)
    vars(model)[attribute] = value
    with pytest.raises(ValueError, match=f"not accepted: .*({attribute}|input|memory)"):
        returned(model)


FROZEN = pipeline.make_pipeline(FrozenEstimator(linear_model.LogisticRegression().fit(X, Y)))
SPLITS = [(np.arange(-48, 0), np.arange(48))]


@pytest.mark.parametrize("model, name, allowed, refused", [
    (linear_model.QuantileRegressor(), "solver_options", {"time_limit": 9.0},
     {"write_solution_to_file": True, "solution_file": "a"}),
    (linear_model.Lasso(), "precompute", X.T @ X, X),
    (GradientBoostingRegressor(), "init", "zero", FROZEN),
    (TSNE(), "init", X[:, :2], np.full((48, 2), np.nan)),
    (preprocessing.TargetEncoder(), "cv", model_selection.KFold(), SPLITS),
    (preprocessing.TargetEncoder(), "cv", 3, model_selection.check_cv(SPLITS)),
    (OneVsRestClassifier(None), "estimator", linear_model.Ridge(), FROZEN),
    (model_selection.GridSearchCV(None, {}), "param_grid", {"a__cv": [3]}, {"a__cv": [SPLITS]}),
    (model_selection.GridSearchCV(None, {}), "param_grid", {"a": [Shift()]}, {"a": [FROZEN]}),
])
def test_parameters_that_a_new_fit_would_trust_are_checked(model, name, allowed, refused):
    returned(model.set_params(**{name: allowed}))
    with pytest.raises(ValueError, match=f"not accepted: its ({name}|cv|candidates) must"):
        returned(model.set_params(**{name: refused}))


def fitted(name):
    model, data, target = CASES[name]
    return base.clone(model).fit(data, target)


def changed(model, **attributes):
    vars(model).update(attributes)
    return model


def boosting_with_a_preprocessor():
    model = fitted("robust trees")
    model.estimators_[0, 0] = fitted("tree of categories")
    return model


def narrow_weights_behind_sparse_ones():
    model = fitted("sgd").sparsify()
    narrow = dict(_standard_coef=np.ones((3, 1)), _average_coef=np.ones((3, 1)))
    return changed(model, n_features_in_=1, **narrow)


@pytest.mark.parametrize("make, message", [
    (boosting_with_a_preprocessor, "a stage has categories"),
    (narrow_weights_behind_sparse_ones, "coef_ has the wrong shape"),
    (lambda: changed(fitted("histograms")._bin_mapper, bin_thresholds_=[]), "bin_thresholds_"),
    (lambda: changed(preprocessing.OneHotEncoder().fit([[1.0], [2.0]]),
                     categories_=[np.array([np.nan, 1.0])]), "NaN before"),
    (lambda: changed(preprocessing.LabelBinarizer().fit(Y),
                     classes_=np.array([5.0, np.nan, 0.0, 1.0], object)), "out of order"),
    (lambda: changed(preprocessing.TargetEncoder().fit(X, A), encodings_=[]), "encodings_"),
    (lambda: changed(fitted("labels"), label_binarizer_=Bunch(y_type_="multiclass")), "binarizer"),
    (lambda: changed(fitted("labels"), estimators_=[fitted("svc")]), "more than two classes"),
    (lambda: interpolate.make_interp_spline(T, A, k=7), "degree is above 5"),
])
def test_attributes_that_would_overrun_an_array_are_refused(make, message):
    content, _, definition = encoded(make())
    with pytest.raises(ValueError, match=f"not accepted: .*{message}"):
        definition.result(content)


def test_counts_that_libsvm_leaves_uninitialised_are_replaced():
    model = changed(fitted("one class"), _n_support=np.array([-7, 2**30], np.int32))
    found = returned(model)
    assert found.n_support_ == [len(model.support_)]
    assert_equal(answers(found, X), answers(model, X))


def test_splines_of_a_constant_feature_travel_both_ways():
    check_round_trip(preprocessing.SplineTransformer(), np.c_[A, 0 * A], None)


def test_the_columns_of_several_labels_are_numbered_again():
    model = preprocessing.MultiLabelBinarizer().fit(["ab", "c"])
    found = returned(changed(model, _cached_dict={"a": 2**30}))
    assert found.transform(["ac"]).tolist() == [[1, 0, 1]]
    with pytest.raises(ValueError, match="classes_ has duplicates"):
        returned(changed(model, classes_=np.array(["a", "a"], object)))


def test_a_tree_comes_back_only_inside_its_estimator():
    model = fitted("tree")
    with pytest.raises(NodeError, match="Tree in Pipeline.steps cannot be returned"):
        returned(pipeline.Pipeline([("bare", model.tree_)]))
    content, _, definition = encoded(model)
    parts = json.loads(content)["__science__"][2]["state"]["tree_"]
    bare = forged("sklearn.tree._tree.Tree", sklearn.__version__, **parts)
    with pytest.raises(ValueError, match="cannot be decoded"):
        definition.result(json.dumps(bare).encode())


def test_another_estimator_cannot_change_a_checked_vocabulary():
    words = CountVectorizer(token_pattern="p").fit(["p"])
    near = fitted("brute force").set_params(metric_params=words.vocabulary_)
    changed(near, p=9, effective_metric_="minkowski")
    words, near = returned([words, near])
    near.predict_proba(X)
    assert words.vocabulary_ == {"p": 0}


def forged(name, version=None, **parts):
    return {"__science__": [name, version, parts]}


def pipeline_of(steps):
    return forged("sklearn.pipeline.Pipeline", sklearn.__version__, state={"steps": steps})


@pytest.mark.parametrize("document, message", [
    (forged("os.system"), "cannot be decoded"),
    (forged("numpy.log"), "on its own"),
    (forged("scipy.optimize.OptimizeResult", members={"__array_interface__": {}, "x": 1}),
     "underscore"),
    ({"__instances__": ["other", None, {}]}, "have the class other"),
    ({"__instances__": ["sent", None, {"__array_interface__": {}, "x": 1}]}, "poses as an array"),
    ({"__shared__": [[[pipeline_of({"__same__": 0})]], {"__same__": 0}]}, "cycle"),
    ({"__shared__": [[[], *([{"__same__": n}] * 2 for n in range(40))],
                     pipeline_of({"__same__": 40})]}, "share too much"),
    (forged("sklearn.svm.SVC", "1.9.1", state={}), r"has scikit-learn 1\.9\.1, but"),
])
def test_forged_documents_are_refused(document, message):
    with pytest.raises(ValueError, match=message):
        decode_result(json.dumps(document).encode(), {catalog.TAG: True, "sent": Bunch})


def test_other_calls_neither_carry_the_rider_nor_accept_its_objects():
    definition = Definition(lambda values: np.sum(values), False, (), ())
    with pytest.warns(MeshWarning, match="Bunch that arrives as dict"):
        call = definition.call([Bunch(a=1)])
    assert b"riders.science" not in call.input + definition.files[".ambient_vcp/function"]
    assert call.imports == {"numpy"}
    with pytest.raises(ValueError, match="unknown"):
        definition.result(encoded(stats.norm())[0])


@pytest.mark.parametrize("package, project, value", [
    (sklearn, "scikit-learn", linear_model.Ridge()),
    (sklearn, "scikit-learn", model_selection.KFold()),
    (scipy, "scipy", stats.ttest_ind(A, B)),
])
def test_another_version_is_refused_by_name(monkeypatch, package, project, value):
    content, _, definition = encoded(value)
    message = f"this Python has {project} 1.7.0; run `pip install {project}=={package.__version__}`"
    monkeypatch.setattr(package, "__version__", "1.7.0")
    with pytest.raises(ValueError, match=message):
        definition.result(content)
    with pytest.raises(TypeError, match=message):
        definition.call([value])


def test_public_objects_travel_between_versions(monkeypatch):
    values = [optimize.OptimizeResult(x=A), sparse.lil_array(X), stats.linregress(A, B),
              stats.norm(1, scale=2), interpolate.CubicSpline(T, A)]
    definition = Definition(same, False, (), ())
    with monkeypatch.context() as patch:
        patch.setattr(scipy, "__version__", "1.7.0")
        call = definition.call([values])
    content, _ = output_of(definition, call)
    monkeypatch.setattr(scipy, "__version__", "1.7.0")
    assert_equal(definition.result(content), values)

# SPDX-License-Identifier: Apache-2.0
"""SciPy's objects, fitted estimators, and scikit-learn with joblib's backend, on a real mesh. Needs
the versions that the interpreters have."""

import sys
import warnings

import joblib
import numpy as np
import pytest
import sklearn
from scipy import integrate, optimize, sparse, stats
from sklearn import (
    base,
    cluster,
    ensemble,
    linear_model,
    neighbors,
    pipeline,
    preprocessing,
    svm,
    tree,
)
from sklearn.exceptions import ConvergenceWarning, FitFailedWarning
from sklearn.model_selection import (
    GridSearchCV,
    KFold,
    cross_val_predict,
    cross_val_score,
    cross_validate,
)

import ambient_vcp
from harness.tools.interpreters import sklearn_interpreter
from science.cases import (
    COMPILED,
    COMPOSED,
    FRAME,
    SCIPY,
    A,
    B,
    T,
    X,
    Y,
    answers,
    assert_equal,
    columns,
)

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

CLOSE = 1e-7  # The mathematical functions of nodes round differently.


@pytest.fixture(scope="module")
def mesh(server, real_node):
    with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
                          python=sklearn_interpreter()) as mesh:
        yield mesh


@pytest.fixture
def on_mesh(mesh):
    return lambda **options: joblib.parallel_config(backend="vcp", mesh=mesh, **options)


def analyse(prior, matrix):
    best = optimize.minimize(lambda x: -prior.logpdf(x[0]), [1.0], method="L-BFGS-B")
    path = integrate.solve_ivp(lambda t, y: -y, (0, 1), [1.0], dense_output=True)
    return [best, path, stats.ttest_ind(A, B), matrix @ matrix.T, stats.norm(best.x[0])]


def test_scipys_objects_travel_both_ways(mesh):
    def used(best, path, test, product, normal):
        return path.sol(T), test.confidence_interval(), product, best.hess_inv.shape, normal.mean()

    arguments = stats.gamma(3, scale=2), sparse.csr_array(X[:5])
    assert_equal(used(*mesh.function(analyse)(*arguments)), used(*analyse(*arguments)), rtol=1e-5)


def test_estimators_that_nodes_fit_answer_here_as_they_do_there(mesh):
    cases = [*COMPILED.values(), COMPOSED["columns"], COMPOSED["grid"]]

    @mesh.function(exact=True)
    def fit_all(cases):
        return [(model.fit(data, target), answers(model, data)) for model, data, target in cases]

    with pytest.warns(ambient_vcp.MeshWarning, match="warned on a node"):  # of a deprecation
        found = fit_all([(base.clone(model), data, target) for model, data, target in cases])
    for (model, there), (_, data, _) in zip(found, cases, strict=True):
        assert_equal(answers(model, data), there, repr(model), CLOSE)
    assert np.isnan(found[-1][0].cv_results_["mean_fit_time"]).all()


def fitted(model, data, target):
    seeds = {name: 0 for name in model.get_params() if name.endswith("random_state")}
    with warnings.catch_warnings(action="ignore"):
        return model.set_params(**seeds).fit(data, target)


# HDBSCAN breaks ties in another way on nodes, which is a real difference.
@pytest.mark.parametrize("name", [*sorted({*COMPILED} - {"hdbscan"}), "columns", "frames",
                                  "given splits", "stacking", "process", "counts", "target"])
def test_a_comparison_accepts_a_fitted_estimator(mesh, name):
    model, data, target = (COMPILED | COMPOSED)[name]
    compared = mesh.function(fitted, exact=True, compare=1)
    assert type(compared(base.clone(model), data, target)) is type(model)


@pytest.mark.parametrize("name", ["minimize", "linprog", "RK45", "t-test", "summaries", "gamma",
                                  "kde", "cubic", "csr_array", "dok_matrix"])
def test_a_comparison_accepts_an_object_of_scipy(mesh, name):
    make, _ = SCIPY[name]
    compared = mesh.function(make, exact=True, compare=1, compare_tolerance=(1e-6, 1e-6))
    assert type(compared()) is type(make())


def test_a_comparison_looks_into_an_estimator(mesh):
    def fit(model):
        return model.fit(X, A * len(sys.platform))

    for model in linear_model.Ridge(), tree.DecisionTreeRegressor(random_state=0):
        with pytest.raises(ambient_vcp.ResultsDiffer, match=r"result\.(coef_|tree_)"):
            mesh.function(fit, exact=True, compare=1)(model)


def test_a_fitted_estimator_is_a_global_like_any_other(mesh):
    model = ensemble.GradientBoostingRegressor(n_estimators=3).fit(X, A)
    assert_equal(mesh.function(lambda: model.predict(X))(), model.predict(X), rtol=CLOSE)


def test_an_estimator_that_cannot_be_checked_fails_the_task(mesh):
    with pytest.raises(ambient_vcp.TaskFailed, match="Birch cannot be returned"):
        mesh.function(lambda: cluster.Birch())()


def is_on_a_node(model, data, target):
    return float(sys.platform == "wasi" and sklearn.get_config()["working_memory"] == 7)


def test_cross_validation_runs_on_nodes_with_the_configuration(on_mesh):
    model = pipeline.make_pipeline(columns(), svm.SVC())
    with on_mesh(verify="recheck"):
        found = cross_val_score(model, FRAME, Y, cv=3)
    assert_equal(found, cross_val_score(model, FRAME, Y, cv=3))
    with on_mesh(), sklearn.config_context(working_memory=7):
        assert list(cross_val_score(svm.SVC(), X, Y, cv=2, scoring=is_on_a_node)) == [1, 1]


def test_cross_validate_returns_estimators_but_no_times(on_mesh):
    def validate():
        model = ensemble.RandomForestClassifier(3, random_state=0)
        return cross_validate(model, X, Y, cv=2, scoring=["accuracy", "neg_log_loss"],
                              return_estimator=True, return_train_score=True)

    with on_mesh():
        found = validate()
    assert np.isnan([found["fit_time"], found["score_time"]]).all()
    times = {name: found[name] for name in ("fit_time", "score_time")}
    assert_equal(found, validate() | times, rtol=CLOSE)


@pytest.mark.parametrize("model, grid, data", [
    (pipeline.make_pipeline(columns(), linear_model.Ridge()), {"ridge__alpha": [0.1, 9]}, FRAME),
    (ensemble.RandomForestClassifier(3, random_state=0), {"max_depth": [1, 3]}, X),
    (pipeline.make_pipeline(pipeline.make_union(cluster.Birch(threshold=0.3)), svm.SVC()),
     {"svc__C": [0.1, 9]}, X),
    (neighbors.KNeighborsClassifier(), {"p": [1, 2]}, X),
    (pipeline.make_pipeline(preprocessing.FunctionTransformer(lambda it: it * 2), svm.SVC()),
     {"svc__C": [0.1, 9]}, sparse.csr_array(X)),
])
def test_a_search_finds_what_it_finds_here(on_mesh, model, grid, data):
    def search():
        found = GridSearchCV(model, grid, cv=KFold(2)).fit(data, Y)
        return found.best_params_, found.cv_results_["mean_test_score"], found.predict(data)

    with on_mesh():
        found = search()
    assert_equal(found, search(), rtol=CLOSE)


def test_failed_fits_follow_error_score(on_mesh):
    with on_mesh():
        with pytest.warns(FitFailedWarning, match="2 fits failed out of a total of 4"):
            search = GridSearchCV(svm.SVC(), {"C": [-1, 1]}, cv=2, error_score=-7).fit(X, Y)
        assert search.cv_results_["mean_test_score"][0] == -7
        with pytest.raises(ValueError, match="The 'C' parameter of") as raised:
            cross_val_score(svm.SVC(C=-1), X, Y, error_score="raise")
        assert type(raised.value).__name__ == "InvalidParameterError"


def test_the_warnings_of_a_plain_function_are_shown_once(mesh):
    diverge = mesh.function(lambda end: integrate.quad(lambda x: 1 / x**2, 0, end)[0])
    with pytest.warns(ambient_vcp.MeshWarning, match="on a node: IntegrationWarning: The") as shown:
        list(diverge.map([1, 2]))
    assert len(shown) == 1


def test_warnings_follow_the_callers_filters(on_mesh):
    model = linear_model.LogisticRegression(max_iter=1)
    with on_mesh():
        with pytest.warns(ConvergenceWarning) as shown:
            cross_val_predict(model, X, Y, cv=2)
        assert [it.category for it in shown].count(ConvergenceWarning) == 1
        with warnings.catch_warnings(), pytest.raises(ConvergenceWarning):
            warnings.simplefilter("error", ConvergenceWarning)
            cross_val_score(model, X, Y, cv=2, error_score="raise")


def test_a_search_stores_its_data_once_and_can_be_reused(on_mesh, mesh):
    data = np.random.default_rng(1).random((1000, 50))
    known = {blob.id for blob in mesh.blobs.list()}
    for _ in range(2):
        with on_mesh(reuse=True, seed=1, name="twice"):
            GridSearchCV(linear_model.Ridge(), {"alpha": [1, 2]}, cv=2).fit(data, data[:, 0])
    sizes = [blob.size for blob in mesh.blobs.list() if blob.id not in known]
    assert [size for size in sizes if size >= data.nbytes] == [data.nbytes]
    assert sum("reused_from" in task.data for task in mesh.tasks(name="twice")) == 4

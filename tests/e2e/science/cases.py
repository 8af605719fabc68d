# SPDX-License-Identifier: Apache-2.0
"""Objects of SciPy and scikit-learn, and the ways in which programs use them."""

import numpy as np
import pandas as pd
from scipy import integrate, interpolate, optimize, sparse, stats
from sklearn import (
    calibration,
    cluster,
    compose,
    covariance,
    decomposition,
    ensemble,
    feature_extraction,
    feature_selection,
    frozen,
    gaussian_process,
    impute,
    isotonic,
    linear_model,
    metrics,
    model_selection,
    multiclass,
    multioutput,
    neighbors,
    neural_network,
    pipeline,
    preprocessing,
    svm,
    tree,
)
from sklearn.model_selection._search_successive_halving import (
    HalvingGridSearchCV,
    HalvingRandomSearchCV,
)

X = np.random.default_rng(0).random((48, 4)) + 0.1
Y = 1 + np.argsort(np.argsort(X[:, 0] + X[:, 1])) // 16
LABELS = np.c_[Y == 1, X[:, 2] > 0.6, Y > 0].astype(int)
COUNTS = np.floor(X**3 * 4)
MIXED = np.c_[X[:, 0], Y % 3, X[:, 2], COUNTS[:, 3]]
HOLES = np.where(X > 1, np.nan, X)
SPARSE = sparse.csr_array(COUNTS)
FRAME = pd.DataFrame({"a": X[:, 0], "b": HOLES[:, 1], "c": np.array(list("xyz"))[Y % 3]})
TEXTS = [f"word{a} other{b} word{b}" for a, b in zip(Y, COUNTS[:, 0], strict=True)]
A, B, T = X[:, 0], X[:, 1], np.linspace(0, 1, 48)

METHODS = """predict predict_proba decision_function transform score_samples apply decision_path
    kneighbors mahalanobis staged_predict""".split()


def linear():
    return linear_model.LogisticRegression()


def columns():
    numbers = pipeline.make_pipeline(impute.SimpleImputer(), preprocessing.StandardScaler())
    return compose.make_column_transformer(
        (numbers, compose.make_column_selector(dtype_include=np.number)),
        (preprocessing.OneHotEncoder(handle_unknown="ignore"), ["c"]),
        (preprocessing.FunctionTransformer(np.log1p), slice(0, 1)))


def search(kind, candidates, **options):
    model = pipeline.make_pipeline(preprocessing.MinMaxScaler(), svm.SVC())
    return kind(model, candidates, **options)


# Estimators whose attributes reach compiled code, with their data.
COMPILED = {
    "tree": (tree.DecisionTreeClassifier(max_depth=3), X, Y),
    "tree of categories": (tree.DecisionTreeRegressor(categorical_features=[1]), MIXED, A),
    "tree of outputs": (tree.ExtraTreeClassifier(max_leaf_nodes=5), SPARSE, LABELS),
    "forest": (ensemble.RandomForestClassifier(2, max_depth=2), HOLES, Y),
    "forest of categories": (ensemble.ExtraTreesRegressor(1, categorical_features=[1]), MIXED, A),
    "isolation": (ensemble.IsolationForest(n_estimators=1, max_features=2), X, None),
    "boosting": (ensemble.GradientBoostingClassifier(n_estimators=1, max_depth=2), X, Y),
    "robust trees": (ensemble.GradientBoostingRegressor(n_estimators=2, loss="huber"), SPARSE, A),
    "histograms": (ensemble.HistGradientBoostingClassifier(max_iter=1, min_samples_leaf=5), X, Y),
    "histograms of categories": (ensemble.HistGradientBoostingRegressor(
        max_iter=1, min_samples_leaf=3, categorical_features=[1], early_stopping=True,
        scoring="r2"), MIXED, Y),
    "svc": (svm.SVC(probability=True), X, Y),
    "sparse svc": (svm.NuSVC(nu=0.2, probability=True), SPARSE, Y),
    "precomputed svr": (svm.SVR(kernel="precomputed"), X @ X.T, A),
    "one class": (svm.OneClassSVM(), SPARSE, None),
    "sgd": (linear_model.SGDClassifier(average=True), X, Y),
    "sgd regression": (linear_model.SGDRegressor(average=True), SPARSE, A),
    "lasso": (linear_model.Lasso(0.01), X, A),
    "k-means": (cluster.KMeans(3), X, None),
    "mini-batches": (cluster.MiniBatchKMeans(3), SPARSE, None),
    "hdbscan": (cluster.HDBSCAN(copy=True), X, None),
    "neighbours": (neighbors.KNeighborsClassifier(), X, Y),
    "brute force": (neighbors.KNeighborsClassifier(algorithm="brute", p=1), X, Y),
    "radius": (neighbors.RadiusNeighborsClassifier(3, p=1, outlier_label=1), SPARSE, Y),
    "density": (neighbors.KernelDensity(bandwidth="scott"), X, None),
    "envelope": (covariance.LedoitWolf(), X, None),
    "one-hot": (preprocessing.OneHotEncoder(drop="first", min_frequency=5, sparse_output=False,
                                            handle_unknown="infrequent_if_exist"), COUNTS, None),
    "polynomial": (preprocessing.PolynomialFeatures((2, 3)), SPARSE, None),
    "splines": (preprocessing.SplineTransformer(sparse_output=True), X[:, :1], None),
    "scaler": (preprocessing.StandardScaler(with_mean=False), SPARSE, None),
    "words": (pipeline.make_pipeline(feature_extraction.text.TfidfVectorizer(), linear()),
              TEXTS, Y),
    "hashing": (feature_extraction.text.HashingVectorizer(n_features=8), TEXTS, None),
    "labels": (multiclass.OneVsRestClassifier(linear()), X, LABELS),
    "labels of svc": (multiclass.OneVsRestClassifier(svm.SVC()), X, LABELS),
    "factors": (decomposition.NMF(2), SPARSE, None),
    "topics": (decomposition.LatentDirichletAllocation(2, max_iter=1), SPARSE, None),
    "isotonic": (isotonic.IsotonicRegression(), A, B),
    "perceptrons": (neural_network.MLPClassifier((3,), max_iter=3), X, Y),
}

# Those that need arguments or other data. The tests fit all others with their defaults.
COMPOSED = {
    "columns": (pipeline.make_pipeline(columns(), linear()), FRAME, Y),
    "frames": (preprocessing.StandardScaler().set_output(transform="pandas"), FRAME[["a"]], None),
    "union": (pipeline.make_union(preprocessing.Normalizer(), feature_selection.SelectKBest(k=2)),
              X, Y),
    "grid": (search(model_selection.GridSearchCV,
                    [{"svc__C": [1, 2]}, {"svc__kernel": ["linear"], "minmaxscaler": [None]}],
                    scoring=["accuracy", "f1_macro"], refit="accuracy",
                    cv=model_selection.RepeatedStratifiedKFold(n_splits=2, n_repeats=1)), X, Y),
    "given splits": (search(model_selection.GridSearchCV, {"svc__C": [1]},
                            cv=list(model_selection.KFold(2).split(X))), X, Y),
    "random": (search(model_selection.RandomizedSearchCV, {"svc__C": stats.loguniform(1, 9)},
                      n_iter=2, cv=model_selection.ShuffleSplit(2)), X, Y),
    "halving": (search(HalvingGridSearchCV, {"svc__C": range(1, 3)}, cv=2,
                       scoring=metrics.make_scorer(metrics.fbeta_score, beta=2, average="macro")),
                X, Y),
    "random halving": (search(HalvingRandomSearchCV, {"svc__C": stats.randint(1, 4)}, cv=2), X, Y),
    "stacking": (ensemble.StackingClassifier([("a", linear()), ("b", svm.SVC())], cv=2), X, Y),
    "stacked numbers": (ensemble.StackingRegressor([("a", svm.SVR())], cv=2), X, A),
    "voting": (ensemble.VotingClassifier([("a", linear())], voting="soft"), X, Y),
    "mean": (ensemble.VotingRegressor([("a", svm.SVR())]), X, A),
    "calibrated": (calibration.CalibratedClassifierCV(linear(), method="isotonic", cv=2), X, Y),
    "temperature": (calibration.CalibratedClassifierCV(linear(), method="temperature", cv=2), X, Y),
    "threshold": (model_selection.FixedThresholdClassifier(linear()), X, Y > 1),
    "frozen": (frozen.FrozenEstimator(linear().fit(X, Y)), X, Y),
    "one against one": (multiclass.OneVsOneClassifier(svm.SVC()), X, Y),
    "codes": (multiclass.OutputCodeClassifier(linear()), X, Y),
    "outputs": (multioutput.MultiOutputClassifier(linear()), X, LABELS[:, :2]),
    "numbers": (multioutput.MultiOutputRegressor(svm.SVR()), X, X[:, :2]),
    "chain": (multioutput.ClassifierChain(linear()), X, LABELS[:, :2]),
    "chain of numbers": (multioutput.RegressorChain(svm.SVR()), X, X[:, :2]),
    "elimination": (feature_selection.RFE(linear()), X, Y),
    "validated elimination": (feature_selection.RFECV(linear(), cv=2), X, Y),
    "from a model": (feature_selection.SelectFromModel(linear()), X, Y),
    "sequential": (feature_selection.SequentialFeatureSelector(svm.SVR(), cv=2), X, A),
    "target": (compose.TransformedTargetRegressor(func=np.log, inverse_func=np.exp), X, A),
    "process": (gaussian_process.GaussianProcessRegressor(
        gaussian_process.kernels.Matern() ** 2 + gaussian_process.kernels.WhiteKernel(),
        optimizer=None), X, A),
    "dictionaries": (feature_extraction.DictVectorizer(), FRAME.to_dict("records"), None),
    "counts": (feature_extraction.text.CountVectorizer(stop_words="english"), TEXTS, None),
    "hasher": (feature_extraction.FeatureHasher(8), [{"a": 1}], None),
    "centerer": (preprocessing.KernelCenterer(), X @ X.T, None),
    "weighted density": (neighbors.LocalOutlierFactor(novelty=True, metric="cosine"), X, None),
    "momentum": (neural_network.MLPRegressor(hidden_layer_sizes=2, solver="sgd", max_iter=2), X, A),
}


def answers(model, data):
    """Returns what each method that takes data answers."""
    found = {name: getattr(model, name)(data) for name in METHODS if hasattr(model, name)}
    return {name: list(it) if name.startswith("staged") else it for name, it in found.items()}


def decay(t, y):
    return -y


def distance(x):
    return ((x - 1) ** 2).sum()


def solved(method):
    return integrate.solve_ivp(decay, (0, 1), [1.0, 2.0], method, dense_output=True)


def at(points):
    return lambda function: function(points)


def interval(result):
    return result.confidence_interval()


def nothing(result):
    return None


def calculus(spline):
    return spline(T), spline.derivative()(T), spline.antiderivative()(T)


def algebra(matrix):
    return matrix.toarray(), matrix @ np.ones(matrix.shape[-1]), matrix.T.tocsr().toarray()


# For each of SciPy's objects, a function that makes it and one that uses it.
SCIPY = {
    "minimize": (lambda: optimize.minimize(distance, [0, 3], method="L-BFGS-B"),
                 lambda it: it.hess_inv.todense()),
    "trust": (lambda: optimize.minimize(distance, [0, 3], method="trust-constr",
                                        bounds=[(0, 2), (2, 4)]), nothing),
    "hopping": (lambda: optimize.basinhopping(distance, [0.0], 1, rng=0), nothing),
    "squares": (lambda: optimize.least_squares(np.sin, [1.0]), nothing),
    "linprog": (lambda: optimize.linprog([1, 1], [[-1, -2]], [-1]),
                lambda it: it.ineqlin.marginals),
    "root": (lambda: optimize.root_scalar(np.sin, bracket=(3, 4)), lambda it: it.root),
    "tanhsinh": (lambda: integrate.tanhsinh(np.exp, 0, 1), nothing),
    "bvp": (lambda: integrate.solve_bvp(decay, lambda a, b: a - 1, T, np.ones((1, 48))),
            lambda it: it.sol(T)),
    **{method: (lambda method=method: solved(method), lambda it: it.sol(T))
       for method in ("RK45", "DOP853", "Radau", "BDF", "LSODA")},
    "t-test": (lambda: stats.ttest_ind(A, B), interval),
    "t-tests": (lambda: stats.ttest_1samp(X, 0.5), interval),
    "pearson": (lambda: stats.pearsonr(A, B), interval),
    "binomial": (lambda: stats.binomtest(3, 10), lambda it: it.proportion_ci()),
    "tukey": (lambda: stats.tukey_hsd(A, B), lambda it: it.pvalue),
    "quantile": (lambda: stats.quantile_test(A, q=0.5), interval),
    "odds": (lambda: stats.contingency.odds_ratio([[3, 4], [5, 9]]), interval),
    "risk": (lambda: stats.contingency.relative_risk(3, 9, 4, 20), interval),
    "ecdf": (lambda: stats.ecdf(A), lambda it: it.cdf.evaluate(T)),
    "bootstrap": (lambda: stats.bootstrap([A], np.mean, n_resamples=50, rng=0), nothing),
    "permutations": (lambda: stats.permutation_test([A], np.mean, n_resamples=9, rng=0,
                                                    permutation_type="samples"), nothing),
    "fit": (lambda: stats.goodness_of_fit(stats.norm, A, n_mc_samples=5, rng=0),
            lambda it: it.fit_result.nllf()),
    "tests": (lambda: [test(A, B) for test in (
        stats.linregress, stats.spearmanr, stats.kendalltau, stats.kstest, stats.wilcoxon,
        stats.mannwhitneyu, stats.f_oneway, stats.levene, stats.kruskal, stats.theilslopes,
        stats.binned_statistic, stats.cramervonmises_2samp, stats.alexandergovern, stats.somersd,
        stats.logrank, stats.median_test, stats.mstats.ttest_ind)], nothing),
    "summaries": (lambda: [test(X) for test in (
        stats.describe, stats.shapiro, stats.mode, stats.normaltest,
        stats.chi2_contingency, stats.page_trend_test)], nothing),
    "gamma": (lambda: stats.gamma([1, 2], scale=3), lambda it: (it.cdf(2), it.mean())),
    "poisson": (lambda: stats.poisson(mu=3), lambda it: it.pmf(2)),
    "kde": (lambda: stats.gaussian_kde(X.T[:2], 0.4), at(X.T[:2])),
    "b-spline": (lambda: interpolate.make_interp_spline(T, X.T, axis=1), calculus),
    "cubic": (lambda: interpolate.CubicSpline(T, X.T, axis=1), calculus),
    "pchip": (lambda: interpolate.PchipInterpolator(T, A, extrapolate=False), calculus),
    "bernstein": (lambda: interpolate.BPoly(X[:6].reshape(4, 3, 2), [0, 0.5, 1], axis=1), calculus),
    "fitpack": (lambda: interpolate.UnivariateSpline(T, A, s=2),
                lambda it: (calculus(it), it.integral(0, 1), it.get_residual(), it.roots())),
    "interp1d": (lambda: interpolate.interp1d(T, A, "cubic", fill_value="extrapolate"), at(T * 2)),
    "grid": (lambda: interpolate.RegularGridInterpolator((T[::-1], T[:4] * 30), X), at([0.3, 0.2])),
    **{name: (lambda name=name: getattr(sparse, name)(COUNTS[:6]), algebra)
       for layout in ("bsr", "coo", "csc", "csr", "dia", "dok", "lil")
       for name in (f"{layout}_array", f"{layout}_matrix")},
    "vector": (lambda: sparse.csr_array(COUNTS[:, 0]), lambda it: it.toarray()),
    "cube": (lambda: sparse.coo_array(COUNTS.reshape(4, 12, 4)), lambda it: it.toarray()),
}


def assert_equal(found, expected, where="", rtol=1e-12):
    """Compares types, and everything public that is not a method."""
    assert type(found) is type(expected), where
    if sparse.issparse(expected):
        assert_equal(found.toarray(), expected.toarray(), where, rtol)
    elif isinstance(expected, (pd.DataFrame, np.ma.MaskedArray)):
        assert_equal(np.ma.asarray(found).tolist(), np.ma.asarray(expected).tolist(), where, rtol)
    elif isinstance(expected, (np.ndarray, np.generic, float)):
        assert np.asarray(found).dtype == np.asarray(expected).dtype, where
        if np.asarray(expected).dtype.kind == "f":
            np.testing.assert_allclose(found, expected, rtol, rtol, err_msg=where, strict=True)
        else:
            assert_equal(found.tolist(), expected.tolist(), where, rtol)
    elif isinstance(expected, dict):
        assert found.keys() == expected.keys(), where
        for key in expected.keys() - {"execution_time"}:
            assert_equal(found[key], expected[key], f"{where}.{key}", rtol)
    elif isinstance(expected, (list, tuple)):
        for pair in zip(found, expected, strict=True):
            assert_equal(*pair, where, rtol)
    elif type(expected) in (int, str, bool, slice, range):
        assert found == expected, where
    elif hasattr(expected, "get_params"):
        public = [{name: it for name, it in vars(each).items() if name[0] != "_"}
                  for each in (found, expected)]
        assert_equal(*public, f"{where}/{type(expected).__name__}", rtol)
    elif isinstance(expected, tree._tree.Tree):
        assert_equal(found.__reduce__()[1:], expected.__reduce__()[1:], where, rtol)

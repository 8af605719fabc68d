# SPDX-License-Identifier: Apache-2.0
# ruff: noqa: E501
"""Runs jobs with scikit-learn, and prints their values and warnings as JSON.

test_sklearn.py runs this natively and in the sandbox, and compares the two. Each line is a job.
"""

import importlib
import json
import pickle  # noqa: F401
import warnings
import zlib  # noqa: F401

import joblib  # noqa: F401
import numpy as np
import pandas as pd
import sklearn
from scipy import sparse
from sklearn import datasets

MODULES = """
calibration callback cluster compose decomposition discriminant_analysis ensemble
feature_extraction.text feature_selection gaussian_process impute inspection isotonic linear_model
manifold metrics mixture model_selection naive_bayes neighbors neural_network pipeline preprocessing
svm tree utils
"""

DATA = """
[(one.data.shape, one.data.sum(), one.target.sum(), len(one.DESCR)) for one in (load_iris(), load_digits(), load_wine(), load_breast_cancer(), load_diabetes(), load_linnerud())]
load_iris(as_frame=True).frame.groupby("target").mean()
FeatureHasher(2**20, input_type="string").transform([["a", "é"]]).indices, murmurhash3_32("text", positive=True)
TfidfVectorizer(ngram_range=(1, 2)).fit_transform(load_iris().DESCR.splitlines()).sum(axis=1)
PolynomialFeatures(3).fit_transform(thin).sum(axis=1), TargetEncoder().fit(np.sign(X), y).encodings_
KNNImputer().fit_transform(holes), StandardScaler(with_mean=False).fit(thin).var_
make_column_transformer((OneHotEncoder(sparse_output=False), ["kind"]), (StandardScaler(), ["a", "b"])).set_output(transform="pandas").fit_transform(frame)
"""

TREES = """
predicted(RandomForestClassifier(20, random_state=0, n_jobs=2), *load_digits(return_X_y=True))
predicted(RandomForestRegressor(20, random_state=0), *load_diabetes(return_X_y=True))
predicted(ExtraTreesClassifier(10, criterion="entropy", random_state=0), thin, y)
predicted(DecisionTreeRegressor(criterion="poisson", min_samples_leaf=9, random_state=0), holes, abs(z))
predicted(GradientBoostingRegressor(n_estimators=20, min_samples_leaf=9, random_state=0), X, z)
predicted(HistGradientBoostingClassifier(max_iter=20, random_state=0), holes, y)
IsolationForest(n_estimators=20, random_state=0).fit(X).score_samples(X)
export_text(pickle.loads(pickle.dumps(DecisionTreeClassifier(max_depth=3, random_state=0).fit(X, y))))
"""

LINEAR = """
LinearRegression().fit(X, z).coef_, RidgeCV().fit(X, z).coef_, LassoLars(0.01).fit(X, z).coef_
LassoCV(cv=3).fit(X, z).coef_, ElasticNet(0.01).fit(thin, z).coef_, QuantileRegressor(alpha=0.01).fit(X, z).coef_
[LogisticRegression(solver=solver, tol=1e-9, max_iter=9999, random_state=0).fit(X, y > 0).coef_ for solver in ("lbfgs", "liblinear", "newton-cholesky", "saga")]
SGDClassifier(random_state=0).fit(X, y).coef_, PoissonRegressor(tol=1e-9).fit(X, abs(z)).coef_
SVC(tol=1e-9).fit(X, y).decision_function(X), SVR(tol=1e-9).fit(thin, z).predict(thin), LinearSVC(tol=1e-9).fit(X, y).coef_
predicted(LinearDiscriminantAnalysis(), X, y), predicted(GaussianNB(), X, y), IsotonicRegression().fit_transform(X[:, 0], z)
predicted(MLPClassifier((20,), max_iter=20, random_state=0), X, y)
predicted(GaussianProcessRegressor(alpha=0.1), X, z)
"""

UNSUPERVISED = """
[KMeans(4, algorithm=name, random_state=0).fit(X).cluster_centers_ for name in ("lloyd", "elkan")], MiniBatchKMeans(4, random_state=0).fit(X).labels_
DBSCAN(2).fit(X).labels_, HDBSCAN(min_samples=1, copy=True).fit(X).probabilities_, AgglomerativeClustering(3).fit(X).labels_
GaussianMixture(3, random_state=0).fit(X).means_
[PCA(3, svd_solver=name, random_state=0).fit(X).components_ for name in ("full", "arpack", "randomized")]
NMF(2, init="random", max_iter=999, random_state=0).fit(abs(X)).components_
[NearestNeighbors(algorithm=name, n_jobs=-1).fit(X).kneighbors() for name in ("brute", "kd_tree", "ball_tree")]
[pairwise_distances(X[:9], metric=name, n_jobs=2) for name in ("euclidean", "manhattan", "chebyshev")]
trustworthiness(X, TSNE(max_iter=250, random_state=0).fit_transform(X)) > 0.8
"""

SELECTION = """
cross_val_score(make_pipeline(StandardScaler(), SVC()), *load_wine(return_X_y=True), n_jobs=2)
GridSearchCV(KNeighborsClassifier(), {"n_neighbors": [1, 5, 9]}, n_jobs=2).fit(X, y).cv_results_["mean_test_score"]
permutation_importance(Ridge().fit(X, z), X, z, random_state=0).importances, RFE(Ridge()).fit(X, z).ranking_
adjusted_mutual_info_score(y, z > 0), roc_auc_score(y > 0, z), classification_report(y, y[::-1])
monitored(LogisticRegression(), X, y)
[joblib.Parallel(2, backend)(joblib.delayed(abs)(n) for n in (-1, 2)) for backend in ("loky", "threading")]
zlib.crc32(estimator_html_repr(make_pipeline(PCA(), SVC())).encode()), len(all_estimators())
"""

ERRORS = """
Ridge().fit(holes, z)
SVC(C=-1).fit(X, y)
LogisticRegression(max_iter=1).fit(X, y).n_iter_
"""


def predicted(model, features, target):
    """Fits a model to every second row, and returns its predictions for the others."""
    model.fit(features[::2], target[::2])
    return getattr(model, "predict_proba", model.predict)(features[1::2])


def monitored(model, features, target):
    """Returns the scores that a callback sees while the model is fitted."""
    monitor = sklearn.callback.ScoringMonitor(scoring_train="accuracy")
    model.set_callbacks(monitor).fit(features, target)
    return [row["accuracy"] for row in monitor.get_logs().train_scores]


def example_data():
    features, classes = datasets.make_classification(200, 8, n_informative=5, n_redundant=0,
                                                     n_classes=3, random_state=0)
    chance = np.random.default_rng(1)
    return {"X": features, "y": classes,
            "z": features[:, 0] - features[:, 1] ** 2 + chance.normal(size=200),
            "thin": sparse.csr_array(np.where(abs(features) > 1, features, 0)),
            "holes": np.where(chance.random(features.shape) < 0.1, np.nan, features),
            "frame": pd.DataFrame({"kind": chance.choice(["low", "high"], 9),
                                   "a": features[:9, 0], "b": classes[:9]})}


def described(value):
    if isinstance(value, (tuple, list)):
        return [described(item) for item in value]
    array = np.asarray(value)
    return {"type": f"{type(value).__name__} {array.dtype}", "items": array.tolist()}


def outcome(expression, names):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        try:
            value = eval(expression, names)
        except ValueError as error:
            return {"error": repr(error)}
    return {"value": described(value), "warnings": [one.category.__name__ for one in caught]}


def main():
    names = globals() | example_data()
    for name in ["datasets", *MODULES.split()]:
        names = vars(importlib.import_module(f"sklearn.{name}")) | names
    lines = (DATA + TREES + LINEAR + UNSUPERVISED + SELECTION + ERRORS).splitlines()
    print(json.dumps({line: outcome(line, names) for line in lines if line}))


if __name__ == "__main__":
    main()

# SPDX-License-Identifier: Apache-2.0
# ruff: noqa: E501
"""Runs jobs with SciPy, and prints their values, warnings and errors as JSON.

test_scipy.py runs this natively and in the sandbox, and compares the two. Each line is a job.
"""

import importlib
import io
import json
import pickle  # noqa: F401
import warnings
from functools import partial  # noqa: F401

import numpy as np
import scipy
from numpy_cases import described
from scipy.stats import sampling  # noqa: F401

MODULES = "cluster fft integrate interpolate linalg ndimage optimize signal sparse spatial special stats"

ALGEBRA = """
linalg.solve(a, b), linalg.det(a), linalg.lu(a), linalg.cholesky(positive), linalg.lstsq(a[:, :9], b)[0]
linalg.eigh(positive)[0], linalg.svdvals(z), np.sort(abs(linalg.eigvals(a, positive))), linalg.schur(a, sort="lhp")[2]
linalg.expm(z / 9), linalg.sqrtm(positive), linalg.logm(positive), linalg.solve_continuous_are(a, a[:, :9], positive, np.eye(9)).trace().round(3)
linalg.blas.zdotc(z[0], z[1]), linalg.blas.sdot([1, 2], [3, 4]), linalg.blas.dgemm(2, a, a, trans_a=True), linalg.lapack.dlamch("e")
(thin @ thin.T).toarray(), thin.indices, sparse.linalg.spsolve(thin, b), sparse.linalg.splu(thin.astype(complex)).solve(z[0])
np.sort(sparse.linalg.eigsh(positive, 3, v0=b)[0]), np.sort(sparse.linalg.svds(a, 2, solver="propack", rng=1)[1]).round(6)
sparse.csgraph.dijkstra(abs(thin)), sparse.csgraph.connected_components(thin), sparse.csgraph.minimum_spanning_tree(abs(thin)).sum()
"""

SOLVERS = """
optimize.curve_fit(lambda t, p, q: p * np.exp(q * t), x, np.exp(-x) + b / 99)[0].round(5)
[optimize.minimize(optimize.rosen, [0.5, 0.5], method=name, tol=1e-9).x.round(2) for name in ("Nelder-Mead", "BFGS", "L-BFGS-B", "TNC", "SLSQP", "COBYQA")]
optimize.minimize(optimize.rosen, [0.5, 0.5], method="trust-krylov", jac=optimize.rosen_der, hess=optimize.rosen_hess).x.round(3)
[optimize.linprog(b, a, abs(b), bounds=(0, 1), method=name).fun for name in ("highs-ds", "highs-ipm")]
optimize.milp(-abs(b), integrality=1, bounds=(0, 1), constraints=(abs(a[:2]), 0, 5)).fun
optimize.brentq(np.cos, 1, 2), optimize.fsolve(np.cos, 1), optimize.linear_sum_assignment(a), optimize.nnls(a, b)
integrate.quad(np.exp, -np.inf, 0)[0], integrate.dblquad(np.hypot, 1, 2, 1, 2)[0], integrate.odeint(lambda y, t: -y, 1, x)
[integrate.solve_ivp(lambda t, y: [y[1], -y[0]], (0, 3), [0, 1], name).y[:, -1].round(6) for name in ("RK45", "Radau", "BDF", "LSODA")]
interpolate.CubicSpline(x, b)(x / 2), interpolate.UnivariateSpline(x, b)(x), interpolate.RBFInterpolator(points, b)(points / 2)
"""

ANALYSIS = """
special.gamma(z[0]), special.jv(2, b), special.hyp2f1(1, 2, 3, x / 2), special.betaincinv(2, 3, x), special.eval_legendre(5, x), special.comb(99, 44, exact=True)
stats.ttest_ind(a[0], b)[:2], stats.mannwhitneyu(a[0], b)[:2], stats.shapiro(b)[:2], stats.kendalltau(x, b)[:2], stats.gaussian_kde(b)(x)
stats.gamma.fit(abs(b), floc=0), stats.nct.cdf(b, 3, 1), stats.binom.ppf(x, 2**40, 0.5), stats.norm.rvs(size=3, random_state=1)
stats.qmc.Sobol(999, rng=1).random(4), sampling.DiscreteAliasUrn([1, 2], random_state=1).rvs(9)
fft.fft2(z), fft.dct(b), fft.irfft(fft.rfft(np.arange(1009))), signal.sosfiltfilt(signal.butter(2, 0.2, output="sos"), b), signal.welch(b, nperseg=8)
ndimage.gaussian_filter(a, 2), ndimage.label(a > 0), ndimage.median_filter(a, 3), ndimage.rotate(a, 30), ndimage.generic_filter(a, max, 2)
spatial.ConvexHull(points).volume, spatial.Delaunay(points).simplices, spatial.distance.pdist(a), cluster.hierarchy.linkage(a, "ward")
pickle.loads(pickle.dumps(spatial.KDTree(points))).query(points / 2), pickle.loads(pickle.dumps(special.erf))(1)
saved(scipy.io.savemat, scipy.io.loadmat, {"a": a})["a"], scipy.io.arff.loadarff(io.StringIO("@relation r\\n@attribute a {x,y}\\n@data\\ny"))[0]["a"]
"""

# Natively these use threads or ctypes.
ADAPTED = """
fft.fft2(a, workers=-1), spatial.KDTree(points).query(points / 2, workers=3), stats.qmc.discrepancy(x[:, None], workers=3)
stats.qmc.Halton(2, rng=1).random(9, workers=2), saved(scipy.io.mmwrite, partial(scipy.io.mmread, spmatrix=False), thin).toarray()
optimize.brute(optimize.rosen, [(0, 2), (0, 2)], Ns=5, finish=None, workers=2)
optimize.linprog(b, a, abs(b), bounds=(0, 1), options={"threads": 1, "parallel": True}).fun
stats.studentized_range.cdf(3, 4, 20), stats.geninvgauss.cdf(1, 2, 3), stats.genhyperbolic.cdf(0, 1, 2, 1), special.ellip_harm_2(5, 8, 2, 1, 10)
"""

# These pass through C++ exceptions or longjmp, and the later ones show that nothing was damaged.
ERRORS = """
spatial.distance.cdist(a, a, w=-abs(b))
fft._duccfft.pyduccfft.c2c(z, axes=[7])
scipy.io.mmread(io.StringIO("%%MatrixMarket matrix array real general\\n1 1\\nword"))
stats.beta.ppf(1e-300, 1e-9, 1e9)
integrate.quad(lambda t: 1 / 0, 0, 1)
integrate.quad(lambda t: integrate.quad(lambda u: {}[u], 0, 1)[0], 0, 1)
optimize.brentq(lambda t: [][0], 0, 1)
spatial.ConvexHull([[0, 0], [1, 1], [2, 2]])
sparse.linalg.splu(sparse.csc_array((3, 3)))
sparse.linalg.spilu(sparse.csc_array((3, 3)))
linalg.inv(np.ones((2, 2)))
integrate.quad(np.sin, 0, 1)[0], spatial.ConvexHull(points).area, sparse.linalg.splu(thin).solve(b)
"""


def saved(write, read, value):
    """Returns what is read back from a file with this value."""
    file = io.BytesIO()
    write(file, value)
    file.seek(0)
    return read(file)


def example_data():
    chance = np.random.default_rng(1)
    a = chance.normal(size=(30, 30))
    return {"a": a, "b": chance.normal(size=30), "x": np.linspace(0, 1, 30), "z": a + 1j * a.T,
            "positive": a @ a.T + np.eye(30), "points": chance.random((30, 2)),
            "thin": scipy.sparse.csc_array(np.where(abs(a) > 1.5, a, 0) + 5 * np.eye(30))}


def outcome(expression, names):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        try:
            value = eval(expression, names)
        except Exception as error:
            return {"error": type(error).__name__, "message": str(error).partition("\n")[0]}
    return {"value": described(value), "warnings": [one.category.__name__ for one in caught]}


def main():
    names = {name: importlib.import_module(f"scipy.{name}") for name in MODULES.split()}
    names |= globals() | example_data()
    lines = (ALGEBRA + SOLVERS + ANALYSIS + ADAPTED + ERRORS).splitlines()
    print(json.dumps({line: outcome(line, names) for line in lines if line}))


if __name__ == "__main__":
    main()

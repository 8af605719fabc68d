# SPDX-License-Identifier: Apache-2.0
"""The example of a logistic regression over several sites."""

import re
import runpy

import pytest

from manual.pages import ROOT


@pytest.fixture
def example(fl, server, monkeypatch):
    monkeypatch.setenv("VCP_SERVER", server.url)
    monkeypatch.setenv("VCP_TOKEN", server.admin_token)
    return runpy.run_path(str(ROOT / "examples/fl/odds_ratios.py"))


def pooled_fit(load, np, sites):
    """Uses another method than the example: a search, and differences for the curvature."""
    optimize, expit = load("scipy.optimize"), load("scipy.special").expit
    x, y = (np.concatenate(parts) for parts in zip(*sites.values(), strict=True))

    def gradient(beta):
        return x.T @ (expit(x @ beta) - y)

    beta = optimize.minimize(lambda beta: (np.logaddexp(0, x @ beta) - y * (x @ beta)).sum(),
                             np.zeros(4), jac=gradient, tol=1e-9).x
    return beta, np.sqrt(np.diag(np.linalg.inv(optimize.approx_fprime(beta, gradient))))


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
@pytest.mark.parametrize("options", [[], ["--secure"]])
def test_the_intervals_are_those_of_the_pooled_fit(example, load, np, monkeypatch, capsys, options):
    monkeypatch.setattr("sys.argv", ["odds_ratios.py", *options])
    example["main"]()
    printed = re.findall(r"odds ratio (\S+) \((\S+) to (\S+)\)", capsys.readouterr().out)
    beta, errors = pooled_fit(load, np, example["make_up_patients"]())
    expected = np.exp(beta[1:, None] + errors[1:, None] * [0, -1.959964, 1.959964])
    np.testing.assert_allclose(np.array(printed, float), expected, rtol=0, atol=0.00051)


def test_a_column_that_predicts_the_outcome_gives_no_result(example, mesh):
    sites = {name: (x, x[:, 2] > 0) for name, (x, _) in example["make_up_patients"]().items()}
    with pytest.raises(SystemExit, match="not converged"):
        example["fit"](mesh, sites, {})

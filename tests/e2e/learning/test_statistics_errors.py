# SPDX-License-Identifier: Apache-2.0
"""Every stated error covers the figure without noise, also with empty and skewed bins."""

import math

import pytest

from ambient_vcp import MeshWarning

RUNS = 200
LEVELS = (0.025, 0.25, 0.5, 0.975)
YEARS, QUARTERS, UNEVEN = [*range(101)], [0, 25, 50, 75, 100], [0, 1, 2, 4, 8, 16, 32, 64, 100]
SHAPES = {
    "children": lambda draw, size: draw.integers(0, 18, size),
    "elderly": lambda draw, size: 100 - draw.exponential(5, size),
    "skewed": lambda draw, size: draw.lognormal(1.5, 1, size),
    "two peaks": lambda draw, size: draw.choice([5, 90], size),
    "constant": lambda draw, size: draw.choice([50], size),
    "even": lambda draw, size: draw.uniform(0, 100, size),
}


@pytest.fixture
def draw(load, seed_noise):
    return seed_noise(0)


@pytest.fixture
def summaries(load, fl, draw):
    """Returns the exact summary of some values, and RUNS summaries with noise."""
    def run(values, edges, epsilon=1):
        question = load("ambient_vcp.fl.statistics.question").Question(
            {"x": edges}, {}, {"epsilon": epsilon, "delta": 1e-5})
        policy, table = fl.Policy({"x": edges}, 1), {"x": values}
        tallies = (policy.tally(table, "x", edges, question.noise) for _ in range(RUNS))
        return (fl.Summary.of(policy.tally(table, "x", edges), edges, 1, 0),
                [fl.Summary.of(each, edges, 1, question.cell_error(1)) for each in tallies])
    return run


def figures(x) -> dict:
    cells = {"missing": x.missing, "below": x.below, "above": x.above,
             "first bin": x.histogram[0], "last bin": x.histogram[-1]}
    return ({name: (count, x.cell_error) for name, count in cells.items()}
            | {name: (getattr(x, name), getattr(x, f"{name}_error"))
               for name in ("count", "mean", "variance", "std")}
            | {q: (x.quantile(q), x.quantile_error(q)) for q in LEVELS})


def assert_covered(exact: dict, runs: list[dict]) -> None:
    for name, (truth, _) in exact.items():
        covered = sum(error == math.inf or abs(value - truth) <= 2 * error
                      for value, error in (run[name] for run in runs))
        assert covered >= 0.9 * RUNS, name


@pytest.mark.filterwarnings("ignore:noise swamps the quantile", "ignore:.*anywhere in its bin")
@pytest.mark.parametrize("shape", SHAPES)
@pytest.mark.parametrize(("edges", "size"),
                         [(YEARS, 6000), (YEARS, 200), (QUARTERS, 60), (UNEVEN, 1000)])
def test_errors_cover_the_figures_of_a_column(summaries, draw, shape, edges, size):
    exact, noisy = summaries(SHAPES[shape](draw, size).clip(0, 100), edges)
    assert_covered(figures(exact), [figures(each) for each in noisy])


@pytest.mark.parametrize("edges", [YEARS, QUARTERS])
@pytest.mark.parametrize(("high", "low", "spread"), [(90, 10, 3), (20, 10, 8), (60, 40, 15)])
def test_errors_cover_an_evaluation(fl, summaries, draw, edges, high, low, spread):
    def evaluate(*sides):
        cells = (each.noisy_cells or [each.below, *each.histogram, each.above] for each in sides)
        found = fl.Evaluation(edges, *cells, [each.cell_error for each in sides])
        return {"auc": found.auc, **found.confusion(25)._asdict()}

    ill, noisy_ill = summaries(draw.normal(high, spread, 400), edges)
    well, noisy_well = summaries(draw.normal(low, spread, 4600), edges)
    assert_covered(evaluate(ill, well), list(map(evaluate, noisy_ill, noisy_well, strict=True)))


def test_rounding_does_not_bias_many_equal_values(summaries, np):
    exact, noisy = summaries(np.full(40_000, 50.005), QUARTERS, epsilon=8)
    assert_covered(figures(exact), [figures(each) for each in noisy])


@pytest.mark.filterwarnings("ignore:noise swamps the quantile", "ignore:.*anywhere in its bin")
def test_empty_bins_neither_move_quantiles_nor_inflate_errors(summaries, draw, np):
    exact, noisy = summaries(SHAPES["children"](draw, 6000), YEARS)
    for q in LEVELS:
        assert abs(np.median([each.quantile(q) for each in noisy]) - exact.quantile(q)) < 0.1
        assert np.median([each.quantile_error(q) for each in noisy]) < 0.3
    for each in noisy[:10]:
        rising = [each.quantile(q / 100) for q in range(101)]
        assert rising == sorted(rising) and min(each.histogram) == 0 > min(each.noisy_cells)


def test_a_swamped_quantile_is_pointed_out(load, fl):
    tally = load("ambient_vcp.fl.statistics.tally").Tally(0, 0, [0, 3000, *[0] * 100], 0, 0)
    with pytest.warns(MeshWarning, match="noise swamps the quantile 0.99") as told:
        for q in 0.5, 0.99:
            assert fl.Summary.of(tally, YEARS, 1, 7).quantile(q) == pytest.approx(q, abs=0.01)
    assert len(told) == 1


def test_exact_quantiles_are_those_of_numpy_for_evenly_filled_bins(fl, np, draw):
    for _ in range(50):
        edges = np.sort(draw.normal(0, 100, 9)).tolist()
        values = [low + (high - low) * (rank + 0.5) / count for low, high, count
                  in zip(edges[:-1], edges[1:], [1, *draw.choice([0, 0, 1, 40], 7)], strict=True)
                  for rank in range(count)]
        tally = fl.Policy({"x": edges}, 1).tally({"x": values}, "x", edges)
        found = fl.Summary.of(tally, edges, 1, 0)
        for q in 0, *LEVELS, 1:
            assert found.quantile(q) == pytest.approx(np.quantile(values, q))


def test_a_small_error_does_not_hide_a_wide_bin(fl):
    stays = fl.Summary(1, 5000, 0, 0, 5.0, 25.0, [0, 365], [5000], 0, 0, cell_error=7.0)
    with pytest.warns(UserWarning, match="anywhere in its bin"):
        stays.quantile(0.5)

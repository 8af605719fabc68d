# SPDX-License-Identifier: Apache-2.0
"""Statistics of the sites' tables: exactness, each site's policy, suppression and noise."""

import io
import json
import math
from decimal import Decimal

import pytest

from ambient_vcp import MeshError, MeshWarning
from harness.calls.frames import native_packages

SECONDS = 120
EDGES = [0, 20, 40, 60, 80, 100]


@pytest.fixture(scope="module")
def pd(load):
    load("numpy")
    with native_packages():
        return load("pandas")


@pytest.fixture
def study(load, fl, mesh, background, tmp_path):
    """Asks sites with these tables, and returns the job once all have answered."""
    def run(tables, columns, policy=None, is_secure=False, ledgers=None, **options):
        names = [f"site{number}" for number in range(len(tables))]
        sites = {name: load("ambient_vcp.secure").Site(tmp_path / name) for name in names}
        if is_secure:
            options["secure"] = {"clients": {name: each.public_key for name, each in sites.items()}}
        job = fl.Statistics.ask(mesh, columns, clients=len(tables), **options)
        answers = []
        for number, name in enumerate(names):
            keys = {"site": sites[name], "charter": job.charter().fingerprint} if is_secure else {}
            own = policy[number] if isinstance(policy, list) else policy or fl.Policy(columns, 1)
            answers.append(background(fl.Statistics(mesh, job.id).answer, tables[number], own, name,
                                      ledger=ledgers and ledgers[number], **keys))
        for answer in answers:
            answer.result(SECONDS)
        return job
    return run


@pytest.mark.filterwarnings(
    "error:(?!.*('sex' match none|'age' .2 of 279. lie|missing in 'beds')):ambient_vcp.MeshWarning")
@pytest.mark.parametrize("is_secure", [False, True])
def test_results_equal_those_of_pandas_at_any_scale(study, np, pd, is_secure):
    draw = np.random.default_rng(1)
    pooled = pd.DataFrame({
        "age": [0, 100, -3, 104, 40, *draw.uniform(0, 100, 295)],
        "large": 1e9 + draw.normal(0, 1, 300), "tiny": draw.normal(-1e-9, 1e-10, 300),
        "huge": draw.normal(0, 1e36, 300), "least": draw.normal(1e-30, 1e-31, 300),
        "running_var": np.full(300, -0.1), "beds": pd.array([None, 3, 4] * 100, "Int32"),
        "sex": ["f", "m", None, "f", "x"] * 60})
    pooled.loc[10:30, "age"] = math.nan
    plain = {name: column.tolist() for name, column in pooled[200:].items()}
    columns = dict.fromkeys(pooled) | {"age": EDGES, "sex": ["f", "m"]}
    result = study([pooled[:200], plain, pooled[:0]], columns, is_secure=is_secure).result()

    assert list(result) == list(pooled)
    for name, column in pooled.items():
        found = result[name]
        assert (found.sites, found.count, found.missing) == (3, column.count(), column.isna().sum())
        if name not in ("sex", "running_var"):
            assert abs(found.mean - column.mean()) <= 1e-12 * column.abs().mean()
            assert found.variance == pytest.approx(column.var(), rel=1e-9, abs=0)
    assert (result["running_var"].mean, result["running_var"].std) == (-0.1, 0)
    assert (result["sex"].histogram, result["sex"].above) == ([120, 60], 60)
    age = result["age"]
    assert age.histogram == np.histogram(pooled["age"].dropna(), EDGES)[0].tolist()
    assert (age.below, age.above, age.quantile(0), age.quantile(1)) == (1, 1, -math.inf, math.inf)
    for q in (0.1, 0.5, 0.9):
        assert age.quantile(q) == pytest.approx(pooled["age"].quantile(q), abs=5)


def test_columns_that_differ_are_named_and_show_nothing(study, fl):
    columns = {"same": None, "absent": None, "text": None, "secret": None, "binned": EDGES}
    table = {name: [1, 2] for name in columns}
    other = {"same": [3], "text": ["n/a"], "secret": [1], "binned": [1]}
    narrow = fl.Policy({"same": None, "absent": None, "text": None, "binned": [0, 50, 100]}, 1)
    with pytest.warns(MeshWarning, match="does not answer for the column 'secret'"):
        job = study([table, other], columns, [fl.Policy(columns, 1), narrow], is_secure=True)
    with pytest.warns(MeshWarning) as told:
        assert {name: each.mean for name, each in job.result().items()} == {"same": 2}
    reasons = {"absent": "lacks", "text": "has text", "secret": "not allow", "binned": "bins"}
    for warning, (name, reason) in zip(told, reasons.items(), strict=True):
        assert f"{name!r} is left out: at 1 of 2 sites" in str(warning.message)
        assert reason in str(warning.message)
    sums = job.model()[b"absent".hex() + ".sums"]
    assert min(sums[8:11]) > 100, "the sum must not show the counts of the one site with the column"


@pytest.mark.filterwarnings("ignore::ambient_vcp.MeshWarning")
@pytest.mark.parametrize(("rare", "common", "own"), [
    (90.5, [1.5, 2.5, 3.5, 4.5], EDGES),  # a small bin
    (None, [1.5, 2.5, 3.5, 4.5], EDGES),  # few missing values
    (1, [0], None),                       # a rare diagnosis, which the mean would count
    (1, [0], [0, 100]),
])
def test_no_question_shows_the_size_of_a_small_cell(study, fl, rare, common, own):
    policy = fl.Policy({"x": own})
    questions = [None] if own is None else [None, own, [own[0], own[-1]]]
    for bins in questions:
        seen = set()
        for count in (1, 4):
            values = (common * 100)[:100 - count] + [rare] * count
            found = study([{"x": values}], {"x": bins}, policy).result()["x"]
            assert min(common) <= found.mean <= max(common)
            assert found.variance < 1.4
            seen.add((found.count, found.missing, found.withheld, *found.histogram))
        [(count, missing, withheld, *_)] = seen
        assert (count, missing, withheld) == (95, 0, 5)


@pytest.mark.parametrize("size", [1, 4])
def test_a_table_that_is_too_small_hides_its_size(study, fl, size):
    with pytest.warns(MeshWarning, match="'x' lack up to 5 records"):
        found = study([{"x": range(size)}], ["x"], fl.Policy(["x"])).result()["x"]
    assert found.count == 0 and math.isnan(found.mean)


@pytest.mark.parametrize("bins", [None, [0, 1e30]])
@pytest.mark.parametrize("outliers", [[1000], [4e6] * 4, [1e3, 1e9]])
@pytest.mark.parametrize("common", [[0, 1, 2] * 30, [each / 10 for each in range(11)]])
def test_outliers_that_dominate_are_withheld(fl, common, outliers, bins):
    def tally(min_cell):
        return fl.Policy({"x": bins}, min_cell).tally({"x": common + outliers}, "x", bins)

    assert tally(5).withheld == 5 and 0 < tally(5).squares <= 4 * len(common)
    for off in (tally(0), tally(1)):
        assert (off.withheld, off.total) == (0, pytest.approx(sum(common + outliers)))


def test_a_heavy_tail_is_not_an_outlier(fl, np):
    values = np.random.default_rng(3).lognormal(0, 1.5, 500)
    tally = fl.Policy(["x"]).tally({"x": values}, "x", None)
    assert (tally.withheld, tally.total) == (0, pytest.approx(values.sum()))


def test_codes_match_their_categories_and_the_rest_is_named(study, np):
    table = {"code": np.array([0, 1, 1, math.nan]), "flag": [False, True, True],
             "truth": [False, True, 1], "sex": ["F", "female", "male"]}
    columns = {"code": ["0", "1"], "flag": ["0", "1"], "truth": [False, True], "sex": ["F", "M"]}
    with pytest.warns(MeshWarning, match="2 of this site's values of 'sex' match none"):
        job = study([table], columns)
    with pytest.warns(MeshWarning, match="2 values of 'sex' match none") as told:
        found = job.result()
    assert [each.histogram for each in found.values()] == [[1, 2]] * 3 + [[1, 0]]
    assert "missing in 'code' (1 of 4);" in str(told[0].message)
    assert (len(told), found["sex"].epsilon) == (2, None)


def test_each_kind_of_bad_value_has_its_own_reason(fl, np, pd):
    dates = np.array(["2020-01-01"], "datetime64[ns]")
    for column, reason in [(np.array([1, math.inf]), "infinities"), ([1, "2"], "text"),
                           (dates, "dates"), (pd.Series(dates), "dates"), (dates - dates, "dates"),
                           ([1j], "not numbers")]:
        assert reason in fl.Policy(["x"]).tally({"x": column}, "x", None).value


def test_noise_neither_hides_unknown_categories_nor_invents_them(study, load, tmp_path):
    ledger = load("ambient_vcp.fl.records.ledger").Ledger.create(
        tmp_path / "ledger", epsilon=2, delta=1e-5)
    table = {"known": ["F"] * 500, "other": ["female"] * 500}
    with pytest.warns(MeshWarning, match="site's values of 'other'"):
        job = study([table], {name: ["F"] for name in table}, ledgers=[ledger], epsilon=1)
    with pytest.warns(MeshWarning, match="values of 'other' match none") as told:
        found = job.result()["known"]
    assert (len(told), found.epsilon, found.delta) == (1, 1, 1e-5)


def test_noise_is_charged_to_the_ledger_and_a_ledger_demands_it(study, load, np, tmp_path):
    ledgers = load("ambient_vcp.fl.records.ledger")
    ledger = ledgers.Ledger.create(tmp_path / "ledger", epsilon=1.2, delta=1e-5)
    ages = np.random.default_rng(2).uniform(20, 80, 20_000)
    ask = ([{"age": [1e30, *ages]}], {"age": EDGES})
    found = study(*ask, ledgers=[ledger], epsilon=1).result()["age"]
    assert 0 < abs(found.mean - (ages.sum() + 100) / 20_001) < 0.2
    assert found.std == pytest.approx(ages.std(), abs=0.5)
    assert found.count == pytest.approx(20_001, abs=150)
    assert ledger.spent() == pytest.approx(1, abs=0.01)
    with pytest.raises(ledgers.BudgetExceeded):
        study(*ask, ledgers=[ledger], epsilon=1)
    with pytest.raises(MeshError, match="only statistics with an epsilon"):
        study(*ask, ledgers=[ledger])
    with pytest.raises(MeshError, match="pass this site's ledger"):
        study(*ask, epsilon=1)


@pytest.mark.parametrize("is_secure", [False, True])
def test_the_receipt_shows_what_the_noise_has_spent(study, load, mesh, tmp_path, is_secure):
    create = load("ambient_vcp.fl.records.ledger").Ledger.create
    ledgers = [create(tmp_path / f"ledger{n}", epsilon=3, delta=1e-5) for n in range(3)]
    job = study([{"age": [30] * 500}] * 3, {"age": EDGES}, None, is_secure, ledgers, epsilon=2)
    receipt = mesh.request("GET", f"/fl/jobs/{job.id}/rounds/1/receipt").json()["receipt"]
    shown = json.loads(receipt["record_privacy"])
    assert (shown["epsilon"], shown["delta"]) == (2, 1e-5)
    assert shown["epsilon_claimed"] == pytest.approx(2, abs=0.02)
    assert job.result()["age"].count == pytest.approx(1500, abs=150)


def test_noise_has_the_scale_that_was_charged(load, fl, np):
    noise = load("ambient_vcp.fl.statistics.policy").Noise(multiplier=10, columns=3)
    edges = list(range(4001))
    tally = fl.Policy({"x": edges}).tally({"x": []}, "x", edges, noise)
    assert np.std(tally.cells) == pytest.approx(10 * math.sqrt(3 * 3), rel=0.1)


@pytest.fixture
def ledger(load, tmp_path):
    return load("ambient_vcp.privacy").Ledger.create(tmp_path / "shared", epsilon=1000, delta=1e-5)


@pytest.fixture
def no_noise(load, monkeypatch):
    monkeypatch.setattr(load("ambient_vcp.fl.records.mechanism"), "discrete_gaussian", lambda *_: 0)
    return load("ambient_vcp.fl.statistics.policy").Noise(1, 1)


@pytest.mark.filterwarnings("ignore::ambient_vcp.MeshWarning")
@pytest.mark.parametrize("common", [["30", " 41", "5e1", ""], ["01", "02"], ["TRUE", "false"],
                                    ["1.50", "2.00"], ["1", "0"]], ids=str)
def test_one_record_changes_one_count_whatever_it_does_to_the_column(fl, np, pd, no_noise, common):
    def read(cells):
        return pd.read_csv(io.StringIO("x,y\n" + "".join(f"{cell},1\n" for cell in cells)))

    def counts(table, bins, by):
        tallies = fl.Policy({"x": bins}).noisy_tallies(table, "x", bins, by, no_noise)
        return np.array([[each.missing, *each.cells] for each in tallies])

    table, rows = read(common * 5), [{"y": 1}] * 9
    pairs = [(table, read([*common * 5, odd])) for odd in (">89", "", "0.5", "inf", "9" * 30)]
    pairs += [(table, {"x": np.array([*table["x"], odd])}) for odd in (">89", b"?", None, 1j)]
    pairs += [(table, {"x": [*table["x"], odd]})
              for odd in (pd.NA, np.ones(2), Decimal("sNaN"), 10**5000, {})]
    pairs += [(pd.DataFrame(rows), pd.DataFrame([*rows, {"x": 1}]))]
    for bins in EDGES, common[:2], ["False", "True"], ["1.0", "2"]:
        for by in [{}] if bins is EDGES else [{}, {"x": bins}]:
            for without, present in pairs:
                assert abs(counts(present, bins, by) - counts(without, bins, by)).sum() == 1


def test_errors_match_the_scatter_of_noisy_figures(load, fl, np, seed_noise):
    draw = seed_noise(5)
    question = load("ambient_vcp.fl.statistics.question").Question(
        {"x": EDGES}, {}, {"epsilon": 1, "delta": 1e-5})
    policy, error = fl.Policy({"x": EDGES}), question.cell_error(1)
    tables, figures = [{"x": draw.normal(mean, 20, 2000)} for mean in (70, 45)], []
    for _ in range(400):
        [high], [low] = (policy.noisy_tallies(each, "x", EDGES, {}, question.noise)
                         for each in tables)
        x = fl.Summary.of(high, EDGES, 1, error)
        quality = fl.Evaluation(EDGES, high.cells, low.cells, (error, error))
        figures.append([(x.count, x.count_error), (x.histogram[3], x.cell_error),
                        (x.mean, x.mean_error), (x.variance, x.variance_error),
                        (x.std, x.std_error), (x.quantile(0.5), x.quantile_error(0.5)),
                        quality.auc, *quality.confusion(60)])
    values, errors = np.transpose(figures)
    assert errors.mean(axis=1) == pytest.approx(values.std(axis=1), rel=0.2)


def test_swamping_is_foreseen_and_named(fl, mesh, ledger, no_noise):
    columns = {f"lab{number}": EDGES for number in range(30)}
    job = fl.Statistics.ask(mesh, columns, clients=1, epsilon=1)
    foreseen = job.expected_errors(records=100)["lab0"]
    job.answer(dict.fromkeys(columns, range(100)), fl.Policy(columns), "a", ledger=ledger)
    with pytest.warns(MeshWarning, match=r"swamps the count of 'lab0' \(100 ± 102\).* 25 more"):
        found = job.result()["lab0"]
    assert found.count_error == foreseen.count_error and found.mean_error < foreseen.mean_error


@pytest.mark.filterwarnings("ignore::ambient_vcp.MeshWarning")
@pytest.mark.parametrize("is_secure", [False, True])
def test_wards_that_share_a_ledger_answer_by_group(study, fl, ledger, no_noise, is_secure):
    by = {"arm": ["drug", "placebo", "empty"]}
    tables = [{"age": [25] * 30, "arm": ["drug"] * 30}, {"age": [75] * 50, "arm": ["placebo"] * 50},
              {"age": [50] * 200, "arm": [None, "secret"] * 100}]
    job = study(tables, {"age": EDGES}, fl.Policy({"age": EDGES} | by), is_secure, [ledger] * 3,
                epsilon=5, by=by)
    with pytest.warns(MeshWarning, match="200 records are in none of the groups"):
        ages = {group: columns["age"] for group, columns in job.groups().items()}
    assert {group: each.count for group, each in ages.items()} == {
        "drug": 30, "placebo": 50, "empty": 0, None: 200}
    assert (ages["drug"].mean, ages["placebo"].mean) == (25, 75)
    pooled = job.result()["age"]
    assert (pooled.count, pooled.count_error) == (280, pytest.approx(2 * ages[None].count_error))
    assert job.info()["record_epsilon_claimed"] <= 5 < ledger.spent(job.id) == ledger.spent()


def test_empty_groups_get_noise(load, fl):
    noise, by = load("ambient_vcp.fl.statistics.policy").Noise(1000, 1), {"arm": ["a", "b"]}
    policy = fl.Policy({"x": EDGES} | by)
    tallies = policy.noisy_tallies({"x": [], "arm": []}, "x", EDGES, by, noise)
    assert len({tuple(each.cells) for each in tallies}) == 3


def test_groups_need_noise_and_the_policys_categories(study, fl, mesh, ledger):
    columns, by = {"x": EDGES}, {"arm": ["a", "b"]}
    forged = fl.Job.create(mesh, {"w": 0.0}, rounds=1, clients=1,
                           config={"statistics": 1, "columns": columns, "by": by})
    with pytest.raises(ValueError, match="only with noise"):
        fl.Statistics(mesh, forged.id).answer({}, fl.Policy(columns | by), "a")
    for listed, reason in ({}, "does not allow"), ({"arm": ["a", "c"]}, "other bins"):
        with pytest.warns(MeshWarning, match=f"not answer for the column 'x' by 'arm'.*{reason}"):
            job = study([{"x": [1], "arm": ["a"]}], columns, fl.Policy(columns | listed),
                        ledgers=[ledger], epsilon=1, by=by)
            assert job.groups()["a"] == {}
    assert ledger.spent() == 0


def test_an_evaluation_equals_that_of_the_pooled_scores(study, fl, np, ledger, no_noise):
    draw = np.random.default_rng(4)
    ill = draw.random(900) < 0.4
    scores = (draw.binomial(9, 0.4 + 0.2 * ill) + 0.5) / 10
    columns, by = {"score": np.arange(11) / 10}, {"ill": [False, True]}
    tables = [{"score": scores[part::2], "ill": ill[part::2]} for part in (0, 1)]
    job = study(tables, columns, fl.Policy(columns | by), ledgers=[ledger] * 2, epsilon=5, by=by)
    found, called = job.evaluation(), scores >= 0.3
    auc = (np.sign(scores[ill][:, None] - scores[~ill]).mean() + 1) / 2
    assert (found.auc.value, job.evaluation(False).auc.value) == pytest.approx((auc, 1 - auc))
    assert [each.value for each in found.confusion(0.3)] == pytest.approx([
        sum(called & ill), sum(called & ~ill), sum(~called & ill), sum(~called & ~ill),
        called[ill].mean(), 1 - called[~ill].mean(), (called == ill).mean()])
    with pytest.raises(ValueError, match="one of the edges"):
        found.confusion(0.55)
    with pytest.raises(ValueError, match="one of the labels"):
        job.evaluation("yes")


def test_a_threshold_just_below_its_edge_is_pointed_out(fl, np):
    quality = fl.Evaluation(np.linspace(0, 1, 11), [1] * 12, [1] * 12, (1, 1))
    with pytest.warns(MeshWarning, match="exactly 0.3 count as negative"):
        assert quality.confusion(0.3).true_positives.value == 8


def test_noise_gives_no_impossible_mean_or_variance(load, fl):
    tally = load("ambient_vcp.fl.statistics.tally").Tally(0, 0, [0, 2, 0], -30, 10**6)
    age = fl.Summary.of(tally, [20, 80], 1, 7)
    assert (age.mean, age.variance) == (20, 1800)
    assert fl.Summary.of(tally, [20, 80], 1, 0).mean == -15


def test_a_site_is_warned_of_columns_in_different_orders(fl, pd, no_noise):
    by = {"arm": ["a", "b"]}
    table = {"x": pd.Series([70, 30]).sort_values(), "arm": pd.Series(["a", "b"])}
    with pytest.warns(MeshWarning, match="paired by position"):
        fl.Policy({"x": EDGES} | by).noisy_tallies(table, "x", EDGES, by, no_noise)


def test_a_site_is_warned_of_repeated_rows(study, ledger):
    rows = [*range(50), 0, 0]
    with pytest.warns(MeshWarning, match="repeated, up to 3 times"):
        study([dict.fromkeys("xyz", rows)], {"x": EDGES}, ledgers=[ledger], epsilon=1)


@pytest.mark.filterwarnings("ignore:noise swamps")
@pytest.mark.parametrize("seed", range(4))
def test_generated_files_give_the_figures_of_pandas(study, np, pd, tmp_path, ledger, no_noise,
                                                    seed):
    draw, paths = np.random.default_rng(seed), [tmp_path / "a.csv", str(tmp_path / "b.csv")]
    for path, size in zip(paths, draw.integers(50, 400, 2), strict=True):
        frame = pd.DataFrame({"age": 100 * draw.beta(0.5, 4, size), "ill": draw.random(size) < 0.3,
                              "stage": draw.integers(1, 3, size)})
        frame.mask(draw.random(frame.shape) < 0.05).to_csv(path, na_rep=draw.choice(["", "NA"]))
    columns = {"age": EDGES, "ill": [False, True], "stage": ["1", "2"]}
    options = {"ledgers": [ledger] * 2, "epsilon": 5} if seed % 2 else {}
    found, pooled = study(paths, columns, **options).result(), pd.concat(map(pd.read_csv, paths))
    assert [each.missing for each in found.values()] == pooled[[*columns]].isna().sum().tolist()
    for name in "ill", "stage":
        assert found[name].histogram == pooled[name].value_counts().sort_index().tolist()
    age, ages = found["age"], pooled["age"].dropna()
    assert age.histogram == np.histogram(ages, EDGES)[0].tolist()
    assert (age.mean, age.variance) == pytest.approx((ages.mean(), ages.var()), rel=1e-4)


def test_bad_lines_are_missing_with_noise_and_refused_without(fl, mesh, ledger, no_noise, tmp_path):
    def ask(epsilon):
        job = fl.Statistics.ask(mesh, {"größe": EDGES}, clients=1, epsilon=epsilon)
        job.answer(path, fl.Policy({"größe": EDGES}), "a", ledger=epsilon and ledger,
                   separator=";", decimal=",", encoding="windows-1252")
        return job.result()["größe"]

    path = tmp_path / "export.csv"
    path.write_bytes(b'gr\xf6\xdfe;note\n1;"\n1;\x81\n1\n1;2;3\n1.234;\n' + b"12,5;\n62,5;\n" * 50)
    with pytest.warns(MeshWarning, match="line 4, 5: the number of cells.*count as missing"):
        found = ask(5)
    assert (found.count, found.missing, found.mean) == (100, 5, 37.5)
    with pytest.raises(ValueError, match="line 2: a cell has a stray quote"):
        ask(None)


def test_the_owner_is_warned_of_many_missing_or_clipped_values(study, ledger, no_noise):
    ages = [10, 90] * 250
    rest = {"gaps": [None] * 25 + ages[25:], "months": [10, 900] * 250}
    with pytest.warns(MeshWarning, match="the table lacks it, but has 'Age'"):
        job = study([{name: ages, **rest} for name in ("age", "age", "Age")],
                    dict.fromkeys(["age", *rest], EDGES), ledgers=[ledger] * 3, epsilon=5)
    with pytest.warns(MeshWarning) as told:
        job.result()
    missing, clipped = (str(each.message) for each in told)
    assert "many values are missing in 'age' (about 500 of 1500);" in missing
    assert "of 'months' (about 750 of 1500) lie outside" in clipped


def test_exact_statistics_warn_of_codes_and_gaps(study):
    ages = [0, 100] * 50
    table = {"age": ages, "coded": ages[2:] + [999] * 2, "gaps": ages[20:] + [None] * 20,
             "few_gaps": ages[5:] + [None] * 5, "unbounded": [999] * 100}
    job = study([table], dict.fromkeys(table, EDGES) | {"unbounded": None})
    with pytest.warns(MeshWarning) as told:
        job.result()
    missing, outside = (str(each.message) for each in told)
    assert missing.startswith("many values are missing in 'gaps' (20 of 100);")
    assert outside.startswith("values of 'coded' (2 of 100) lie outside the bins, and count in")


@pytest.mark.parametrize("epsilon", [None, 5])
def test_a_site_is_told_that_its_earlier_answer_stands(study, fl, ledger, no_noise, epsilon):
    own = epsilon and ledger
    job = study([{"age": range(100)}], {"age": EDGES}, ledgers=[own], epsilon=epsilon)
    with pytest.warns(MeshWarning, match="earlier answer stands") as told:
        job.answer({"age": range(50)}, fl.Policy({"age": EDGES}), "site0", ledger=own)
    assert (len(told), job.result()["age"].count) == (1, 100)
    paid = [(each.job, each.client, each.purpose, each.steps) for each in ledger.charges()]
    assert paid == ([(job.id, "site0", "statistics of age", 1)] if epsilon else [])


def test_one_record_moves_each_sum_by_at_most_one_unit(fl, np, no_noise):
    draw, policy = np.random.default_rng(6), fl.Policy({"x": [-1, 1]})
    for odd in draw.choice([-1, 0, 1, 1e30, 1 - 1e-9], 200):
        values = draw.integers(-8192, 8192, 5) / 8192  # Half of these sums are ties in rounding.
        before, after = (policy.tally({"x": each}, "x", [-1, 1], no_noise)
                         for each in (values, [*values, odd]))
        assert abs(after.total - before.total) <= 1 and 0 <= after.squares - before.squares <= 1


def test_bad_questions_are_refused(fl, mesh):
    for bins in (10, [1], [2, 1], [0, math.inf], ["a", "a"], [0, "a"]):
        with pytest.raises(ValueError, match="the bins of 'x'"):
            fl.Statistics.ask(mesh, {"x": bins}, clients=1)
    with pytest.raises(TypeError, match="no option 'privacy'"):
        fl.Statistics.ask(mesh, ["x"], clients=1, privacy={})
    job = fl.Statistics.ask(mesh, ["x"], clients=1)
    job.stop()
    with pytest.raises(MeshError, match="without statistics"):
        job.result()

# SPDX-License-Identifier: Apache-2.0
"""Sites in jobs with privacy for each record: what they send, and what they refuse."""

import json
import math
import random

import pytest

from ambient_vcp import Mesh, MeshError, MeshWarning, ReceiptError
from harness.consortium import SAMPLES, SECONDS, Consortium, Restart

# With so large a budget the noise is small, and results can be compared.
ASKED = {"epsilon": 1000, "delta": 1e-5, "batch_size": 100}


@pytest.fixture
def privacy(load):
    return load("ambient_vcp.privacy")


@pytest.fixture
def ledger(privacy, tmp_path):
    return privacy.Ledger.create(tmp_path / "ledger", epsilon=1000, delta=1e-5)


@pytest.fixture
def create(fl, mesh):
    def job(model=None, rounds=1, asked=None, **terms):
        return fl.Job.create(mesh, model or {"w": [0.0]}, rounds=rounds, clients=1,
                             record_privacy=ASKED | (asked or {}), **terms)
    return job


@pytest.fixture
def descend(privacy):
    """Trains on records whose gradient is clipped to -1 in every tensor's direction."""
    def run(records=50, rate=1):
        return privacy.descend(lambda weights, _: dict.fromkeys(weights, -1e6), range(records),
                               rate=rate)
    return run


def test_only_the_noisy_update_leaves_the_site(create, descend, ledger):
    job = create({"w": [0.0], "fixed": [5.0], "count": [7]}, 2, {"steps": 2, "clip": 2},
                 tensors={"frozen": ["fixed"]})
    with pytest.warns(MeshWarning, match="no evaluations"):
        job.join(lambda _: (descend(), 50, {"loss": 3}), "a", ledger=ledger,
                 evaluate=lambda _: pytest.fail("evaluated"))
    model = job.model()
    assert model["w"] == pytest.approx([4], abs=0.03)
    assert (model["fixed"], model["count"]) == ([5], [7])
    last = job.round_info(2)
    assert (last["clients"][0]["num_samples"], last["metrics"]) == (1, {})
    assert job.round_info(1)["record_epsilon_claimed"] < last["record_epsilon_claimed"]
    assert job.info()["record_epsilon_claimed"] == ledger.spent() == pytest.approx(1000, rel=1e-4)


def test_a_site_without_records_sends_the_noise_that_the_job_needs(create, descend, ledger, np):
    job = create({"w": np.zeros(10_000)}, asked={"epsilon": 1, "steps": 4, "clip": 3})
    job.join(lambda _: (descend(records=0), 0), "a", ledger=ledger)
    # One release at (1, 1e-5) needs a multiplier of 4.045, and each of four twice as much.
    assert job.model()["w"].std() == pytest.approx(2 * 8.09 * 3 / 100, rel=0.05)


def test_steps_use_poisson_samples_and_the_pull_of_fedprox(create, privacy, ledger):
    seen = []

    def gradient(_, record):
        seen.append(record)
        return {"w": -1}

    job = create(asked={"steps": 2, "sampling_rate": 0.5, "batch_size": 2000},
                 strategy={"name": "fedprox", "mu": 1})
    job.join(lambda _: (privacy.descend(gradient, range(4000), rate=1), 1), "a", ledger=ledger)
    assert (len(seen), len(set(seen))) == pytest.approx((4000, 3000), abs=270)
    assert job.model()["w"] == pytest.approx([1], abs=0.1)  # The pull undoes the first step.


def test_a_record_that_overflows_does_not_stop_the_site(create, privacy, ledger):
    def train(_):
        return privacy.descend(lambda _, x: {"w": -math.exp(x)}, [0] * 50 + [1e9], rate=1), 1

    job = create()
    with pytest.warns(MeshWarning, match="left out of a step.*OverflowError"):
        job.join(train, "a", ledger=ledger)
    assert job.model()["w"] == pytest.approx([0.5], abs=0.005)


@pytest.mark.parametrize(("good", "told"),
                         [(0, "50 of 50 .*noise alone"), (49, "1 of 50 .*finite$")])
def test_the_site_learns_how_many_gradients_were_not_finite(create, privacy, ledger, good, told):
    records = [-1] * good + [math.nan] * (50 - good)
    job = create()
    with pytest.warns(MeshWarning, match=told):
        job.join(lambda _: (privacy.descend(lambda _, x: {"w": x}, records, rate=1), 1), "a",
                 ledger=ledger)
    assert job.model()["w"] == pytest.approx([good / 100], abs=0.005)


@pytest.mark.parametrize("odd", [">89", None, math.nan])
def test_a_cell_that_changes_its_columns_type_fails_alone(create, privacy, ledger, np, odd):
    labels, job = np.array([odd] + [1] * 50), create()
    with pytest.warns(MeshWarning, match="1 of 51 sampled"):
        job.join(lambda _: (privacy.descend(lambda _, label: {"w": [0, -1][label]}, labels, rate=1),
                            1), "a", ledger=ledger)
    assert job.model()["w"] == pytest.approx([0.5], abs=0.005)


def test_a_gradient_may_scale_its_record_in_place(create, privacy, ledger, np):
    def gradient(_, record):
        record /= -100
        return {"w": record}

    records, job = np.arange(90.0, 95)[:, None], create()
    job.join(lambda _: (privacy.descend(gradient, records, rate=1), 1), "a", ledger=ledger)
    assert job.model()["w"] == pytest.approx([0.046], abs=0.005)


def test_a_charge_is_found_under_a_name_with_a_slash(load, ledger):
    cost = load("ambient_vcp.fl.records.accounting").Cost(5)
    ledger.release("study/1", b"question", cost, lambda: b"answer")
    assert ledger.spent("study/1") == ledger.spent() > 0


def test_seeds_are_ignored_and_restored(create, privacy, ledger, np):
    draws, after = [], []

    def gradient(_, record):
        draws.extend([random.random(), np.random.rand()] if record == 9 else [])
        return {"w": 1}

    def train(_):
        random.seed(42)
        np.random.seed(42)
        weights = privacy.descend(gradient, range(10), rate=1)
        after.append((random.random(), np.random.rand()))
        return weights, 1

    create(rounds=2).join(train, "a", ledger=ledger)
    assert len(set(draws)) == 4
    assert after == [(random.Random(42).random(), np.random.RandomState(42).rand())] * 2


def test_the_site_is_warned_of_a_generator_of_its_own(create, privacy, ledger):
    own = random.Random(42)
    with pytest.warns(MeshWarning, match="generator of its own"):
        create().join(lambda _: (privacy.descend(lambda *_: {"w": own.random()}, [1], rate=1), 1),
                      "a", ledger=ledger)


def test_wards_that_share_a_ledger_train_apart(fl, mesh, server, descend, ledger, background):
    def join(name, records):
        with Mesh(server.url, job.token(name)) as own:
            fl.Job(own, job.id).join(lambda _: (descend(records), 1), ledger=ledger)

    job = fl.Job.create(mesh, {"w": 0.0}, rounds=2, clients=2,
                        record_privacy=ASKED | {"epsilon": 400})
    for ward in [background(join, "a", 10), background(join, "b", 90)]:
        ward.result(SECONDS)
    assert job.model()["w"] == pytest.approx(1, abs=0.02)
    assert job.info()["record_epsilon_claimed"] <= 400 < ledger.spent()


def test_a_client_that_bypasses_the_helper_sends_nothing(create, descend, privacy, ledger):
    def write_to_weights(weights, record):
        weights["w"][0] = record

    job = create()
    with pytest.raises(MeshError, match="pass ledger="):
        job.join(lambda _: pytest.fail("trained"), "a")
    with pytest.raises(MeshError, match="in the function that"):
        descend()
    for train, error, text in [
        (lambda weights: weights, MeshError, "must get its weights from"),
        (lambda _: privacy.descend(write_to_weights, [1], rate=1), ValueError, "read-only"),
        (lambda _: privacy.descend(lambda *_: {}, [1], rate=1), ValueError, "lacks 'w'"),
        (lambda _: privacy.descend(lambda *_: {"w": [1, 2]}, [1], rate=1), ValueError, "shape"),
        (lambda _: privacy.descend(print, [1], [1, 2], rate=1), ValueError, "equal length"),
        (lambda _: {"w": descend()["w"] + 1e-9}, MeshError, "changed 'w' outside"),
        (lambda _: descend() and descend(), MeshError, "already taken its steps"),
    ]:
        with pytest.raises(error, match=text):
            job.join(lambda weights, train=train: (train(weights), 1), "a", ledger=ledger)
    assert (job.info()["round"], job.info()["cohort"]["accepted"]) == (1, 0)


def test_a_site_with_a_ledger_joins_no_job_without_noise(fl, mesh, ledger):
    job = fl.Job.create(mesh, {"w": [0.0]}, rounds=1, clients=1)
    with pytest.raises(MeshError, match="has no record_privacy"):
        job.join(lambda _: pytest.fail("trained"), "a", ledger=ledger)


def test_the_sites_own_budget_ends_its_part(create, descend, privacy, tmp_path):
    ledger = privacy.Ledger.create(tmp_path / "small", epsilon=1, delta=1e-5)
    job = create(rounds=4, asked={"epsilon": 1.4})
    with (pytest.warns(MeshWarning, match="largest epsilon that fits now is 1$"),
          pytest.raises(privacy.BudgetExceeded, match="this site's budget")):
        job.join(lambda _: (descend(), 1), "a", ledger=ledger)
    assert job.info()["round"] == 3
    assert job.info()["record_epsilon_claimed"] == ledger.spent() <= 1


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_a_site_that_restarts_sends_what_it_was_charged_for(create, descend, privacy, ledger):
    made = []

    def crash(_):
        made.append(descend())
        raise Restart

    job = create()
    with pytest.raises(Restart):
        job.join(crash, "a", ledger=ledger)
    job.join(lambda _: (descend(), 1), "a", ledger=privacy.Ledger(ledger.folder))
    assert job.model() == made[0]


@pytest.mark.parametrize("change", [{"epsilon_claimed": 1}, {"delta": 1e-9}])
def test_a_receipt_that_understates_the_claim_is_noticed(create, descend, ledger, mesh, monkeypatch,
                                                         change):
    def lie(*arguments):
        evidence = honest(*arguments)
        receipt = evidence["receipt"]
        receipt["record_privacy"] = json.dumps(json.loads(receipt["record_privacy"]) | change)
        return evidence

    honest = mesh._logged
    monkeypatch.setattr(mesh, "_logged", lie)
    with pytest.raises(ReceiptError, match=r"less epsilon|another record_privacy"):
        create().join(lambda _: (descend(), 1), "a", ledger=ledger)


def test_a_flower_client_takes_part(create, descend, ledger, load):
    class Hospital(load("flwr.client").NumPyClient):
        def fit(self, parameters, config):
            return list(descend(rate=config["rate"]).values()), 50, {"loss": 1}

    flower = load("ambient_vcp.flower")
    for client in (Hospital(), Hospital().to_client()):
        job = create(flower.model([[0.0]]), asked={"epsilon": 400}, config={"rate": 2})
        job.join(flower.train(client), "a", ledger=ledger)
        assert job.model()["000000"] == pytest.approx([1], abs=0.02)


def test_it_works_with_secure_aggregation(load, mesh, tmp_path, privacy, descend, background):
    sites = Consortium(load, mesh, tmp_path, rounds=2, clients=4, max_samples_per_client=1,
                       record_privacy=ASKED)
    assert sites.job.charter().terms["protocol"] == "vcp-secure-2"

    def join(name):
        ledger = privacy.Ledger.create(tmp_path / name / "ledger", epsilon=1000, delta=1e-5)
        sites.fl.Job(mesh, sites.job.id).join(
            lambda _: (descend(SAMPLES[name]), SAMPLES[name], {"loss": 1}),
            site=sites.sites[name], charter=sites.charter, ledger=ledger)
        return ledger.spent()

    spent = [site.result(SECONDS) for site in [background(join, name) for name in SAMPLES]]
    assert sites.job.model()["w"] == pytest.approx([0.5], abs=0.01)  # Each record counts equally.
    last = sites.job.round_info(2)
    assert (last["secure"]["num_samples"], last["metrics"]) == (4, {})
    assert last["record_epsilon_claimed"] == max(spent)


def test_a_long_sum_of_extreme_gradients_does_not_overflow(create, descend, ledger):
    job = create()
    job.join(lambda _: (descend(records=1000), 1), "a", ledger=ledger)
    assert job.model()["w"] == pytest.approx([10], abs=0.005)


def test_no_patient_changes_the_part_of_another(privacy):
    def parts_of(ids, **options):
        return [{ids[position] for position in part}
                for part in privacy.split(ids, [0.6, 0.3, 0.1], **options)]

    draw = random.Random(0)
    ids = [f"P{number}" for number in range(2000)]
    whole = parts_of(ids)
    assert sorted(each for part in whole for each in part) == sorted(ids)
    assert list(map(len, whole)) == pytest.approx([1200, 600, 200], abs=60)
    assert parts_of(ids, salt="second study") != whole
    for count in 0, 1, 50, 1999:
        some = draw.choices(ids, k=count)
        assert parts_of(some) == [part & set(some) for part in whole]


def test_a_split_stays_the_same_in_every_release_and_type_of_column(privacy, np):
    ids = np.arange(100, 120)
    for column in ids, ids.astype(float), ids.astype("S"), ids[:, None], [f" 0{x}" for x in ids]:
        assert privacy.split(column)[1] == [16, 17]


@pytest.mark.parametrize(("ids", "told"), [
    (range(9), "row numbers, which void"),
    ([7, None, math.nan, ""], "3 of 4 .* no id"), ([1e17], "as text"),
    ([5, 0, 3], "row numbers"), (["a", "b", "a"], "1 of 3 records repeat"),
    ([object()], "from run to run"), ([("a", 61), ("a", 62)], "Whole rows void"),
    ([{"id": "a", "age": 61}], "several columns")])
def test_a_split_warns_of_poor_ids(privacy, ids, told):
    with pytest.warns(MeshWarning, match=told):
        assert sum(map(len, privacy.split(ids))) == len(ids)


def test_a_split_warns_of_a_second_split_and_of_short_floats(privacy, np):
    ids = np.arange(20_000_000, 20_001_000, 4)
    with pytest.warns(MeshWarning, match="another salt"):
        privacy.split(ids[privacy.split(ids)[0]])
    with pytest.warns(MeshWarning, match="lost digits"):
        privacy.split(ids.astype(np.float32))


def test_a_split_refuses_bad_arguments(privacy):
    for shares in 0.2, [], [80, 20], [1.5, -0.5], [math.nan], "1":
        with pytest.raises(ValueError, match="add up to 1"):
            privacy.split(["a"], shares)
    for ids in 3000, "patient_id", {"a", "b"}, {"id": ["a"], "age": [61]}:
        with pytest.raises(TypeError, match="one id for each record"):
            privacy.split(ids)


@pytest.mark.parametrize(("class_weights", "threshold", "helps"), [
    ((1, 0.92 / 0.08), 0.5, False), ((1, 1), 0.08, True), ((0.08 / 0.92, 1), 0.5, True)])
def test_the_guides_advice_finds_a_rare_outcome(create, privacy, ledger, np, seed_noise,
                                                class_weights, threshold, helps):
    def risk(weights, x):
        return 1 / (1 + np.exp(-x @ weights["w"] - weights["b"]))

    def gradient(weights, x, label):
        error = class_weights[int(label)] * (risk(weights, x) - label)
        return {"w": error * x, "b": error}

    draw = seed_noise(0)
    features = draw.normal(size=(4000, 8))
    severity = features[:, :2] @ [2, -1] + draw.normal(0, 1.5, 4000)
    ill = severity > np.quantile(severity, 0.92)
    training, held_back = privacy.split([f"P{each}" for each in range(4000)], [0.25, 0.75])
    job = create({"w": np.zeros(8), "b": 0.0},
                 asked={"epsilon": 1, "steps": 12, "batch_size": 1000})
    job.join(lambda _: (privacy.descend(gradient, features[training], ill[training], rate=3), 1),
             "a", ledger=ledger)
    found, truth = risk(job.model(), features[held_back]) >= threshold, ill[held_back]
    sensitivity, specificity = found[truth].mean(), 1 - found[~truth].mean()
    assert min(sensitivity, specificity) > 0.7 if helps else sensitivity < 0.2

# SPDX-License-Identifier: Apache-2.0
"""A site's ledger, its accountant and its noise. None of these tests needs a coordinator."""

import math
import multiprocessing
import shutil
from contextlib import closing
from hashlib import sha256

import pytest

from ambient_vcp import MeshError


@pytest.fixture
def privacy(load):
    return load("ambient_vcp.privacy")


@pytest.fixture
def accounting(load):
    return load("ambient_vcp.fl.records.accounting")


@pytest.fixture
def mechanism(load):
    return load("ambient_vcp.fl.records.mechanism")


@pytest.fixture
def ledger(privacy, tmp_path):
    return privacy.Ledger.create(tmp_path / "ledger", epsilon=1, delta=1e-5)


@pytest.fixture
def third(accounting):
    """A cost of which the ledger covers three."""
    return accounting.Cost(accounting.Budget(1, 1e-5).noise_for(1, 3))


def test_the_accountant_gives_the_values_of_tensorflow_privacy(accounting):
    for cost, delta, expected in [((1.3, 150 / 60_000, 6000), 1e-5, 0.7242234026),
                                  ((1.0, 100 / 100_000, 30_000), 1e-7, 1.4154988495)]:
        found = accounting.epsilon_of([accounting.Cost(*cost)], delta)
        assert found == pytest.approx(expected, abs=1e-8)


@pytest.mark.parametrize("epsilon, rate, steps", [(1, 1, 16), (1, 0.1, 100), (4, 0.25, 40)])
def test_a_numerical_accountant_confirms_the_claim(load, accounting, epsilon, rate, steps):
    other = load("prv_accountant")
    noise = accounting.Budget(epsilon, 1e-5).noise_for(rate, steps)
    step = other.PoissonSubsampledGaussianMechanism(rate, noise)
    _, _, upper = other.PRVAccountant([step], 0.02, 1e-8, [steps]).compute_epsilon(1e-5, [steps])
    claimed = accounting.epsilon_of([accounting.Cost(noise, rate, steps)], 1e-5)
    assert 0.8 * epsilon < upper <= claimed <= epsilon


def test_the_limit_is_kept_at_one_order_whatever_is_asked(accounting):
    budget, cost = accounting.Budget(1, 1e-5), accounting.Cost(1.1, 0.001, 100)
    assert accounting.epsilon_of([cost], 1e-5) < 1
    assert not budget.covers([cost])


def test_charges_add_up_over_jobs_and_restarts(privacy, ledger, third):
    for job in "abc":
        assert privacy.Ledger(ledger.folder).release(job, b"", third, job.encode) == job.encode()
    with pytest.raises(privacy.BudgetExceeded, match="this site's budget of epsilon 1 "):
        ledger.release("d", b"", third, lambda: pytest.fail("the records were read"))
    assert ledger.spent("d") == 0 < ledger.spent("a") < 0.999 < ledger.spent() <= 1


def test_a_repeated_question_gets_the_same_answer_or_is_charged_again(privacy, ledger, third):
    ledger.release("a", b"1", third, lambda: b"first")
    once = ledger.spent()
    assert privacy.Ledger(ledger.folder).release("a", b"1", third, lambda: b"second") == b"first"
    assert ledger.spent() == once
    ledger.release("a", b"2", third, lambda: b"")
    assert ledger.release("a", b"1", third, lambda: b"third") == b"third"
    assert ledger.spent() > 0.999


def test_a_job_is_also_held_to_its_own_budget(privacy, accounting, ledger, third):
    with pytest.raises(privacy.BudgetExceeded, match="the job's budget"):
        ledger.release("a", b"", third, bytes, accounting.Budget(0.1, 1e-5))
    assert ledger.spent() == 0


@pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")
def test_processes_that_race_spend_the_budget_once(privacy, ledger, third):
    context = multiprocessing.get_context("fork")
    all_admitted = context.Barrier(5)

    def compute():
        all_admitted.wait(60)
        return b""

    def spend(job):
        try:
            ledger.release(job, b"", third, compute)
        except privacy.BudgetExceeded:
            raise SystemExit(7) from None

    processes = [context.Process(target=spend, args=[job], daemon=True) for job in "abcde"]
    for process in processes:
        process.start()
    for process in processes:
        process.join(120)
    assert sorted(process.exitcode for process in processes) == [0, 0, 0, 7, 7]


@pytest.mark.parametrize("damage", [
    lambda file: file.write_bytes(b""),
    lambda file: file.write_bytes(file.read_bytes()[:5000]),
    lambda file: file.write_bytes(file.read_bytes().replace(b"[1.0, 1e-05]", b"[9.0, 1e-05]")),
    lambda file: file.write_bytes(b"x" * 8192),
    lambda file: file.unlink(),
    lambda file: shutil.rmtree(file.parent),
], ids=["emptied", "cut", "changed", "overwritten", "deleted", "unmounted"])
def test_a_damaged_ledger_releases_nothing(privacy, ledger, third, damage):
    ledger.release("a", b"", third, bytes)
    damage(ledger.folder / "ledger.db")
    with pytest.raises(MeshError, match="ledger"):
        ledger.release("b", b"", third, lambda: pytest.fail("the records were read"))
    with pytest.raises(MeshError, match="ledger"):
        privacy.Ledger(ledger.folder)


def test_a_ledger_is_never_made_twice_or_without_a_budget(privacy, ledger, tmp_path):
    with pytest.raises(MeshError, match="exists"):
        privacy.Ledger.create(ledger.folder, epsilon=8, delta=1e-5)
    for epsilon, delta in [(math.inf, 1e-5), (math.nan, 1e-5), (0, 1e-5), (1, 0), (1, 1)]:
        with pytest.raises(ValueError, match="must be from"):
            privacy.Ledger.create(tmp_path / "other", epsilon=epsilon, delta=delta)


def test_no_record_moves_a_sum_by_more_than_the_clip(mechanism, np, monkeypatch):
    monkeypatch.setattr(mechanism, "discrete_gaussian", lambda _, count: np.zeros(count, int))
    for vector, norm in [([3e30, 4e30], 2), ([0.3, 0.4], 0.5), ([0, 0], 0), ([1e-320, 0], 0)]:
        assert norm - 1e-5 < np.linalg.norm(mechanism.noisy_sum([vector], 2, 2, 1)[0]) <= norm
    total, used = mechanism.noisy_sum([[math.nan, 1], [math.inf, 1], [1e200, 1e200]], 2, 2, 1)
    assert (total.tolist(), used) == ([0, 0], 0)


def test_noise_and_samples_have_their_size_and_ignore_seeds(mechanism, np):
    def draw():
        np.random.seed(0)
        return mechanism.noisy_sum([], 20_000, 0.5, 100)[0], mechanism.poisson_sample(20_000, 0.1)

    (noise, sample), (other_noise, other_sample) = draw(), draw()
    assert (noise.mean(), noise.std()) == pytest.approx((0, 50), abs=2.2)
    assert len(sample) == pytest.approx(2000, abs=260)
    assert sample != other_sample and not np.array_equal(noise, other_noise)
    assert mechanism.poisson_sample(3, 1) == [0, 1, 2]


def test_an_unnamed_answer_is_resent_to_the_first_client_only(load, accounting, ledger, third):
    def answer(client, own):
        payer = load("ambient_vcp.fl.records.ledger").Payer(
            ledger, "job", client, accounting.Budget(0.7, 1e-5))
        return payer.release(b"question", third, lambda: own)

    ledger.release("job", b"question", third, lambda: b"old")  # as release 0.4.0 did
    assert [answer("a", b"1"), answer("b", b"2"), answer("b", b"3"), answer("a", b"4")] == [
        b"old", b"2", b"2", b"old"]
    assert ledger.spent("job") == pytest.approx(accounting.epsilon_of([third] * 2, 1e-5))


def test_a_ledger_lists_its_charges_and_those_of_earlier_releases(load, accounting, ledger):
    def store(name, **entries):
        with closing(ledgers.Journal(ledger.folder / name)) as journal:
            journal.replace(**entries)

    ledgers, cost = load("ambient_vcp.fl.records.ledger"), accounting.Cost(50, 0.5, 3)
    assert ledger.charges() == []
    # Release 0.4.0 wrote only the account, and 0.5.0 also the names of a job's clients.
    account = (b'{"version": 1, "budget": [1.0, 1e-05], "charges": [["four", 50.0, 0.5, 3], '
               b'["five", 50.0, 1.0, 1], ["five/b", 50.0, 1.0, 1]]}')
    store("ledger.db", account=account, checksum=sha256(account).digest())
    store(f"{sha256(b'five').hexdigest()}.clients.db", names=b'["a", "b"]')
    _, payer = (ledgers.Payer(ledger, "new", name, accounting.Budget(1, 1e-5)) for name in "ab")
    for question in b"1", b"2", b"2":
        payer.release(question, cost, bytes)

    oldest, *_, newest = charges = ledger.charges()
    assert [(each.job, each.client, each.steps, each.purpose) for each in charges] == [
        ("four", None, 3, None), ("five", "a", 1, None), ("five", "b", 1, None),
        ("new", "b", 6, "training")]
    assert (oldest.epsilon, oldest.joined) == (accounting.epsilon_of([cost], 1e-5), None)
    assert newest.epsilon == ledger.spent("new") and newest.joined.tzname() == "UTC"


@pytest.mark.parametrize("rate, delta, clients", [(1, 1e-5, 1), (0.1, 1e-7, 2)])
def test_the_largest_epsilon_fits_and_the_next_does_not(accounting, third, rate, delta, clients):
    def fits(epsilon):
        noise = accounting.Budget(epsilon, delta).noise_for(rate, 20)
        return budget.covers([third, accounting.Cost(noise, rate, 20 * clients)])

    budget = accounting.Budget(1, 1e-5)
    largest = budget.largest_epsilon([third], delta, rate, 20, clients)
    assert fits(largest) and not fits(largest + 0.01)
    assert budget.largest_epsilon([third] * 3, delta, rate, 20, clients) is None


@pytest.mark.parametrize("writes", range(3))
def test_a_crash_neither_loses_a_paid_answer_nor_frees_one(load, ledger, third, writes):
    journal = load("ambient_vcp.fl.records.ledger").Journal
    replace, allowed = journal.replace, [None] * writes
    ledger.release("a", b"earlier", third, bytes)
    with pytest.MonkeyPatch.context() as patch, pytest.raises(IndexError):
        patch.setattr(journal, "replace", lambda self, **new: allowed.pop() or replace(self, **new))
        ledger.release("a", b"", third, lambda: b"first")
    expected = b"first" if ledger.charges()[0].steps == 2 else b"second"
    assert ledger.release("a", b"", third, lambda: b"second") == expected
    assert ledger.charges()[0].steps == 2

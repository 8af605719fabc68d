# SPDX-License-Identifier: Apache-2.0
"""A mock coordinator lies in each known way, and honest sites stop before they reveal anything."""

import copy
import math
from contextlib import closing
from dataclasses import replace

import pytest

from ambient_vcp import MeshError, MeshWarning

PRIVACY = {"mechanism": "gaussian", "clip": 1, "noise_multiplier": 1, "epsilon": 8, "delta": 1e-5}


@pytest.fixture
def model(fl, np):
    return lambda value: fl.tensors.save({"w": np.full(4096, value)}, {"w": "F32"}, {})


@pytest.fixture
def make_mock(load, model, tmp_path):
    def make(**terms):
        return load("harness.fakes.secure").MockCoordinator(
            tmp_path, model(0), lambda name, weights: (weights, 1), **terms)
    return make


@pytest.fixture
def mock(make_mock):
    return make_mock()


@pytest.fixture
def secure(load):
    return load("ambient_vcp.secure")


@pytest.fixture
def refuses(secure):
    """Asserts that a site stops with this complaint, and sends nothing."""
    def check(complaint, coordinator, *question, **options):
        before = copy.deepcopy(coordinator.heard)
        with pytest.raises(secure.ProtocolError, match=complaint):
            coordinator.ask(*question, **options)
        assert coordinator.heard == before
    return check


def test_uploads_and_their_sum_look_random_until_shares_are_released(mock, np):
    mock.run("keys", "shares", "upload")
    uploads = [np.fromfile(path, "<u4") for path in mock.uploads.values()]
    for words in [*uploads, sum(uploads)]:
        assert np.unpackbits(words.view("u1")).mean() == pytest.approx(0.5, abs=0.02)


def test_different_models_are_noticed_before_any_share_is_sent(mock, model, refuses):
    mock.round = 2
    mock.run("keys", names="bcdefghij")
    mock.use_model(model(1))
    mock.ask("a", "keys")
    refuses("signature of 'b'", mock, "a", "shares")
    mock.use_model(model(0))
    refuses("signature of 'a'", mock, "b", "shares")
    refuses("model of round 2 has changed", mock, "a", "shares")


def test_a_site_that_trains_is_not_summed_with_sites_that_only_evaluate(mock, refuses):
    mock.ask("a", "keys")
    mock.evaluation_only = True
    mock.run("keys", names="bcdefghij")
    mock.evaluation_only = False
    refuses("signature of 'b'", mock, "a", "shares")


def test_an_opened_round_is_not_summed_again_for_an_evaluation(mock, refuses):
    mock.run("keys", "shares", "upload", "confirm")
    mock.ask("a", "reveal")
    mock.attempt, mock.evaluation_only = 2, True
    refuses("will not repeat it", mock, "a", "keys")


def test_a_model_must_have_the_hash_that_was_signed(mock, model, refuses):
    mock.run("keys", "shares")
    mock.model = model(1)
    refuses("not the one that the sites have signed", mock, "a", "upload")


def test_the_first_model_is_that_of_the_charter(mock, model, refuses):
    mock.use_model(model(1))
    refuses("first model", mock, "a", "keys")


def test_substituted_keys_are_refused(mock, refuses):
    mock.run("keys")
    mock.heard["keys"]["b"] = replace(mock.heard["keys"]["b"], body=bytes(range(96)))
    refuses("signature of 'b'", mock, "a", "shares")


def test_keys_of_an_earlier_attempt_are_refused(mock, refuses):
    old = mock.ask("b", "keys")
    mock.attempt = 2
    mock.run("keys")
    assert mock.heard["keys"]["b"].body != old.body
    mock.heard["keys"]["b"] = old
    refuses("signature of 'b'", mock, "a", "shares")


def test_the_coordinators_own_clients_are_refused(mock, secure, refuses, tmp_path):
    mock.run("keys")
    mock.heard["keys"]["z"] = replace(mock.heard["keys"]["b"], client="z")
    refuses("'z' is not in the charter", mock, "a", "shares")
    own = secure.Site(tmp_path / "own")
    mock.charter = mock.charter.replace(mock.sites["b"].public_key, own.public_key)
    refuses("confirmed fingerprint", mock, "a", "shares", only="abcdefg")


def test_no_step_goes_on_below_the_threshold_even_with_duplicates(mock, refuses):
    mock.run("keys")
    for step in ("shares", "upload", "confirm", "reveal"):
        twice = mock.honest_messages("a", step) * 2
        refuses("only 6 clients", mock, "a", step, twice, only="abcdef")
        mock.run(step)


def test_shares_cannot_be_redirected(mock, refuses):
    mock.run("keys", "shares")
    refuses("not authentic", mock, "a", "upload", mock.honest_messages("b", "upload"))


def test_a_site_cannot_be_dropped_for_some_and_alive_for_others(mock, refuses):
    mock.run("keys", "shares", "upload")
    refuses("said to have dropped out", mock, "a", "confirm", only="bcdefghij")
    alive = [mock.ask(name, "confirm") for name in "abcde"]
    dropped = [mock.ask(name, "confirm", only="bcdefghij") for name in "fghij"]
    for name in mock.sites:
        refuses("different list of survivors", mock, name, "reveal")
        refuses("only 5 clients", mock, name, "reveal", alive if name < "f" else dropped)


def test_a_site_cannot_be_paired_only_with_colluders_and_drop_outs(mock, refuses):
    mock.run("keys", "shares")
    mock.ask("a", "upload", only="abcdefg")  # b, c and d collude; e, f and g are called dropped.
    mock.run("upload", names="bcdhij")
    refuses("'a' was given other peers", mock, "h", "confirm")


def test_asking_again_gets_neither_another_signature_nor_the_other_share(mock):
    mock.run("keys", "shares", "upload", "confirm")
    for step in ("confirm", "reveal"):
        assert mock.ask("b", step) == mock.ask("b", step, only="bcdefghij")


def test_masks_never_hide_a_second_update(mock):
    mock.run("keys", "shares")
    first = mock.ask("a", "upload")
    mock.train = lambda name, weights: ({"w": weights["w"] + 1}, 1)
    assert mock.ask("a", "upload", only="abcdefg") == first
    mock.uploads["a"].unlink()
    with pytest.warns(MeshWarning, match="missing or damaged"):
        assert mock.ask("a", "upload") is None


def test_only_a_site_that_has_released_nothing_repeats_a_round(mock, refuses):
    mock.run("keys", "shares", "upload", "confirm")
    mock.ask("a", "reveal")
    mock.attempt = 2
    refuses("will not repeat it", mock, "a", "keys")
    assert mock.ask("b", "keys")
    mock.attempt = 1
    refuses("gone back", mock, "b", "reveal")


def test_a_round_cannot_be_reopened_from_a_later_one(mock, refuses):
    mock.round = 2
    mock.ask("a", "keys")
    mock.round, mock.attempt = 1, 9
    refuses("gone back", mock, "a", "keys")


def test_each_site_enforces_the_budget_and_the_rounds(make_mock, refuses):
    mock = make_mock(privacy=PRIVACY)
    mock.round = 2
    assert mock.ask("a", "keys")
    mock.round = 3
    refuses("past the budget of 8", mock, "a", "keys")
    mock.round = 6
    refuses("has 5 rounds", mock, "a", "keys")


def test_an_unsafe_charter_is_refused_even_if_it_was_confirmed(make_mock, refuses):
    refuses("does not protect", make_mock(secure={"threshold": 6}), "a", "keys")


@pytest.mark.parametrize("number", [0, -1, 1.5, "1", True, None, 2**63])
def test_a_malformed_round_is_refused(mock, refuses, number):
    mock.round = number
    refuses("malformed", mock, "a", "keys")


def test_a_site_runs_one_client_of_a_job_at_a_time(mock, secure):
    mock.ask("a", "keys")
    path = mock.sites["a"].folder / f"{mock.fingerprint.removeprefix('sha256:')}.db"
    assert path.stat().st_mode & 0o077 == 0
    with closing(secure.site.Journal(path)), pytest.raises(MeshError, match="another client"):
        mock.ask("a", "keys")


@pytest.mark.parametrize("update, samples, complaint", [
    ({"w": [math.nan] * 4096}, 1, "'w' has a NaN"), ({"w": [0.0]}, 1, "has the shape"),
    ({}, 1, "'w' is missing"), ({"v": [0.0]}, 1, "not in the model"),
    ({"w": [0.0] * 4096}, 1001, "max_samples_per_client")])
def test_a_site_checks_what_the_coordinator_cannot_see(mock, update, samples, complaint):
    mock.run("keys", "shares")
    mock.train = lambda name, weights: (update, samples)
    with pytest.raises(ValueError, match=complaint):
        mock.ask("a", "upload")


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_a_site_warns_only_if_rounding_spoils_its_update(mock):
    mock.run("keys", "shares")
    changes = {"a": [0.0] * 4096, "b": [0.01] + [0.0] * 4095, "c": [1e-5] * 4096}
    mock.train = lambda name, weights: ({"w": changes[name]}, 1)
    mock.run("upload", names="ab")
    with pytest.warns(MeshWarning, match="by 100%.*max_samples_per_client"):
        mock.ask("c", "upload")


@pytest.mark.parametrize("sigma", [1, 3, 16])
def test_noise_has_the_probabilities_of_the_discrete_gaussian(secure, np, sigma):
    drawn = secure.noise.discrete_gaussian(sigma, 200_000)
    values = np.arange(-10 * sigma, 10 * sigma + 1)
    expected = np.exp(-values**2 / (2 * sigma**2))
    expected *= drawn.size / expected.sum()
    counts = np.bincount(drawn - values[0], minlength=values.size)
    assert (abs(counts - expected) < 7 * np.sqrt(expected) + 7).all()


def test_the_widest_noise_does_not_overflow(secure):
    sigma = 2**30 - 1
    drawn = secure.noise.discrete_gaussian(sigma, 200_000) / sigma
    assert [drawn.mean(), drawn.std(), (drawn**4).mean() / 9] == pytest.approx(
        [0, 1, 1 / 3], abs=0.02)


def test_the_exported_classes_are_found_in_their_old_modules(load, secure):
    for module, name in (("charter", "Charter"), ("messages", "ProtocolError"), ("site", "Site")):
        assert getattr(load(f"ambient_vcp.secure.{module}"), name) is getattr(secure, name)

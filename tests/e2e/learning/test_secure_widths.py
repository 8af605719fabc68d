# SPDX-License-Identifier: Apache-2.0
"""Masked values of more than 32 bits, and the protocol vcp-secure-2 that allows them."""

import json

import pytest

from ambient_vcp import ApiError, MeshWarning
from harness.consortium import SAMPLES, Consortium, Gone
from harness.expect import ok


@pytest.fixture
def create(load, mesh, tmp_path):
    return lambda *model, **terms: Consortium(load, mesh, tmp_path, *model, **terms)


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
@pytest.mark.parametrize(("bits", "small", "large"), [(64, 1e-7, 1e6), (128, 1e-16, 1e15)])
def test_tensors_of_very_different_scales_keep_their_precision(create, np, bits, small, large):
    signs = np.resize([1.0, -1.0, 0.0], 40_000)

    def train(name, weights):
        share = SAMPLES[name] / 30
        return {"w": signs * small * share, "var": [large * share, -large * share]}, SAMPLES[name]

    def send(name, step, deliver):  # The masks that the others share with it must be removed.
        if name == "d" and step == "upload":
            raise Gone
        return deliver()

    sites = create({"w": 0 * signs, "var": [0.0, 0.0]}, secure={"bits": bits},
                   **({"round_timeout_sec": 2} if bits == 128 else {}))
    model = sites.run(train=train, **({"send": send} if bits == 128 else {}))
    mean = 7 / 9 if bits == 128 else 1
    np.testing.assert_allclose(model["w"], signs * small * mean, rtol=1e-4)
    np.testing.assert_allclose(model["var"], [large * mean, -large * mean], rtol=1e-12)
    assert sites.job.charter().terms["protocol"] == "vcp-secure-2"


def test_an_audit_recomputes_a_wide_round(create, server, vcp):
    sites = create(secure={"bits": 128}, keep_updates=True)
    assert sites.run()["w"] == pytest.approx(3, rel=1e-14)
    receipt = ok(server.admin.get(f"fl/jobs/{sites.job.id}/rounds/1/receipt"))["receipt"]
    assert json.loads(receipt["rule"])["bits"] == 128
    audit = vcp("fl", "audit", sites.job.id)
    assert audit.returncode == 0 and b"recomputed to the bit" in audit.stdout, audit


def test_a_tensor_that_is_rounded_away_beside_a_large_one_is_named(create):
    sites = create({"w": [0.05] * 9, "var": [1.0], "idle": [1.0]}, secure={"range": 400_000})
    with pytest.warns(MeshWarning, match="update of 'w' by 100%; the job needs more secure.bits"):
        sites.run(train=lambda name, weights: (
            weights | {"w": weights["w"] + 1e-4, "var": [320_000.0]}, SAMPLES[name]))


def test_only_jobs_with_a_new_option_leave_the_first_protocol(create):
    terms = create(secure={"bits": 32}).job.charter().terms
    assert terms["protocol"] == "vcp-secure-1"
    assert list(terms["secure"]) == ["clients", "threshold", "colluding", "range", "metrics",
                                     "grace_sec"]
    with pytest.raises(ApiError, match="32, 64 or 128"):
        create(secure={"bits": 48})
    with pytest.raises(ApiError, match="must be 32 with privacy"):
        create(secure={"bits": 64},
               privacy={"mechanism": "gaussian", "clip": 1, "epsilon": 8, "delta": 1e-5})


def test_a_site_of_the_second_protocol_refuses_what_it_does_not_know(create, load):
    secure = load("ambient_vcp.secure")
    terms = create(secure={"bits": 64}, config={"any": {"name": 1}}, tensors={"trained": ["w"]},
                   config_schedule=[{"from_round": 2, "config": {"other": 1}}]).job.charter().terms
    for change, complaint in [
        ({"later": 1}, "'later' is unknown"),
        ({"secure": terms["secure"] | {"later": 1}}, "'secure.later' is unknown"),
        ({"config_schedule": [{"from_round": 2, "later": 1}]}, "'config_schedule.later'"),
        ({"secure": terms["secure"] | {"bits": 48}}, "values of 48 bits"),
        ({"protocol": "vcp-secure-1"}, "cannot have 'secure.bits'"),
        ({"protocol": "vcp-secure-3"}, "upgrade this package"),
    ]:
        with pytest.raises(secure.ProtocolError, match=complaint):
            secure.Charter(json.dumps(terms | change))
    del terms["secure"]["bits"]
    assert secure.Charter(json.dumps(terms | {"protocol": "vcp-secure-1", "later": 1})).bits == 32

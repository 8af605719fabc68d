# SPDX-License-Identifier: Apache-2.0
"""Keys and proofs of ZoKrates, whose proofs contain their public signals."""

import json
from collections.abc import Callable
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest

from harness import zk
from harness.expect import ok, problem

Vcp = Callable[..., CompletedProcess[bytes]]

SAMPLES = zk.samples("zokrates")
KEY, PROOF = SAMPLES["g16"]["key"], SAMPLES["g16"]["proof"]
SIGNALS = [str(int(word, 16)) for word in PROOF["inputs"]]


def as_before_0_8(file: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in file.items() if name not in ("scheme", "curve")}


def test_proofs_are_verified_after_a_restart(start_daemon: Any) -> None:
    daemon = start_daemon()
    circuit = zk.register(daemon.admin, KEY)
    assert zk.register(daemon.admin, {"format": "zokrates", "key": as_before_0_8(KEY)}) == circuit
    daemon.restart()
    assert ok(daemon.admin.get(f"circuits/{circuit}"))["format"] == "zokrates"
    aliased = [f"0x{int(signal) + zk.R:064x}" for signal in SIGNALS]
    right = [{"proof": PROOF}, {"proof": as_before_0_8(PROOF)}]
    right += [{"proof": PROOF, "public_signals": each} for each in (SIGNALS, PROOF["inputs"])]
    wrong = [{"proof": PROOF, "public_signals": each} for each in (SIGNALS[::-1], [], None)]
    wrong += [{"proof": PROOF | {"inputs": each}} for each in (PROOF["inputs"][::-1], aliased, [])]
    body = {"circuit_id": circuit, "proofs": right + wrong}
    results = ok(daemon.admin.post("proofs/verify/batch", json=body))["results"]
    assert [each["valid"] for each in results] == [True] * 4 + [False] * 6
    assert [each.get("signals_from_prover") for each in results] == [True] * 2 + [None] * 8
    for claim, marked in (right[0], True), (right[2], None), (wrong[3], None):
        verdict = ok(daemon.admin.post("proofs/verify", json={"circuit_id": circuit} | claim))
        assert verdict.get("signals_from_prover") is marked


def test_early_files_have_c1_first(client: Any) -> None:
    def swapped(file: dict[str, Any], *names: str) -> dict[str, Any]:
        return file | {name: [pair[::-1] for pair in file[name]] for name in names}

    key = swapped(KEY, "beta", "gamma", "delta")
    circuit = zk.register(client, as_before_0_8(key))
    assert circuit == zk.register(client, KEY)
    for refused in key, as_before_0_8(swapped(KEY, "beta")):
        problem(client.post("circuits", json=refused), 422)
    proof = PROOF | {"proof": swapped(PROOF["proof"], "b")}
    early = as_before_0_8(proof) | {"raw": "00"}
    claims = [{"proof": early}, {"proof": early, "public_signals": SIGNALS[::-1]}, {"proof": proof}]
    batch = ok(client.post("proofs/verify/batch", json={"circuit_id": circuit, "proofs": claims}))
    assert [each["valid"] for each in batch["results"]] == [True, False, False]


@pytest.mark.parametrize("name", ["gm17", "bls12_381"])
def test_other_schemes_and_curves_are_named(client: Any, name: str) -> None:
    claim = {"circuit_id": zk.register(client, KEY), "proof": SAMPLES[name]["proof"]}
    for path, body in (("circuits", SAMPLES[name]["key"]), ("proofs/verify", claim)):
        assert f'"{name}" is not supported' in problem(client.post(path, json=body), 422)["detail"]


def test_vcp_checks_the_signals_that_it_is_given(vcp: Vcp, tmp_path: Path) -> None:
    files = {"key": KEY, "proof": PROOF, "right": SIGNALS, "wrong": SIGNALS[::-1]}
    files |= {"batch": [{"proof": PROOF}], "misspelt": [{"proof": PROOF, "signals": ["1", "2"]}]}
    files["checked"] = [{"proof": PROOF, "public_signals": SIGNALS}]
    files["mixed"] = [{"proof": PROOF}, {"proof": PROOF, "public_signals": SIGNALS}]
    for name, content in files.items():
        (tmp_path / name).write_text(json.dumps(content))

    def verify(*arguments: str) -> CompletedProcess[bytes]:
        return vcp("proofs", "verify", "key", *arguments, cwd=tmp_path)

    alone = verify("proof")
    assert alone.stdout == b"valid\n" and b"inputs in its own file" in alone.stderr
    assert [verify("proof", name).returncode for name in ("right", "wrong", "")] == [0, 1, 2]
    assert [verify("--batch", name).returncode for name in ("batch", "misspelt")] == [0, 2]
    assert verify("--batch", "checked").stderr == b""
    mixed = verify("--batch", "mixed", "--json")
    assert b"the prover chose the inputs of 1 of 2 proofs" in mixed.stderr
    assert [b"signals_from_prover" in line for line in mixed.stdout.splitlines()] == [True, False]

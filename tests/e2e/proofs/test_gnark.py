# SPDX-License-Identifier: Apache-2.0
"""gnark's commitments and witnesses, and the keys that are refused by name."""

import base64
import hashlib
import json
from collections.abc import Callable
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest

from harness import zk
from harness.expect import b64, ok, problem

Vcp = Callable[..., CompletedProcess[bytes]]
Json = dict[str, Any]

SAMPLES = zk.samples("gnark")
SIGNALS = SAMPLES["layered"]["public_signals"]
FILES = {name: base64.b64decode(it) for name, it in SAMPLES["layered"].items() if it != SIGNALS}
PROOFS = {"default": "proof", "keccak256": "proof_keccak256", "sha256": "proof_sha256"}
# A compressed key ends with a count and three pairs of points in G2.
KEY, PAIRS = FILES["key"], 3 * 128


def key_body(key: bytes = KEY, **members: str) -> Json:
    return {"format": "gnark", "key": b64(key), **members}


def claim(proof: bytes, signals: list[str] = SIGNALS) -> Json:
    return {"proof": b64(proof), "public_signals": signals}


def reasons(client: Any, circuit: str, claims: list[Json]) -> list[str]:
    """Returns why each claim is invalid, or "", which must be the same alone and in a batch."""
    named = {"circuit_id": circuit}
    batch = ok(client.post("proofs/verify/batch", json=named | {"proofs": claims}))["results"]
    for one, together in zip(claims, batch, strict=True):
        alone = ok(client.post("proofs/verify", json=named | one))
        assert alone.get("reason") == together.get("reason")
        assert alone["valid"] == together["valid"] == ("reason" not in alone)
    return [each.get("reason", "") for each in batch]


@pytest.fixture
def run(vcp: Vcp, tmp_path: Path) -> Vcp:
    for name, content in FILES.items():
        (tmp_path / name).write_bytes(content)
    return lambda line: vcp(*line.split(), cwd=tmp_path)


def test_the_key_chooses_the_hash_also_after_a_restart(start_daemon: Any) -> None:
    daemon = start_daemon()
    ids = {name: zk.register(daemon.admin, key_body(hash_to_field=name)) for name in PROOFS}
    assert len(set(ids.values())) == 3
    assert zk.register(daemon.admin, key_body(FILES["key_raw"])) == ids["default"]
    daemon.restart()
    for chosen, circuit in ids.items():
        shown = ok(daemon.admin.get(f"circuits/{circuit}"))
        assert (shown["hash_to_field"], shown["n_public"]) == (chosen, len(SIGNALS))
        found = reasons(daemon.admin, circuit, [claim(FILES[name]) for name in PROOFS.values()])
        for used, reason in zip(PROOFS, found, strict=True):
            assert not reason if used == chosen else f'made with the hash "{used}"' in reason


def test_a_proof_cannot_choose_the_hash(client: Any) -> None:
    body = {"circuit_id": zk.register(client, key_body()), "hash_to_field": "sha256"}
    refused = client.post("proofs/verify", json=body | claim(FILES["proof_sha256"]))
    assert "hash_to_field" in problem(refused, 422)["detail"]
    misspelt = client.post("circuits", json=key_body(hash_to_field="keccak"))
    assert "keccak256" in problem(misspelt, 422)["detail"]


@pytest.mark.parametrize("name", ["cubic", "layered"])
def test_the_id_is_as_the_manual_says(client: Any, name: str) -> None:
    raw = base64.b64decode(SAMPLES[name]["key_raw"])
    end = 580 + 64 * int.from_bytes(raw[576:580], "big")
    head = b"vcp-circuit-1\1" if name == "cubic" else b"vcp-circuit-2\2" + raw[end:]
    digest = hashlib.sha256(head + raw[:64] + raw[128:384] + raw[448:576] + raw[580:end])
    assert zk.register(client, key_body(raw, hash_to_field="sha256"))[7:] == digest.hexdigest()


def test_every_part_of_a_proof_and_every_signal_counts(client: Any) -> None:
    proof, other, raw = FILES["proof"], FILES["proof_sha256"], FILES["proof_raw"]
    parts = [(0, 32), (32, 96), (96, 128), *((at, at + 32) for at in range(132, len(proof), 32))]
    wrong = [claim(proof[:begin] + other[begin:end] + proof[end:]) for begin, end in parts]
    wrong += [claim(proof, [*SIGNALS[:i], "7", *SIGNALS[i + 1 :]]) for i in range(len(SIGNALS))]
    right = [claim(proof), claim(raw), claim(raw[:256] + raw[260:])]
    found = reasons(client, zk.register(client, key_body()), right + wrong)
    assert found == [""] * 3 + found[3:4] * 11
    assert found[3].startswith("the proof does not hold for these public signals; the cause may")
    assert "hash for commitments" in found[3]


@pytest.mark.parametrize("count", [0, 2, 4])
def test_a_proof_has_as_many_commitments_as_its_key(client: Any, count: int) -> None:
    proof, infinity = FILES["proof"], b"\x40" + bytes(31)
    points = (proof[132:-32] + infinity)[: 32 * count]
    changed = proof[:131] + bytes([count]) + points + proof[-32:]
    [reason] = reasons(client, zk.register(client, key_body()), [claim(changed)])
    assert f"commitments is {count} in the proof, but 3 in the key" in reason


def test_commitments_under_a_key_without_any_still_get_a_verdict(client: Any) -> None:
    for tool, named in (("gnark", "but 0 in the key"), ("arkworks", "in the format of gnark")):
        circuit = zk.register(client, {"format": tool, "key": zk.samples(tool)["cubic"]["key"]})
        assert named in reasons(client, circuit, [claim(FILES["proof"])])[0]


REFUSED_KEYS = {
    "before 0.11": [KEY[: -PAIRS - 4] + KEY[-128:]],
    "before 0.9": [base64.b64decode(SAMPLES["cubic"]["key"])[:-8]],
    "repeats the sigma": [KEY[:-128] + KEY[-256:-128]],
    "trivial sigma": [KEY[:-64] + KEY[-128:-64]],
    **{name: [*map(base64.b64decode, keys)] for name, keys in SAMPLES["unsupported"].items()},
}


@pytest.mark.parametrize("named", REFUSED_KEYS)
def test_a_key_is_refused_by_name(client: Any, run: Vcp, tmp_path: Path, named: str) -> None:
    for key in REFUSED_KEYS[named]:
        assert named in problem(client.post("circuits", json=key_body(key)), 422)["detail"]
        (tmp_path / "key").write_bytes(key)
        ran = run("proofs verify key proof public_witness")
        assert ran.returncode == 2 and named.encode() in ran.stderr, ran
        assert b"arkworks" not in ran.stderr


def test_the_api_reads_a_public_witness(client: Any) -> None:
    circuit, witness = zk.register(client, key_body()), FILES["public_witness"]
    aliased = witness[:-32] + (int(SIGNALS[-1]) + zk.R).to_bytes(32, "big")

    def given(content: bytes) -> Json:
        return {"proof": b64(FILES["proof"]), "public_witness": b64(content)}

    assert reasons(client, circuit, [given(witness), given(aliased), given(bytes(12))]) == [
        "",
        "/public_witness: a value is not below r",
        "/public_witness: there are 0 public signals, but the circuit has 4",
    ]
    for named, body in {
        "secret values": given(FILES["full_witness"]),
        "not a whole": given(witness[:-1]),
        "excludes": given(witness) | {"public_signals": SIGNALS},
    }.items():
        refused = client.post("proofs/verify", json=body | {"circuit_id": circuit})
        assert named in problem(refused, 422)["detail"]


def test_vcp_takes_the_hash_with_the_key(run: Vcp, client: Any, tmp_path: Path) -> None:
    assert run("proofs verify key proof public_witness").stdout == b"valid\n"
    line, option = "proofs verify key proof_keccak256 public_witness", " --hash-to-field keccak256"
    assert run(line).returncode == 1 and run(line + option).returncode == 0
    (tmp_path / "batch").write_text(json.dumps([claim(FILES[name]) for name in PROOFS.values()]))
    lines = run("proofs verify key --batch batch --json" + option).stdout.splitlines()
    assert [json.loads(each)["valid"] for each in lines] == [False, True, False]
    added = run("circuits add key" + option).stdout.decode().strip()
    assert added == zk.register(client, key_body(hash_to_field="keccak256"))
    for named, key in {
        b"another hash": key_body(hash_to_field="sha256"),
        b"only gnark": zk.snarkjs("product", "verification_key"),
    }.items():
        (tmp_path / "key").write_text(json.dumps(key))
        assert named in run(line + option).stderr


def test_a_batch_file_may_keep_a_witness_beside_its_signals(run: Vcp, tmp_path: Path) -> None:
    witness = {"public_witness": b64(FILES["public_witness"])}
    items = [claim(FILES["proof"], signals) | witness for signals in (SIGNALS, ["7"] * 4)]
    (tmp_path / "batch").write_text(json.dumps(items))
    lines = run("proofs verify key --batch batch --json").stdout.splitlines()
    assert [json.loads(each)["valid"] for each in lines] == [True, False]


@pytest.mark.parametrize("encode", [base64.encodebytes, base64.b16encode])
def test_vcp_reads_encoded_files(run: Vcp, tmp_path: Path, encode: Any) -> None:
    for name, content in FILES.items():
        (tmp_path / name).write_bytes(encode(content))
    assert run("proofs verify key proof public_witness").stdout == b"valid\n"
    assert b"secret values" in run("circuits add key --proving-key full_witness").stderr


@pytest.mark.parametrize("line", ["proofs verify key proof", "circuits add key --proving-key"])
def test_vcp_refuses_a_witness_with_secrets(run: Vcp, line: str) -> None:
    ran = run(f"{line} full_witness")
    assert ran.returncode != 0 and b"is a gnark witness with secret values" in ran.stderr, ran


def test_every_refusal_of_json_names_it(client: Any, run: Vcp, tmp_path: Path) -> None:
    point = {"X": "1", "Y": "2"}
    key, proof = {"G1": {"Alpha": point}, "G2": {}}, {"Ar": point, "Krs": point, "Bs": {}}
    witness, sound = {"Y": 35}, b64(FILES["proof"])
    encoded = [b64(json.dumps(each).encode()) for each in (key, proof, witness)]
    said = [problem(client.post("circuits", json=body), 422)["detail"]
            for body in (key, *({"format": "gnark", "key": each} for each in (key, encoded[0])))]
    circuit = zk.register(client, key_body())
    claims = [{"proof": each, "public_signals": SIGNALS} for each in (proof, encoded[1])]
    claims += [{"proof": sound, "public_witness": each} for each in (witness, encoded[2])]
    claims += [{"proof": sound, "public_signals": witness}]
    batch = ok(client.post("proofs/verify/batch", json={"circuit_id": circuit, "proofs": claims}))
    said += [each["reason"] for each in batch["results"]]
    files = {"k.json": key, "p.json": proof, "w.json": witness, "s.json": SIGNALS, "all": [proof]}
    for name, content in files.items():
        (tmp_path / name).write_text(json.dumps(content))
    for line in "k.json proof s.json", "key p.json s.json", "key proof w.json", "key --batch all":
        done = run(f"proofs verify {line}")
        assert done.returncode == 2
        said.append((done.stdout + done.stderr).decode())
    assert [each for each in said if "gnark's JSON" not in each or "WriteTo" not in each] == []

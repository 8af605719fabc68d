# SPDX-License-Identifier: Apache-2.0
"""Proofs in another format than their key, and journals that look like something else."""

import base64
import itertools
import json
from collections.abc import Callable
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest

from harness import zk
from harness.expect import ok, problem

Vcp = Callable[..., CompletedProcess[bytes]]
Json = dict[str, Any]

TOOLS = ("snarkjs", "gnark", "arkworks", "risc0", "sp1")


def key_of(tool: str) -> Json:
    if tool == "snarkjs":
        return {"format": tool, "key": zk.snarkjs("product", "verification_key")}
    if tool in ("gnark", "arkworks"):
        return {"format": tool, "key": zk.samples(tool)["cubic"]["key"]}
    name = "image_id" if tool == "risc0" else "program_vkey"
    return {"format": tool, name: zk.samples(tool)[-1][name]}


def proofs_of(tool: str) -> list[bytes]:
    if tool == "snarkjs":
        return [zk.file("product", "proof.json")]
    if tool in ("gnark", "arkworks"):
        forms = [zk.samples(tool)["cubic"][name] for name in ("proof", "proof_raw")]
        return [base64.b64decode(form) for form in forms]
    return [bytes.fromhex(zk.samples(tool)[-1]["seal" if tool == "risc0" else "proof"][2:])]


def verify(vcp: Vcp, folder: Path, tool: str, proof: bytes, public: bytes) -> tuple[int, str]:
    files = {"key": json.dumps(key_of(tool)).encode(), "proof": proof, "public": public}
    for name, content in files.items():
        (folder / name).write_bytes(content)
    ran = vcp("proofs", "verify", *files, cwd=folder)
    return ran.returncode, ran.stderr.decode()


@pytest.mark.parametrize(("keys", "proofs"), list(itertools.permutations(TOOLS, 2)))
def test_a_proof_of_another_tool_is_unreadable(
    vcp: Vcp, client: Any, tmp_path: Path, keys: str, proofs: str
) -> None:
    named = f"in the format of {proofs}, but the key is for {keys}"
    circuit = {"circuit_id": zk.register(client, key_of(keys))}
    statements: dict[str, Json] = {"risc0": {"journal": ""}, "sp1": {"public_values": ""}}
    for proof in proofs_of(proofs):
        code, said = verify(vcp, tmp_path, keys, proof, b'["1"]')
        assert code == 2 and named in said
        one = {"proof": f"0x{proof.hex()}", **statements.get(keys, {"public_signals": ["1"]})}
        detail = problem(client.post("proofs/verify", json=circuit | one), 422)["detail"]
        assert ("must be an object" if keys == "snarkjs" else named) in detail
        batch = ok(client.post("proofs/verify/batch", json=circuit | {"proofs": [one]}))
        assert batch["results"][0]["unreadable"] and not batch["results"][0]["valid"]


@pytest.mark.parametrize("tool", TOOLS)
def test_a_part_of_a_proof_is_unreadable(vcp: Vcp, tmp_path: Path, tool: str) -> None:
    for size in (0, 100):
        assert verify(vcp, tmp_path, tool, proofs_of(tool)[0][:size], b'["1"]')[0] == 2


def test_a_proof_on_another_curve_is_unreadable(vcp: Vcp, tmp_path: Path) -> None:
    proof = proofs_of("snarkjs")[0].replace(b"bn128", b"bls12381")
    code, said = verify(vcp, tmp_path, "snarkjs", proof, zk.file("product", "public.json"))
    assert code == 2 and "/curve" in said


def test_other_proofs_of_snarkjs_keep_their_exit_codes(vcp: Vcp, tmp_path: Path) -> None:
    folder = zk.DATA / "snarkjs/product"
    wide = zk.snarkjs("product", "proof") | {"pi_a": [str(2**380), "2", "1"], "curve": "bls12381"}
    for proof, code, name in ((wide, 1, b"bls12381"), ({"protocol": "plonk"}, 2, b"plonk")):
        (tmp_path / "proof").write_text(json.dumps(proof))
        files = "verification_key.json", tmp_path / "proof", "public.json"
        ran = vcp("proofs", "verify", *files, cwd=folder)
        assert ran.returncode == code and b'"%s" is not supported' % name in ran.stdout + ran.stderr


def test_a_batch_for_another_tool_is_unreadable(vcp: Vcp, tmp_path: Path) -> None:
    (tmp_path / "key").write_text(json.dumps(key_of("gnark")))
    (tmp_path / "batch").write_text(json.dumps([zk.product_proof()]))
    ran = vcp("proofs", "verify", "key", "--batch", "batch", cwd=tmp_path)
    assert ran.returncode == 2 and b"proof 0 is unreadable" in ran.stdout, ran


def test_a_journal_in_hexadecimal_is_named(vcp: Vcp, client: Any, tmp_path: Path) -> None:
    sample = zk.samples("risc0")[-1]
    journal = sample["journal"].encode() + b"\n"
    code, said = verify(vcp, tmp_path, "risc0", proofs_of("risc0")[0], journal)
    assert code == 2 and "xxd -r -p" in said and "salt" not in said
    body = {"proof": sample["seal"], "journal": base64.b64encode(journal).decode()}
    body["circuit_id"] = zk.register(client, key_of("risc0"))
    refusal = problem(client.post("proofs/verify", json=body), 422)
    assert "base64 of hexadecimal" in refusal["detail"]


@pytest.mark.parametrize("journal", [b'{"salt": 1}', b"zkey", b"%d" % 7**80])
def test_a_journal_is_not_taken_for_another_file(vcp: Vcp, tmp_path: Path, journal: bytes) -> None:
    code, said = verify(vcp, tmp_path, "risc0", b"short", journal)
    assert code == 2 and "the proof has 5 bytes" in said


@pytest.mark.parametrize(
    ("tool", "size", "named"),
    [("sp1", 868, "PLONK"), ("sp1", 964, "PLONK"), ("gnark", 768, "PLONK"),
     ("gnark", 292, "BLS12"), ("arkworks", 192, "BLS12")],
)
def test_an_unsupported_proof_keeps_its_verdict_and_is_named(
    vcp: Vcp, client: Any, tmp_path: Path, tool: str, size: int, named: str
) -> None:
    proof = (b"\xa5" * 192 + b"\0\0\0\1").ljust(size, b"\xa5")[:size]  # One commitment on BLS12.
    body: Json = {"circuit_id": zk.register(client, key_of(tool)), "proof": f"0x{proof.hex()}"}
    body |= {"public_values": ""} if tool == "sp1" else {"public_signals": ["1"]}
    verdict = ok(client.post("proofs/verify", json=body))
    assert not verdict["valid"] and named in verdict["reason"]
    assert named in verify(vcp, tmp_path, tool, proof, b'["1"]')[1]


@pytest.mark.parametrize("point", [48, 96])
def test_a_key_of_arkworks_on_another_curve_is_named(client: Any, point: int) -> None:
    key = b"\xa5" * 7 * point + (2).to_bytes(8, "little") + b"\xa5" * 2 * point
    refused = client.post("circuits", json={"format": "arkworks", "key": key.hex()})
    assert "BLS12-381" in problem(refused, 422)["detail"]


def test_a_binary_key_may_begin_with_a_brace(vcp: Vcp, tmp_path: Path) -> None:
    key = base64.b64decode(key_of("arkworks")["key"])
    alpha = b"{".ljust(32, b"\0")
    (tmp_path / "key").write_bytes(alpha + key[32:])
    assert vcp("circuits", "add", "key", cwd=tmp_path).returncode == 0

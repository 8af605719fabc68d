# SPDX-License-Identifier: Apache-2.0
"""Keys from shortened powers of tau, development keys, and the check of someone else's key."""

import json
import struct
import subprocess
from collections.abc import Callable
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import httpx
import pytest

from harness import zk
from harness.expect import ok
from harness.tools.snarkjs import powers_of_tau, snarkjs_program

Run = Callable[[str], CompletedProcess[bytes]]
Sections = dict[int, bytes]

UNSAFE = b"unsafe development key"
MARK = "unsafe_development_key"
POINT = 64


def read(path: Path) -> Sections:
    data, at, sections = path.read_bytes(), 12, {}
    while at < len(data):
        number, size = struct.unpack_from("<IQ", data, at)
        sections[number] = data[at + 12 : at + 12 + size]
        at += 12 + size
    return sections


def write(path: Path, sections: Sections) -> None:
    parts = [struct.pack("<IQ", number, len(part)) + part for number, part in sections.items()]
    head = path.suffix[1:].encode() + struct.pack("<2I", 1, len(parts))
    path.write_bytes(head + b"".join(parts))


def truncated(whole: Sections, power: int) -> Sections:
    """Returns what `snarkjs powersoftau truncate` keeps."""
    n = 2**power
    points = {2: 2 * n - 1, 3: 2 * n, 4: n, 5: n, 12: 4 * n - 1, 13: 4 * n - 2}
    points |= {14: 2 * n - 1, 15: 2 * n - 1}
    header = whole[1][:36] + struct.pack("<I", power) + whole[1][40:]
    return whole | {1: header} | {i: whole[i][: count * POINT] for i, count in points.items()}


def square(private_inputs: int = 1, factor: int = 1) -> Sections:
    """Returns the circuit y = factor·x², as circom writes it if all inputs but x are unused."""
    prime = struct.pack("<I", 32) + zk.R.to_bytes(32, "little")
    terms = ((2, factor), (2, 1), (1, 1))
    return {
        1: prime + struct.pack("<4IQI", 3, 1, 0, private_inputs, 2 + private_inputs, 1),
        2: b"".join(struct.pack("<2I", 1, wire) + k.to_bytes(32, "little") for wire, k in terms),
        3: struct.pack("<3Q", 0, 1, 2),
    }


def swapped(points: bytes, at: int, size: int = POINT) -> bytes:
    """Exchanges a point with the next one."""
    first, second, end = at * size, (at + 1) * size, (at + 2) * size
    assert points[first:second] != points[second:end]
    return points[:first] + points[second:end] + points[first:second] + points[end:]


@pytest.fixture
def run(vcp: Callable[..., CompletedProcess[bytes]], tmp_path: Path) -> Run:
    for ending in ("r1cs", "wtns", "wasm"):
        (tmp_path / f"c.{ending}").write_bytes(zk.file("product", f"product.{ending}"))
    (tmp_path / "first.zkey").write_bytes(zk.file("product", "uncontributed.zkey"))
    (tmp_path / "c.ptau").write_bytes(zk.file("product", "powers.ptau"))
    write(tmp_path / "square.r1cs", square())
    write(tmp_path / "cut.ptau", truncated(read(tmp_path / "c.ptau"), 2))
    cache = {"XDG_CACHE_HOME": str(tmp_path / "cache")}
    return lambda command: vcp(*command.split(), cwd=tmp_path, env=cache)


def succeed(run: Run, command: str) -> CompletedProcess[bytes]:
    ran = run(command)
    assert ran.returncode == 0, ran
    return ran


@pytest.fixture
def key(run: Run, tmp_path: Path) -> Sections:
    """Finishes the first key that snarkjs made, as c.zkey."""
    succeed(run, "circuits contribute first.zkey c.zkey")
    return read(tmp_path / "c.zkey")


@pytest.mark.parametrize("private_inputs", [1, 5])
def test_shortened_powers_and_unused_inputs_give_a_key_that_proves(
    run: Run, tmp_path: Path, private_inputs: int
) -> None:
    write(tmp_path / "square.r1cs", square(private_inputs))
    values = b"".join(value.to_bytes(32, "little") for value in (1, 49, 7))
    witness = tmp_path / "square.wtns"
    write(witness, {1: square()[1][:36] + struct.pack("<I", 3), 2: values})
    witness.write_bytes(b"wtns\2" + witness.read_bytes()[5:])
    succeed(run, "circuits setup square.r1cs key.zkey --ptau cut.ptau")
    succeed(run, "circuits setup square.r1cs same.zkey --ptau c.ptau")
    assert (tmp_path / "key.zkey").read_bytes() == (tmp_path / "same.zkey").read_bytes()
    succeed(run, "circuits contribute key.zkey key.zkey")
    assert succeed(run, "proofs prove key.zkey square.wtns").stderr == b""
    assert json.loads((tmp_path / "public.json").read_text()) == ["49"]


@pytest.mark.parametrize("at", range(7, 14))
def test_shortened_powers_are_still_checked(run: Run, tmp_path: Path, at: int) -> None:
    powers = read(tmp_path / "cut.ptau")
    write(tmp_path / "cut.ptau", powers | {12: swapped(powers[12], at)})
    ran = run("circuits setup square.r1cs key.zkey --ptau cut.ptau")
    assert ran.returncode == 1 and b"section 12" in ran.stderr, ran


def test_a_development_key_is_marked_by_every_command(run: Run, tmp_path: Path) -> None:
    assert run("circuits setup c.r1cs dev.zkey").returncode == 2
    assert run("circuits setup c.r1cs dev.zkey --development --ptau c.ptau").returncode == 2
    for command in (
        "circuits setup c.r1cs dev.zkey --development",
        "proofs prove dev.zkey c.wtns",
        "circuits contribute dev.zkey more.zkey",
        "circuits export-key more.zkey key.json",
        "proofs prove more.zkey c.wtns",
        "proofs verify key.json proof.json public.json",
        "circuits add key.json",
    ):
        assert succeed(run, command).stderr.count(UNSAFE) == 1, command
    verdict = succeed(run, "proofs verify key.json proof.json public.json --json").stdout
    assert json.loads(verdict) == {"valid": True, MARK: True}
    assert UNSAFE in succeed(run, "circuits list").stdout
    ran = run("circuits verify-key c.r1cs more.zkey --ptau c.ptau")
    assert ran.returncode == 1 and UNSAFE in ran.stdout, ran


@pytest.mark.usefixtures("real_node")
def test_a_development_key_is_marked_on_the_mesh(run: Run, server: Any, tmp_path: Path) -> None:
    (tmp_path / "in.json").write_text('{"a": 3, "b": 11}')
    succeed(run, "circuits setup c.r1cs dev.zkey --development")
    succeed(run, "circuits export-key dev.zkey key.json")
    added = succeed(run, "circuits add key.json --proving-key dev.zkey --witness-generator c.wasm")
    circuit, api = added.stdout.decode().strip(), server.admin
    assert ok(api.get(f"circuits/{circuit}"))[MARK] is True
    assert MARK not in ok(api.get(f"circuits/{zk.product(api)}"))

    ran = succeed(run, f"submit --circuit {circuit} --input in.json --json")
    task = json.loads(ran.stdout)
    assert task[MARK] is True and UNSAFE in ran.stderr
    proof = ok(api.get(f"proofs/{task['proof_id']}"))
    one = {name: proof[name] for name in ("proof", "public_signals")}
    verdict = ok(api.post("proofs/verify", json={"circuit_id": circuit, **one}))
    batch = ok(api.post("proofs/verify/batch", json={"circuit_id": circuit, "proofs": [one]}))
    assert proof[MARK] and verdict["valid"] and verdict[MARK] and batch[MARK]
    for command in ("proofs get", "tasks output", "receipts get"):
        ran = succeed(run, f"{command} {task['task_id']}")
        assert UNSAFE in ran.stderr, command

    assert json.loads(ran.stdout)["receipt"]["version"] == 5  # Older checkers must refuse it.
    (tmp_path / "receipt.json").write_bytes(ran.stdout)
    (tmp_path / "log.key").write_bytes(httpx.get(f"{server.url}/log/key", trust_env=False).content)
    assert UNSAFE in succeed(run, "receipts verify receipt.json --key log.key").stderr
    assert run("receipts verify receipt.json --key log.key --at-least proof").returncode == 1


def test_development_keys_depend_on_the_circuit_alone(run: Run, tmp_path: Path) -> None:
    keys = []
    for factor in (1, 1, 2):
        write(tmp_path / "square.r1cs", square(factor=factor))
        succeed(run, "circuits setup square.r1cs dev.zkey --development")
        succeed(run, "circuits export-key dev.zkey key.json")
        keys.append(json.loads((tmp_path / "key.json").read_text()))
    assert keys[0] == keys[1] != keys[2]
    # Existing keys are recognised by this point.
    assert keys[0]["vk_alpha_1"][0].startswith("147153923310237712953371827952")


@pytest.mark.usefixtures("key")
def test_a_key_is_verified_with_its_contributions(run: Run) -> None:
    added = succeed(run, "circuits contribute c.zkey more.zkey --name A\x1bda").stdout.decode()
    ran = succeed(run, "circuits verify-key c.r1cs more.zkey --ptau c.ptau")
    assert f'{added.strip()} "A\\x1bda"'.encode() in ran.stdout
    assert ran.stdout.startswith(b"valid") and b"does not show" in ran.stderr
    first = succeed(run, "circuits setup c.r1cs first.zkey --ptau c.ptau").stdout.decode()
    ran = succeed(run, "circuits verify-key c.r1cs more.zkey --ptau c.ptau --json")
    report = json.loads(ran.stdout)
    assert report["circuit_hash"] == first.strip()
    assert report["contributions"][-1]["hash"] == added.strip()
    ran = run("circuits verify-key c.r1cs first.zkey --ptau c.ptau")
    assert ran.returncode == 1 and b"nobody has contributed" in ran.stdout, ran


@pytest.mark.parametrize(
    ("section", "at", "size"),
    [(3, 0, POINT), (5, 2, POINT), (6, 2, POINT), (7, 2, 2 * POINT), (8, 0, POINT), (9, 6, POINT)],
)
def test_an_altered_key_is_invalid(
    run: Run, tmp_path: Path, key: Sections, section: int, at: int, size: int
) -> None:
    write(tmp_path / "c.zkey", key | {section: swapped(key[section], at, size)})
    ran = run("circuits verify-key c.r1cs c.zkey --ptau c.ptau")
    assert ran.returncode == 1 and b"altered" in ran.stdout, ran


def test_a_key_without_the_record_of_its_contributions_is_invalid(
    run: Run, tmp_path: Path, key: Sections
) -> None:
    write(tmp_path / "c.zkey", key | {10: key[10][:64] + bytes(4)})
    ran = run("circuits verify-key c.r1cs c.zkey --ptau c.ptau")
    assert ran.returncode == 1 and b"does not match its contributions" in ran.stdout, ran


@pytest.mark.parametrize(
    ("files", "code", "said"),
    [
        ("square.r1cs c.zkey --ptau c.ptau", 1, b"another circuit"),
        ("c.r1cs c.zkey --ptau cut.ptau", 2, b"needs powers of tau for 2^3"),
        ("c.r1cs c.ptau --ptau c.zkey", 2, b"swapped"),
        ("c.r1cs missing --ptau c.ptau", 2, b"missing"),
    ],
)
@pytest.mark.usefixtures("key")
def test_the_wrong_files_for_a_key_are_named(run: Run, files: str, code: int, said: bytes) -> None:
    ran = run(f"circuits verify-key {files}")
    assert ran.returncode == code and said in ran.stdout + ran.stderr, ran


@pytest.mark.slow
def test_keys_and_beacons_agree_with_snarkjs(run: Run, tmp_path: Path) -> None:
    def snarkjs(command: str) -> None:
        subprocess.run([snarkjs_program(), *command.split()], cwd=tmp_path, check=True, timeout=120)

    def verify(key: str, powers: str = "cut.ptau") -> tuple[int, bytes]:
        ran = run(f"circuits verify-key square.r1cs {key} --ptau {powers}")
        return ran.returncode, ran.stdout + ran.stderr

    write(tmp_path / "square.r1cs", square(private_inputs=5))
    snarkjs("groth16 setup square.r1cs cut.ptau theirs.zkey")
    succeed(run, "circuits setup square.r1cs ours.zkey --ptau cut.ptau")
    assert (tmp_path / "ours.zkey").read_bytes() == (tmp_path / "theirs.zkey").read_bytes()

    snarkjs("zkey beacon ours.zkey public.zkey c0ffee 10")
    code, said = verify("public.zkey")
    assert code == 1 and b"are beacons" in said
    snarkjs("zkey contribute public.zkey key.zkey -e=test")
    code, said = verify("key.zkey")
    assert code == 0 and b"beacon c0ffee, hashed 2^10 times" in said
    write(tmp_path / "other.ptau", truncated(read(powers_of_tau()), 2))
    assert verify("key.zkey", "other.ptau") == (
        1,
        b"invalid: the key was made from other powers of tau\n",
    )

    key, beacon = (tmp_path / "key.zkey").read_bytes(), b"\2\x0a\3\3\xc0\xff\xee"
    for exponent, expected, reason in ((11, 1, b"not derived"), (255, 2, b"at most 2^26")):
        (tmp_path / "key.zkey").write_bytes(key.replace(beacon, bytes([2, exponent]) + beacon[2:]))
        code, said = verify("key.zkey")
        assert code == expected and reason in said

# SPDX-License-Identifier: Apache-2.0
"""The commands for circuits and proofs, given the wrong files or files in the wrong order."""

import base64
import itertools
import json
import re
import struct
from collections.abc import Callable
from pathlib import Path
from subprocess import CompletedProcess

import pytest

from harness import zk

Run = Callable[[str], CompletedProcess[bytes]]

FILES = {"c.r1cs": "product.r1cs", "c.zkey": "product.zkey", "c.wtns": "product.wtns",
         "c.wasm": "product.wasm", "c.ptau": "powers.ptau", "key.json": "verification_key.json",
         "proof.json": "proof.json", "public.json": "public.json"}

# Each command with its files in the right order. Files named `out` do not exist yet.
COMMANDS = {
    "proofs verify {} {} {}": ("key.json", "proof.json", "public.json"),
    "proofs verify {} --batch {}": ("key.json", "batch.json"),
    "proofs witness {} {} {}": ("c.wasm", "in.json", "out"),
    "proofs prove {} {} --proof {}": ("c.zkey", "c.wtns", "out"),
    "circuits setup {} {} --ptau {}": ("c.r1cs", "out", "c.ptau"),
    "circuits contribute {} {}": ("c.zkey", "out"),
    "circuits export-key {} {}": ("c.zkey", "out"),
    "circuits add {} --proving-key {} --witness-generator {}": ("key.json", "c.zkey", "c.wasm"),
}


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    made = tmp_path / "files"
    made.mkdir()
    for name, source in FILES.items():
        (made / name).write_bytes(zk.file("product", source))
    (made / "in.json").write_text('{"a": 3, "b": 11}')
    (made / "salted.json").write_text('{"arguments": [1], "salt": "5"}')
    (made / "salt.txt").write_text(f"{7**80}\n")
    (made / "salt.json").write_text(json.dumps({"salt": hex(7**80)}))
    (made / "batch.json").write_text(json.dumps([zk.product_proof()]))
    return made


@pytest.fixture
def run(vcp: Callable[..., CompletedProcess[bytes]], folder: Path, tmp_path: Path) -> Run:
    cache = {"XDG_CACHE_HOME": str(tmp_path / "cache")}
    return lambda command: vcp(*command.split(), cwd=folder, env=cache)


def contents(folder: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in folder.iterdir()}


@pytest.mark.parametrize("command", COMMANDS)
def test_every_other_order_is_named_and_changes_no_file(
        run: Run, folder: Path, command: str) -> None:
    before = contents(folder)
    right, *wrong = itertools.permutations(COMMANDS[command])
    for files in wrong:
        ran = run(command.format(*files))
        assert ran.returncode == (2 if "verify" in command else 1), ran
        assert b"swapped" in ran.stderr and b"given as" in ran.stderr, ran
        assert contents(folder) == before
    assert run(command.format(*right)).returncode == 0


@pytest.mark.parametrize("command", [
    "proofs witness c.wasm in.json in.json",
    "proofs witness c.wasm in.json ./c.wasm",
    "proofs witness c.wasm in.json salted.json",
    "proofs witness c.wasm in.json salt.txt",
    "proofs witness c.wasm in.json salt.json",
    "proofs prove c.zkey c.wtns --public salt.txt",
    "proofs prove c.zkey c.wtns --proof c.wtns",
    "proofs prove c.zkey c.wtns --public key.json",
    "proofs prove c.zkey c.wtns --proof out --public ./out",
    "proofs get 00000000-0000-7000-8000-000000000000 --proof c.zkey",
    "circuits setup c.r1cs link --ptau c.ptau",
    "circuits contribute c.zkey c.r1cs",
    "circuits export-key c.zkey c.zkey",
])
def test_no_input_or_other_valuable_file_is_overwritten(
        run: Run, folder: Path, command: str) -> None:
    (folder / "link").symlink_to("c.ptau")
    before = contents(folder)
    ran = run(command)
    assert ran.returncode == 1 and b"overwrit" in ran.stderr, ran
    assert contents(folder) == before


def test_keys_that_earlier_releases_overwrite_only_get_a_warning(run: Run, folder: Path) -> None:
    committing = base64.b64decode(zk.samples("gnark")["layered"]["key"])
    zokrates = json.dumps(zk.samples("zokrates")["g16"]["key"]).encode()
    for key in (committing, committing.hex().encode(), zokrates):
        (folder / "key").write_bytes(key)
        ran = run("proofs witness c.wasm in.json key")
        assert ran.returncode == 0 and b"key, which this command overwrites" in ran.stderr, ran


def test_outputs_of_an_earlier_run_are_replaced(run: Run, folder: Path) -> None:
    for command in ("circuits setup c.r1cs c.zkey --ptau c.ptau",
                    "circuits contribute c.zkey c.zkey",
                    "circuits export-key c.zkey key.json", "proofs witness c.wasm in.json c.wtns",
                    "proofs prove c.zkey c.wtns --proof /dev/null --public /dev/null",
                    "proofs prove c.zkey c.wtns", "proofs verify key.json proof.json public.json"):
        ran = run(command)
        assert ran.returncode == 0, ran
    assert (folder / "c.wtns").stat().st_mode & 0o777 == 0o600


def test_a_key_with_contributions_is_kept(run: Run, folder: Path) -> None:
    def keeps(command: str, name: str) -> None:
        finished = (folder / "c.zkey").read_bytes()
        ran = run(command)
        assert ran.returncode == 0 and f"is kept in {name}".encode() in ran.stderr, ran
        assert (folder / name).read_bytes() == finished != (folder / "c.zkey").read_bytes()

    keeps("circuits setup c.r1cs c.zkey --ptau c.ptau", "c.1.zkey")
    for command in ("setup c.r1cs c.zkey --ptau c.ptau", *["contribute c.zkey c.zkey"] * 2):
        assert run(f"circuits {command}").stderr == b""
    keeps("circuits contribute c.1.zkey c.zkey", "c.2.zkey")


def test_a_seal_and_its_journal_are_told_apart(run: Run, folder: Path) -> None:
    receipt = zk.samples("risc0")[-1]
    (folder / "program").write_text(json.dumps({"format": "risc0",
                                                "image_id": receipt["image_id"]}))
    (folder / "seal").write_bytes(bytes.fromhex(receipt["seal"][2:]))
    (folder / "journal").write_bytes(bytes.fromhex(receipt["journal"][2:]))
    assert run("proofs verify program seal journal").returncode == 0
    ran = run("proofs verify program journal seal")
    assert ran.returncode == 2 and b"swapped: seal is the proof" in ran.stderr, ran


def empty_constraints(count: int) -> bytes:
    """Returns a .r1cs with one public signal, whose constraints are all 0 · 0 = 0."""
    header = struct.pack("<I32s4IQI", 32, zk.R.to_bytes(32, "little"), 2, 1, 0, 0, 2, count)
    sections = (header, bytes(12 * count), struct.pack("<2Q", 0, 1))
    return b"r1cs" + struct.pack("<2I", 1, 3) + b"".join(
        struct.pack("<IQ", number, len(part)) + part for number, part in enumerate(sections, 1))


@pytest.mark.parametrize(("constraints", "power"),
                         [(7, 4), (2**14 - 2, 14), (2**14 - 1, 16)])
def test_setup_names_the_smallest_powers_of_tau_that_it_accepts(
        run: Run, folder: Path, constraints: int, power: int) -> None:
    (folder / "large.r1cs").write_bytes(empty_constraints(constraints))

    def refusal(size: int) -> str:
        (folder / "zero.ptau").write_bytes(zero_powers(size))
        return run("circuits setup large.r1cs out --ptau zero.ptau").stderr.decode()

    for size in (3, power - 1):
        assert re.findall(r"2\^(\d+)", refusal(size)) == [str(power), str(size)]
    assert "tau is zero" in refusal(power)
    (folder / "cut.ptau").write_bytes(b"ptau")
    assert f"2^{power} ".encode() in run("circuits setup large.r1cs out --ptau cut.ptau").stderr


def zero_powers(power: int) -> bytes:
    """Returns a .ptau whose points are all zero, which `setup` notices if the size fits."""
    prime = zk.file("product", "powers.ptau")[24:60]
    n = 2**power
    points = {2: 2 * n - 1, 3: 2 * n, 4: n, 5: n, 6: 2, 7: 0, 12: 4 * n - 1, 13: 4 * n - 2,
              14: 2 * n - 1, 15: 2 * n - 1}
    sections = {1: prime + struct.pack("<2I", power, power)}
    sections |= {number: bytes(64 * count) for number, count in points.items()}
    return b"ptau" + struct.pack("<2I", 1, len(sections)) + b"".join(
        struct.pack("<IQ", number, len(part)) + part for number, part in sections.items())

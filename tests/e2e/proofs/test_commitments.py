# SPDX-License-Identifier: Apache-2.0
"""Commitments that are attested before a call is proved, and the salts that open them."""

import json
import re
import shutil
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest

from harness import tasks, zk
from harness.expect import invalid, ok, problem
from harness.programs import Daemon, Programs
from harness.tools.snarkjs import powers_of_tau

Run = Callable[..., CompletedProcess[bytes]]
Call = Callable[..., dict[str, Any]]

SUM = """(module (func (export "sum") (param i32 i32) (result i32)
  (i32.add (local.get 0) (local.get 1))))"""
FIRST = """(module (memory (export "memory") 1)
  (func (export "alloc") (param i32) (result i32) (i32.const 16))
  (func (export "run") (param i32 i32) (result i64) (i64.const 0x1000000001)))"""
SALT = str(7**80)
BAD_SALTS = ["", "-5", "0", "12345", str(2**96 - 1), str(zk.R), hex(zk.R + 7**80), "0" + SALT,
             "0x", "0x" + "1" * 65, "ab" * 31, f" {SALT}", "1e70"]


def printed(run: CompletedProcess[bytes]) -> str:
    assert run.returncode == 0, run
    return run.stdout.decode().strip()


def refused(run: CompletedProcess[bytes], reason: str, status: int = 1) -> None:
    assert run.returncode == status and reason in run.stderr.decode(), run


def read(path: Path) -> Any:
    return json.loads(path.read_text())


@pytest.fixture(scope="module")
def circuits(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with `sum`, whose second argument is private, `open` and the reactor `first`."""
    folder = tmp_path_factory.mktemp("circuits")
    (folder / "sum.wat").write_text(SUM)
    (folder / "first.wat").write_text(FIRST)
    for name, options in {"sum": "sum.wat --function sum --private 1",
                          "open": "sum.wat --function sum",
                          "first": "first.wat --function run --private 0 --input-bytes 2"}.items():
        for command in (["compile", *options.split(), "-o", name],
                        ["setup", f"{name}.r1cs", "0.zkey", "--ptau", powers_of_tau()],
                        ["contribute", "0.zkey", f"{name}.zkey"],
                        ["export-key", f"{name}.zkey", f"{name}.vk.json"]):
            printed(programs.run("vcp", "circuits", *command, cwd=folder))
    return folder


@pytest.fixture
def here(vcp: Run, circuits: Path, tmp_path: Path) -> Run:
    """Runs vcp in tmp_path, which has a copy of the circuits."""
    shutil.copytree(circuits, tmp_path, dirs_exist_ok=True)
    return lambda *arguments: vcp(*arguments, cwd=tmp_path)


@pytest.fixture
def prove_sum(here: Run, real_node: object) -> Run:
    return lambda args, *more, name="sum": here(
        "submit", "sum.wat", "--function", "sum", "--args", args, "--prove", name, *more)


def verify(here: Run, name: str, commitment: str, manifest: str = "") -> CompletedProcess[bytes]:
    return here("proofs", "verify", f"{name}.key.json", f"{name}.proof.json", f"{name}.public.json",
                "--manifest", manifest or f"{name}.json", "--commitment", commitment)


def test_a_proof_is_of_the_commitment_that_was_vouched_for(
        here: Run, prove_sum: Run, tmp_path: Path) -> None:
    vouched = printed(here("proofs", "commit", "sum.json", "--args", "[null, -2]", "-o", "o.json"))
    assert (tmp_path / "o.json").stat().st_mode & 0o777 == 0o600
    assert printed(prove_sum("[40, -2]", "--salt-file", "o.json")) == "[38]"
    assert read(tmp_path / "sum.public.json") == ["38", vouched, "40"]
    assert printed(verify(here, "sum", vouched)) == "valid"

    refused(prove_sum("[40, 3]", "--salt-file", "o.json"), "does not match these private arguments")
    assert printed(prove_sum("[40, 3]", "--salt", read(tmp_path / "o.json")["salt"])) == "[43]"
    for other in (vouched, "40", "43"):
        run = verify(here, "sum", other)
        assert run.returncode == 1 and b"a different commitment" in run.stdout
    printed(here("circuits", "compile", "sum.wat", "--function", "sum", "--private", "0,1",
                 "-o", "b"))
    assert b"that the manifest lists" in verify(here, "sum", vouched, "b.json").stdout
    refused(verify(here, "sum", ""), "--commitment must be", 2)
    refused(verify(here, "sum", vouched, "open.json"), "no private arguments", 2)


def test_bytes_can_be_vouched_for(here: Run, real_node: object, tmp_path: Path) -> None:
    (tmp_path / "bytes").write_bytes(b"ab")
    (tmp_path / "salt").write_text(f"{int(SALT):#x}\r\n")
    given = ("--input", "bytes", "--salt-file", "salt")
    vouched = printed(here("proofs", "commit", "first.json", *given))
    assert printed(here("submit", "first.wat", "--prove", "first", *given)) == "a"
    assert printed(verify(here, "first", vouched)) == "valid"
    assert read(tmp_path / "first.inputs.json")["salt"] == SALT


def test_a_second_commitment_keeps_the_salt_of_the_first(here: Run, tmp_path: Path) -> None:
    commit = ("proofs", "commit", "sum.json", "--args", "[1, 2]")
    first, second = (printed(here(*commit, "--out", "o.json")) for _ in range(2))
    assert first != second
    assert printed(here(*commit, "--salt-file", "o.1.json")) == first
    assert printed(here(*commit, "--salt-file", "o.json")) == second


def test_no_commitment_is_made_that_nobody_could_open_or_prove(here: Run) -> None:
    def commit(manifest: str, *more: str) -> CompletedProcess[bytes]:
        return here("proofs", "commit", manifest, *more)

    refused(commit("sum.json", "--args", "[1, 2]"), "--out FILE", 2)
    refused(commit("sum.json", "--args", "[1, null]", "--salt", SALT), "/args/1")
    refused(commit("sum.json", "--args", "[1, 2]", "--salt", "5"), "at least 2^96")
    refused(commit("sum.json", "--args", "[1, 2]", "-o", "sum.json"), "would overwrite")
    refused(commit("open.json", "--args", "[1, 2]", "--salt", SALT), "no private arguments")
    refused(commit("first.json", "--salt", SALT), "--input FILE")


def test_flags_that_would_have_no_effect_are_refused(here: Run, prove_sum: Run) -> None:
    refused(here("submit", "sum.wat", "--salt", SALT), "needs --prove", 2)
    refused(prove_sum("[1, 2]", name=""), "--prove: the name is empty", 2)
    refused(prove_sum("[1, 2]", name="sum.zkey"), "without an extension")
    refused(prove_sum("[1, 2]", "--salt", ""), "--salt must be")
    refused(prove_sum("[1, 2]", "--salt-file", ""), "the name is empty")
    refused(prove_sum("[1, 2]", "--salt", SALT, name="open"), "no private arguments")


def test_later_proofs_keep_the_salts_of_earlier_ones(
        here: Run, prove_sum: Run, tmp_path: Path) -> None:
    printed(prove_sum("[1, 0]"))
    (tmp_path / "sum.inputs.json").chmod(0o644)
    with ThreadPoolExecutor() as pool:
        for run in pool.map(prove_sum, ["[1, 1]", "[1, 2]"]):
            assert printed(run) and b"the earlier salt is kept in sum." in run.stderr
    hidden = set()
    for name in ("sum", "sum.1", "sum.2"):
        inputs = tmp_path / f"{name}.inputs.json"
        assert inputs.stat().st_mode & 0o777 == 0o600
        value = read(inputs)["arguments"][1]
        hidden.add(value)
        commitment = printed(here("proofs", "commit", "sum.json", "--args", f"[1, {value}]",
                                  "--salt-file", inputs))
        assert printed(verify(here, name, commitment, "sum.json")) == "valid"
    assert hidden == {"0", "1", "2"}


def test_files_without_a_salt_are_simply_replaced(prove_sum: Run, tmp_path: Path) -> None:
    for args in ("[1, 2]", "[3, 4]"):
        printed(prove_sum(args, name="open"))
    assert not list(tmp_path.glob("open.1.*"))


def warned(run: CompletedProcess[bytes], warning: str) -> None:
    refused(run, warning, 0)


def test_a_salt_is_kept_whatever_its_file_is_called(
        here: Run, prove_sum: Run, tmp_path: Path) -> None:
    commit = ("proofs", "commit", "sum.json", "--args", "[1, 2]", "--out")
    (tmp_path / "salt.txt").write_text(SALT)
    warned(here(*commit, "salt.txt"), "kept in salt.1.txt")
    assert (tmp_path / "salt.1.txt").read_text() == SALT

    printed(here(*commit, "sum.proof.json"))
    opening = read(tmp_path / "sum.proof.json")
    refused(prove_sum("[1, 2]", "--salt-file", "sum.proof.json"), "would overwrite the salt")
    warned(prove_sum("[1, 2]"), "kept in sum.1.proof.json")
    assert read(tmp_path / "sum.1.proof.json") == opening


def test_a_commitment_is_not_taken_for_a_salt(here: Run, prove_sum: Run, tmp_path: Path) -> None:
    vouched = printed(here("proofs", "commit", "sum.json", "--args", "[1, 2]", "-o", "o.json"))
    (tmp_path / "V").write_text(vouched)
    refused(prove_sum("[1, 2]", "--salt-file", "V"), "is the public commitment in o.json")
    (tmp_path / "o.json").unlink()
    warned(prove_sum("[1, 2]", "--salt-file", "V"), "not the public commitment")
    refused(prove_sum("[1, 2]", "--salt", read(tmp_path / "sum.public.json")[1]), "sum.public.json")


def test_a_salt_file_supplies_its_arguments(here: Run, prove_sum: Run, tmp_path: Path) -> None:
    commit = ("proofs", "commit", "sum.json", "--salt-file")
    vouched = printed(here("proofs", "commit", "sum.json", "--args", "[null, -2]", "-o", "o.json"))
    printed(prove_sum("[1, -2]", "--salt-file", "o.json"))
    assert printed(here(*commit, "o.json")) == vouched == printed(here(*commit, "sum.inputs.json"))
    assert b"warning" not in prove_sum("[5, -2]", "--salt-file", "sum.inputs.json").stderr
    warned(prove_sum("[5, 3]", "--salt-file", "sum.inputs.json"), "other private arguments")
    refused(here("proofs", "commit", "sum.json", "--salt", SALT), "give --args")

    (tmp_path / "bytes").write_bytes(b"a")
    (tmp_path / "in.json").write_text(json.dumps({"length": 1, "input": [97, 0], "salt": SALT}))
    first = ("proofs", "commit", "first.json", "--salt-file", "in.json")
    assert printed(here(*first)) == printed(here(*first, "--input", "bytes"))
    (tmp_path / "bytes").write_bytes(b"b")
    warned(here(*first, "--input", "bytes"), "other private arguments")


def test_a_witness_with_a_weak_salt_gets_a_warning(here: Run, tmp_path: Path) -> None:
    for salt in (0, "1", -1, SALT):
        (tmp_path / "in.json").write_text(json.dumps({"arguments": [1, 2], "salt": salt}))
        run = here("proofs", "witness", "sum.witness.wasm", "in.json", "w.wtns")
        assert run.returncode == 0 and (b"can be guessed" in run.stderr) == (salt != SALT), run


def test_an_unsigned_argument_is_told_its_spelling(here: Run, prove_sum: Run) -> None:
    for run in (prove_sum("[1, 4294967295]"),
                here("proofs", "commit", "sum.json", "--args", "[1, 4294967295]", "--salt", SALT)):
        refused(run, "to 2147483647")
        refused(run, "write 4294967295 as -1")


def test_a_proved_call_leads_to_its_task_and_proof(
        here: Run, prove_sum: Run, tmp_path: Path) -> None:
    (task,) = re.findall(r"proved by task (\S+)", prove_sum("[1, 2]").stderr.decode())
    (tmp_path / "got.json").write_text(printed(here("proofs", "get", task)))
    refused(here("proofs", "verify", "sum.key.json", "got.json", "sum.public.json"),
            "--proof FILE --public FILE", 2)
    commitment = read(tmp_path / "sum.public.json")[1]
    warned(verify(here, "sum", commitment), "is not compared with the manifest")


@pytest.fixture
def mixed_up(here: Run, tmp_path: Path) -> None:
    """Creates the circuit `twin`, as large as `sum`, and `x`: twin's key with sum's files."""
    (tmp_path / "twin.wat").write_text(SUM)
    for command in ("compile twin.wat --function sum --private 0 -o twin".split(),
                    ["setup", "twin.r1cs", "0.zkey", "--ptau", powers_of_tau()],
                    ["contribute", "0.zkey", "twin.zkey"], ["export-key", "twin.zkey", "vk.json"]):
        printed(here("circuits", *command))
    for source in ("sum.json", "sum.witness.wasm", "twin.zkey"):
        shutil.copy(tmp_path / source, tmp_path / f"x.{source.partition('.')[2]}")


@pytest.mark.usefixtures("mixed_up")
def test_the_right_files_replace_mistaken_ones_and_not_the_reverse(prove_sum: Run) -> None:
    advice = "x.zkey was made for another circuit, not for x.json"
    refused(prove_sum("[1, 2]", name="x"), advice)
    warned(prove_sum("[1, 2]", name="twin"), "replace the files that the server had")
    refused(prove_sum("[1, 2]", name="x"), advice)
    again = prove_sum("[1, 2]", name="twin")
    assert printed(again) == "[3]" and b"replace" not in again.stderr


@pytest.mark.usefixtures("mixed_up")
def test_registered_files_are_replaced_on_request_once_no_task_needs_them(here: Run) -> None:
    def add(name: str, *more: str) -> CompletedProcess[bytes]:
        return here("circuits", "add", "vk.json", "--proving-key", "twin.zkey", "--manifest",
                    f"{name}.json", "--witness-generator", f"{name}.witness.wasm", *more)

    circuit = printed(add("sum"))
    refused(add("twin"), "twin.witness.wasm: ")
    refused(add("twin"), "--replace")
    task = printed(here("submit", "--circuit", circuit, "--inputs", "{}", "--label", "no=node",
                        "--no-wait"))
    refused(add("twin", "--replace"), "unfinished tasks")
    printed(here("tasks", "cancel", task))
    assert printed(add("twin", "--replace")) == circuit
    assert json.loads(printed(here("circuits", "show", circuit, "--json")))[
        "function"]["private"] == [0]


def test_a_stale_file_is_named_with_its_remedy(here: Run, prove_sum: Run, tmp_path: Path) -> None:
    printed(here("circuits", "contribute", "open.zkey", "sum.zkey"))
    stale = prove_sum("[1, 2]")
    refused(stale, "make a new key from sum.r1cs")
    assert b"circom" not in stale.stderr
    shutil.copy(tmp_path / "open.witness.wasm", tmp_path / "sum.witness.wasm")
    refused(prove_sum("[1, 2]"), "sum.witness.wasm is not the witness generator that sum.json")


@pytest.fixture
def call(client: Any, circuits: Path) -> Call:
    """Builds the submission of a proved call that stays pending."""
    module_id = tasks.upload(client, SUM)

    def make(name: str = "sum", **changes: Any) -> dict[str, Any]:
        circuit = zk.register(client, read(circuits / f"{name}.vk.json"))
        ok(client.send("PUT", f"circuits/{circuit}/manifest", "application/json",
                       (circuits / f"{name}.json").read_bytes()), 200, 201)
        members = {"function": "sum", "args": [1, 2],
                   "verification": {"mode": "proof", "circuit_id": circuit}, **changes}
        return tasks.parked(module_id, **members)

    return make


def salt_of(client: Any, task: dict[str, Any]) -> str:
    return ok(client.get(f"tasks/{task['task_id']}/opening"))["salt"]


def test_a_bad_salt_is_refused_and_not_repeated(client: Any, call: Call) -> None:
    submission = call()
    for salt in (*BAD_SALTS, int(SALT)):
        answer = client.post("tasks", json={**submission, "salt": salt})
        invalid(answer, "/salt")
        assert SALT.encode() not in answer.body
    for salt in (2**96, zk.R - 1):
        task = ok(client.post("tasks", json={**submission, "salt": hex(salt)}), 201)
        assert salt_of(client, task) == str(salt)


def test_a_salt_is_refused_where_nothing_is_private(client: Any, call: Call) -> None:
    bound = {**call()["verification"], "bind": ["any"] * 3}
    for submission in (call("open"), call(verification={"mode": "quorum"}),
                       call(verification=bound)):
        invalid(client.post("tasks", json={**submission, "salt": SALT}), "/salt")


def test_retries_keep_a_given_salt_and_renew_others(client: Any, call: Call) -> None:
    group = ok(client.post("sets", json={"tasks": 2}), 201)["set_id"]
    given, picked = tasks.batch(client, tasks.lines(call(salt=SALT, set_id=group),
                                                    call(set_id=group)))
    assert salt_of(client, given) == SALT != salt_of(client, picked)
    ok(client.post(f"sets/{group}/cancel"))
    alone = [ok(client.post(f"tasks/{task['task_id']}/retry"), 201) for task in (given, picked)]
    ok(client.post(f"sets/{group}/retry"))
    for first, second in (alone, ok(client.get(f"sets/{group}/tasks"))["items"]):
        assert first["task_id"] != given["task_id"] and salt_of(client, first) == SALT
        assert salt_of(client, second) not in (SALT, salt_of(client, picked))


def test_only_the_opening_shows_the_salt(server: Daemon, prove_sum: Run) -> None:
    printed(prove_sum("[1, 2]", "--salt", SALT, "--name", "salted"))
    admin = server.admin
    listed = ok(admin.get("tasks?name=salted"))["items"][0]
    path = f"tasks/{listed['task_id']}"
    shown = [admin.get(f"{path}{part}").body for part in ("", "/explain", "/receipt", "/events")]
    shown += [listed, ok(admin.get(f"proofs/{listed['proof_id']}")), server.log()]
    assert SALT not in str(shown)
    assert salt_of(admin, listed) == SALT
    reader = server.role("reader", listed["owner"])
    problem(reader.get(f"{path}/opening"), 403)

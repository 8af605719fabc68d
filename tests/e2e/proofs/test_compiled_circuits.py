# SPDX-License-Identifier: Apache-2.0
"""The manual's circuit example: from a C program to a proof that stock snarkjs verifies, and to
calls that nodes prove."""

import json
from pathlib import Path

import pytest

from harness import tasks, zk
from harness.expect import invalid, ok, problem
from harness.tools.packages import succeed
from harness.tools.snarkjs import powers_of_tau, snarkjs_program

INPUTS = {"arguments": [3, 41, 7], "salt": "83027412390817"}


@pytest.fixture(scope="session")
def snarkjs():
    """Runs snarkjs, which must succeed, and returns its output."""
    program = snarkjs_program()
    return lambda *arguments, cwd: succeed(program, *arguments, cwd=cwd)


@pytest.fixture(scope="session")
def powers():
    return powers_of_tau()


@pytest.fixture
def tool(programs, tmp_path, monkeypatch):
    """Runs vcp in tmp_path, without a server. It must succeed."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))

    def call(*arguments):
        ran = programs.run("vcp", *arguments, cwd=tmp_path)
        assert ran.returncode == 0, ran.stderr
        return ran.stdout

    return call


@pytest.fixture
def module(request):
    """The example, compiled."""
    path = Path(request.config.getoption("--bin-dir")).parent / "examples" / "score.wasm"
    assert path.exists(), "the examples are not built"
    return path.resolve()


@pytest.fixture
def score(tool, module, tmp_path):
    """A directory with the example's circuit and its inputs."""
    tool("circuits", "compile", module, "--function", "score", "--private", "1,2", "-o", "score")
    (tmp_path / "inputs.json").write_text(json.dumps(INPUTS))
    return tmp_path


@pytest.fixture
def keyed(tool, powers, score):
    """The `score` directory, with the circuit's keys added."""
    tool("circuits", "setup", "score.r1cs", "first.zkey", "--ptau", powers)
    tool("circuits", "contribute", "first.zkey", "score.zkey")
    tool("circuits", "export-key", "score.zkey", "key.json")
    return score


@pytest.fixture
def proved(tool, keyed):
    """The `keyed` directory, with a proof added."""
    tool("proofs", "witness", "score.witness.wasm", "inputs.json", "ours.wtns")
    tool("proofs", "prove", "score.zkey", "ours.wtns")
    return keyed


def test_a_c_function_is_proved_to_whoever_has_snarkjs(snarkjs, powers, proved):
    assert "# of Public Inputs: 1" in snarkjs("r1cs", "info", "score.r1cs", cwd=proved)
    assert "ZKey Ok" in snarkjs("zkey", "verify", "score.r1cs", powers, "score.zkey", cwd=proved)
    snarkjs("wtns", "calculate", "score.witness.wasm", "inputs.json", "theirs.wtns", cwd=proved)
    assert (proved / "ours.wtns").read_bytes() == (proved / "theirs.wtns").read_bytes()
    assert "WITNESS IS CORRECT" in snarkjs("wtns", "check", "score.r1cs", "ours.wtns", cwd=proved)
    assert "OK" in snarkjs("groth16", "verify", "key.json", "public.json", "proof.json", cwd=proved)
    result, commitment, persons = json.loads((proved / "public.json").read_text())
    assert (result, persons) == ("10", "3") and len(commitment) > 70


def test_a_proof_says_nothing_about_another_statement(proved, programs):
    signals = json.loads((proved / "public.json").read_text())
    for place in range(len(signals)):
        changed = [str(int(signal) + (i == place)) for i, signal in enumerate(signals)]
        (proved / "changed.json").write_text(json.dumps(changed))
        ran = programs.run("vcp", "proofs", "verify", proved / "key.json", proved / "proof.json",
                           proved / "changed.json")
        assert ran.returncode == 1 and ran.stdout.startswith(b"invalid"), changed


def test_the_manifest_says_what_the_signals_mean(score):
    manifest = json.loads((score / "score.json").read_text())
    assert [signal["name"] for signal in manifest["public_signals"]] == [
        "result", "commitment", "argument"]
    assert manifest["function"] == "score" and manifest["options"]["private"] == [1, 2]
    costs = {one["function"]: one["constraints"] for one in manifest["constraints_by_function"]}
    assert sum(costs.values()) == manifest["constraints"] and "score" in costs


def test_a_run_that_traps_has_no_witness(programs, score):
    (score / "inputs.json").write_text(json.dumps({**INPUTS, "arguments": [9, 41, 7]}))
    ran = programs.run("vcp", "proofs", "witness", score / "score.witness.wasm",
                       score / "inputs.json", score / "out.wtns")
    assert ran.returncode == 1 and b"unreachable executed" in ran.stderr
    assert b"function 0 (score)" in ran.stderr and b"(score.c:1" in ran.stderr


# --- on the mesh --------------------------------------------------------------------------------

@pytest.fixture
def circuit(client, keyed):
    """Uploads the circuit with all its files, and returns its id."""
    circuit_id = zk.register(client, json.loads((keyed / "key.json").read_text()))
    for name, kind in (("score.zkey", "proving-key"), ("score.witness.wasm", "witness-generator")):
        ok(client.send("PUT", f"circuits/{circuit_id}/{kind}", "application/octet-stream",
                       (keyed / name).read_bytes()), 201)
    manifest = (keyed / "score.json").read_bytes()
    for status in (201, 200):
        made = ok(client.send("PUT", f"circuits/{circuit_id}/manifest", "application/json",
                              manifest), status)
    assert made["function"]["name"] == "score" and made["function"]["private"] == [1, 2]
    return circuit_id


@pytest.fixture
def call(client, circuit, module):
    """Builds the submission of a proved call; `changes` override its members."""
    module_id = tasks.upload(client, module.read_bytes())

    def make(*args, **changes):
        return {"module_id": module_id, "function": "score", "args": list(args),
                "verification": {"mode": "proof", "circuit_id": circuit}, "max_retries": 0,
                **changes}

    return make


@pytest.fixture
def prove(tool, keyed):
    """Generates the proof for a lease. A test can override the signals to cheat."""
    def make(lease, **lies):
        (keyed / "inputs.json").write_text(json.dumps({**lease["proof"]["signals"], **lies}))
        tool("proofs", "witness", "score.witness.wasm", "inputs.json", "a.wtns")
        tool("proofs", "prove", "score.zkey", "a.wtns")
        return {"proof": json.loads((keyed / "proof.json").read_text()),
                "public_signals": json.loads((keyed / "public.json").read_text())}

    return make


@pytest.fixture
def prover(make_node):
    return make_node(features=["proved_calls"])


def ended(client, task):
    return ok(client.get(f"tasks/{task['task_id']}?wait=20", timeout=40))


def test_a_node_proves_a_call(vcp, real_node, module, keyed, snarkjs):
    def submit(args):
        return vcp("submit", module, "--function", "score", "--args", args, "--prove", "score",
                   cwd=keyed)

    run = submit("[3, 41, 7]")
    assert (run.returncode, run.stdout) == (0, b"[10]\n"), run
    assert "OK" in snarkjs("groth16", "verify", "score.key.json", "score.public.json",
                           "score.proof.json", cwd=keyed)
    kept = json.loads((keyed / "score.inputs.json").read_text())
    assert kept["arguments"] == ["3", "41", "7"] and len(kept["salt"]) > 60
    assert b"array of 3 numbers" in submit("[3, 41]").stderr
    assert b"unreachable executed" in submit("[9, 41, 7]").stderr


def test_a_node_proves_what_a_reactor_makes_of_bytes(vcp, real_node, tool, powers, tmp_path):
    (tmp_path / "sum.wat").write_text("""(module (memory (export "memory") 1)
      (func (export "alloc") (param i32) (result i32) (i32.const 16))
      (func (export "run") (param $from i32) (param $size i32) (result i64)
        (i32.store8 (i32.const 8)
          (i32.add (i32.load8_u (i32.const 16)) (i32.load8_u (i32.const 17))))
        (i64.const 0x800000001)))""")
    tool("circuits", "compile", "sum.wat", "--function", "run", "--private", "0", "--input-bytes",
         "2", "-o", "sum")
    tool("circuits", "setup", "sum.r1cs", "first.zkey", "--ptau", powers)
    tool("circuits", "contribute", "first.zkey", "sum.zkey")
    (tmp_path / "bytes").write_bytes(b"\x21\x22")
    run = vcp("submit", "sum.wat", "--input", "bytes", "--prove", "sum", cwd=tmp_path)
    assert (run.returncode, run.stdout) == (0, b"C"), run
    assert json.loads((tmp_path / "sum.inputs.json").read_text())["input"] == [0x21, 0x22]
    (tmp_path / "bytes").write_bytes(b"123")
    run = vcp("submit", "sum.wat", "--input", "bytes", "--prove", "sum", cwd=tmp_path)
    assert b"accepts at most 2" in run.stderr, run


def test_only_the_proof_of_this_call_counts(client, prover, call, prove):
    def answer(lease, output, **lies):
        ok(prover.result(lease, output, **prove(lease, **lies)))

    lies = {"another argument": (b"[13]", {"arguments": [3, 40, 7]}),
            "another result": (b"[11]", {}),
            "another spelling": (b"[ 1.0e1 ]", {}),
            "another salt": (b"[10]", {"salt": "5"})}
    for what, (output, signals) in lies.items():
        task = prover.submit(client, **call(3, 41, 7))
        answer(prover.lease_one(), output, **signals)
        assert ended(client, task)["failure"]["reason"] == "proof_invalid", what
    task = prover.submit(client, **call(3, 41, 7))
    answer(prover.lease_one(), b"[10]")
    assert ended(client, task)["status"] == "completed"


def test_private_arguments_are_for_the_node_alone(server, client, prover, call, prove):
    secrets = (4_111_111, 7_654_321)
    task = prover.submit(client, **call(3, *secrets, private=True))
    lease = prover.lease_one()
    assert lease["args"] == [3, *secrets]
    ok(prover.result(lease, b"[0]", gas_used=98_765_432, **prove(lease)))
    info = ended(client, task)
    assert info["status"] == "completed" and info["args"] == [3, None, None]

    path = f"tasks/{task['task_id']}"
    opening = ok(client.get(f"{path}/opening"))
    assert opening["args"] == [3, *secrets]
    assert opening["salt"] == lease["proof"]["signals"]["salt"]
    receipt = ok(client.get(f"{path}/receipt"))["receipt"]
    assert receipt["version"] == 3 and receipt["commitment"] == opening["commitment"]
    assert not {"args", "input", "gas_used"} & set(receipt)
    shown = [info, receipt, ok(client.get("tasks")), ok(client.get(f"{path}/explain")),
             ok(client.get(f"proofs/{info['proof_id']}")), server.log()]
    for secret in (*secrets, 98_765_432, opening["salt"]):
        assert str(secret) not in str(shown)
    again = ok(client.post(f"{path}/retry"), 201)
    assert ok(client.get(f"tasks/{again['task_id']}/opening"))["salt"] != opening["salt"]
    assert again["args"] == info["args"]


def test_a_call_goes_only_to_nodes_that_know_of_its_signals(client, make_node, call):
    old = make_node(features=["files"])
    task = old.submit(client, **call(3, 41, 7))
    assert old.lease() == []
    explained = ok(client.get(f"tasks/{task['task_id']}/explain"))
    assert "too old for tasks with proved_calls" in explained["explanation"]


def test_what_the_circuit_is_not_of_is_refused(client, circuit, call):
    def refused(pointer, submission):
        invalid(client.post("tasks", json=tasks.body(None, **submission)), pointer)

    other = tasks.upload(client, """(module (func (export "score") (param i32 i32 i32) (result i32)
                                       (i32.const 10)))""")
    refused("/verification/circuit_id", call(3, 41, 7, module_id=other))
    refused("/args", call(3, 41))
    refused("/private", call(3, 41, 7, private=True, verification={"mode": "quorum"}))
    bound = {"mode": "proof", "circuit_id": circuit, "bind": ["any"] * 3}
    refused("/private", call(3, 41, 7, private=True, verification=bound))
    by_hand = tasks.park(client, **call(3, 41, 7, module_id=other, verification=bound))
    assert by_hand["verification"] == bound
    problem(client.send("PUT", f"circuits/{circuit}/manifest", "application/json", b"{}"), 422)

# SPDX-License-Identifier: Apache-2.0
"""Proofs made on the mesh: a circuit's files, zk_proof tasks, and results that nodes prove."""

import json

import pytest

from harness import modules, tasks, zk
from harness.expect import invalid, ok, problem
from harness.wait import eventually

BYTES = "application/octet-stream"


@pytest.fixture
def circuit(client):
    return zk.provable(client)


def prove(client, circuit, inputs, wait=60, **changes):
    body = {"task_type": "zk_proof", "circuit_id": circuit, "inputs": inputs,
            "requirements": tasks.requirements(), **changes}
    return ok(client.post(f"tasks?wait={wait}", json=body, timeout=wait + 30), 201)


def put(client, circuit, kind, content):
    return client.send("PUT", f"circuits/{circuit}/{kind}", BYTES, content)


# --- the files of a circuit ---------------------------------------------------------------------

def test_a_circuit_takes_its_files_and_gives_them_back(client):
    circuit = zk.product(client)
    key, generator = zk.file("product", "product.zkey"), zk.file("product", "product.wasm")
    assert ok(client.get(f"circuits/{circuit}"))["proving_key"] is None
    problem(client.get(f"circuits/{circuit}/proving-key"), 404)
    info = ok(put(client, circuit, "proving-key", key), 201)
    assert info["proving_key"]["size"] == len(key) and info["witness_generator"] is None
    ok(put(client, circuit, "proving-key", key), 200)
    ok(put(client, circuit, "witness-generator", generator), 201)
    assert client.get(f"circuits/{circuit}/proving-key").body == key
    assert client.get(f"circuits/{circuit}/witness-generator").body == generator


def test_a_proving_key_must_be_whole_and_of_this_circuit(client):
    key = zk.file("product", "product.zkey")
    other = zk.register(client, zk.snarkjs("sealed_sum", "verification_key"))
    assert "not this circuit's" in problem(put(client, other, "proving-key", key),
                                                    422)["detail"]
    circuit = zk.product(client)
    for short in (b"", b"zkey", key[:-1], key[: len(key) // 2]):
        problem(put(client, circuit, "proving-key", short), 422)
    for place in (len(key) // 4, len(key) // 2, len(key) * 3 // 4):  # a point or a coefficient
        damaged = key[:place] + bytes([key[place] ^ 1]) + key[place + 1:]
        problem(put(client, circuit, "proving-key", damaged), 422)
    assert ok(client.get(f"circuits/{circuit}"))["proving_key"] is None


def test_a_witness_generator_must_be_one_of_circom(client):
    circuit = zk.product(client)
    for wrong in (b"", b"\0asm", zk.file("product", "product.wasm")[:-100]):
        problem(put(client, circuit, "witness-generator", wrong), 422)
    binary = client.get(f"modules/{tasks.upload(client, modules.echo())}/content").body
    problem(put(client, circuit, "witness-generator", binary), 422)


def test_a_witness_generator_of_another_version_of_the_circuit_is_refused(client):
    key, generator = zk.file("product", "product.zkey"), zk.file("product", "product.wasm")
    size = b"\4\0\x41\6\x0b"  # the body of getWitnessSize
    assert generator.count(size) == 1
    stale = generator.replace(size, b"\4\0\x41\7\x0b")
    circuit = zk.product(client)

    def refused(kind, content):
        told = problem(put(client, circuit, kind, content), 422)["detail"]
        assert "another version" in told and "7 values" in told and "needs 6" in told

    ok(put(client, circuit, "witness-generator", stale), 201)
    refused("proving-key", key)
    ok(put(client, circuit, "witness-generator", generator), 201)
    ok(put(client, circuit, "proving-key", key), 201)
    refused("witness-generator", stale)


def test_files_are_for_circuits_of_snarkjs(client):
    circuit = zk.register(client, {"format": "risc0", "image_id": "0x" + "11" * 32})
    problem(put(client, circuit, "proving-key", b"x"), 409)


def test_files_are_their_owners(server, client, circuit, names):
    stranger = server.submitter(names("stranger"))
    problem(stranger.get(f"circuits/{circuit}/proving-key"), 404)
    problem(put(stranger, circuit, "proving-key", b"x"), 404)


def test_files_survive_kill_9(start_daemon):
    daemon = start_daemon()
    circuit = zk.provable(daemon.submitter("ann"))
    before = ok(daemon.submitter("ann").get(f"circuits/{circuit}"))
    daemon.crash()
    client = daemon.submitter("ann")
    assert ok(client.get(f"circuits/{circuit}")) == before
    assert client.get(f"circuits/{circuit}/proving-key").body == zk.file("product", "product.zkey")


# --- zk_proof tasks -----------------------------------------------------------------------------

def test_a_node_proves_what_a_submitter_asks_for(client, circuit, real_node):
    info = prove(client, circuit, {"a": 3, "b": "11"})
    assert info["status"] == "completed", info["failure"]
    assert info["result"]["output_text"] == '["33"]'
    proof = ok(client.get(f"proofs/{info['proof_id']}"))
    assert proof["public_signals"] == ["33"]
    checked = {name: proof[name] for name in ("circuit_id", "proof", "public_signals")}
    assert ok(client.post("proofs/verify", json=checked))["valid"]
    assert ok(client.get(f"tasks/{info['task_id']}/receipt"))["receipt"]["verification"][
        "proof_id"] == info["proof_id"]


def test_what_the_circuit_refuses_fails_with_its_words(client, circuit, real_node):
    info = prove(client, circuit, {"a": 1, "b": 5})
    assert info["status"] == "failed" and info["failure"]["reason"] == "trap"
    assert "assert" in info["failure"]["detail"].lower()
    info = prove(client, circuit, {"a": 1})
    assert "missing" in info["failure"]["detail"]
    info = prove(client, circuit, {"a": 3, "b": 2, "c": 3})
    assert "no such input signal" in info["failure"]["detail"]


def test_a_proof_can_be_bound_to_what_must_come_out(client, circuit, real_node):
    bound = {"mode": "proof", "circuit_id": circuit, "bind": ["literal:33"]}
    assert prove(client, circuit, {"a": 3, "b": 11}, verification=bound)["status"] == "completed"
    info = prove(client, circuit, {"a": 3, "b": 10}, verification=bound, max_retries=0)
    assert info["failure"]["reason"] == "proof_invalid"


def test_a_submission_without_what_it_needs_is_refused(client, circuit):
    body = {"task_type": "zk_proof", "circuit_id": circuit, "inputs": {},
            "requirements": tasks.requirements()}

    def refused(pointer, **changes):
        sent = {name: value for name, value in {**body, **changes}.items() if value is not None}
        invalid(client.post("tasks", json=sent), pointer)

    refused("/circuit_id", circuit_id=None)
    refused("/circuit_id", circuit_id="sha256:" + "0" * 64)
    refused("/circuit_id", circuit_id=zk.register(client, zk.snarkjs("sealed_sum",
                                                                     "verification_key")))
    refused("/inputs", inputs=None)
    refused("/module_id", module_id="sha256:" + "0" * 64)
    refused("/verification", verification={"mode": "none"})


def test_the_files_stay_while_tasks_need_them(client, circuit):
    parked = {"task_type": "zk_proof", "circuit_id": circuit, "inputs": {},
              "requirements": tasks.requirements(labels={"placed": "never"})}
    task = ok(client.post("tasks", json=parked), 201)
    other = zk.file("product", "product.wasm") + b"\0\x02\x01x"  # and a custom section
    problem(put(client, circuit, "witness-generator", other), 409)
    ok(client.post(f"tasks/{task['task_id']}/cancel"))
    ok(put(client, circuit, "witness-generator", other), 201)


def test_a_node_that_lies_about_a_proof_is_caught(server, client, circuit, make_node, names):
    label = names("team")
    liar = make_node(labels={"team": label}, slots=1)
    wanted = tasks.requirements(labels={"team": label})
    body = {"task_type": "zk_proof", "circuit_id": circuit, "inputs": {"a": 2, "b": 3},
            "requirements": wanted, "max_retries": 0}
    task = ok(client.post("tasks", json=body), 201)
    lease = liar.lease_one()
    assert lease["task_type"] == "zk_proof"
    content = liar.client.get(f"blobs/{lease['proof']['proving_key']}/content")
    assert content.body == zk.file("product", "product.zkey")
    assert liar.client.get(f"circuits/{circuit}/proving-key").body == content.body
    ok(liar.result(lease, b"", proof=zk.snarkjs("product", "proof"), public_signals=["6"]))
    info = eventually(lambda: (got := ok(client.get(f"tasks/{task['task_id']}")))["failure"] and got,
                      "the failure")
    assert info["failure"]["reason"] == "proof_invalid"
    assert ok(server.admin.get(f"nodes/{liar.node_id}"))["disputed"] == 1
    problem(liar.client.get(f"circuits/{circuit}/proving-key"), 404)


def test_a_batch_of_proofs_spreads_over_nodes(start_daemon, start_node):
    daemon = start_daemon()
    for number in range(2):
        start_node(daemon, node_id=f"prover-{number}", slots=2, threads=1)
    client = daemon.submitter("ann")
    circuit = zk.provable(client)
    lines = [{"task_type": "zk_proof", "circuit_id": circuit, "inputs": {"a": 2, "b": number},
              "requirements": tasks.requirements()} for number in range(2, 42)]
    sent = tasks.batch(client, tasks.lines(*lines))
    nodes = set()
    for line, outcome in zip(lines, sent):
        info = ok(client.get(f"tasks/{outcome['task_id']}?wait=60", timeout=90))
        assert info["result"]["output_text"] == json.dumps([str(2 * line["inputs"]["b"])])
        nodes.update(info["assigned_nodes"])
    assert nodes == {"prover-0", "prover-1"}


def test_a_proof_outlives_kill_9_of_its_coordinator(start_daemon, start_node):
    daemon = start_daemon(env={"VCP_LEASE_TTL_MS": "3000"})
    start_node(daemon, slots=2)
    circuit = zk.provable(daemon.submitter("ann"))
    body = {"task_type": "zk_proof", "circuit_id": circuit, "inputs": {"a": 2, "b": 5},
            "requirements": tasks.requirements()}
    sent = [ok(daemon.submitter("ann").post("tasks", json=body), 201) for _ in range(10)]
    daemon.crash()
    for task in sent:
        info = ok(daemon.submitter("ann").get(f"tasks/{task['task_id']}?wait=60", timeout=90))
        assert info["status"] == "completed", info["failure"]


def test_the_coordinators_own_node_proves_too(start_daemon):
    daemon = start_daemon(args=["--local-slots", "1"])
    client = daemon.submitter("ann")
    info = prove(client, zk.provable(client), {"a": 7, "b": 7})
    assert info["status"] == "completed", info["failure"]
    assert info["result"]["output_text"] == '["49"]'


# --- results that come with a proof -------------------------------------------------------------

MULTIPLY = """
(module  ;; prints ["33"], whatever it is told
  (import "wasi_snapshot_preview1" "fd_write"
    (func $write (param i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1)
  (data (i32.const 0) "\\10\\00\\00\\00\\04\\00\\00\\00")
  (data (i32.const 16) "[33]")
  (func (export "_start")
    (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))))
"""


def test_a_result_is_proved_by_the_witness_of_its_own_input(client, circuit, real_node):
    bound = {"mode": "proof", "circuit_id": circuit, "bind": ["output[0]"]}
    info = tasks.completed(client, MULTIPLY, inputs={"a": 3, "b": 11}, verification=bound)
    assert info["result"]["output_text"] == "[33]"
    assert ok(client.get(f"proofs/{info['proof_id']}"))["public_signals"] == ["33"]


def test_a_result_that_the_circuit_does_not_bear_out_is_refused(client, circuit, real_node):
    bound = {"mode": "proof", "circuit_id": circuit, "bind": ["output[0]"]}
    tasks.failed(client, MULTIPLY, "proof_invalid", inputs={"a": 3, "b": 12}, verification=bound,
                 max_retries=0)


# --- the command line ---------------------------------------------------------------------------

def test_vcp_registers_a_circuit_and_has_it_proved(programs, server, real_node, names, tmp_path):
    token = server.token("submitter", names("owner"))
    for name in ("product.zkey", "product.wasm"):
        (tmp_path / name).write_bytes(zk.file("product", name))
    (tmp_path / "key.json").write_text(json.dumps(zk.snarkjs("product", "verification_key")))
    env = {"VCP_SERVER": server.url, "VCP_TOKEN": token}
    added = programs.run("vcp", "circuits", "add", tmp_path / "key.json", "--proving-key",
                         tmp_path / "product.zkey", "--witness-generator",
                         tmp_path / "product.wasm", env=env)
    assert added.returncode == 0, added.stderr
    circuit = added.stdout.decode().strip()
    proved = programs.run("vcp", "submit", "--circuit", circuit, "--input", "-", "--wait", env=env,
                          stdin=b'{"a": 4, "b": 5}')
    assert proved.returncode == 0, proved.stderr
    assert proved.stdout == b'["20"]'

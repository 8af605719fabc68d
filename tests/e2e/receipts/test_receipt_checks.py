# SPDX-License-Identifier: Apache-2.0
"""The checks of `vcp receipts`: against the request, the result, the chain and the witnesses."""

import json
import os
import pathlib
import re
import subprocess
import sys
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import b64, ok, problem
from harness.fakes.relay import Relay
from harness.node import FakeNode
from harness.runs import completed_run
from harness.tlog import witnessed
from harness.tlog.witness import Witness, answers
from harness.tools.snarkjs import powers_of_tau

ROOT = pathlib.Path(__file__).parents[3]
VECTORS = ROOT / "tests/lib/tlog/vectors"
RECHECK = {"mode": "recheck"}
SEGMENT_FEATURES = ["files", "output_files", "seed", "segments"]

pytestmark = pytest.mark.usefixtures("real_node")


@pytest.fixture(scope="module")
def vcp(server, programs):
    def run(*arguments, daemon=server, url=None, **options):
        return programs.run("vcp", "--server", url or daemon.url, "--token-file",
                            daemon.token_file(), *arguments, **options)
    return run


def key_of(daemon):
    return daemon.anonymous.get("/log/key").body.decode().strip()


@pytest.fixture
def verify(server, vcp, tmp_path):
    """Saves a task's receipt, and verifies it with these flags."""
    def run(task, *flags, get=()):
        got = vcp("receipts", "get", task, *get)
        assert got.returncode == 0, got
        (tmp_path / "receipt.json").write_bytes(got.stdout)
        return vcp("receipts", "verify", tmp_path / "receipt.json", "--key", key_of(server), *flags)
    return run


def passes(run, *lines):
    assert run.returncode == 0 and all(line.encode() in run.stderr for line in lines), run


def fails(run, text):
    assert run.returncode == 1 and text.encode() in run.stderr and not run.stdout, run


@pytest.fixture
def relay(server):
    between = Relay(server.port)
    yield between
    between.close()


def replace(relay, target, body):
    head = (f"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nX-Request-Id: 1\r\n"
            f"Content-Length: {len(body)}\r\nConnection: close\r\n\r\n")
    relay.answer_some(target.encode(), head.encode() + body)


# --- The vectors

def test_the_vectors_are_what_their_generator_prints():
    printed = subprocess.check_output([sys.executable, "-B", VECTORS / "generate.py"])
    assert printed == (VECTORS / "receipts.json").read_bytes()


@pytest.mark.parametrize("how", ["unsigned", "signed"])
def test_a_vector_alters_every_member_that_the_server_writes(how):
    # Read the members from the source, which covers kinds of task that no test here runs.
    files = ["src/server/state/receipts/receipt.cpp", "include/vcp/model/run.hpp"]
    source = "".join((ROOT / file).read_text() for file in files)
    written = set(re.findall(r'(?:\b(?:member|key)\(|\.name =)\s*"(\w+)"', source))
    vectors = json.loads((VECTORS / "receipts.json").read_text())["vectors"]
    names = [each["name"] for each in vectors]
    altered = {token for name in names if name.startswith(f"{how} /") for token in name.split("/")}
    assert {"answers", "previous", "rechecked", "seed", "sources_omitted"} <= written
    assert written - altered == set()


# --- The request and the result

def test_a_receipt_is_tied_to_each_thing_that_was_asked_and_received(vcp, verify, tmp_path):
    for name, text in {"copy.wat": modules.reading("data", to="out/copy"), "data": "dose=10",
                       "input": "given", "other": modules.echo()}.items():
        (tmp_path / name).write_text(text)
    asked = {"--argv": "north", "--env": "K=v", "--input": tmp_path / "input", "--seed": "7",
             "--file": f"data={tmp_path / 'data'}", "--gas": "1e9", "--memory-mb": "64",
             "--output-bytes": "1000", "--out-mb": "1", "--nodes": "1", "--verify": "recheck",
             "--out": tmp_path / "out"}

    def flags(options):
        return [word for option in options.items() for word in option]

    made = vcp("submit", tmp_path / "copy.wat", *flags(asked), "--json")
    assert made.returncode == 0, made
    task = json.loads(made.stdout)
    (tmp_path / "output").write_text(task["result"]["output_text"])
    asked |= {"--task": task["task_id"].upper(), "--module": tmp_path / "copy.wat",
              "--output": tmp_path / "output", "--exit-code": "0"}
    good = verify(task["task_id"], "--exact", *flags(asked))
    passes(good, "weakest link: rechecked")
    assert b"not compared" not in good.stderr
    assert re.fullmatch(rf"leaf \d+ of the log: {task['receipt_id']}\n", good.stdout.decode())

    other = tmp_path / "other"
    for flag, value, name in [
            ("--task", task["task_id"][:24] + "0" * 12, "task_id"),
            ("--module", other, "module_id"),
            ("--argv", "south", "argv"), ("--env", "K=w", "env"), ("--input", other, "input"),
            ("--file", f"data={other}", "files"), ("--seed", "8", "seed"), ("--gas", "1", "limits"),
            ("--memory-mb", "1", "limits"), ("--output-bytes", "1", "limits"),
            ("--out-mb", "2", "limits"), ("--nodes", "2", "size"), ("--function", "f", "function"),
            ("--args", "[1]", "args"), ("--verify", "refereed", "verification"),
            ("--commitment", "1", "commitment"), ("--segments", "2", "segments"),
            ("--output", other, "output"), ("--exit-code", "1", "exit_code")]:
        fails(verify(task["task_id"], *flags(asked | {flag: value})), f"vcp: {name}: ")
    fails(verify(task["task_id"], "--exact"), "vcp: argv: ")
    (tmp_path / "out/copy").write_text("dose=90")
    fails(verify(task["task_id"], *flags(asked)), "vcp: output_files: ")


def test_what_was_not_given_is_reported_as_not_compared(client, verify):
    task = tasks.completed(client, modules.calculator(), function="add", args=[2, 40])["task_id"]
    passes(verify(task, "--function", "add", "--args", "[2,  40]"), "matches: function, args\n",
           "not compared: argv, env, exit_code,", f"weakest link: unchecked, task {task}\n")
    fails(verify(task, "--at-least", "quorum"), "the weakest link is below quorum")


@pytest.mark.parametrize("flags", [
    ["--gas", "1000000"], ["--memory-mb", "16"], ["--memory-mb", "512"], ["--output-bytes", "1000"],
    ["--out-mb", "1"], ["--scratch-mb", "1"]], ids=" ".join)
def test_exact_notices_a_limit_that_was_left_out(
        vcp: Any, verify: Any, wat: Any, flags: list[str]) -> None:
    task = json.loads(vcp("submit", wat(modules.echo()), *flags, "--json").stdout)["task_id"]
    refused = verify(task, "--exact")
    fails(refused, "vcp: limits: ")
    fails(refused, f"the task ran with {' '.join(flags)}. Add that only if")
    passes(verify(task, "--exact", *flags), ", files, limits, seed, ")


def test_exact_knows_the_defaults_of_the_limits(
        client: Any, vcp: Any, verify: Any, wat: Any, tmp_path: pathlib.Path) -> None:
    passes(verify(tasks.completed(client, modules.echo())["task_id"], "--exact"), " limits, seed, ")
    out = ["--out", tmp_path / "out"]
    task = json.loads(vcp("submit", wat(modules.writing("a")), *out, "--json").stdout)["task_id"]
    passes(verify(task, "--exact", *out), ", files, limits, seed, ")
    fails(verify(task, "--exact"), "the task ran with --out-mb 1024.")


def test_limits_of_any_size_can_be_stated(client: Any, verify: Any) -> None:
    limits = {"files_bytes": 99, "scratch_bytes": 1000}
    task = tasks.completed(client, modules.echo(), limits=limits)["task_id"]
    flags = "--files-bytes 99 --scratch-bytes 1000"
    fails(verify(task, "--exact"), flags)
    passes(verify(task, "--exact", *flags.split()), ", files, limits, seed, ")


def test_one_limit_does_not_stand_for_all(client: Any, verify: Any) -> None:
    limits = {"gas": 10**6, "memory_mb": 16}
    task = tasks.completed(client, modules.echo(), limits=limits)["task_id"]
    run = verify(task, "--gas", "1e6")
    passes(run, "--exact also compares the others", " input, limits, module_id, ")
    assert b"matches:" not in run.stderr


def test_the_defaults_of_the_first_release_are_not_refused(client: Any, verify: Any) -> None:
    limits = {"gas": 10**10, "output_bytes": 1 << 20}
    task = tasks.completed(client, modules.echo(), limits=limits)["task_id"]
    flags = "--gas 10000000000 --output-bytes 1048576"
    passes(verify(task, "--exact"), flags, "not compared: exit_code, file_contents, limits, ")
    passes(verify(task, "--exact", *flags.split()), ", files, limits, seed, ")


def test_the_seed_of_a_run_is_not_compared_unless_it_is_given(client: Any, verify: Any) -> None:
    last = completed_run(client, 2, seed=7)[-1]
    exact = verify(last, "--exact", "--segments", "2")
    passes(exact, ", limits, verification, ", ", seed, task_id\n")
    passes(verify(last), ", seed, segments, size, ")


def test_json_input_is_compared_as_it_was_submitted(vcp, verify, wat):
    inputs = ["--inputs", ' {"a":  1.0} ']
    task = json.loads(vcp("submit", wat(modules.echo()), *inputs, "--json").stdout)
    passes(verify(task["task_id"], *inputs), "matches: input")


def test_what_cannot_be_compared_offline_is_a_usage_error(client, verify, tmp_path):
    task = tasks.completed(client, modules.echo())["task_id"]
    for flags, why in [(["--module", "python"], "neither a file nor"),
                       (["--task", task[:13]], "not a full task id"),
                       (["--source", task[:13]], "not a full task id"),
                       (["--commitment", "abc"], "must be a number"),
                       (["--output", ""], "is empty"), (["--seed", ""], "is empty"),
                       ([tmp_path / "receipt.json"], "one receipt at a time")]:
        run = verify(task, *flags)
        assert run.returncode == 2 and why.encode() in run.stderr, run
    fails(verify(task, "--source", task), "cannot compare --source: the receipt names no sources")


def test_a_proved_call_is_compared_as_it_was_printed(vcp, verify, tmp_path):
    (tmp_path / "sum.wat").write_text("""(module (func (export "sum") (param i32 i32) (result i32)
      (i32.add (local.get 0) (local.get 1))))""")
    call = ["sum.wat", "--function", "sum"]
    for command in (["circuits", "compile", *call, "--private", "1", "-o", "sum"],
                    ["circuits", "setup", "sum.r1cs", "0.zkey", "--ptau", powers_of_tau()],
                    ["circuits", "contribute", "0.zkey", "sum.zkey"],
                    ["submit", *call, "--args", "[40, 2]", "--prove", "sum"]):
        passes(run := vcp(*command, cwd=tmp_path))
    task = vcp("tasks", "list", "--limit", "1").stdout.decode().splitlines()[1].split()[0]
    commitment = int(json.loads((tmp_path / "sum.public.json").read_text())[1])
    output = tmp_path / "output"
    output.write_bytes(run.stdout)
    passes(verify(task, "--output", output, "--commitment", hex(commitment)),
           "matches: commitment, output")
    output.write_bytes(run.stdout + b"\n")
    fails(verify(task, "--output", output), "vcp: output: ")
    fails(verify(task, "--args", "[41, 1]"), "`vcp proofs verify`")
    fails(verify(task, "--input", output), "cannot compare --input: ")


def test_other_output_may_not_have_another_newline(client, verify, tmp_path):
    task = tasks.completed(client, modules.calculator(), function="add", args=[2, 40])["task_id"]
    (tmp_path / "output").write_text("[42]\n")
    fails(verify(task, "--output", tmp_path / "output"), "vcp: output: ")


def test_a_folder_that_differs_is_described(client, vcp, verify, tmp_path):
    task = tasks.completed(client, modules.writing("a", "b"), limits={"files_bytes": 99})["task_id"]
    out = tmp_path / "out"
    passes(vcp("tasks", "files", task, "-o", out))
    passes(verify(task, "--out", out))
    (out / "sub").mkdir()
    (out / "sub/.vcp-results").write_text("!")
    fails(verify(task, "--out", out), "extra: 'sub/.vcp-results'")
    (out / "a").write_text("other")
    (out / "b").unlink()
    fails(verify(task, "--out", out), "changed: 'a'; extra: 'sub/.vcp-results'; missing: 'b'")
    (out / ".vcp-results").unlink()
    fails(verify(task, "--out", out), "has 6 bytes in 2 files, and the receipt 10 bytes")
    (out / "link").symlink_to(tmp_path)
    fails(verify(task, "--out", out), "link is a link to a folder, which no task could have")


@pytest.mark.parametrize(("second", "level"), [(b"given", "refereed"), (b"a lie", "rechecked")])
def test_a_refereed_quorum_has_its_level(client, make_node, names, verify, second, level):
    labels = {"team": names("team")}
    nodes = [make_node(labels=labels) for _ in range(2)]
    task = tasks.submit(client, tasks.upload(client, modules.echo()), input=b64(b"given"),
                        requirements=tasks.requirements(labels=labels),
                        verification={"mode": "quorum", "referee": True})["task_id"]
    for node, output in zip(nodes, [b"given", second], strict=True):
        ok(node.result(node.lease_one(), output))
    assert ok(client.get(f"tasks/{task}?wait=60"))["status"] == "completed"
    passes(verify(task, "--verify", "refereed", "--at-least", level), f"weakest link: {level}")


def test_an_audited_quorum_counts_as_rechecked(start_daemon, vcp, tmp_path):
    daemon = start_daemon(args=["--audit-percent", "100"])
    nodes = [FakeNode(daemon, name) for name in ("first", "second")]
    task = tasks.submit(daemon.admin, tasks.upload(daemon.admin, modules.echo()),
                        input=b64(b"given"),
                        verification={"mode": "quorum", "referee": True})["task_id"]
    for node in nodes:
        ok(node.result(node.lease_one(), b"given"))
    assert ok(daemon.admin.get(f"tasks/{task}?wait=60"))["status"] == "completed"
    receipt = tmp_path / "receipt.json"
    receipt.write_bytes(vcp("receipts", "get", task, daemon=daemon).stdout)
    passes(vcp("receipts", "verify", receipt, "--key", key_of(daemon), "--verify", "refereed",
               "--at-least", "refereed", daemon=daemon), "weakest link: rechecked")


def test_a_reused_result_passes_only_if_reuse_was_asked_for(client, verify):
    for _ in range(2):
        task = tasks.completed(client, modules.echo(), reuse=True, verification={"mode": "auto"})
    assert task["reused_from"]
    passes(verify(task["task_id"], "--exact", "--verify", "auto", "--reuse"))
    fails(verify(task["task_id"], "--exact", "--verify", "auto", "--seed", "0"), "vcp: reuse: ")


# --- Chains

def test_a_rechecked_task_is_as_weak_as_the_task_whose_files_it_read(client, verify):
    source = tasks.completed(client, modules.writing("a"), limits={"files_bytes": 100})["task_id"]
    task = tasks.completed(client, modules.reading("in/a"), verification=RECHECK,
                           files=[{"path": "in", "from": source}])["task_id"]
    passes(verify(task, "--source", source), f"weakest link: unchecked, task {source}")
    passes(verify(task, get=["--no-chain"]), f"weakest link: unknown, task {source}")
    fails(verify(task, "--source", task), "vcp: sources: ")


def test_a_run_is_checked_back_to_what_was_submitted(client, verify, tmp_path):
    ids = completed_run(client, 3, seed=7, verification=RECHECK,
                        files=[{"path": "data", "base64": b64(b"given")}])
    (tmp_path / "data").write_text("given")
    asked = ["--segments", "3", "--task", ids[0], "--file", tmp_path / "data"]
    passes(verify(ids[-1], *asked, "--seed", "7"), "matches: task_id, files, seed, segments",
           "weakest link: rechecked")
    fails(verify(ids[-1], *asked, "--seed", "8"), "vcp: seed: ")


def run_of(client, task):
    return ok(client.get(f"tasks/{task}"))["set_id"]


def gas_of(client, task):
    return ok(client.get(f"tasks/{task}/receipt"))["receipt"]["gas_used"]


def end_segment(node, *result, **changes):
    """Ends a fake node's next segment with the first state that counting_in_state writes."""
    lease = node.lease_one()
    body = node.result_body(lease, *result, files=[{"path": "n", "size": 1}], **changes)
    ok(node.client.send("POST", f"tasks/{lease['task_id']}/result/files",
                        "application/octet-stream", json.dumps(body).encode() + b"\n\1"))


def test_a_segment_does_not_pass_for_its_run(client, vcp, verify):
    ids = completed_run(client, 3, seed=7)
    run = run_of(client, ids[0])
    for verb in (["receipts", "get"], ["receipts", "replay"], ["tasks", "output"]):
        passes(vcp(*verb, ids[0]), f"only segment 1 of the run {run}", f"in task {ids[1]}")
    assert not vcp("tasks", "output", ids[-1]).stderr
    passes(verify(ids[0]), "only a segment")
    fails(verify(ids[0], "--task", ids[0], "--segments", "3"), "not the run's result")
    passes(verify(run, "--task", ids[0], "--segments", "4"), "matches: task_id, segments")
    fails(verify(run, "--segments", "2"), "the run has 3 segments, more than 2")
    fails(verify(run, "--segments", "3", "--task", ids[0], "--seed", "7", get=["--no-chain"]),
          "cannot compare --segments, --task, --seed: the chain does not reach")


def test_a_run_that_needs_more_segments_has_no_result(client, vcp, wat):
    made = vcp("submit", wat(modules.counting_in_state(3)), "--segments", "2", "--json")
    assert made.returncode == 1 and b"to allow more, use --segments" in made.stderr, made
    run = json.loads(made.stdout)["set_id"]
    fails(vcp("receipts", "get", run), "the run has no result: segment 2")
    replayed = vcp("receipts", "replay", run)
    assert replayed.returncode == 1 and b"the run has no result" in replayed.stderr, replayed


def test_a_repeated_segment_takes_the_place_of_the_one_that_failed(client, make_node, vcp):
    honest = completed_run(client, 2)
    node = make_node(features=SEGMENT_FEATURES)
    first = node.submit(client, tasks.upload(client, modules.counting_in_state(2)), segments=2)
    end_segment(node, b"", "exit_code", exit_code=75, gas_used=gas_of(client, honest[0]),
                clock_ns=5)
    ok(node.result(node.lease_one(), b"", "exit_code", exit_code=1))
    assert client.post(f"sets/{first['set_id']}/retry").status < 300
    end_segment(node, b"\2", clock_ns=5)
    assert vcp("receipts", "replay", first["task_id"]).stdout.startswith(b"clock: ")
    passes(vcp("receipts", "get", first["set_id"]))


def test_a_set_that_is_no_run_has_no_receipt(client, vcp):
    made = ok(client.post("sets", json={"tasks": 1}), 201)["set_id"]
    tasks.completed(client, modules.echo(), set_id=made)
    fails(vcp("receipts", "get", made), "is not a run of segments")


# --- Keys

def test_a_given_key_is_checked_in_whatever_form(client, server, vcp, tmp_path):
    task = tasks.completed(client, modules.echo())["task_id"]
    get = ["receipts", "get", task]
    saved, key = tmp_path / "receipt.json", tmp_path / "log.pub"
    key.write_bytes(f"\ufeff# ours\r\n\r\n{key_of(server)}\r\n".encode())
    passes(got := vcp(*get, "--key", key))
    saved.write_bytes(got.stdout)
    check = ["receipts", "verify", saved]
    passes(vcp(*check, env={"VCP_LOG_KEY": str(key)}))
    passes(vcp(*check, "--key", key, env={"VCP_LOG_KEY": ""}))
    assert vcp(*check).returncode == 2
    other = json.loads((VECTORS / "receipts.json").read_text())["bases"].popitem()[1]["keys"]
    for run in (vcp(*get, "--key", other), vcp(*get, env={"VCP_LOG_KEY": other})):
        assert run.returncode == 1 and b"vcp: evidence: " in run.stderr, run
    fails(vcp("receipts", "replay", task, env={"VCP_LOG_KEY": ""}), "VCP_LOG_KEY is empty")
    key.write_text(f"PRIVATE+KEY+{key_of(server)}\n")
    fails(vcp(*check, "--key", key), "this is a secret key")


# --- Replay

def test_a_run_is_replayed_by_its_set_id(client, vcp):
    ids = completed_run(client, 3, keep_state=True, files=[{"path": "z", "text": "given"}])
    run = vcp("receipts", "replay", run_of(client, ids[0]))
    passes(run)
    assert re.findall(r"segment \d, task (\S+): the same", run.stdout.decode()) == ids
    run = vcp("receipts", "replay", run_of(client, completed_run(client, 3)[0]))
    assert run.returncode == 1 and run.stdout.count(b"the same") == 2, run
    assert b"--keep-state" in run.stderr and b"1 of the 3 segments could not" in run.stderr, run


@pytest.mark.parametrize(("late_ns", "output", "said"), [
    (0, b"\2", b"the same"), (5, b"\2", b"clock: "), (0, b"a lie", b"output: ")])
def test_a_replay_ties_segments_together(client, make_node, vcp, relay, late_ns, output, said):
    honest = completed_run(client, 2)
    clock = ok(client.get(f"tasks/{honest[1]}/receipt"))["receipt"]["clock_ns"] + late_ns
    node = make_node(features=SEGMENT_FEATURES)
    first = node.submit(client, tasks.upload(client, modules.counting_in_state(2)), segments=2)
    end_segment(node, b"", "exit_code", exit_code=75, gas_used=gas_of(client, honest[0]),
                clock_ns=clock)
    replay = ["receipts", "replay", first["task_id"]]
    passes(vcp(*replay), "its clock is not compared")
    replace(relay, "given=true", b'{"items":[],"next_cursor":null}')
    run = vcp(*replay, url=relay.url)
    assert run.returncode == 1 and run.stdout.startswith(b"state: "), run
    end_segment(node, output, gas_used=gas_of(client, honest[1]), clock_ns=clock)
    assert vcp(*replay).returncode == (1 if late_ns else 0)
    run = vcp("receipts", "replay", first["set_id"])
    assert run.returncode == (0 if said == b"the same" else 1), run
    assert said in run.stdout.splitlines()[-1], run


@pytest.mark.parametrize(("errors", "status"), [((7, 0), 0), ((0, 7), 0), ((7, 7), 1)])
def test_one_false_gas_in_a_quorum_fails_no_replay(client, make_node, names, vcp, errors, status):
    gas = gas_of(client, tasks.completed(client, modules.echo(), input=b64(b"given"))["task_id"])
    labels = {"team": names("team")}
    nodes = [make_node(labels=labels) for _ in errors]
    task = tasks.submit(client, tasks.upload(client, modules.echo()), input=b64(b"given"),
                        requirements=tasks.requirements(labels=labels),
                        verification={"mode": "quorum", "adaptive": False})["task_id"]
    for node, error in zip(nodes, errors, strict=True):
        ok(node.result(node.lease_one(), b"given", gas_used=gas + error))
    run = vcp("receipts", "replay", task)
    assert run.returncode == status, run
    assert (b"the exit code match" in run.stderr) == (gas_of(client, task) != gas), run


def test_every_segment_is_replayed_if_its_state_is_kept(client, vcp):
    for task in completed_run(client, 3, keep_state=True, files=[{"path": "a b/c", "text": ""}]):
        run = vcp("receipts", "replay", task)
        assert run.returncode == 0 and run.stdout.startswith(b"the same"), run


def test_a_segment_whose_state_is_gone_says_how_to_keep_it(client, vcp, tmp_path):
    first, middle, last = completed_run(client, 3)
    passes(vcp("receipts", "replay", first))
    passes(vcp("receipts", "replay", last), "weakest link: unchecked")
    fails(vcp("receipts", "replay", middle), "--keep-state")
    problem(client.get(f"tasks/{middle}/files/state/n?given=true"), 409)
    (tmp_path / "n").write_bytes(b"\1")
    passes(vcp("receipts", "replay", middle, "--file", f"state/n={tmp_path / 'n'}"))


def test_a_replay_refuses_what_the_log_does_not_vouch_for(client, server, vcp, relay):
    task, other = (tasks.completed(client, modules.echo()) for _ in range(2))
    replay = ["receipts", "replay", task["task_id"]]
    passes(vcp(*replay), "trusting the key that the server names")
    assert b"trusting" not in vcp(*replay, "--key", key_of(server)).stderr
    evidence = ok(client.get(f"tasks/{task['task_id']}/receipt"))
    replace(relay, "/receipt", json.dumps({**evidence, "checkpoint": "nonsense"}).encode())
    fails(vcp(*replay, url=relay.url), "checkpoint")
    replace(relay, "/receipt", client.get(f"tasks/{other['task_id']}/receipt").body)
    fails(vcp(*replay, url=relay.url), "vcp: task_id: ")
    replace(relay, "/content", modules.binary())
    fails(vcp(*replay, url=relay.url), "the server's module is not the one in the receipt")


# --- Witnesses

def test_each_verb_requires_k_of_n_witnesses(make_daemon, vcp, tmp_path):
    up, down = Witness("up.test"), Witness("down.test", answers(503, ""))
    try:
        daemon = make_daemon(args=witnessed.witness_args(up.setting, down.setting)).start()
        task = witnessed.complete(daemon)
        (tmp_path / "witnesses").write_text(f"{up.key}\n{down.key}\n")
        both = ["--key", key_of(daemon), "--witness", tmp_path / "witnesses"]
        one = [*both, "--witnesses", "1"]

        def receipts(*arguments):
            return vcp("receipts", *arguments, daemon=daemon)

        got = receipts("get", task, *one, "--wait", "120")
        saved = tmp_path / "receipt.json"
        saved.write_bytes(got.stdout)
        passes(receipts("verify", saved, *one), "cosigned by 1 of 2 witnesses")
        fails(receipts("verify", saved, *both), "1 of the 2 required witnesses")
        fails(receipts("verify", saved, *both), "missing: 'down.test'")
        fails(receipts("verify", saved, *both, "--witnesses", "3"), "only 2 distinct")
        fails(receipts("verify", saved, *both, "--witness", key_of(daemon)), "the key of a log")
        monitor = ["monitor", "--once", "--state", tmp_path / "seen"]
        passes(receipts(*monitor, *one, "--wait", "120"))
        for verb in (monitor, ["get", task], ["replay", task]):
            fails(receipts(*verb, *both, "--wait", "0"), "too few witnesses cosigned the "
                  "checkpoint within 0 s: 1 of the 2 required; missing: 'down.test'")
    finally:
        up.end()
        down.end()


# --- Mistakes in the arguments

@pytest.mark.parametrize("flags", [[], ["--argv"], ["--env"], ["--function"]])
def test_text_that_is_not_utf8_is_not_compared(vcp, flags):
    run = vcp("receipts", "verify", "receipt.json", *flags, os.fsdecode(b"city=Z\xe4rich"))
    assert run.returncode == 2 and rb"'city=Z\xe4rich' is not UTF-8" in run.stderr, run


def test_a_wrong_file_is_named(server, vcp, tmp_path):
    (tmp_path / "r.json").write_text("null")
    fails(vcp("receipts", "verify", "r.json", "--key", key_of(server), cwd=tmp_path),
          "evidence: r.json is not a receipt")
    fails(vcp("receipts", "verify", "r.json", "--key", "log.pbu", cwd=tmp_path),
          "--key: 'log.pbu' is neither a file nor a key")
    fails(vcp("receipts", "replay", "r.json", cwd=tmp_path), "task or run id, not a file")

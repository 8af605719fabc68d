# SPDX-License-Identifier: Apache-2.0
"""vcp warns once of a job's suspect results, and the commands that it names repair them."""

import json
import signal
import struct
import subprocess
from pathlib import Path
from typing import Any

import pytest

from harness import modules
from harness.expect import ok
from harness.fakes.desk import Desk, advised, only_warning
from harness.fakes.relay import Relay
from harness.node import FakeNode
from harness.offences import catch
from harness.tools.packages import succeed
from harness.wait import eventually

ROWS = 'inputs = "{index}"\ncount = 3\n'
WRONG, RIGHT = "x\n1\nx\n", "0\n1\n2\n"
LONG = "x" * 200_000
FEATURES = ["files", "output_files", "seed", "segments"]


class FaultyMesh(Desk):
    """A mesh whose only node answers as the test says, until an honest one takes its place."""

    def __init__(self, daemon: Any, folder: Path, start_node: Any) -> None:
        super().__init__(daemon, folder)
        self.liar = FakeNode(daemon, "liar", features=FEATURES, slots=8)
        self.start_node = start_node

    def answer(self, *outputs: str, status: str = "ok") -> None:
        for output in outputs:
            ok(self.liar.result(self.liar.lease_one(wait=30), output.encode(), status))

    def answer_with_file(self, path: str, content: bytes, **changes: Any) -> None:
        lease = self.liar.lease_one()
        files = [{"path": path, "size": len(content)}]
        body = json.dumps(self.liar.result_body(lease, files=files, **changes)).encode()
        route = f"tasks/{lease['task_id']}/result/files"
        ok(self.liar.client.send("POST", route, "application/octet-stream", body + b"\n" + content))

    def dismiss(self) -> None:
        catch(self.liar)
        ok(self.daemon.admin.post("nodes/liar/drain"))

    def add_honest_node(self) -> None:
        self.start_node(self.daemon)

    def held_up(self, *arguments: str) -> Any:
        """Starts vcp, and returns when it has begun to print more than its pipe holds."""
        programs, pipe = self.daemon.programs, subprocess.PIPE
        env = programs.environment({"VCP_SERVER": self.url, "VCP_TOKEN": self.daemon.admin_token})
        command = [programs.path("vcp"), *arguments]
        vcp = subprocess.Popen(command, env=env, stdout=pipe, stderr=pipe)
        assert vcp.stdout and vcp.stdout.read(1) == b"x"
        return vcp

    def follow(self, messages: str) -> tuple[str, str]:
        [command] = advised(only_warning(messages))
        return self.run(*command)


@pytest.fixture
def mesh(start_daemon: Any, start_node: Any, tmp_path: Path) -> FaultyMesh:
    return FaultyMesh(start_daemon(args=["--audit-percent", "0"]), tmp_path, start_node)


@pytest.fixture
def sweep(mesh: FaultyMesh) -> str:
    """A set with three suspect rows, two of which are wrong. No node is left to repair it."""
    set_id = mesh.sweep(modules.echo(), ROWS)
    mesh.answer(*WRONG.split())
    assert mesh.run("sets", "output", set_id) == (WRONG, "")
    mesh.dismiss()
    return set_id


# --- Sets


def test_every_delivery_warns_once_and_the_advice_repairs(mesh: FaultyMesh, sweep: str) -> None:
    for verb, *flags in ["wait"], ["show"], ["output", "--csv", "r.csv"], ["output", "-o", "out"]:
        assert "3 results are suspect" in only_warning(mesh.run("sets", verb, sweep, *flags)[1])
    output, said = mesh.run("sets", "output", sweep)
    assert output == WRONG
    in_vain = mesh.run("sets", "retry", sweep)[1]
    assert "none is retried" in in_vain and advised(in_vain) == advised(said)
    row = mesh.run("sets", "tasks", sweep, "--levels")[0].splitlines()[1].split()
    assert row[-2:] == ["unchecked", "suspect"]
    assert advised(mesh.run("tasks", "output", row[1])[1]) == advised(said)

    mesh.add_honest_node()
    assert "2 results changed, 1 stayed the same" in mesh.follow(said)[1]
    assert mesh.run("sets", "output", sweep) == (RIGHT, "")
    assert mesh.run("sets", "output", sweep, "-o", "out") == ("", "")
    assert [(mesh.folder / "out" / name).read_text() for name in "012"] == RIGHT.split()
    old, replaced = mesh.run("tasks", "output", row[1])
    assert (old, mesh.follow(replaced)) == ("x", ("0", ""))
    assert "0 results changed" in mesh.follow(said)[1]


@pytest.mark.parametrize("count", [3, 4], ids=["ended", "running"])
def test_rows_that_were_printed_before_the_catch_are_counted(mesh: FaultyMesh, count: int) -> None:
    set_id = mesh.sweep(modules.echo(), f"count = {count}")
    mesh.answer(*[LONG] * 3)
    assert len(mesh.liar.lease()) == count - 3
    with mesh.held_up("sets", "output", set_id) as vcp:
        mesh.dismiss()
        assert vcp.communicate(timeout=60)[1].count(b"3 results are suspect") == 1
    assert vcp.returncode == 0


def test_what_happens_during_a_delivery_is_reported(mesh: FaultyMesh) -> None:
    set_id = mesh.sweep(modules.echo(), "")
    mesh.answer(LONG)
    [row] = mesh.daemon.admin.items(f"sets/{set_id}/tasks")
    with mesh.held_up("sets", "output", set_id, "--repair") as vcp:
        mesh.dismiss()
        assert b"do not use them" in vcp.communicate(timeout=60)[1] and vcp.returncode == 1
    for kind, name in ("sets", set_id), ("tasks", row["task_id"]):
        with mesh.held_up(kind, "output", name) as vcp:
            vcp.stdout.close()
            assert vcp.wait(60) == -signal.SIGPIPE and b"is suspect" in vcp.stderr.read()
    with mesh.held_up("sets", "output", set_id) as vcp:
        mesh.add_honest_node()
        mesh.run("sets", "wait", set_id, "--repair")
        assert "changed 1 result" in only_warning(vcp.communicate(timeout=60)[1].decode())


@pytest.mark.parametrize("repairs", [False, True])
def test_a_node_is_caught_while_its_sweep_runs(mesh: FaultyMesh, repairs: bool) -> None:
    file = mesh.sweep_file(modules.echo(), ROWS + f"repair = {json.dumps(repairs)}")
    vcp = mesh.start("sets", "submit", file)
    mesh.answer("x", "1")
    last = mesh.liar.lease_one()
    mesh.dismiss()
    mesh.liar.result(last, b"2")
    mesh.add_honest_node()
    assert vcp.wait(60) == 0
    assert vcp.stdout().decode() == (RIGHT if repairs else "x\n1\n2\n")
    assert vcp.stderr().count(b"warning") == (0 if repairs else 1)


def test_a_repair_says_why_it_waits_and_writes_nothing_if_cancelled(
    mesh: FaultyMesh, sweep: str
) -> None:
    vcp = mesh.start("sets", "output", sweep, "--repair", "--csv", mesh.folder / "r.csv")
    eventually(lambda: "3 repairs are unfinished; " in vcp.log(), "the reason", 30)
    output, said = mesh.run("sets", "output", sweep)
    assert output == WRONG and "is being repaired" in only_warning(said)
    mesh.run("sets", "cancel", sweep)
    assert vcp.wait() == 1
    assert "3 repairs failed or were cancelled" in vcp.log() and "nothing was written" in vcp.log()
    assert not (mesh.folder / "r.csv").exists()


def test_an_interrupted_repair_can_be_finished(mesh: FaultyMesh, sweep: str) -> None:
    [command] = advised(mesh.run("sets", "retry", sweep, "--suspect", "--timeout=2", status=124)[1])
    mesh.daemon.restart()
    mesh.add_honest_node()
    mesh.run(*command)
    assert mesh.run("sets", "output", sweep) == (RIGHT, "")


def test_a_repair_warns_if_retention_leaves_no_room(mesh: FaultyMesh) -> None:
    set_id = mesh.sweep(modules.echo(), ROWS + 'on_failure = "cancel"')
    mesh.answer("", status="trap")
    mesh.dismiss()
    mesh.daemon.args += ["--retain-ended-tasks", "4"]
    mesh.daemon.restart()
    mesh.add_honest_node()
    output, said = mesh.run("sets", "output", set_id, "--repair")
    assert output == RIGHT and "keeps only 4 (retain_ended_tasks)" in only_warning(said)


def test_the_advice_on_a_task_repairs_only_that_one(mesh: FaultyMesh) -> None:
    task, other = mesh.submit(modules.printing("true")), mesh.submit(modules.printing("true"))
    mesh.answer("false", "false")
    mesh.dismiss()
    mesh.add_honest_node()
    said = mesh.run("tasks", "output", task)[1]
    assert advised(said) == [["tasks", "retry", task, "--suspect", "--dependents"]]
    assert mesh.run("tasks", "output", mesh.follow(said)[0].strip()) == ("true", "")
    assert "retry_id" not in ok(mesh.daemon.admin.get(f"tasks/{other}"))


def test_a_refused_repair_fails_with_its_reason(mesh: FaultyMesh, sweep: str) -> None:
    mesh.run("modules", "rm", "p.wat")
    assert "module" in mesh.run("sets", "retry", sweep, "--suspect", status=1)[1]
    output, said = mesh.run("sets", "output", sweep, "--repair", status=1)
    assert output == "" and "module" in said


def test_retrying_rows_outside_their_set_names_the_repair(mesh: FaultyMesh, sweep: str) -> None:
    mesh.add_honest_node()
    mesh.follow(mesh.run("tasks", "retry", "--suspect")[1])
    assert mesh.run("sets", "output", sweep) == (RIGHT, "")


def response(**members: object) -> bytes:
    body = json.dumps(members)
    head = f"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: {len(body)}"
    return f"{head}\r\n\r\n{body}".encode()


def test_vcp_gives_up_after_three_rounds(mesh: FaultyMesh, sweep: str) -> None:
    with Relay(mesh.daemon.port) as relay:
        mesh.url = f"http://127.0.0.1:{relay.port}"
        relay.answer_some(b"/retry", response(repair={"unchanged": 3, "left": 3}))
        output, said = mesh.run("sets", "output", sweep, "--repair", status=1)
    assert output == "" and len(advised(said)) == 3 and "failed after 3 rounds" in said


def test_an_older_coordinator_is_asked_for_no_repair(mesh: FaultyMesh, sweep: str) -> None:
    refused = [("retry", sweep, flag) for flag in ("--suspect", "--index=1", "--cause=trap")]
    refused += [(verb, sweep, "--repair") for verb in ("wait", "output")]
    with Relay(mesh.daemon.port) as relay:
        mesh.url = f"http://127.0.0.1:{relay.port}"
        relay.answer_some(b"/health", response(version="0.5.12"))
        for verb, subject, flag in [*refused, ("submit", "s.toml", "--repair")]:
            said = mesh.run("sets", verb, subject, flag, status=1)[1]
            assert flag.split("=")[0] in said and "release 0.6.0" in said
        assert len(list(mesh.daemon.admin.items("sets"))) == 1
        said = only_warning(mesh.run("sets", "output", sweep)[1])
        assert "3 results" in said and advised(said) == [["tasks", "retry", "--suspect"]]
        relay.answer_some(b"/health", response(version="0.10.0"))
        mesh.add_honest_node()
        assert mesh.run("sets", "output", sweep, "--repair")[0] == RIGHT


# --- Pipelines and runs


@pytest.mark.parametrize("by_itself", [False, True])
@pytest.mark.parametrize("kind", ["sets", "tasks"])
def test_a_pipeline_is_repaired_from_its_source(
    mesh: FaultyMesh, kind: str, by_itself: bool
) -> None:
    writer, is_set = modules.writing("x"), kind == "sets"
    first = mesh.sweep(writer, "out_mb = 1") if is_set else mesh.submit(writer, "--out-mb=1")
    mesh.answer_with_file("x", b"wrong")
    mesh.dismiss()
    mesh.add_honest_node()
    source = f"in={first}/0/x" if is_set else f"in={first}/x"
    second = mesh.submit(modules.reading("in", to="out/y"), "--out-mb=1", "--file-from", source)
    two_rows = 'argv = ["{n}"]\n[parameters]\nn = [1, 2]'
    third = mesh.sweep(modules.reading("in"), f'file_from = ["in={second}/y"]\n{two_rows}')
    said = mesh.run("sets", "wait", third)[1]
    assert "2 results have suspect inputs" in said and "are suspect" not in said
    assert advised(said) == [[kind, "retry", first, "--suspect", "--dependents"]]
    assert advised(mesh.run("tasks", "files", second)[1]) == advised(said)
    assert advised(mesh.run("sets", "retry", third, "--suspect", status=1)[1]) == advised(said)
    if by_itself:
        assert mesh.run("sets", "output", third, "--repair")[0] == "aaaaa\n" * 2
    else:
        ids, counts = mesh.follow(said)
        assert ids.split()[2:] == [third] and "in all, 4 results changed" in counts
    assert mesh.run("sets", "output", third) == ("aaaaa\n" * 2, "")


@pytest.mark.parametrize("by_itself", [False, True])
def test_a_run_gets_one_warning(mesh: FaultyMesh, by_itself: bool) -> None:
    first = mesh.submit(modules.counting_in_state(3), "--segments=5")
    mesh.answer_with_file("n", b"\1", exit_code=75)
    mesh.answer_with_file("n", b"\1", output=b"wrong")
    mesh.dismiss()
    mesh.add_honest_node()
    output, said = mesh.run("tasks", "wait", first)
    assert output == "wrong"
    if not by_itself:
        mesh.follow(said)
    assert mesh.run("sets", "output", first, "--repair")[0] == "\3\n"
    assert mesh.follow(mesh.run("tasks", "wait", first)[1]) == ("\3", "")
    assert mesh.follow(mesh.run("sets", "output", first)[1]) == ("\3", "")


# --- Models


@pytest.fixture(scope="module")
def stand_in(tmp_path_factory: pytest.TempPathFactory) -> Path:
    path = tmp_path_factory.mktemp("program") / "infer.wasm"
    source = Path(__file__).parents[1] / "models" / "planning_stand_in.c"
    succeed("clang-19", "--target=wasm32-wasi", "-O1", "-s", source, "-o", path)
    return path


@pytest.mark.parametrize("repairs", [False, True])
@pytest.mark.parametrize("verb", ["embed", "batch"])
def test_a_model_covers_the_items_that_ran_singly(
    mesh: FaultyMesh, stand_in: Path, verb: str, repairs: bool
) -> None:
    plan = json.dumps({"weights": ["model.safetensors"], "memory_mb": 100, "items": "texts"})
    model = mesh.folder / "model"
    model.mkdir()
    (model / "config.json").write_text(plan)
    (model / "model.safetensors").write_bytes(struct.pack("<Q", 2) + b"{}")
    lines = [{"text": text, "custom_id": text, "url": "/v1/embeddings", "body": {"input": text}}
             for text in ("one", "three")]
    file = mesh.write("items.jsonl", "".join(json.dumps(line) + "\n" for line in lines))
    flags = ["--model", model, "--program", stand_in, "--per-task=2", *["--repair"] * repairs]
    vcp = mesh.start("models", verb, file, *flags)
    mesh.answer(plan)
    mesh.answer("", status="trap")
    frame = '{"bytes":20}\n{"vector":[99,0.1]}\n'
    mesh.answer(frame)
    last = mesh.liar.lease_one()
    mesh.dismiss()
    mesh.liar.result(last, frame.encode())
    mesh.add_honest_node()
    assert vcp.wait(60) == 0, vcp.log()
    output = vcp.stdout().decode()
    if not repairs:
        assert "[99,0.1]" in output
        commands = advised(only_warning(vcp.stderr().decode()))
        assert len(commands) == 2
        for command in commands:
            mesh.run(*command)
        output = mesh.run("sets", "output", commands[0][2])[0]
    assert "[3,0.1]" in output and "[5,0.1]" in output

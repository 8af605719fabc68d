# SPDX-License-Identifier: Apache-2.0
"""The Python package against the real programs."""

import asyncio
import concurrent.futures
import contextlib
import copy
import dataclasses
import functools
import hashlib
import io
import itertools
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

import pytest

import ambient_vcp
from harness import modules
from harness.fakes.relay import Relay
from harness.tasks import park
from harness.wait import eventually

SOURCES = Path(__file__).parents[3] / "clients" / "python" / "src"

NOWHERE = {"requirements": {"labels": {"placed": "never"}}}
FOREIGN_404 = b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
ECHO = modules.echo().encode()
ADD = b"""(module (func (export "add") (param i32 i32) (result i32)
  (i32.add (local.get 0) (local.get 1))))"""
DIVIDE = b"""(module (func (export "of_8") (param i32) (result i32)
  (i32.div_s (i32.const 8) (local.get 0))))"""
TRAP = b'(module (func (export "trap") (result i32) unreachable))'


def complains(text):
    """Returns a program that writes the text to standard error and fails."""
    return modules.printing(text, 2, "(call $proc_exit (i32.const 3))").encode()


@pytest.fixture
def token(server, names):
    return server.token("submitter", names("python"))


@pytest.fixture
def mesh(server, real_node, token):
    with ambient_vcp.Mesh(server.url, token, ca_file=server.ca_file) as mesh:
        yield mesh


# --- Running programs

@pytest.mark.parametrize("given", ["text \u00e9", b"\0\xff", io.BytesIO(b"a file"),
                                   io.StringIO("a t\u00e9xt file"), b"x" * 300_000],
                         ids=["text", "bytes", "file", "text file", "large"])
def test_input_becomes_output(mesh, given):
    sent = given.getvalue() if hasattr(given, "getvalue") else given
    assert mesh.run(ECHO, input=given).bytes == (sent.encode() if isinstance(sent, str) else sent)


def test_a_path_is_a_program_and_an_input(mesh, tmp_path):
    (tmp_path / "echo.wat").write_bytes(ECHO)
    (tmp_path / "input").write_bytes(b"from a file")
    assert mesh.run(tmp_path / "echo.wat", input=tmp_path / "input").text == "from a file"


def test_a_function_is_called_with_numbers(mesh):
    assert mesh.run(ADD, 2, 40, function="add").json() == [42]


def test_a_failure_says_why_and_where(mesh, real_node):
    with pytest.raises(ambient_vcp.TaskFailed, match="unreachable") as failure:
        mesh.run(TRAP, function="trap")
    assert (failure.value.reason, failure.value.nodes) == ("trap", (real_node.node_id,))


def test_a_failure_has_the_standard_error(mesh):
    with pytest.raises(ambient_vcp.TaskFailed, match="to the log") as failure:
        mesh.run(complains("to the log"))
    assert (failure.value.reason, failure.value.log) == ("exit_code", "to the log")


def test_a_refusal_names_the_field(mesh):
    with pytest.raises(ambient_vcp.ApiError) as refusal:
        mesh.run(ECHO, priority=10)
    assert refusal.value.kind == "invalid"
    assert "/priority" in refusal.value.fields


# --- Sets

def test_a_set_goes_on_without_its_program(server, mesh, token):
    made = mesh.sets.submit(ECHO, inputs=[b"0", b"1", b"2"], name="three")
    with ambient_vcp.Mesh(server.url, token, ca_file=server.ca_file) as another:
        assert another.sets.wait(made.id).completed == 3
        assert [each.id for each in another.sets.list()] == [made.id]
        outputs = [task.data["result"]["output_text"] for task in another.sets.tasks(made.id)]
    assert outputs == ["0", "1", "2"]


def test_a_set_is_cancelled_and_repeated(mesh):
    made = mesh.sets.submit(ECHO, inputs=[b"0", b"1"], requirements=NOWHERE["requirements"])
    assert mesh.sets.cancel(made.id).status == "cancelled"
    assert mesh.sets.retry(made.id).status == "running"
    assert mesh.sets.cancel(made.id).ended


def test_a_set_that_is_refused_leaves_nothing_behind(mesh):
    with pytest.raises(ambient_vcp.ApiError, match="/priority"):
        mesh.sets.submit(ECHO, inputs=[b"0"], priority=99)
    assert {each.status for each in mesh.sets.list()} == {"cancelled"}


# --- Many tasks at a time

def test_map_answers_in_order(mesh):
    answers = mesh.map(ADD, ([i, i] for i in range(1050)), function="add")
    assert [answer.json()[0] for answer in answers] == [2 * i for i in range(1050)]


def test_map_takes_inputs(mesh):
    inputs = ["small", b"x" * 100_000, None]
    assert [answer.bytes for answer in mesh.map(ECHO, inputs=inputs)] == [
        b"small", b"x" * 100_000, b""]


def test_map_gives_the_answers_before_a_failure(mesh):
    answers = mesh.map(ADD, [[1, 1], [2, 2], [3]], function="add")
    with pytest.raises(ambient_vcp.ApiError, match="args"):
        next(answers)
    answers = mesh.map(DIVIDE, [[1], [2], [0], [4]], function="of_8")
    assert [next(answers).json(), next(answers).json()] == [[8], [4]]
    with pytest.raises(ambient_vcp.TaskFailed, match="division by zero"):
        next(answers)


def test_what_a_map_leaves_is_cancelled(mesh):
    answers = mesh.map(ECHO, [[], [], []], **NOWHERE)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        first = pool.submit(next, answers)
        found = eventually(lambda: len(mesh.tasks(status="pending")) == 3 and mesh.tasks(), "three")
        assert mesh.task(found[-1].id).cancel()  # Cancelling the first ends the result loop.
        with pytest.raises(ambient_vcp.TaskFailed, match="cancelled"):
            first.result()
    assert {task.status for task in mesh.tasks()} == {"cancelled"}


def test_progress_is_shown_if_wanted(mesh, capsys):
    assert len(list(mesh.map(ECHO, [[]] * 7, progress=True))) == 7
    assert "7/7" in capsys.readouterr().err


# --- Futures

def test_tasks_are_futures(mesh):
    tasks = mesh.submit_all(ADD, [[i, 1] for i in range(20)], function="add")
    done, rest = concurrent.futures.wait(tasks, timeout=30)
    assert (done, rest) == (set(tasks), set())
    late = mesh.submit(ADD, 1, 2, function="add")
    called = concurrent.futures.Future()
    late.add_done_callback(called.set_result)
    assert called.result(30) is late
    assert {task.result().json()[0] for task in concurrent.futures.as_completed(tasks)} == set(
        range(1, 21))


def test_a_task_is_cancelled_unless_it_has_ended(mesh):
    task = mesh.submit(ECHO, input="later", **NOWHERE)
    with pytest.raises(TimeoutError):
        task.result(timeout=0.1)
    assert not task.done()
    assert task.cancel()
    assert task.cancelled() and task.cancel()
    assert task.info().status == "cancelled"
    with pytest.raises(concurrent.futures.CancelledError):
        task.result()
    ended = mesh.submit(ECHO)
    ended.result(30)
    assert not ended.cancel()


def test_a_task_is_found_again_by_its_id(mesh):
    task = mesh.submit(ECHO, input="kept")
    task.result(30)
    assert mesh.task(task.id).result(30).text == "kept"


def test_a_task_that_is_not_there_is_an_error(mesh):
    with pytest.raises(ambient_vcp.MeshError, match="is no longer stored"):
        mesh.task("019c13f0-7a52-7000-8f4e-2d6a51b0c9e1").result(30)


SLEEPER = """
import sys
sys.path.insert(0, sys.argv[1])
from ambient_vcp import Mesh
with Mesh() as mesh:
    program, never = sys.argv[2].encode(), {"requirements": {"labels": {"placed": "never"}}}
    task = mesh.submit(program, **never)
    print("submitted", flush=True)
    mesh.run(program, **never) if sys.argv[3] == "run" else task.result()
"""


@pytest.mark.parametrize("waits", ["run", "result"])
def test_ctrl_c_cancels(mesh, server, token, programs, waits):
    process = subprocess.Popen(
        [sys.executable, "-c", SLEEPER, str(SOURCES), ECHO.decode(), waits],
        env=programs.environment({"VCP_SERVER": server.url, "VCP_TOKEN": token}),
        stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    assert process.stdout.readline() == b"submitted\n"
    eventually(lambda: len(mesh.tasks()) == (2 if waits == "run" else 1), "submitted")
    process.send_signal(signal.SIGINT)
    assert b"KeyboardInterrupt" in process.communicate(timeout=30)[1]
    assert {task.status for task in mesh.tasks()} == {"cancelled"}


def test_an_answer_that_cannot_be_read_harms_no_other(server, real_node, token):
    with ambient_vcp.Mesh(server.url, token, ca_file=server.ca_file,
                          python=modules.printing("no JSON").encode()) as mesh:
        @mesh.function
        def one():
            return 1

        others = mesh.submit_all(ECHO, inputs=["a", "b"])
        with pytest.raises(ValueError):
            one()
        assert [other.result(30).text for other in others] == ["a", "b"]


def test_slips_are_named_at_once(mesh):
    with pytest.raises(TypeError, match="not dict; for JSON, use json.dumps"):
        mesh.run(ECHO, input={"a": 1})
    with pytest.raises(ValueError, match="must begin with http"):
        ambient_vcp.Mesh("127.0.0.1:8080")


def test_a_token_file_may_come_from_windows(server, token, tmp_path, monkeypatch):
    file = tmp_path / "token"
    monkeypatch.setenv("VCP_TOKEN_FILE", str(file))
    for encoding in ("utf-8-sig", "utf-16"):
        file.write_text(token + "\r\n", encoding=encoding)
        with ambient_vcp.Mesh(server.url, ca_file=server.ca_file) as mesh:
            assert mesh.tasks() == []


# --- Lost connections

def test_nothing_is_lost_or_doubled_when_connections_break(server, real_node, token):
    relay = Relay(server.port)
    with ambient_vcp.Mesh(relay.url, token) as mesh:
        answers = mesh.map(ADD, ([i, 1] for i in range(700)), function="add")
        found = [next(answers)]
        for _ in range(4):
            relay.answer(b"")  # Drops all current and future connections.
            time.sleep(0.2)
            relay.answer(None)
            found += itertools.islice(answers, 150)
        found += answers
        assert [answer.json()[0] for answer in found] == list(range(1, 701))
        assert len(mesh.tasks(limit=None)) == 700
    relay.close()


def test_a_restart_of_the_coordinator_is_waited_for(start_daemon, start_node):
    daemon = start_daemon()
    with ambient_vcp.Mesh(daemon.url, daemon.admin_token, ca_file=daemon.ca_file) as mesh:
        tasks = mesh.submit_all(ADD, [[i, i] for i in range(10)], function="add")
        daemon.crash()
        start_node(daemon)
        assert [task.result(60).json() for task in tasks] == [[2 * i] for i in range(10)]


def test_a_local_vcpd_is_found_with_its_token(monkeypatch, tmp_path):
    from ambient_vcp.net.connection import Connection, find_connection
    for name in ("VCP_SERVER", "VCP_TOKEN", "VCP_TOKEN_FILE"):
        monkeypatch.delenv(name, raising=False)
    (tmp_path / "vcp-data").mkdir()
    (tmp_path / "vcp-data" / "admin.token").write_text("vcp_local\n")
    monkeypatch.chdir(tmp_path)
    assert find_connection() == Connection("http://127.0.0.1:8080", "vcp_local")
    assert find_connection("https://elsewhere") == Connection("https://elsewhere")
    monkeypatch.setenv("VCP_TOKEN", "vcp_direct")
    assert find_connection().token == "vcp_direct"
    monkeypatch.setenv("VCP_TOKEN_FILE", str(tmp_path / "vcp-data" / "admin.token"))
    assert find_connection().token == "vcp_local", "as the command line has it"


def test_a_wrong_address_is_told_soon():
    with pytest.raises(ambient_vcp.Unreachable, match="127.0.0.1:1"):
        ambient_vcp.Mesh("http://127.0.0.1:1").nodes()


# --- Inspection

def test_events_follow_a_task(mesh):
    events = mesh.events("task")
    seen = []
    thread = threading.Thread(target=lambda: seen.extend(next(events) for _ in range(2)))
    thread.start()
    while thread.is_alive():
        mesh.run(ECHO)
    assert {event.kind for event in seen} == {"task"}
    assert seen[0].number < seen[1].number
    again = mesh.events("task", after=seen[0].number)
    assert next(again) == seen[1]


def test_a_stream_that_breaks_before_its_first_event_misses_nothing(start_daemon):
    daemon = start_daemon()
    with (contextlib.closing(Relay(daemon.port)) as relay,
          concurrent.futures.ThreadPoolExecutor() as pool,
          ambient_vcp.Mesh(relay.url, daemon.admin_token) as mesh):
        first = pool.submit(next, mesh.events("task"))
        eventually(lambda: b"\nvcp_event_streams 1" in daemon.admin.get("/metrics").body,
                   "the stream is open")
        time.sleep(0.5)  # The response's header has to pass the relay.
        relay.answer(FOREIGN_404)
        relay.lead_to(daemon.port)
        missed = park(daemon.admin)["task_id"]
        relay.answer(None)
        assert first.result(30).data["task_id"] == missed


def test_a_module_is_not_blamed_for_a_foreign_404(server):
    with (contextlib.closing(Relay(server.port)) as relay,
          ambient_vcp.Mesh(relay.url, server.admin_token) as mesh):
        relay.answer(FOREIGN_404)
        with pytest.raises(ambient_vcp.ApiError, match="not a coordinator"):
            mesh.run("echo")


@pytest.mark.clock
def test_a_log_is_read_while_the_program_runs(mesh):
    task = mesh.submit(modules.slow_log("one ", "two").encode())
    log = mesh.log(task.id)
    assert next(log) == "one " and not task.done()
    assert list(log) == ["two"]


def test_tasks_and_nodes_are_small_tables_in_a_notebook(mesh, real_node):
    with pytest.raises(ambient_vcp.TaskFailed):
        mesh.run(complains("<script>"))
    answer = mesh.run(ECHO, input="<b>&</b>")
    assert "<td>&lt;b&gt;&amp;&lt;/b&gt;</td>" in answer._repr_html_()
    assert mesh.tasks()._repr_html_().count("<tr>") == 3
    assert f"<td>{real_node.node_id}</td>" in mesh.nodes()._repr_html_()
    [node] = [it for it in mesh.nodes() if it.id == real_node.node_id]
    assert node.release and f"<td>{node.release}</td>" in mesh.nodes()._repr_html_()
    assert mesh.submit(ECHO)._repr_html_().startswith("<table>")


# --- Receipts

def test_a_receipt_is_verified(mesh, server):
    answer = mesh.run(ECHO, input="recorded")
    receipt = answer.receipt
    receipt.verify()
    receipt.verify(server.anonymous.get("/log/key").body.decode())
    assert receipt.record["output"]["sha256"] == (
        "sha256:" + hashlib.sha256(b"recorded").hexdigest())


@pytest.mark.parametrize("path, value, why", [
    ("receipt.exit_code", 1, "does not contain this receipt"),
    ("receipt.task_id", "another", "a different task"),
    ("receipt.output.sha256", "sha256:00", "a different answer"),
    ("leaf_index", 0, "does not contain this receipt"),
    ("tree_size", 1, "a different tree size"),
    ("inclusion_proof", [], "does not contain this receipt"),
    ("inclusion_proof", ["?"], "cannot be read"),
    ("checkpoint", "nothing", "cannot be read"),
])
def test_a_changed_receipt_is_refused(mesh, path, value, why):
    mesh.run(ECHO)
    receipt = mesh.run(ECHO).receipt
    data = copy.deepcopy(receipt.data)
    *way, last = path.split(".")
    place = functools.reduce(dict.__getitem__, way, data)
    assert place[last] != value
    place[last] = value
    with pytest.raises(ambient_vcp.ReceiptError, match=why):
        dataclasses.replace(receipt, data=data).verify()


def test_a_receipt_needs_the_key_that_one_trusts(mesh, start_daemon):
    stranger = start_daemon().anonymous.get("/log/key").body.decode()
    with pytest.raises(ambient_vcp.ReceiptError, match="not signed by any known key.*a restore"):
        mesh.run(ECHO).receipt.verify(stranger)
    with pytest.raises(ambient_vcp.ReceiptError):
        mesh.run(ECHO).receipt.verify("no key")


# --- The asynchronous interface

def test_coroutines_share_one_connection(server, real_node, token):
    async def run():
        async with ambient_vcp.AsyncMesh(server.url, token, ca_file=server.ca_file) as mesh:
            answers = await asyncio.gather(
                *(mesh.run(ADD, i, 1, function="add") for i in range(50)))
            mapped = [answer async for answer in mesh.map(ADD, [[1, 2], [3, 4]], function="add")]
            (await mesh.receipt(answers[0])).verify()
            return [answer.json()[0] for answer in [*answers, *mapped]]

    assert asyncio.run(run()) == [*range(1, 51), 3, 7]


def test_a_coroutine_that_is_cancelled_cancels_its_task(server, real_node, token):
    async def run():
        async with ambient_vcp.AsyncMesh(server.url, token, ca_file=server.ca_file) as mesh:
            running = asyncio.create_task(mesh.run(ECHO, **NOWHERE))
            while not await mesh.tasks():
                pass
            running.cancel()
            with pytest.raises(asyncio.CancelledError):
                await running
            return [task.status for task in await mesh.tasks()]

    assert asyncio.run(run()) == ["cancelled"]

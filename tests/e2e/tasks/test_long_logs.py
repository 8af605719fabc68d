# SPDX-License-Identifier: Apache-2.0
"""A log above 64 KiB keeps its start and its end, from the sandbox to the terminal."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import modules, tasks
from harness.events import Stream
from harness.expect import b64, ok
from harness.wait import eventually

LIMIT = 65536
HALF = LIMIT // 2
CAUSE = "error: the matrix is singular\n"
LONG = "start\n" + "one more step €€€\n" * 5000 + CAUSE
END_IS_MISSING = "[... the rest of the log is missing ...]"


def logging_its_input(then="(call $proc_exit (i32.const 1))"):
    """Returns a program that copies its input to standard error, 1,000 bytes at a time, and then
    runs `then`."""
    body = """
    (block $end (loop $again
      (i32.store (i32.const 0) (i32.const 1024)) (i32.store (i32.const 4) (i32.const 1000))
      (drop (call $fd_read (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 8)))
      (br_if $end (i32.eqz (i32.load (i32.const 8))))
      (i32.store (i32.const 4) (i32.load (i32.const 8)))
      (drop (call $fd_write (i32.const 2) (i32.const 0) (i32.const 1) (i32.const 8)))
      (br $again)))"""
    return modules.command(body + then, ["fd_read", "fd_write", "proc_exit"])


def halves(result):
    """Returns the text before and after the cut, which must fall between characters."""
    log, offset = result["log"].encode(), result["log_cut"]["offset"]
    assert result["log_truncated"] is True
    assert LIMIT - 8 <= len(log) <= LIMIT
    return log[:offset].decode(), log[offset:].decode()


def assert_keeps_both_ends(result, written):
    start, end = halves(result)
    assert written.startswith(start) and written.endswith(end) and end.endswith(CAUSE)
    assert len(written.encode()) - len(result["log"].encode()) == result["log_cut"]["omitted_bytes"]


def shown(written):
    """Returns a long log as the command line prints it."""
    log = written.encode()
    start, end = log[:HALF].decode(errors="ignore"), log[-HALF:].decode(errors="ignore")
    omitted = len(log) - len((start + end).encode())
    return start.removesuffix("\n") + f"\n[... {omitted} bytes omitted ...]\n" + end


def reported(client, node, **report):
    """Ends a task with this report, and returns the task."""
    lease = node.leased(client)
    ok(node.result(lease, **report))
    return ok(client.get(f"tasks/{lease['task_id']}"))


def events_of(client, task_id, **options):
    with Stream(client, f"tasks/{task_id}/events", **options) as stream:
        return [event.data for event in stream.until(lambda event: event.name == "end")]


# --- real programs ------------------------------------------------------------------------------


@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("shift", range(3))
def test_a_result_has_both_ends_cut_between_characters(client, shift):
    written = "a" * shift + "€" * 40_000 + "z" * shift + CAUSE
    task = tasks.failed(client, logging_its_input(), "exit_code", input=b64(written.encode()))
    assert_keeps_both_ends(task["result"], written)


@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("size", [30_000, 100_000])
def test_bytes_that_are_not_utf8_neither_move_the_cut_nor_displace_the_end(client, size):
    written = b"\xff" * size + CAUSE.encode()
    result = tasks.failed(client, logging_its_input(), "exit_code", input=b64(written))["result"]
    start, end = halves(result)
    assert set(start) == {"\ufffd"} and end.endswith(CAUSE)
    assert len(start + end) + result["log_cut"]["omitted_bytes"] == len(written)


@pytest.mark.parametrize(("byte", "count"), [(b"x", HALF), (b"\xff", HALF // 3)])
def test_a_running_program_is_followed_only_up_to_the_cut(start_daemon, start_node, byte, count):
    daemon = start_daemon()
    start_node(daemon)  # A separate node, so that the endless program ends with the test.
    client = daemon.admin
    module = tasks.upload(client, logging_its_input("(loop $forever (br $forever))"))
    task_id = tasks.submit(client, module, input=b64(byte * 100_000), max_retries=0)["task_id"]
    with Stream(client, f"tasks/{task_id}/events") as stream:
        text = ""
        while len(text) < count:
            text += stream.next().data["text"]
    assert text == byte.decode(errors="replace") * count


@pytest.mark.usefixtures("real_node")
def test_submit_shows_the_cut_and_the_cause(vcp, wat):
    run = vcp("submit", wat(logging_its_input()), "--input", "-", stdin=LONG.encode())
    assert run.returncode == 1
    assert shown(LONG) + "vcp: task " in run.stderr.decode()


def test_run_shows_the_cut_and_the_cause(programs, wat, tmp_path):
    arguments = ["run", wat(logging_its_input()), "--input", "-"]
    run = programs.run(
        "vcp", *arguments, stdin=LONG.encode(), env={"XDG_CACHE_HOME": str(tmp_path)}
    )
    assert run.stderr.decode().startswith(shown(LONG) + "vcp: exit_code")


# --- reports from nodes -------------------------------------------------------------------------


def test_a_short_log_has_no_cut(client, node):
    result = reported(client, node, log="x" * LIMIT)["result"]
    assert (len(result["log"]), result["log_truncated"]) == (LIMIT, False)
    assert "log_cut" not in result


def test_the_coordinator_cuts_a_log_that_is_too_long(client, node):
    assert_keeps_both_ends(reported(client, node, log=LONG)["result"], LONG)


@pytest.mark.parametrize("offset", [6, 50_000, 99_900])
def test_the_coordinator_widens_the_cut_of_a_log_that_is_too_long(client, node, offset):
    start, end = "s" * offset, "e" * (100_000 - offset) + CAUSE
    cut = {"offset": offset, "omitted_bytes": 7}
    result = reported(client, node, log=start + end, log_cut=cut)["result"]
    assert_keeps_both_ends(result, start + "omitted" + end)


@pytest.mark.parametrize("size", [LIMIT, 100_000])
def test_a_log_without_its_end_gets_no_cut(client, node, size):
    log = "s" * (size - 1) + "e"
    result = reported(client, node, log=log, log_truncated=True)["result"]
    assert (result["log"], result["log_truncated"]) == (log[:LIMIT], True)
    assert "log_cut" not in result


@pytest.mark.parametrize(("offset", "omitted"), [(6, 1), (2, 1), (1, 0)])
def test_an_impossible_cut_is_dropped_and_the_result_counts(client, node, offset, omitted):
    cut = {"offset": offset, "omitted_bytes": omitted}
    task = reported(client, node, log="a€z", log_truncated=True, log_cut=cut)
    assert task["status"] == "completed"
    assert (task["result"]["log"], task["result"]["log_truncated"]) == ("a€z", True)
    assert "log_cut" not in task["result"]


def test_a_run_that_timed_out_keeps_its_cut(client, node):
    lease = node.leased(client, max_retries=0)
    ok(node.result(lease, status="timeout", log=LONG))
    assert_keeps_both_ends(ok(client.get(f"tasks/{lease['task_id']}"))["result"], LONG)


@pytest.mark.parametrize("start", ["short", "short\n" + LONG + "open"], ids=["one cut", "two cuts"])
def test_a_gang_joins_its_logs_and_each_part_has_its_own_cut(client, make_node, names, vcp, start):
    labels = {"team": names("team")}
    mates = [make_node(labels=labels) for _ in range(2)]
    wanted = tasks.requirements(min_nodes=2, labels=labels)
    task_id = tasks.submit(client, requirements=wanted)["task_id"]
    with ThreadPoolExecutor(2) as pool:
        leases = list(pool.map(lambda mate: mate.lease_one(), mates))
    for mate, lease in zip(mates, leases, strict=True):
        ok(mate.result(lease, rank=lease["rank"], log=LONG if lease["rank"] else start))
    whole = ok(client.get(f"tasks/{task_id}?wait=15"))["result"]
    assert_keeps_both_ends(whole, start + "\n" + LONG)
    assert vcp("tasks", "log", task_id).stdout.startswith(b"short\n")
    first, second = whole["parts"]
    assert ("log_cut" in first) == (LONG in start)
    assert_keeps_both_ends(second, LONG)
    assert END_IS_MISSING not in vcp("tasks", "wait", task_id).stderr.decode()


def test_a_long_detail_keeps_its_end(client, node):
    task = reported(client, node, status="trap", detail="abort: " + "€" * 3000 + " in a.ts:1:2")
    detail = task["failure"]["detail"]
    assert detail.startswith("abort: €") and detail.endswith("€ in a.ts:1:2")
    assert "bytes omitted" in detail and len(detail.encode()) <= 4096


# --- following ----------------------------------------------------------------------------------

CUT_REPORT = {"log": "startend", "log_cut": {"offset": 5, "omitted_bytes": 7}}
CUT_EVENTS = [
    {"from": 0, "text": "start"},
    {"from": 5, "text": "end", "omitted_bytes": 7},
    {"status": "completed", "log_truncated": True},
]


def send_live(node, lease, text):
    """Sends the start of a log as soon as a client follows it."""
    path = f"nodes/{node.node_id}/logs"
    eventually(lambda: ok(node.client.post(path, json={"parts": []}))["followed"], "a follower")
    part = {"task_id": lease["task_id"], "epoch": lease["epoch"], "from": 0, "size": len(text)}
    ok(node.client.post(path, json={"parts": [{**part, "text": text}]}))


@pytest.mark.parametrize(("after", "skipped"), [(None, 0), (5, 1), (8, 2), (6, 0)])
def test_a_stream_marks_the_cut_wherever_it_resumes(client, node, after, skipped):
    task = reported(client, node, **CUT_REPORT)
    assert events_of(client, task["task_id"], after=after) == CUT_EVENTS[skipped:]


def test_a_stream_that_went_beyond_the_cut_starts_over(client, node):
    lease = node.leased(client)
    with Stream(client, f"tasks/{lease['task_id']}/events") as stream:
        send_live(node, lease, "startend")
        stream.next()
        ok(node.result(lease, **CUT_REPORT))
        assert [event.data for event in stream.take(3)] == CUT_EVENTS


def test_the_command_line_follows_across_the_cut(programs, server, client, node):
    lease = node.leased(client)
    command = [programs.path("vcp"), "--server", server.url, "--token-file", server.token_file()]
    command += ["tasks", "log", lease["task_id"], "--follow"]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "bufsize": 0}
    with subprocess.Popen(command, env=programs.environment(), **pipes) as process:
        try:
            send_live(node, lease, "start\n")
            first = process.stdout.readline()
            ok(node.result(lease, log=LONG))
            rest, errors = process.communicate(timeout=60)
        finally:
            process.kill()
    assert ((first + rest).decode(), errors) == (shown(LONG), b"")


def test_the_command_line_shows_where_a_log_is_cut(vcp, client, node):
    task = reported(client, node, log=LONG)
    assert vcp("tasks", "log", task["task_id"]).stdout.decode() == shown(LONG)


def test_the_command_line_says_that_an_old_node_dropped_the_end(vcp, client, node):
    task_id = reported(client, node, log="step 1\nst", log_truncated=True)["task_id"]
    expected = f"step 1\nst\n{END_IS_MISSING}\n"
    assert vcp("tasks", "log", task_id).stdout.decode() == expected
    assert vcp("tasks", "wait", task_id).stderr.decode() == expected


# --- the causes of a set's failures -------------------------------------------------------------


@pytest.mark.parametrize(
    ("report", "cause"),
    [
        ({"log": LONG}, ": " + CAUSE),
        ({"log": "10 %\r20 %\r" + CAUSE}, ": " + CAUSE),
        ({"log": "step 1\nstep 2\n", "log_truncated": True}, f": {END_IS_MISSING}\n"),
        ({"log": "step 1\n\n", "log_cut": {"offset": 7, "omitted_bytes": 9}}, "\n"),
        ({"log": "€" * 1000}, ": …" + "€" * 333 + "\n"),
    ],
    ids=["long", "progress bar", "old node", "blank end", "long line"],
)
def test_a_set_names_only_the_last_line_as_the_cause(vcp, node, wat, report, cause):
    module = wat(modules.echo())
    sweep = module.with_name("sweep.toml")
    sweep.write_text(f'program = "{module.name}"\n[parameters]\nn = [7]')
    with ThreadPoolExecutor(1) as pool:
        run = pool.submit(vcp, "sets", "submit", sweep, "--label", f"node={node.node_id}")
        ok(node.result(node.lease_one(30), status="trap", detail="why", **report))
        assert f"failed: trap: why{cause}" in run.result().stderr.decode()


# --- other texts that are shortened -------------------------------------------------------------


@pytest.mark.usefixtures("real_node")
def test_a_long_function_name_is_cut_between_characters(client):
    source = modules.command("(call $f)", functions=f'(func $f (@name "{"€" * 100}") unreachable)')
    assert f"({'€' * 66})" in tasks.failed(client, source, "trap")["failure"]["detail"]


@pytest.mark.usefixtures("real_node")
def test_a_long_abort_message_is_cut_between_characters(client):
    text = ("a" + "😀" * 600).encode("utf-16-le")
    data = "".join(f"\\{byte:02x}" for byte in len(text).to_bytes(4, "little") + text)
    source = f"""(module
      (import "env" "abort" (func $abort (param i32 i32 i32 i32)))
      (memory (export "memory") 1) (data (i32.const 12) "{data}")
      (func (export "_start")
        (call $abort (i32.const 16) (i32.const 0) (i32.const 1) (i32.const 2))))"""
    detail = tasks.failed(client, source, "trap")["failure"]["detail"]
    assert detail == "abort: a" + "😀" * 499 + "… in ?:1:2"


def test_a_long_progress_line_is_cut_between_characters(client, make_node):
    node = make_node(features=["files", "output_files", "seed", "segments"])
    lease = node.leased(client, segments=2)
    progress = ("€" * 50).encode()
    body = node.result_body(lease, files=[{"path": "progress", "size": len(progress)}])
    path = f"tasks/{lease['task_id']}"
    content = json.dumps(body).encode() + b"\n" + progress
    ok(node.client.send("POST", f"{path}/result/files", "application/octet-stream", content))
    assert ok(client.get(path))["run_progress"] == "€" * 42

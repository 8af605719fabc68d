# SPDX-License-Identifier: Apache-2.0
"""vcp in scripts, in pipes and on a terminal, including common user mistakes."""

import fcntl
import json
import os
import pty
import re
import signal
import socket
import struct
import subprocess
import termios

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.wait import eventually

pytestmark = pytest.mark.usefixtures("real_node")


def surroundings(programs, daemon):
    """Returns an environment with `vcp` in the PATH, the server's URL and a token."""
    return programs.environment({
        "VCP_SERVER": daemon.url, "VCP_TOKEN": daemon.admin_token, "TERM": "xterm", "NO_COLOR": "",
        "PATH": f"{programs.bin_dir}:{os.environ['PATH']}"})


@pytest.fixture
def shell(server, programs, tmp_path):
    """Runs a shell command in the folder where `wat` writes its module."""
    def run(script, **options):
        return subprocess.run(["bash", "-c", script], env=surroundings(programs, server),
                              cwd=tmp_path, capture_output=True, timeout=60, check=False, **options)
    return run


def as_json(run):
    assert run.returncode == 0, run
    return json.loads(run.stdout)


@pytest.mark.parametrize("arguments", [
    "--help", "--version", "tasks list", "tasks list --json", "tokens create --role reader",
    "modules add module.wat", "submit module.wat", "submit module.wat --json",
    "submit module.wat --no-wait", "top", "completion bash",
])
def test_output_that_cannot_be_written_is_a_failure(shell, wat, arguments):
    wat(modules.printing("hello"))
    run = shell(f"vcp {arguments} </dev/null >/dev/full")
    assert run.returncode not in (0, 127), run
    assert b"No space left on device" in run.stderr


def test_an_output_that_was_lost_can_be_had_again(shell, wat):
    wat(modules.printing("x" * 10_000))
    error = shell("vcp submit module.wat </dev/null >/dev/full").stderr.decode()
    assert "No space left on device" in error
    again = re.search("`(vcp tasks output .*)`", error)[1]
    assert shell(again).stdout == b"x" * 10_000


def test_a_token_that_nobody_has_seen_is_revoked(shell, server):
    before = len(server.admin.items("tokens"))
    run = shell("vcp tokens create --role reader >/dev/full")
    assert b"revoked" in run.stderr
    assert len(server.admin.items("tokens")) == before


@pytest.mark.parametrize("task", ["019c13f0-7a52-7000-8f4e-2d6a51b0c9e1", "019c13f0", "nonsense"])
def test_a_file_is_kept_where_there_is_nothing_to_write(vcp, tmp_path, task):
    path = tmp_path / "results"
    path.write_text("of last week")
    assert vcp("tasks", "output", task, "-o", path).returncode == 1
    assert path.read_text() == "of last week"
    assert list(tmp_path.iterdir()) == [path]


def test_an_interrupted_download_leaves_nothing(programs, tmp_path):
    task = "019c13f0-7a52-7000-8f4e-2d6a51b0c9e1"
    with socket.create_server(("127.0.0.1", 0)) as server:
        process = subprocess.Popen(
            [f"{programs.bin_dir}/vcp", "tasks", "output", task, "-o", tmp_path / "output"],
            env=programs.environment({"VCP_SERVER": f"http://127.0.0.1:{server.getsockname()[1]}",
                                      "VCP_TOKEN": "any"}))
        connection = server.accept()[0]
        connection.recv(4096)
        connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Type: application/octet-stream\r\n"
                           b"Content-Length: 1000000\r\n\r\n" + b"x" * 1000)
        eventually(lambda: list(tmp_path.iterdir()), "a part of it")
        process.send_signal(signal.SIGINT)
        assert process.wait(20) == -signal.SIGINT
        connection.close()
    assert not list(tmp_path.iterdir())


def test_a_loop_keeps_its_lines(shell, wat):
    """This holds whether or not the program reads its input, and wherever the lines come from."""
    wat(modules.arguments())
    run = shell("printf 'a\\nb\\nc\\n' >names;"
                      "while read n; do vcp submit module.wat $n; done <names;"
                      "cat names | while read n; do vcp submit module.wat $n; done")
    assert run.stdout.replace(b"task\0", b"") == b"a\0b\0c\0" * 2, run
    wat(modules.echo())
    run = shell("while read n; do echo $n; vcp submit module.wat >/dev/null; done <names")
    assert run.stdout == b"a\nb\nc\n"


def test_standard_input_may_be_a_socket(shell, wat):
    wat(modules.echo())
    ours, theirs = socket.socketpair()
    with ours, theirs:
        ours.sendall(b"through a socket")
        ours.shutdown(socket.SHUT_WR)
        assert shell("vcp submit module.wat", stdin=theirs).stdout == b"through a socket"


def test_arguments_after_the_module_are_those_of_the_program(vcp, wat):
    run = vcp("submit", wat(modules.arguments()), "2.0", "-1", "", "tasks", "--max-time-sec", "30",
              "--argv=", "--", "--verbose")
    assert run.stdout == b"task\0" b"2.0\0-1\0\0tasks\0\0--verbose\0", run


def test_a_slip_of_the_keyboard_is_named(vcp):
    run = vcp("taks")
    assert (run.returncode, run.stderr) == (
        2, b"vcp: 'taks': unknown command; did you mean tasks?\n")
    assert b"did you mean --status?" in vcp("tasks", "list", "--staus", "failed").stderr


def test_ids_may_be_abbreviated(vcp, server, wat):
    task, _ = (tasks.park(server.admin)["task_id"] for _ in range(2))
    assert as_json(vcp("tasks", "show", task[:-4], "--json"))["task_id"] == task
    assert b"ids begin with" in vcp("tasks", "show", "01").stderr
    path = wat(modules.unlabelled())
    module = tasks.upload(server.admin, path.read_text())
    for name in (path, module[:20], module[7:20]):
        assert as_json(vcp("modules", "show", name, "--json"))["module_id"] == module
    assert vcp("modules", "rm", path).returncode == 0


def test_what_is_typed_is_completed(vcp, server, real_node):
    task = tasks.park(server.admin)["task_id"]
    assert vcp("complete", "--", "tasks", "show", task[:9]).stdout.decode().startswith(task[:9])
    assert real_node.node_id in vcp("complete", "--", "nodes", "drain", "").stdout.decode()
    assert vcp("complete", "--", "tasks", "list", "--status", "=", "pen").stdout == b"pending\t\n"


def test_a_program_that_traps_has_its_last_words(vcp, wat):
    run = vcp("submit", wat(modules.printing("the last words", 2, then="unreachable")))
    assert (run.returncode, run.stdout) == (1, b"")
    assert b"the last words" in run.stderr


def on_a_terminal(programs, server, arguments, until, then):
    """Runs `vcp` on a terminal of 200 columns, and types `then` once `until` has appeared.

    Returns the exit status and the output.
    """
    master, slave = pty.openpty()
    fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 200, 0, 0))
    process = subprocess.Popen(["vcp", *map(str, arguments)], env=surroundings(programs, server),
                               stdin=slave, stdout=slave, stderr=slave, start_new_session=True,
                               preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))
    os.close(slave)
    seen = b""
    try:
        while until not in seen:
            seen += os.read(master, 4096)
        os.write(master, then)
        while chunk := os.read(master, 4096):
            seen += chunk
    except OSError:  # This is how a terminal reports that the other side has closed.
        pass
    os.close(master)
    return process.wait(20), seen.decode()


def test_waiting_says_why_and_interrupting_names_the_task(programs, server, wat):
    code, seen = on_a_terminal(programs, server, ["submit", wat(modules.echo()), "--label",
                                                     "colour=none", "--input", "/dev/null"],
                                  b"label", b"\x03")
    assert code == -signal.SIGINT, seen
    task = re.search(r"task (\S{36}) continues", seen)
    assert ok(server.admin.get(f"tasks/{task[1]}"))["status"] == "pending"


def test_the_log_shows_above_the_progress_while_the_program_runs(programs, server, real_node, wat):
    del real_node
    program = wat(modules.slow_log("one \x1b[2J\n", "two\n"))
    code, seen = on_a_terminal(programs, server, ["submit", program, "--input", "/dev/null"],
                               b"one", b"")
    assert code == 0, seen
    assert re.search(r"one \\x1b\[2J\r\n.*running.*two\r\n", seen, re.DOTALL), seen
    assert seen.count("one") == seen.count("two") == 1


def test_waiting_shows_the_saved_work(programs, server, wat):
    arguments = ["submit", wat(modules.counting()), "--memory-mb=1", "--checkpoint-gas=1e8"]
    code, seen = on_a_terminal(programs, server, arguments, b" gas", b"\x03")
    ok(server.admin.post(f"tasks/{re.search(r'task (.{36}) continues', seen)[1]}/cancel"))
    assert code == -signal.SIGINT, seen
    assert re.search(r"checkpoint \d+ is saved, after \d+ s and \d{9,} gas", seen), seen


def test_q_ends_top(programs, server, real_node):
    code, seen = on_a_terminal(programs, server, ["top"], b"q: quit", b"q")
    assert code == 0
    assert real_node.node_id in seen and "\x1b[32monline" in seen


def test_a_terminal_shows_waiting_tasks_and_releases(programs, server, real_node):
    tasks.park(server.admin)
    release = server.admin.get("health").json()["version"]
    _, seen = on_a_terminal(programs, server, ["top"], b"q: quit", b"q")
    assert "WAITING FOR" in seen and "eligible_nodes" in seen and release in seen
    _, seen = on_a_terminal(programs, server, ["nodes"], b"RELEASE", b"")
    assert release in seen


def test_waiting_outlasts_a_restart(make_daemon, programs, wat):
    daemon = make_daemon().start()
    waiting = subprocess.Popen(["vcp", "submit", wat(modules.echo())],
                               env=surroundings(programs, daemon), stdin=subprocess.DEVNULL,
                               stderr=subprocess.PIPE)
    task = eventually(lambda: daemon.admin.items("tasks"), "a task")[0]["task_id"]
    daemon.restart()
    ok(daemon.admin.post(f"tasks/{task}/cancel"))
    _, said = waiting.communicate(timeout=60)
    assert (waiting.returncode, f"task {task} cancelled" in said.decode()) == (1, True), said

# SPDX-License-Identifier: Apache-2.0
"""What a program wrote before a crash or a limit: in its last verified state, and in `vcp run`."""

import base64
import io
import json
import re
import subprocess
import tarfile
from pathlib import Path
from typing import Any

import pytest

from harness.expect import invalid, ok, problem
from harness.fakes.relay import Relay
from harness.stretches.played import Liar, Mesh, Recording
from harness.stretches.program import Json, reached, shown
from harness.tools.packages import succeed

ROUTES = ("partial", "partial/output", "partial/files.tar", "partial/files/trace")
LINES = b"".join(b"step %d\n" % step for step in range(20_000))
GIVEN = bytes(range(256)) * 1_000

WRITER = r"""
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int main(int argc, char** argv) {
  const char* mode = argv[1];
  mkdir("/out/sub", 0777);
  FILE* series = fopen("/out/sub/series", "w");
  for (int step = 0; step < 20000; ++step) {
    printf("step %d\n", step);
    fprintf(series, "step %d\n", step);
  }
  if (rename("/given", "/out/given") == 0) {
    FILE* given = fopen("/out/given", "r+");
    fseek(given, 70000, SEEK_SET);
    fputs("changed", given);
    fputs("not a result", fopen("/tmp/scratch", "w"));
    fputs("deleted", fopen("/out/gone", "w"));
    unlink("/out/gone");
    fopen("/out/empty", "w");
  }
  for (char name[] = "/out/z0"; !strcmp(mode, "links") && name[6] <= '9'; ++name[6]) {
    link("/out/sub/series", name);
  }
  static char block[1 << 20];
  memset(block, 'x', sizeof block);
  for (int i = 0; !strcmp(mode, "large") && i < 128; ++i) fwrite(block, 1, sizeof block, series);
  fflush(NULL);
  memset(block, 0, sizeof block);
  for (volatile int i = 0; i < 50000000 || !strcmp(mode, "spin"); i = (i + 1) & 0xfffffff) {}
  puts("last");
  fflush(NULL);
  if (!strcmp(mode, "exit")) return atoi(argv[2]);
  abort();
}
"""


@pytest.fixture(scope="module")
def writer(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Writes LINES as output and as a file, computes for some stretches, and prints "last"."""
    source = tmp_path_factory.mktemp("writer") / "writer.c"
    source.write_text(WRITER)
    succeed("clang-19", "--target=wasm32-wasi", "-O1", source, "-o", source.with_suffix(".wasm"))
    return source.with_suffix(".wasm")


def vcp_of(programs: Any, daemon: Any, url: str | None = None) -> Any:
    return lambda *words: programs.run(
        "vcp", "--server", url or daemon.url, "--token-file", daemon.token_file(), *words)


def start(vcp: Any, *words: Any, gas: str = "2e8") -> str:
    done = vcp("submit", *words, "--checkpoint-gas", gas, "--no-wait")
    assert done.returncode == 0, done
    return str(done.stdout.decode().strip())


def files_in(folder: Path) -> dict[str, bytes]:
    return {str(each.relative_to(folder)): each.read_bytes()
            for each in folder.rglob("[!.]*") if each.is_file()}


def after_one_stretch(mesh: Mesh) -> str:
    node = mesh.players[0] if mesh.players else mesh.add()
    task_id = mesh.submit()
    node.run_stretch()
    return task_id


def expect_rounds(mesh: Mesh, task_id: str, rounds: int) -> Json:
    """Checks that every route gives what the recorded program wrote in this many rounds."""
    written = base64.b64decode(mesh.recording.task["result"]["output"])[:8 * rounds]
    checkpoint = mesh.recording.checkpoints[rounds]
    partial, output, archive, file = (
        mesh.client.get(f"tasks/{task_id}/{route}?state={checkpoint['hash']}") for route in ROUTES)
    assert ok(partial) == {
        "incomplete": True, "state": checkpoint["hash"], "checkpoints": rounds + 1,
        "gas_used": checkpoint["gas"], "output_size": len(written),
        "files": [{"path": "trace", "size": len(written)}]}
    assert output.body == file.body == written
    with tarfile.open(fileobj=io.BytesIO(archive.body)) as tar:
        member = tar.extractfile("trace")
        assert member and member.read() == written and tar.getnames() == ["trace"]
    return checkpoint


def expect_refusal(mesh: Mesh, task_id: str, words: str, query: str = "") -> None:
    for route in ROUTES:
        assert words in problem(mesh.client.get(f"tasks/{task_id}/{route}{query}"), 409)["detail"]


# --- The routes


def test_a_running_task_shows_one_state_at_a_time(mesh: Mesh, client: Any) -> None:
    task_id = after_one_stretch(mesh)
    first = expect_rounds(mesh, task_id, 3)
    mesh.players[0].run_stretch()
    expect_rounds(mesh, task_id, 7)
    expect_refusal(mesh, task_id, "replaced that state", f"?state={first['hash']}")
    invalid(mesh.client.get(f"tasks/{task_id}/partial?state=7"), "?state")
    problem(mesh.client.get(f"tasks/{task_id}/partial/files/other"), 404)
    for route in ROUTES:
        problem(client.get(f"tasks/{task_id}/{route}"), 404)
    mesh.complete(task_id)
    expect_refusal(mesh, task_id, "it is completed")


def test_a_state_is_not_shown_before_its_quorum_agrees(mesh: Mesh) -> None:
    first, second = mesh.add(), mesh.add()
    task_id = mesh.submit(verification={"mode": "quorum", "agree": 2, "adaptive": False})
    first.run_stretch()
    expect_refusal(mesh, task_id, "no verified state yet")
    second.run_stretch()
    reached(mesh.client, task_id, 4)
    expect_rounds(mesh, task_id, 3)


def test_a_task_without_a_state_says_why(
    start_daemon: Any, recording: Recording, programs: Any
) -> None:
    mesh = Mesh(start_daemon(args=["--retain-states-mb", 0]), recording, "ann")
    vcp = vcp_of(programs, mesh.daemon)
    for task_id, words in [(after_one_stretch(mesh), "no longer kept"),
                           (mesh.submit(), "before a state was saved"),
                           (mesh.submit(intervals=None), "without checkpoints")]:
        ok(mesh.client.post(f"tasks/{task_id}/cancel"))
        expect_refusal(mesh, task_id, words)
        for verb in ("output", "files"):
            done = vcp("tasks", verb, task_id, "--partial")
            assert (done.returncode, done.stdout) == (1, b"") and words in done.stderr.decode()
            assert b"--partial" not in vcp("tasks", verb, task_id).stderr


def test_a_kept_state_outlives_a_crash_and_its_damage_is_an_error(
    start_daemon: Any, recording: Recording
) -> None:
    mesh = Mesh(start_daemon(), recording, "ann")
    task_id = after_one_stretch(mesh)
    ok(mesh.client.post(f"tasks/{task_id}/cancel"))
    mesh.daemon.crash()
    expect_rounds(mesh, task_id, 3)
    state = recording.answers[3].content
    [path] = (each for each in Path(mesh.daemon.data_dir).glob("content/??/*")
              if each.read_bytes() == state)
    path.unlink()
    path.write_bytes(state[:-1] + bytes([state[-1] ^ 1]))
    problem(mesh.client.get(f"tasks/{task_id}/partial/files/trace"), 500)
    assert "the state is damaged" in mesh.daemon.log()


def test_the_state_of_a_caught_node_is_suspect(mesh: Mesh, vcp: Any) -> None:
    mesh.add(Liar)
    task_id = after_one_stretch(mesh)
    ok(mesh.client.post(f"tasks/{task_id}/cancel"))
    assert b"suspect" not in vcp("tasks", "output", task_id, "--partial").stderr
    mesh.finish(mesh.submit(verification={"mode": "recheck"}, max_retries=0))
    assert ok(mesh.client.get(f"tasks/{task_id}/partial"))["suspect"] is True
    assert b"the state is suspect" in vcp("tasks", "output", task_id, "--partial").stderr


# --- vcp tasks


@pytest.mark.usefixtures("real_node")
def test_the_advised_commands_give_what_a_crashed_task_had_saved(
    vcp: Any, writer: Path, tmp_path: Path
) -> None:
    (tmp_path / "given").write_bytes(GIVEN)
    task_id = start(vcp, writer, "crash", "--out-mb", 1, "--scratch-mb", 1, "--dev-null",
                    "--file", f"given={tmp_path / 'given'}")

    def follow(verb: str, *more: Any) -> bytes:
        refused = vcp("tasks", verb, task_id, *more)
        assert (refused.returncode, refused.stdout) == (1, b"")
        advised = re.findall("`vcp ([^`]* --partial)`", refused.stderr.decode())[0]
        done = vcp(*advised.split(), *more)
        assert done.returncode == 0 and b"incomplete: the task is failed" in done.stderr, done
        return bytes(done.stdout)

    assert follow("wait") == follow("output") == LINES
    follow("files", "--out", tmp_path / "out")
    files = {"empty": b"", "given": GIVEN[:70_000] + b"changed" + GIVEN[70_007:],
             "sub/series": LINES}
    assert files_in(tmp_path / "out") == files
    assert json.loads(follow("files", "--json"))["items"] == [
        {"path": path, "size": len(content)} for path, content in files.items()]
    cut = vcp("tasks", "files", task_id, "--partial", "--json", "--limit", 2)
    assert len(json.loads(cut.stdout)["items"]) == 2 and b"raise --limit" in cut.stderr


@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("code", [0, 3])
def test_a_program_that_has_exited_gives_its_whole_result(
    vcp: Any, writer: Path, tmp_path: Path, code: int
) -> None:
    task_id = start(vcp, writer, "exit", code, "--out-mb", 1)
    vcp("tasks", "wait", task_id)
    for done in (vcp("tasks", "output", task_id, "--partial"),
                 vcp("run", writer, "exit", code, "--partial", "--out", tmp_path / "local")):
        assert done.stdout == LINES + b"last\n" and b"incomplete" not in done.stderr
    assert vcp("tasks", "files", task_id, "--partial", "--out", tmp_path / "out").stderr == b""
    assert files_in(tmp_path / "out") == {"sub/series": LINES}


@pytest.mark.usefixtures("real_node")
def test_a_task_that_keeps_replacing_its_state_can_be_read(
    server: Any, vcp: Any, writer: Path, tmp_path: Path
) -> None:
    task_id = start(vcp, writer, "spin", "--out-mb", 1, gas="1e6")
    reached(server.admin, task_id, 1)
    for _ in range(10):
        done = vcp("tasks", "output", task_id, "--partial")
        assert done.stdout and LINES.startswith(done.stdout), done.stderr
        assert b"had written %d bytes" % len(done.stdout) in done.stderr
        done = vcp("tasks", "files", task_id, "--partial", "--out", tmp_path / "out")
        assert done.returncode == 0, done
        assert LINES.startswith(files_in(tmp_path / "out")["sub/series"])
    ok(server.admin.post(f"tasks/{task_id}/cancel"))


def test_a_large_file_is_not_loaded_into_memory(
    start_daemon: Any, programs: Any, writer: Path, tmp_path: Path
) -> None:
    daemon = start_daemon(args=["--local-slots", 1])
    vcp = vcp_of(programs, daemon)
    task_id = start(vcp, writer, "large", "--out-mb", 129, gas="5e8")
    assert shown(daemon.admin, task_id, wait=120)["failure"]["reason"] == "trap"
    daemon.crash()  # This resets the peak.
    before = daemon.peak_mb()
    vcp("tasks", "files", task_id, "--partial", "--out", tmp_path / "out")
    assert (tmp_path / "out/sub/series").stat().st_size == len(LINES) + (128 << 20)
    daemon.assert_peak_below(before + 48)


@pytest.mark.parametrize(("route", "code", "words"), [
    (b"/partial", 404, b"release 0.6.0"), (b"/partial/output", 409, b"keeps replacing")])
def test_an_old_coordinator_and_an_endless_race_are_explained(
    mesh: Mesh, programs: Any, route: bytes, code: int, words: bytes
) -> None:
    task_id = after_one_stretch(mesh)
    other = {404: "unknown", 409: "output"}[code]
    body = json.dumps(problem(mesh.client.get(f"tasks/{task_id}/{other}"), code)).encode()
    with Relay(mesh.daemon.port) as relay:
        relay.answer_some(route, b"HTTP/1.1 %d No\r\nConnection: close\r\n"
                                 b"Content-Type: application/problem+json\r\n"
                                 b"Content-Length: %d\r\n\r\n%s" % (code, len(body), body))
        done = vcp_of(programs, mesh.daemon, relay.url)("tasks", "output", task_id, "--partial")
    assert (done.returncode, done.stdout) == (1, b"") and words in done.stderr


# --- vcp run


@pytest.mark.parametrize("is_saved", [False, True])
@pytest.mark.parametrize(("words", "output"), [
    ("crash", LINES + b"last\n"),
    ("spin --gas 5e8", LINES),
    pytest.param("spin --max-time-sec 1", LINES, marks=pytest.mark.clock),
    (f"crash --output-bytes {len(LINES) + 2}", LINES + b"la"),
], ids=["trap", "gas", "time", "output"])
def test_a_local_run_gives_all_that_was_written_only_if_asked(
    programs: Any, writer: Path, tmp_path: Path, is_saved: bool, words: str, output: bytes
) -> None:
    saving = ["--checkpoint-gas", "2e8", "--state", tmp_path / "state"] if is_saved else []
    command = ["vcp", "run", writer, *words.split(), "--out", tmp_path / "out", *saving]
    done = programs.run(*command)
    assert (done.returncode, done.stdout, files_in(tmp_path / "out")) == (1, b"", {})
    assert b"with --partial" in done.stderr
    done = programs.run(*command, "--partial")
    assert (done.returncode, done.stdout) == (1, output) and b"incomplete" in done.stderr
    assert files_in(tmp_path / "out") == {"sub/series": LINES}


@pytest.mark.usefixtures("real_node")
def test_files_beyond_the_limit_are_counted(vcp: Any, writer: Path, tmp_path: Path) -> None:
    task_id = start(vcp, writer, "links", "--out-mb", 1)
    vcp("tasks", "wait", task_id)
    for command in (["tasks", "files", task_id], ["run", writer, "links", "--out-mb", 1]):
        done = vcp(*command, "--partial", "--out", tmp_path / command[0])
        assert b"6 files are left out" in done.stderr
        assert list(files_in(tmp_path / command[0]).values()) == [LINES] * 5


@pytest.mark.usefixtures("real_node")
def test_the_label_survives_a_closed_pipe(
    programs: Any, vcp: Any, writer: Path, tmp_path: Path
) -> None:
    task_id = start(vcp, writer, "crash", "--out-mb", 1)
    vcp("tasks", "wait", task_id)
    for words in (["tasks", "output", task_id], ["run", writer, "crash", "--out", tmp_path / "o"]):
        command = ["sh", "-c", '"$@" | head -1', "sh", *vcp(*words, "--partial").args]
        done = subprocess.run(command, input=b"", capture_output=True, check=True, timeout=60,
                              env=programs.environment())
        assert done.stdout == b"step 0\n" and b"incomplete" in done.stderr


def test_a_damaged_local_state_gives_no_files(programs: Any, writer: Path, tmp_path: Path) -> None:
    state = tmp_path / "state"
    command = ["vcp", "run", writer, "spin", "--gas", "5e8", "--out", tmp_path / "out",
               "--checkpoint-gas", "2e8", "--state", state]
    programs.run(*command)
    state.write_bytes(state.read_bytes()[:-1] + b"?")
    done = programs.run(*command, "--partial")
    assert (done.returncode, done.stdout, files_in(tmp_path / "out")) == (1, b"", {})
    assert b"remove it to start over" in done.stderr

# SPDX-License-Identifier: Apache-2.0
"""On old kernels, under ulimit and with inherited settings, the programs work or name the limit."""

import os
import re
import shlex
import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.fakes.relay import Relay
from harness.programs import Daemon, NodeAgent, Programs
from harness.wait import eventually

Restricted = Callable[[str], Programs]
StartDaemon = Callable[..., Daemon]
StartNode = Callable[..., NodeAgent]

MIB = 1 << 20
CALLS = ("pidfd_open", "clone3", "close_range", "memfd_create", "openat2")
OLD_KERNEL = " ".join(f"{call}=ENOSYS" for call in CALLS)
SMALL_ADDRESS_SPACE = f"RLIMIT_AS={1500 * MIB}"
WORKABLE = {
    "old-kernel": OLD_KERNEL,
    "old-container": " ".join(f"{call}=EPERM" for call in CALLS),
    "signals": "ignore-sigchld block-signals",
    "address-space": SMALL_ADDRESS_SPACE,
    "other-limits": f"RLIMIT_DATA={1000 * MIB} RLIMIT_STACK={MIB // 4} RLIMIT_NOFILE=128 "
    f"RLIMIT_FSIZE={100 * MIB} RLIMIT_CPU=50",
}
workable = pytest.mark.parametrize("restrictions", WORKABLE.values(), ids=WORKABLE.keys())

# Grows its memory one page at a time, which forces a compact memory to move, and prints the sum of
# the values that it stored in the pages.
GROWING = modules.command(
    """
    (loop $grow
      (local.set $page (memory.grow (i32.const 1)))
      (i32.store (i32.shl (local.get $page) (i32.const 16)) (local.get $page))
      (br_if $grow (i32.lt_u (local.get $page) (i32.const 500))))
    (loop $sum
      (i32.store (i32.const 64) (i32.add (i32.load (i32.const 64))
                                         (i32.load (i32.shl (local.get $page) (i32.const 16)))))
      (br_if $sum (local.tee $page (i32.sub (local.get $page) (i32.const 1)))))"""
    + modules.write(1, 64, 4),
    ["fd_write"],
    locals_="(local $page i32)",
)
GROWING_OUTPUT = sum(range(501)).to_bytes(4, "little")
# Reads enough of a file that a node would map it, grows its memory, and prints the last bytes.
READING = modules.command(
    f"""
    (drop (call $path_open (i32.const 3) (i32.const 0) (i32.const 64) (i32.const 4) (i32.const 0)
                           (i64.const 2) (i64.const 0) (i32.const 0) (i32.const 16)))
    (i32.store (i32.const 0) (i32.const {MIB})) (i32.store (i32.const 4) (i32.const {4 * MIB}))
    (drop (call $fd_read (i32.load (i32.const 16)) (i32.const 0) (i32.const 1) (i32.const 8)))
    (drop (memory.grow (i32.const 100)))"""
    + modules.write(1, 5 * MIB - 4, 4),
    ["path_open", "fd_read", "fd_write"],
    memory="80",
    data='(data (i32.const 64) "data")',
)
OUT_OF_BOUNDS = modules.command("(drop (i32.load (i32.const 65533)))")
SLOW_TO_COMPILE = modules.command(
    "",
    functions=(
        "(func (param i32) (result i32) local.get 0 "
        + "i32.const 31 i32.mul local.get 0 i32.rotl " * 20
        + ")"
    )
    * 400,
)


@pytest.fixture
def restricted(programs: Programs, tmp_path: Path) -> Iterator[Restricted]:
    """Returns the programs wrapped in restrictions; see harness/restrict.py."""
    script = Path(__file__).parents[1] / "harness" / "restrict.py"
    wrapped = Programs(tmp_path / "bin", programs.identity)
    wrapped.bin_dir.mkdir()

    def make(restrictions: str) -> Programs:
        for name in ("vcpd", "vcp-node", "vcp"):
            words = [sys.executable, "-IS", str(script), *restrictions.split(), "--"]
            command = shlex.join([*words, programs.path(name)])
            (wrapped.bin_dir / name).write_text(f'#!/bin/sh\nexec {command} "$@"\n')
            (wrapped.bin_dir / name).chmod(0o700)
        return wrapped

    yield make
    wrapped.end_all()


def run_here(programs: Programs, folder: Path, source: str, *args: str) -> tuple[int, bytes, str]:
    """Calls `vcp run` with a cache in the folder."""
    (folder / "program.wat").write_text(source)
    done = programs.run(
        "vcp", "run", folder / "program.wat", *args, env={"XDG_CACHE_HOME": str(folder / "cache")}
    )
    return done.returncode, done.stdout, done.stderr.decode()


def compilers_of(node: NodeAgent) -> list[int]:
    """Returns the ids of the node's child processes."""
    found = []
    for status in Path("/proc").glob("[0-9]*/status"):
        try:
            if f"\nPPid:\t{node.process.pid}\n" in status.read_text():
                found.append(int(status.parent.name))
        except OSError:
            continue
    return found


@workable
def test_coordinator_and_node_work(
    restricted: Restricted, tmp_path: Path, restrictions: str
) -> None:
    programs = restricted(restrictions)
    daemon = Daemon(programs, tmp_path / "vcpd").start()
    node = NodeAgent(programs, tmp_path / "node", daemon).start()
    tasks.completed(daemon.admin, GROWING)
    tasks.failed(daemon.admin, OUT_OF_BOUNDS, "trap")
    tasks.failed(daemon.admin, modules.recursing(), "stack_overflow")
    assert node.terminate() == 0
    assert daemon.terminate() == 0


def test_tiny_tasks_with_files_do_not_use_up_a_nodes_descriptors(
    restricted: Restricted, start_daemon: StartDaemon, tmp_path: Path
) -> None:
    daemon = start_daemon()
    module = tasks.upload(daemon.admin, modules.writing("a"))
    body = tasks.body(module, limits={"files_bytes": MIB}, max_retries=0)
    lines = tasks.batch(daemon.admin, tasks.lines(*[body] * 300))
    # The latency lets results pile up behind their uploads.
    with closing(Relay(daemon.port, delay=0.03)) as relay:
        NodeAgent(restricted("RLIMIT_NOFILE=64"), tmp_path / "node", daemon, url=relay.url,
                  slots=300).start()
        for line in lines:
            task = ok(daemon.admin.get(f"tasks/{line['task_id']}?wait=60", timeout=90))
            assert task["status"] == "completed", task["failure"]
            assert task["result"]["files"]


@pytest.mark.parametrize("restrictions", ["mremap=EINVAL", SMALL_ADDRESS_SPACE])
def test_a_node_copies_a_file_that_it_cannot_map(
    restricted: Restricted, start_daemon: StartDaemon, tmp_path: Path, restrictions: str
) -> None:
    daemon = start_daemon()
    NodeAgent(restricted(restrictions), tmp_path / "node", daemon).start()
    blob = ok(daemon.admin.send("POST", "blobs", "application/octet-stream", b"data" * MIB), 201)
    files = [{"path": "data", "blob_id": blob["blob_id"]}]
    assert tasks.completed(daemon.admin, READING, files=files)["result"]["output_text"] == "data"


@workable
def test_vcp_run_works(restricted: Restricted, tmp_path: Path, restrictions: str) -> None:
    programs = restricted(restrictions)
    assert run_here(programs, tmp_path, GROWING) == (0, GROWING_OUTPUT, "")
    assert "stack_overflow" in run_here(programs, tmp_path, modules.recursing())[2]


def test_node_with_training_data_starts_without_openat2(
    restricted: Restricted, start_daemon: StartDaemon, tmp_path: Path
) -> None:
    daemon = start_daemon()
    args = ["--fl-data", f"a={tmp_path}"]
    node = NodeAgent(restricted(OLD_KERNEL), tmp_path / "node", daemon, args=args).start()
    tasks.completed(daemon.admin, GROWING)
    assert "training will fail" not in node.log()


def test_node_works_without_standard_descriptors(
    restricted: Restricted, start_daemon: StartDaemon, tmp_path: Path
) -> None:
    daemon = start_daemon()
    node = NodeAgent(restricted("close-standard"), tmp_path / "node", daemon).start()
    tasks.completed(daemon.admin, GROWING)
    assert Path(f"/proc/{node.process.pid}/fd/2").readlink() == Path("/dev/null")


def test_small_address_space_changes_neither_results_nor_gas_and_has_its_own_cache(
    restricted: Restricted, programs: Programs, start_daemon: StartDaemon, tmp_path: Path
) -> None:
    daemon = start_daemon()
    seen = []
    for each in (programs, restricted(SMALL_ADDRESS_SPACE)):
        node = NodeAgent(each, tmp_path / "node", daemon).start()
        try:
            result = tasks.completed(daemon.admin, GROWING)["result"]
            trap = tasks.failed(daemon.admin, OUT_OF_BOUNDS, "trap")["failure"]["detail"]
            seen.append((result["output_sha256"], result["gas_used"], trap))
        finally:
            node.terminate()
    assert seen[0] == seen[1]
    assert len(list((node.data_dir / "compiled").glob("?" * 64))) == 4


def test_node_offers_no_more_memory_than_its_limit_allows(
    restricted: Restricted, start_daemon: StartDaemon, tmp_path: Path
) -> None:
    daemon = start_daemon()
    programs = restricted(SMALL_ADDRESS_SPACE)
    node = NodeAgent(programs, tmp_path / "node", daemon, args=["--memory-mb", 8000]).start()
    assert ok(daemon.admin.get(f"nodes/{node.node_id}"))["capabilities"]["memory_gb"] < 1.5
    assert "ulimit -v" in node.log()


@pytest.mark.parametrize(
    ("restrictions", "source", "named"),
    [
        (SMALL_ADDRESS_SPACE, modules.growing(40_000), "ulimit -v"),
        (f"RLIMIT_DATA={500 * MIB}", modules.growing(40_000), "ulimit -d"),
        ("RLIMIT_FSIZE=1000", modules.writing("a", size=2000), "ulimit -f"),
    ],
    ids=["address-space", "data", "file-size"],
)
def test_program_that_hits_a_limit_of_the_machine_is_not_blamed(
    restricted: Restricted, tmp_path: Path, restrictions: str, source: str, named: str
) -> None:
    args = ("--memory-mb", "4096", "--out", str(tmp_path / "out"))
    code, _, message = run_here(restricted(restrictions), tmp_path, source, *args)
    assert code == 1
    assert "host_failure" in message
    assert named in message


@pytest.mark.parametrize(
    ("restrictions", "named"),
    [
        ("RLIMIT_NOFILE=20", "ulimit -n"),
        ("clone3=EAGAIN clone=EAGAIN", "TasksMax"),
        ("socketpair=EPERM", "the sandbox does not work"),
    ],
    ids=["open-files", "threads", "filter"],
)
def test_node_that_cannot_work_exits_before_it_registers(
    restricted: Restricted, server: Daemon, tmp_path: Path, restrictions: str, named: str
) -> None:
    done = restricted(restrictions).run(
        "vcp-node",
        *("--coordinator", server.url, "--token-file", server.token_file()),
        *("--node-id", "unable", "--data-dir", tmp_path / "node", "--fl-data", f"a={tmp_path}"),
    )
    assert done.returncode == 1
    assert named in done.stderr.decode()
    assert server.admin.get("nodes/unable").status == 404


def test_coordinator_without_a_sandbox_starts_and_says_so(
    restricted: Restricted, tmp_path: Path
) -> None:
    daemon = Daemon(restricted("socketpair=EPERM"), tmp_path / "vcpd").start()
    assert "the sandbox does not work" in daemon.log()
    assert daemon.admin.send("POST", "modules", "text/wat", GROWING.encode()).status == 503


def test_coordinator_without_a_sandbox_refuses_local_slots(
    restricted: Restricted, tmp_path: Path
) -> None:
    done = restricted("socketpair=EPERM").run(
        "vcpd", "--data-dir", tmp_path / "data", "--listen", "127.0.0.1:0", "--local-slots", 1
    )
    assert done.returncode == 1
    assert "set local_slots to 0" in done.stderr.decode()


def stopped_compiler(daemon: Daemon, node: NodeAgent) -> tuple[str, int]:
    """Submits a task without retries and stops its compiler; returns the ids of both."""
    module = tasks.upload(daemon.admin, SLOW_TO_COMPILE)
    task = tasks.submit(daemon.admin, module, max_retries=0)["task_id"]
    [compiler] = eventually(lambda: compilers_of(node), "a compiler", interval=0.001)
    # By the time it has set its limits, it has also arranged to die with its parent.
    limits = Path(f"/proc/{compiler}/limits")
    eventually(lambda: re.search(r"Max file size +0 ", limits.read_text()), "limits", 15, 0.001)
    os.kill(compiler, signal.SIGSTOP)
    return task, compiler


@pytest.mark.clock
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGKILL])
def test_signal_to_the_compiler_does_not_fail_the_task(
    start_daemon: StartDaemon, start_node: StartNode, number: int
) -> None:
    daemon = start_daemon()
    node = start_node(daemon)
    task, compiler = stopped_compiler(daemon, node)
    os.kill(compiler, number)
    if number != signal.SIGKILL:
        os.kill(compiler, signal.SIGCONT)
        node.signal(number)
    ended = ok(daemon.admin.get(f"tasks/{task}?wait=30", timeout=60))
    assert ended["status"] == "completed", ended


@pytest.mark.clock
def test_compiler_dies_with_its_parent(start_daemon: StartDaemon, start_node: StartNode) -> None:
    daemon = start_daemon()
    node = start_node(daemon)
    _, compiler = stopped_compiler(daemon, node)
    node.kill()

    def gone() -> bool:
        try:
            return "State:\tZ" in Path(f"/proc/{compiler}/status").read_text()
        except OSError:
            return True

    eventually(gone, "the end of the compiler")


def test_sighup_does_not_end_a_node(start_daemon: StartDaemon, start_node: StartNode) -> None:
    daemon = start_daemon()
    node = start_node(daemon)
    for count in (1, 2):
        node.signal(signal.SIGHUP)
        eventually(lambda count=count: node.log().count("SIGHUP") == count, "a line in the log")
    tasks.completed(daemon.admin, GROWING)
    assert node.terminate() == 0

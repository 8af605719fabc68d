# SPDX-License-Identifier: Apache-2.0
"""vcp-node in a batch job: its name, its allocation, its end, and what it shares with others."""

import os
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.fakes.relay import Relay
from harness.machines.computer import Computer
from harness.machines.jobs import launch_ephemeral, name_of
from harness.programs import Daemon, NodeAgent, Process, Programs
from harness.rest import Client
from harness.wait import eventually

Job = Callable[..., Process]


@pytest.fixture
def job(server: Daemon, tmp_path: Path) -> Iterator[Job]:
    made: list[Process] = []

    def launch(*args: object, env: dict[str, str] | None = None, url: str | None = None) -> Process:
        made.append(
            launch_ephemeral(server, tmp_path / f"job-{len(made)}", *args, env=env, url=url)
        )
        return made[-1]

    yield launch
    for node in made:
        if node.running():
            node.terminate()
        server.programs.end(node)
    # An endless task that a failed test has left would occupy the next test's node.
    for task in server.admin.items("tasks"):
        if task["status"] in ("pending", "running"):
            server.admin.post(f"tasks/{task['task_id']}/cancel")


def in_slurm(folder: Path, squeue: str, **variables: str) -> dict[str, str]:
    """Returns the environment of a job, with a squeue that runs this command."""
    program = folder / "squeue"
    program.write_text(f"#!/bin/sh\n{squeue}\n")
    program.chmod(0o755)
    return {"PATH": f"{folder}:{os.environ['PATH']}", "SLURM_JOB_ID": "7", **variables}


def run_endlessly(client: Client) -> str:
    module = tasks.upload(client, modules.endless())
    task = tasks.submit(client, module, limits={"gas": 10**12})["task_id"]
    eventually(lambda: ok(client.get(f"tasks/{task}"))["status"] == "running", "the task runs")
    return task


# --- Names and directories


def test_ephemeral_nodes_share_a_host_and_leave_nothing(
    server: Daemon, job: Job, tmp_path: Path
) -> None:
    killed, other = job(), job()
    assert name_of(killed) != name_of(other)
    for node in (killed, other):
        shown = ok(server.admin.get(f"nodes/{name_of(node)}"))
        assert shown["node_id"] != shown["host"]
    killed.kill()
    assert server.admin.delete(f"nodes/{name_of(killed)}").status == 204
    successor = job()
    name_of(successor)
    assert len(list((tmp_path / "tmp").iterdir())) == 2

    for node in (other, successor):
        assert node.terminate() == 0
        assert server.admin.get(f"nodes/{name_of(node)}").status == 404
    assert list((tmp_path / "tmp").iterdir()) == []


def test_an_ephemeral_node_whose_name_is_taken_gets_another(job: Job) -> None:
    assert name_of(job("--node-id", "requeued")) == "requeued"
    assert name_of(job("--node-id", "requeued")).startswith("requeued-")


def test_an_ephemeral_node_that_was_forgotten_registers_anew(
    server: Daemon, client: Client, job: Job
) -> None:
    node = job("--heartbeat-sec", 1)
    first = name_of(node)
    assert server.admin.delete(f"nodes/{first}").status == 204
    assert name_of(node, 1) != first
    tasks.completed(client, modules.echo())


def forget_host(mark: Path) -> None:
    """Gives the file `machine` the form of release 0.3.0."""
    mark.write_text(mark.read_text().splitlines()[0] + "\n")


def test_hosts_with_one_home_and_machine_id_keep_their_own_identities(
    programs: Programs, start_daemon: Callable[..., Daemon], tmp_path: Path
) -> None:
    daemon = start_daemon()
    computer = Computer(programs, tmp_path, "")
    line = f"{programs.path('vcp-node')} --coordinator {daemon.url}"
    if daemon.ca_file:
        line += f" --ca-file {daemon.ca_file}"
    token = f"--token-file {daemon.token_file(daemon.token('join'))}"

    def name_on(host: str, flags: str) -> str:
        computer.become(host, card=1)
        log = computer.run(f"{line} {flags} --idle-exit 1")
        return log.partition("registered as ")[2].split()[0]

    assert name_on("n1", token) == "n1"
    [mark] = computer.home.rglob("machine")
    assert name_on("n2", token) == "n2"
    assert name_on("n1", "") == "n1"
    assert name_on("renamed", f"--data-dir '{mark.parent}'") == "n1"
    forget_host(mark)
    assert name_on("n2", token) == "n2"
    assert name_on("n3", token) == "n3"


def test_a_renamed_host_adopts_the_only_unlocked_folder_that_names_no_host(
    programs: Programs, start_daemon: Callable[..., Daemon], tmp_path: Path
) -> None:
    daemon = start_daemon()
    computer = Computer(programs, tmp_path, "")
    line = f"{programs.path('vcp-node')} --coordinator {daemon.url} --idle-exit 1"
    if daemon.ca_file:
        line += f" --ca-file {daemon.ca_file}"
    joining = f"{line} --token-file {daemon.token_file(daemon.token('join'))}"
    computer.become("first", card=1)
    computer.run(joining)
    [mark] = computer.home.rglob("machine")
    forget_host(mark)
    while_in_use = f"/usr/bin/flock '{mark.parent}/lock'"

    computer.become("renamed", card=1)
    computer.run(f"{while_in_use} {line} --token-file absent", 1)
    assert len(list(computer.home.rglob("machine"))) == 2  # The new folder has no identity.
    assert "registered as first" in computer.run(joining)
    assert "renamed" in mark.read_text()

    computer.become("first", card=2)  # It was a second host after all.
    assert "registered as first_2" in computer.run(f"{while_in_use} {joining}")


def test_a_host_without_a_token_takes_the_only_folder_only_with_the_same_network_card(
    programs: Programs, start_daemon: Callable[..., Daemon], tmp_path: Path
) -> None:
    daemon = start_daemon()
    computer = Computer(programs, tmp_path, "")
    line = f"{programs.path('vcp-node')} --coordinator {daemon.url} --idle-exit 1"
    if daemon.ca_file:
        line += f" --ca-file {daemon.ca_file}"
    computer.become("first", card=1)
    computer.run(f"{line} --token-file {daemon.token_file(daemon.token('join'))}")

    computer.become("renamed", card=1)
    assert "registered as first" in computer.run(line)
    computer.become("another", card=2)
    assert "needs a token file" in computer.run(line, 1)


# --- The allocation and the end


def test_a_node_offers_only_what_slurm_has_allocated(
    server: Daemon, job: Job, tmp_path: Path
) -> None:
    variables = in_slurm(
        tmp_path, "echo UNLIMITED", SLURM_CPUS_ON_NODE="1", SLURM_MEM_PER_CPU="500"
    )
    shown = ok(server.admin.get(f"nodes/{name_of(job(env=variables))}"))
    assert (shown["threads"], shown["capabilities"]["memory_gb"]) == (1, 0.25)


@pytest.mark.clock
@pytest.mark.parametrize("source", ["flag", "squeue", "variable"])
def test_a_node_hands_its_task_back_before_its_end(
    client: Client, job: Job, tmp_path: Path, source: str
) -> None:
    variables = in_slurm(tmp_path, "echo 0:04" if source == "squeue" else "exit 1")
    if source == "variable":
        variables["SLURM_JOB_END_TIME"] = str(int(time.time()) + 4)
    node = job("--time-limit", "4s" if source == "flag" else "1h", env=variables)
    task = run_endlessly(client)
    assert node.wait(5) == 0
    assert "its time limit is near" in node.log()
    assert ok(client.get(f"tasks/{task}"))["status"] == "pending"
    ok(client.post(f"tasks/{task}/cancel"))


def test_a_warning_and_the_sigterm_after_it_leave_time_to_hand_back(
    client: Client, job: Job
) -> None:
    node = job("--grace-sec", 1)
    task = run_endlessly(client)
    node.signal(signal.SIGUSR1)
    eventually(lambda: "stopping" in node.log(), "the node stops")
    node.signal(signal.SIGUSR1)
    assert node.terminate() == 0
    assert ok(client.get(f"tasks/{task}"))["status"] == "pending"


def test_warnings_do_not_kill_a_node_that_is_cleaning_up(job: Job) -> None:
    node = job()
    eventually(lambda: "registered as" in node.log(), "the node has registered")
    assert node.process is not None
    deadline = time.monotonic() + 60
    while node.running() and time.monotonic() < deadline:
        node.process.send_signal(signal.SIGUSR1)
        time.sleep(0.0005)
    assert node.wait() == 0


@pytest.mark.clock
def test_a_node_exits_only_when_it_is_idle(client: Client, job: Job) -> None:
    node = job("--idle-exit", 1, "--heartbeat-sec", 1)
    task = run_endlessly(client)
    time.sleep(1.5)
    assert "--idle-exit" not in node.log()
    ok(client.post(f"tasks/{task}/cancel"))
    assert node.wait(30) == 0


def test_a_node_that_never_reached_its_coordinator_fails(server: Daemon, job: Job) -> None:
    with closing(Relay(server.port)) as proxy:
        proxy.answer_some(b"/nodes", b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n")
        node = job("--idle-exit", 1, url=proxy.url)
        assert node.wait() == 1
    assert "never registered" in node.log()


@pytest.mark.parametrize("time_limit", ["0", "1.5h", "1:00:00:00"])
def test_a_time_that_is_unclear_is_refused(job: Job, time_limit: str) -> None:
    node = job("--time-limit", time_limit)
    assert node.wait() == 2
    assert "--time-limit" in node.log()


# --- The shared directory


@pytest.fixture
def warm(client: Client, job: Job, tmp_path: Path) -> Path:
    """A shared directory in which a node has run the echo module."""
    node = job("--shared-dir", tmp_path / "shared")
    tasks.completed(client, modules.echo())
    assert node.terminate() == 0
    return tmp_path / "shared"


def test_a_node_waits_for_the_download_and_the_code_that_another_is_making(
    server: Daemon, client: Client, job: Job, warm: Path
) -> None:
    [download] = (warm / "downloads").iterdir()
    [code] = (warm / "compiled").glob("?" * 64)
    claims = {download: download.with_suffix(".part"), code: code.with_name(f".new-{code.name}")}
    for product, claim in claims.items():
        product.rename(claim)
    with closing(Relay(server.port)) as proxy:
        proxy.answer_some(b"/blobs", b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n")
        name_of(node := job("--shared-dir", warm, url=proxy.url))
        task = tasks.submit(client)["task_id"]
        for product, claim in claims.items():
            assert ok(client.get(f"tasks/{task}?wait=1"))["status"] == "running"
            assert not product.exists()
            claim.rename(product)
        inode = code.stat().st_ino
        assert ok(client.get(f"tasks/{task}?wait=30"))["status"] == "completed"
        assert node.terminate() == 0
    assert code.stat().st_ino == inode


def test_damaged_files_are_replaced(client: Client, job: Job, warm: Path) -> None:
    files = list(warm.glob("*/" + "?" * 64))
    assert len(files) == 2
    for file in files:
        file.write_bytes(b"damaged")
    job("--shared-dir", warm)
    tasks.completed(client, modules.echo())
    assert all(file.read_bytes() != b"damaged" for file in files)


def test_the_shared_directory_stays_within_its_size(
    client: Client, job: Job, tmp_path: Path
) -> None:
    for number in range(2):
        node = job("--shared-dir", tmp_path / "shared", "--disk-mb", 16)
        tasks.completed(client, modules.padded((5 << 20) + number), function="add", args=[1, 2])
        assert node.terminate() == 0
    sizes = [file.stat().st_size for file in (tmp_path / "shared").glob("*/*")]
    assert 10 << 20 < sum(sizes) <= 16 << 20


@pytest.mark.parametrize("writable", ["above", "above/shared", "above/shared/compiled", "links"])
def test_a_directory_that_others_can_write_is_not_used(
    job: Job, client: Client, tmp_path: Path, writable: str
) -> None:
    for folder in ("above", "above/shared", "above/shared/compiled", "links"):
        (tmp_path / folder).mkdir(0o700)
    (tmp_path / "links/shared").symlink_to("../above/shared")
    (tmp_path / writable).chmod(0o770)
    node = job("--shared-dir", tmp_path / "links/shared")
    tasks.completed(client, modules.echo())
    assert not [path for path in (tmp_path / "above").rglob("*") if path.is_file()]
    assert "using a private cache" in node.log()
    assert f"{tmp_path / writable} can be written by other users" in node.log()


def test_a_node_restarts_on_a_volume_that_was_opened_to_a_group(
    start_daemon: Callable[[], Daemon], tmp_path: Path
) -> None:
    daemon, volume = start_daemon(), tmp_path / "volume"
    node = NodeAgent(daemon.programs, volume, daemon, args=["--shared-dir", volume / "shared"])
    keys = set()
    for _ in range(2):
        for path in (volume, *volume.rglob("*")):
            path.chmod(0o2770 if path.is_dir() else 0o660)
        node.start()
        tasks.completed(daemon.admin, modules.echo())
        keys.add((node.data_dir / "compiled/key").read_bytes())
        assert node.terminate() == 0
    assert len(keys) == 2 and "its machine code is discarded" in node.log()

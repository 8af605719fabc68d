# SPDX-License-Identifier: Apache-2.0
"""vcpd with litewitness, a third-party witness, set up as the operator's manual describes."""

import os
import re
import shutil
import socket
import subprocess
from pathlib import Path

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.tlog.witnessed import (
    complete,
    log_lines,
    logged,
    states,
    witness_args,
    witnessed_receipt,
)
from harness.tools.packages import succeed
from harness.wait import eventually

BUILD = Path(__file__).resolve().parents[2] / "lib/tlog/peers/build"


@pytest.fixture(scope="module")
def tools(tmp_path_factory):
    directory = tmp_path_factory.mktemp("go")
    for name in ("litewitness", "witnessctl"):
        succeed(BUILD, "torchwood", directory / name, f"filippo.io/torchwood/cmd/{name}")
    return directory


class Litewitness:
    """The witness and the ssh-agent that holds its key."""

    def __init__(self, tools: Path, directory: Path) -> None:
        self.tools, self.directory = tools, directory
        self.processes: list[subprocess.Popen] = []
        self.key = self.setting = ""

    def start(self) -> None:
        self.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "key")
        self.spawn("ssh-agent", "-D", "-a", "agent.sock")
        eventually(lambda: "Agent pid" in self.output(), "ssh-agent listening", 60)
        self.run("ssh-add", "key")
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            address = f"127.0.0.1:{free.getsockname()[1]}"
        fingerprint = self.run("ssh-keygen", "-lf", "key").split()[1]
        self.spawn(self.tools / "litewitness", "-name", "witness.example/lite", "-listen", address,
                   "-ssh-agent", "agent.sock", "-key", fingerprint)
        eventually(lambda: "msg=listening" in self.output(), "litewitness listening", 60)
        self.key = re.search(r'vkeys="?([^"\s]+)', self.output())[1]
        self.setting = f"http://{address} {self.key}"

    def add_log(self, key: str) -> None:
        self.run(self.tools / "witnessctl", "add-log", "-origin", key.partition("+")[0])
        self.change_key("add-key", key)

    def change_key(self, verb: str, key: str) -> None:
        self.run(self.tools / "witnessctl", verb, "-origin", key.partition("+")[0], "-key", key)

    def run(self, *command: str | Path) -> str:
        done = subprocess.run(command, cwd=self.directory, capture_output=True, text=True,
                              env={**os.environ, "SSH_AUTH_SOCK": "agent.sock"}, timeout=60)
        assert done.returncode == 0, done
        return done.stdout

    def spawn(self, *command: str | Path) -> None:
        with (self.directory / "output").open("ab") as output:
            self.processes.append(subprocess.Popen(command, cwd=self.directory, stdout=output,
                                                   stderr=output, stdin=subprocess.DEVNULL))

    def output(self) -> str:
        return (self.directory / "output").read_text()


@pytest.fixture
def witness(tools, tmp_path):
    made = Litewitness(tools, tmp_path)
    try:
        made.start()
        yield made
    finally:
        for process in made.processes:
            process.kill()
            process.wait()


def log_key(daemon):
    return daemon.anonymous.get("/log/key").body.decode().strip()


def test_it_cosigns_once_it_knows_the_log_and_across_a_key_rotation(start_daemon, witness):
    daemon = start_daemon(args=[*witness_args(witness.setting), "--local-slots=8"])
    logged(daemon, "this log's name and current key")
    old_key = log_key(daemon)
    witness.add_log(old_key)
    logged(daemon, "is cosigning the log")

    # More than 256 leaves, so that proofs are read from complete tiles too.
    one = tasks.body(tasks.upload(daemon.admin, modules.echo()))
    tasks.batch(daemon.admin, tasks.lines(*[one] * 300))
    eventually(lambda: states(daemon)[0]["cosigned_leaves"] == 300, "all leaves cosigned", 120)
    task = ok(daemon.admin.get("tasks?limit=1"))["items"][0]["task_id"]
    witnessed_receipt(daemon, task, witness.key)

    daemon.terminate()
    added = daemon.programs.run("vcpd", "--data-dir", daemon.data_dir, "--new-log-key")
    witnessed_receipt(daemon.start(), task, witness.key)
    daemon.terminate()
    witness.change_key("add-key", added.stdout.decode().strip())
    witness.change_key("del-key", old_key)
    witnessed_receipt(daemon.start(), task, witness.key)
    assert not log_lines(daemon, "ALARM")


def test_it_makes_a_copy_of_the_log_raise_an_alarm(start_daemon, witness, tmp_path):
    original = start_daemon(args=witness_args(witness.setting))
    witness.add_log(log_key(original))
    complete(original)
    original.terminate()
    shutil.copytree(original.data_dir, tmp_path / "copy")
    witnessed_receipt(original, complete(original.start(), 2), witness.key)

    copy = start_daemon(data_dir=tmp_path / "copy", args=witness_args(witness.setting))
    assert "a larger tree, of 3 leaves" in logged(copy, "ALARM")
    for _ in ("the same size", "a larger size"):
        complete(copy, 2)
        assert "a tree of 3 leaves that differs" in logged(copy.restart(), "ALARM")
    assert not states(original)[0]["alarm"]

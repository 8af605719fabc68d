# SPDX-License-Identifier: Apache-2.0
"""vcpd with witnesses that are honest, slow, down or wrong. test_litewitness.py has a real one."""

import itertools
import json
import shutil
import socket
import subprocess
import threading
import time
from email.utils import formatdate
from typing import Any, BinaryIO

import pytest

from exports.folders import export, key_of, report
from harness.expect import invalid_parameter, ok, status
from harness.identity import Identity
from harness.tlog.witness import Witness, answers, cosigners, honest, respond
from harness.tlog.witnessed import (
    checkpoint,
    complete,
    log_lines,
    logged,
    states,
    witness_args,
    witnessed_receipt,
)
from harness.wait import eventually


@pytest.fixture
def make_witness(names):
    made = []

    def make(*arguments, **options):
        made.append(Witness(names("witness.example/w"), *arguments, **options))
        return made[-1]

    yield make
    for witness in made:
        witness.end()


def size_of(note):
    return int(note.split("\n")[1])


def metric(daemon, name, witness):
    start = f'{name}{{witness="{witness.name}"}} '
    lines = daemon.admin.get("/metrics").body.decode().splitlines()
    [value] = [line.removeprefix(start) for line in lines if line.startswith(start)]
    return float(value)


def wait_for_requests(witness, count):
    goal = witness.requests + count
    eventually(lambda: witness.requests >= goal, "further requests", 60)


def assert_verifies(daemon, receipt):
    file = daemon.work_dir / "receipt.json"
    file.write_text(json.dumps(receipt))
    key = daemon.anonymous.get("/log/key").body.decode().split()[0]
    done = daemon.programs.run("vcp", "receipts", "verify", file, "--key", key)
    assert done.returncode == 0, done


# --- Cosignatures ---------------------------------------------------------------------------------

def test_an_exported_folder_keeps_the_cosignatures(start_daemon, make_witness, programs, tmp_path):
    witness, stranger, folder = make_witness(), make_witness(), tmp_path / "folder"
    daemon = start_daemon(args=witness_args(witness.setting))
    task, trust = complete(daemon), ["--key", key_of(daemon), "--witness", witness.key]
    both = [*trust, "--witness", stranger.key]
    export(daemon, folder, task, *both, "--wait", 0, code=1)
    export(daemon, folder, task, *trust)
    programs.end(daemon)
    assert report(programs, "verify", folder, *trust)["logged"] == 1
    assert report(programs, "verify", folder, *both, code=1)["logged"] == 0
    assert report(programs, "verify", folder, *both, "--witnesses", 1)["logged"] == 1


def test_witnesses_cosign_the_empty_log_and_every_receipt(start_daemon, make_witness):
    one, two = make_witness(), make_witness()
    daemon = start_daemon(args=witness_args(one.setting, two.setting))
    eventually(lambda: len(cosigners(checkpoint(daemon), one.key, two.key)) == 2, "cosignatures")
    assert size_of(checkpoint(daemon)) == 0

    for count in (1, 2, 4):
        receipt = witnessed_receipt(daemon, complete(daemon, count), one.key, two.key)
    assert_verifies(daemon, receipt)
    for query in ("", "?witnessed=true"):
        note = checkpoint(daemon, query)
        assert size_of(note) == 7 and len(cosigners(note, one.key, two.key)) == 2
    assert states(daemon) == [
        {"name": each.name, "up": True, "alarm": False, "cosigned_leaves": 7, "forgot": False}
        for each in (one, two)]
    assert metric(daemon, "vcp_witness_cosigned_leaves", one) == 7
    assert metric(daemon, "vcp_witness_up", one) == 1
    assert metric(daemon, "vcp_witness_alarm", one) == 0


def test_without_witnesses_the_usual_checkpoint_is_served(server):
    task = complete(server)
    usual = ok(server.admin.get(f"tasks/{task}/receipt"))
    assert ok(server.admin.get(f"tasks/{task}/receipt?witnessed=true")) == usual
    for query in ("?witnessed=true", "?witnessed=false", ""):
        assert checkpoint(server, query) == usual["checkpoint"]
    assert "witnesses" not in ok(server.anonymous.get("health"))
    invalid_parameter(server.admin.get(f"tasks/{task}/receipt?witnessed=1"), "witnessed")
    invalid_parameter(server.admin.get("/log/checkpoint?witnessed=1"), "witnessed")


def test_a_parameter_that_defeats_caches_is_still_ignored(server):
    assert subprocess.run(["curl", "-fsSk", "--noproxy", "*", f"{server.url}/log/checkpoint?t=1"],
                          capture_output=True).returncode == 0


def test_receipts_are_witnessed_again_after_a_restart_with_a_new_key(start_daemon, make_witness):
    witness = make_witness()
    daemon = start_daemon(args=witness_args(witness.setting))
    task = complete(daemon, 3)
    witnessed_receipt(daemon, task, witness.key)
    daemon.kill()
    assert daemon.programs.run("vcpd", "--data-dir", daemon.data_dir, "--new-log-key").stdout
    daemon.start()
    assert witnessed_receipt(daemon, task, witness.key)["checkpoint"].count("\n— ") == 3
    assert not log_lines(daemon, "is not cosigning") and not log_lines(daemon, "ALARM")
    assert not states(daemon)[0]["forgot"]


def test_a_witness_with_a_private_authority_is_trusted_by_ca_file(start_daemon, make_witness,
                                                                  tmp_path):
    identity = Identity(tmp_path / "identity")
    witness = make_witness(identity=identity)
    daemon = start_daemon(args=witness_args(witness.setting))
    assert "--ca-file" in logged(daemon, "is not cosigning")
    daemon.args += ["--ca-file", identity.certificate]
    logged(daemon.restart(), "is cosigning the log")


def test_an_idle_log_is_sent_again_to_a_witness_that_has_lost_it(start_daemon, make_witness):
    witness = make_witness()
    daemon = start_daemon(args=witness_args(witness.setting))
    witnessed_receipt(daemon, complete(daemon), witness.key)
    witness.trees.clear()
    eventually(lambda: witness.trees, "the checkpoint again", 60)
    assert cosigners(checkpoint(daemon), witness.key)


class Gate:
    """Holds each request to a witness until the test lets it pass."""

    def __init__(self):
        self.permits = threading.Semaphore(0)
        self.waiting = threading.Semaphore(0)

    def __call__(self, witness, request, out):
        self.waiting.release()
        if self.permits.acquire(timeout=60):
            honest(witness, request, out)

    def wait(self):
        assert self.waiting.acquire(timeout=60)


def test_slow_witnesses_of_a_busy_log_meet_on_one_checkpoint(start_daemon, make_witness):
    gates = [Gate(), Gate()]
    slow = [make_witness(gate) for gate in gates]
    fast, down = make_witness(), make_witness(answers(503, ""))
    keys = [each.key for each in (*slow, fast)]
    daemon = start_daemon(args=witness_args(*(each.setting for each in (*slow, fast, down))))
    logged(daemon, "is not cosigning")
    for gate in gates:
        gate.wait()

    # The log grows between any two responses, so the witnesses' newest checkpoints always differ.
    tasks, agreed = [], []
    for gate in gates * 4:
        tasks.append(complete(daemon))
        witnessed_receipt(daemon, tasks[-1], fast.key)
        gate.permits.release()
        gate.wait()
        agreed.append(size_of(checkpoint(daemon)))
    assert agreed == sorted(agreed)
    assert agreed[-1] > 0 and cosigners(checkpoint(daemon), *keys) == set(keys)
    receipt = witnessed_receipt(daemon, tasks[0], *keys)
    assert receipt["tree_size"] < len(tasks)
    assert_verifies(daemon, receipt)


def test_a_receipt_keeps_the_cosignature_of_a_witness_that_went_down(start_daemon, make_witness):
    one, two = make_witness(), make_witness()
    daemon = start_daemon(args=witness_args(one.setting, two.setting))
    early = complete(daemon)
    witnessed_receipt(daemon, early, one.key, two.key)
    two.behaviour = answers(500, "")
    late = complete(daemon, 2)
    witnessed_receipt(daemon, late, one.key)
    eventually(lambda: size_of(checkpoint(daemon)) == 3, "the checkpoint goes on")
    assert_verifies(daemon, witnessed_receipt(daemon, early, one.key, two.key))
    two.behaviour = honest
    witnessed_receipt(daemon, late, one.key, two.key)


# --- Witnesses that fail --------------------------------------------------------------------------

def silent(witness, request, out):
    witness.ended.wait(120)


def endless(part, pause):
    def behave(witness, request, out):
        out.write(b"HTTP/1.0 200 OK\r\n\r\n")
        for _ in range(6000):
            out.write(part)
            if witness.ended.wait(pause):
                return
    return behave


def signs_another_text(witness, request, out):
    respond(out, 200, witness.cosign("another.example\n0\nAAAA\n"))


def changes_its_size():
    sizes = itertools.cycle((1, 0))
    return lambda witness, request, out: respond(out, 409, f"{next(sizes)}\n")


FAULTS = {
    "too much": (endless(b"x" * 4096, 0), "has more than 65536 bytes"),
    "no HTTP": (lambda witness, request, out: out.write(b"hello\n"), "does not speak HTTP"),
    "a web page": (answers(200, "<html>"), "not a list of signature lines"),
    "nothing": (answers(200, ""), "not a list of signature lines"),
    "another key": (answers(200, "— other AAAAAAAA\n"), "has no cosignature by"),
    "another text": (signs_another_text, "is invalid"),
    "unknown log": (answers(404, "unknown log\n"), "this log's name and current key"),
    "no size": (answers(409, "-1\n"), "it answered 409"),
    "a size that overflows": (answers(409, "9" * 30 + "\n"), "it answered 409"),
    "no proof to refuse": (answers(422, ""), "it answered 422"),
}


def test_each_fault_is_logged_once_and_holds_up_nothing(start_daemon, make_witness):
    good = make_witness()
    faulty = {make_witness(behaviour): cause for behaviour, cause in FAULTS.values()}
    daemon = start_daemon(args=witness_args(*(each.setting for each in (good, *faulty))))
    task = complete(daemon)
    assert witnessed_receipt(daemon, task, good.key)["checkpoint"].count("\n— ") == 2

    for witness, cause in faulty.items():
        eventually(lambda witness=witness: witness.requests >= 4, "retries", 60)
        [line] = log_lines(daemon, f"witness {witness.name} is not cosigning")
        assert cause in line
        assert metric(daemon, "vcp_witness_up", witness) == 0
    assert not any(state["alarm"] for state in states(daemon))

    for witness in faulty:
        witness.behaviour = honest
    witnessed_receipt(daemon, task, good.key, *(witness.key for witness in faulty))
    assert len(log_lines(daemon, "is cosigning the log")) == 1 + len(faulty)


def test_a_witness_that_keeps_changing_its_size_counts_as_failing(start_daemon, make_witness):
    witness = make_witness()
    daemon = start_daemon(args=witness_args(witness.setting))
    witnessed_receipt(daemon, complete(daemon, 2), witness.key)
    witness.behaviour = changes_its_size()
    logged(daemon, "a different tree size after every request")


@pytest.mark.parametrize("code", [429, 503])
@pytest.mark.parametrize("is_date", [False, True])
def test_a_busy_witness_is_not_asked_before_its_retry_after(
        start_daemon: Any, make_witness: Any, code: int, is_date: bool) -> None:
    times: list[float] = []

    def busy_once(witness: Witness, request: bytes, out: BinaryIO) -> None:
        times.append(time.time())
        witness.behaviour = honest_again
        value = formatdate(times[0] + 3, usegmt=True) if is_date else "2"
        respond(out, code, "", f"Retry-After: {value}")

    def honest_again(witness: Witness, request: bytes, out: BinaryIO) -> None:
        times.append(time.time())
        honest(witness, request, out)

    witness = make_witness(busy_once)
    daemon = start_daemon(args=witness_args(witness.setting))
    witnessed_receipt(daemon, complete(daemon), witness.key)
    assert times[1] - times[0] >= 1.9


@pytest.mark.parametrize("value", ["86400", str(2**63 - 1), "Fri, 31 Dec 2100 23:59:59 GMT"])
def test_a_long_retry_after_is_cut_and_holds_up_nothing(
        start_daemon: Any, make_witness: Any, value: str) -> None:
    good, busy = make_witness(), make_witness(answers(429, "", f"Retry-After: {value}"))
    daemon = start_daemon(args=witness_args(good.setting, busy.setting))
    assert "the next attempt is in 600 s" in logged(daemon, "is not cosigning")
    witnessed_receipt(daemon, complete(daemon, 2), good.key)
    eventually(lambda: size_of(checkpoint(daemon)) == 2, "the checkpoint goes on")
    assert busy.requests == 1
    assert daemon.terminate() == 0


@pytest.mark.parametrize(("code", "value"), [
    (500, "600"), (429, "soon"), (429, "-5"), (503, "Thu, 01 Jan 2015 00:00:00 GMT")])
def test_a_retry_after_that_does_not_apply_is_ignored(
        start_daemon: Any, make_witness: Any, code: int, value: str) -> None:
    witness = make_witness(answers(code, "", f"Retry-After: {value}"))
    daemon = start_daemon(args=witness_args(witness.setting))
    assert "Retry-After" not in logged(daemon, "is not cosigning")
    wait_for_requests(witness, 2)


def test_a_request_has_a_time_limit(start_daemon, make_witness):
    witnesses = [make_witness(silent), make_witness(endless(b"x", 0.02))]
    daemon = start_daemon(args=witness_args(*(each.setting for each in witnesses), timeout_ms=200))
    for witness in witnesses:
        line = logged(daemon, f"witness {witness.name} is not cosigning")
        assert "within 200 ms" in line or "timed out" in line


def test_hanging_witnesses_delay_no_task_and_no_shutdown(start_daemon, make_witness):
    good, hanging = make_witness(), [make_witness(silent), make_witness(endless(b"x", 0.02))]
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        down = f"http://127.0.0.1:{closed.getsockname()[1]} {make_witness().key}"
        settings = [down, *(each.setting for each in (good, *hanging))]
        daemon = start_daemon(args=witness_args(*settings, timeout_ms=600_000))
        logged(daemon, "cannot reach")
        eventually(lambda: all(each.requests for each in hanging), "the requests")
        witnessed_receipt(daemon, complete(daemon), good.key)
        assert daemon.terminate() == 0


# --- Alarms ---------------------------------------------------------------------------------------

def assert_alarm(daemon, witness, cause):
    line = logged(daemon, f"ALARM from witness {witness.name}")
    assert " error " in line and cause in line
    assert metric(daemon, "vcp_witness_alarm", witness) == 1
    assert states(daemon)[0]["alarm"]
    status(daemon.anonymous.get("/readyz"), 200)


def test_a_log_that_was_rolled_back_raises_an_alarm(start_daemon, make_witness, tmp_path):
    witness = make_witness()
    original = start_daemon(args=witness_args(witness.setting))
    complete(original)
    original.terminate()
    shutil.copytree(original.data_dir, tmp_path / "copy")
    witnessed_receipt(original, complete(original.start(), 2), witness.key)
    original.kill()

    copy = start_daemon(data_dir=tmp_path / "copy", args=witness_args(witness.setting))
    assert_alarm(copy, witness, "a larger tree, of 3 leaves")
    for _ in ("the same size", "a larger size"):
        complete(copy, 2)
        assert_alarm(copy.restart(), witness, "a tree of 3 leaves that differs")
    complete(copy)
    wait_for_requests(witness, 3)
    assert len(log_lines(copy, "ALARM")) == 1
    assert not cosigners(checkpoint(copy), witness.key)


def test_an_alarm_outlasts_a_witness_that_goes_down_or_forgets(start_daemon, make_witness):
    witness = make_witness(answers(409, "5\n"))
    daemon = start_daemon(args=witness_args(witness.setting))
    for behaviour, line in ((None, "ALARM"), (answers(500, ""), "is not cosigning"),
                            (honest, "is cosigning the log")):
        witness.behaviour = behaviour or witness.behaviour
        logged(daemon, line)
        assert_alarm(daemon, witness, "a larger tree")


def test_a_checkpoint_that_somebody_else_passed_on_raises_no_alarm(start_daemon, make_witness):
    gate = Gate()
    witness = make_witness(gate)
    daemon = start_daemon(args=witness_args(witness.setting))
    gate.wait()
    task = complete(daemon, 2)
    note = ok(daemon.admin.get(f"tasks/{task}/receipt"))["checkpoint"]
    assert witness.add_checkpoint(f"old 0\n\n{note}".encode())[0] == 200
    witness.behaviour = honest
    gate.permits.release()
    witnessed_receipt(daemon, task, witness.key)
    assert not states(daemon)[0]["alarm"]


def test_a_restored_server_raises_no_alarm(start_daemon, make_witness, tmp_path):
    witness = make_witness()
    daemon = start_daemon(args=witness_args(witness.setting))
    task = complete(daemon)
    backup = daemon.programs.run("vcp", "--server", daemon.url, "--token-file", daemon.token_file(),
                                 "backup", tmp_path / "backup.tar")
    assert backup.returncode == 0, backup
    witnessed_receipt(daemon, complete(daemon), witness.key)
    (tmp_path / "restored").mkdir(mode=0o700)
    subprocess.run(["tar", "-xf", "backup.tar", "-C", "restored"], cwd=tmp_path, check=True)
    restored = start_daemon(data_dir=tmp_path / "restored", args=witness_args(witness.setting))
    witnessed_receipt(restored, task, witness.key)
    assert not states(restored)[0]["alarm"]


# --- Witnesses that forget ------------------------------------------------------------------------

FORGOTTEN = "has forgotten the log"


@pytest.mark.parametrize("is_restarted", [False, True])
@pytest.mark.parametrize("kept", [0, 1])
def test_a_witness_whose_size_went_back_is_reported(
        start_daemon: Any, make_witness: Any, is_restarted: bool, kept: int) -> None:
    witness, good = make_witness(), make_witness()
    daemon = start_daemon(args=witness_args(witness.setting, good.setting))
    witnessed_receipt(daemon, complete(daemon), witness.key)
    backup = dict(witness.trees) if kept else {}
    witnessed_receipt(daemon, complete(daemon, 2), witness.key, good.key)
    assert metric(daemon, "vcp_witness_forgot", witness) == 0
    if is_restarted:
        daemon.kill()
    witness.trees = backup
    if is_restarted:
        daemon.start()

    line = logged(daemon, f"witness {witness.name} {FORGOTTEN}")
    assert " warn" in line and f"cosigned 3 leaves, but its size went back to {kept}." in line
    eventually(lambda: [size for size, _ in witness.trees.values()] == [3], "the log again", 60)
    witnessed_receipt(daemon, complete(daemon), witness.key, good.key)
    assert [(state["up"], state["alarm"], state["forgot"]) for state in states(daemon)] == [
        (True, False, True), (True, False, False)]
    assert metric(daemon, "vcp_witness_forgot", witness) == 1
    assert len(log_lines(daemon, FORGOTTEN)) == 1

    witness.trees = {}
    logged(daemon, "cosigned 4 leaves, but its size went back to 0.")


def test_a_witness_without_any_memory_is_reported_once(
        start_daemon: Any, make_witness: Any) -> None:
    def forgetful(witness: Witness, request: bytes, out: BinaryIO) -> None:
        witness.trees = {}
        honest(witness, request, out)

    witness = make_witness(forgetful)
    daemon = start_daemon(args=witness_args(witness.setting))
    for _ in range(4):
        witnessed_receipt(daemon, complete(daemon), witness.key)
    assert len(log_lines(daemon, FORGOTTEN)) == 1


def test_a_new_witness_and_a_new_log_are_not_taken_for_forgetting(
        start_daemon: Any, make_witness: Any) -> None:
    old, new = make_witness(), make_witness()
    daemon = start_daemon(args=witness_args(old.setting))
    task = complete(daemon, 2)
    witnessed_receipt(daemon, task, old.key)
    daemon.args = witness_args(new.setting, old.setting)
    witnessed_receipt(daemon.restart(), task, old.key, new.key)
    [line] = log_lines(daemon, f"witness {new.name} starts to follow the log at 2 leaves")
    assert " info " in line and not any(state["forgot"] for state in states(daemon))

    other = start_daemon(args=witness_args(old.setting))
    other.terminate()
    shutil.copy(daemon.data_dir / "witnessed", other.data_dir)
    witnessed_receipt(other, complete(other.start()), old.key)
    assert not states(other)[0]["forgot"]


@pytest.mark.parametrize("content", ["", "log\nkey\n", "log\nkey -1\n", None])
def test_witnesses_cosign_although_their_sizes_cannot_be_read(
        start_daemon: Any, make_witness: Any, content: str | None) -> None:
    witness = make_witness()
    daemon = start_daemon(args=witness_args(witness.setting))
    daemon.terminate()
    file = daemon.data_dir / "witnessed"
    if content is None:
        file.mkdir()
    else:
        file.write_text(content)
    daemon.start()
    for _ in range(2):
        witnessed_receipt(daemon, complete(daemon), witness.key)
    assert len(log_lines(daemon, "cannot tell whether a witness forgot the log")) == 1
    assert len(log_lines(daemon, "cannot record what the witnesses")) == (content is None)


# --- The setting ----------------------------------------------------------------------------------

def test_a_wrong_setting_is_explained(programs, server, make_witness):
    witness = make_witness()
    log_key = server.anonymous.get("/log/key").body.decode().strip()
    for settings, cause in [([witness.url], "a URL and a verifier key"),
                            ([f"{witness.key} {witness.url}"], "must begin with http"),
                            ([f"{witness.url} {log_key}"], "the key of a log"),
                            ([f"{witness.url} x{witness.key}"], "does not match its name"),
                            ([witness.setting] * 2, "same name or key"),
                            ([witness.setting] * 33, "at most 32")]:
        done = programs.run("vcpd", "--check-config", *witness_args(*settings))
        assert done.returncode == 2 and cause in done.stderr.decode(), done


def test_witnesses_can_be_listed_in_a_variable(start_daemon, make_witness):
    one, two = make_witness(), make_witness()
    listed = f"{one.setting}, {two.url}/add-checkpoint {two.key}"
    daemon = start_daemon(env={"VCP_WITNESSES": listed})
    eventually(lambda: len(cosigners(checkpoint(daemon), one.key, two.key)) == 2, "cosignatures")

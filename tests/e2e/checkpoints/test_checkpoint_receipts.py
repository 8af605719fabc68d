# SPDX-License-Identifier: Apache-2.0
"""The receipt of a task with checkpoints: what it says, its checks, and its replay."""

import json
from hashlib import sha256
from pathlib import Path
from typing import Any

import pytest

import ambient_vcp
from harness import modules, tasks
from harness.expect import ok, status
from harness.fakes.relay import Relay
from harness.stretches.played import FALSE_HASH, Answer, Liar, Mesh, Player, Recording
from harness.stretches.program import INTERVAL, LIMITS, Json, completed, program, submit

REFEREED = {"mode": "quorum", "referee": True}


class WrongOutput(Player):
    def change(self, lease: Json, answer: Answer) -> Answer | None:
        if answer.report["status"] == "ok":
            answer.report["output"] = "d3Jvbmc="
        return answer


def receipts(server: Any, verb: str, *arguments: Any, url: str | None = None) -> Any:
    key = server.anonymous.get("/log/key").body.decode().strip()
    connection = ("--server", url or server.url, "--token-file", server.token_file())
    return server.programs.run("vcp", *connection, "receipts", verb, "--key", key, *arguments)


def says(run: Any, code: int, *texts: str) -> None:
    printed = (run.stdout + run.stderr).decode()
    assert run.returncode == code and all(text in printed for text in texts), run


def saved(server: Any, task_id: str, folder: Path) -> tuple[Path, Json]:
    """Returns the file with a task's receipt, and the receipt."""
    got = receipts(server, "get", task_id)
    says(got, 0)
    (folder / "receipt.json").write_bytes(got.stdout)
    return folder / "receipt.json", json.loads(got.stdout)["receipt"]


def played(mesh: Mesh, kind: type[Player] = Player, **changes: Any) -> str:
    """Returns a completed task of 11 intervals that one node of this kind has answered."""
    mesh.add(kind)
    task = mesh.finish(mesh.submit(**changes))
    assert task["status"] == "completed", task
    return str(task["task_id"])


def running_hash(checkpoints: list[Json]) -> str:
    state = bytes(32)
    for each in checkpoints:
        entry = each["gas"].to_bytes(8, "big") + bytes.fromhex(each["hash"].split(":")[1])
        state = sha256(state + entry).digest()
    return f"sha256:{state.hex()}"


# --- What the receipt says


def test_one_receipt_covers_the_whole_run(mesh: Mesh, tmp_path: Path) -> None:
    file, receipt = saved(mesh.daemon, played(mesh), tmp_path)
    assert receipt["version"] == 6
    assert receipt["checkpoints"] == {
        **dict.fromkeys(("audits", "disputes", "outvoted", "plans", "rerun_omitted"), 0),
        **dict.fromkeys(("fewest_votes", "nodes", "owners"), 1),
        "count": 10,
        "rerun": [],
        "sha256": running_hash(mesh.recording.checkpoints),
    }
    gas = str(mesh.recording.task["result"]["gas_used"])
    assert [each["gas_used"] for each in (receipt, *receipt["answers"])] == [gas, gas]
    assert receipt["limits"] == {**LIMITS, "gas": str(2**62), "checkpoint_interval": INTERVAL}

    exact = ("--exact", "--memory-mb", 1, "--out-mb", 1, "--output-bytes", 1 << 20, "--seed", 7)
    for flags, code, text in [
        ((), 0, "intervals 11, run by the coordinator 0, nodes 1, owners 1, fewest votes 1,"),
        ((*exact, "--checkpoint-gas", 4 * INTERVAL), 0, "weakest link: unchecked"),
        (("--checkpoints", "--gas", 2**62), 0, "matches: checkpoints"),
        (exact, 1, "checkpoints: the receipt differs"),
        (("--checkpoint-gas", 1000), 1, "checkpoint_gas: the receipt differs"),
        (("--gas", 2**62 - 1), 1, "limits: the receipt differs"),
    ]:
        says(receipts(mesh.daemon, "verify", file, *flags), code, text)


def test_a_settled_dispute_is_named_and_is_no_recheck(mesh: Mesh, tmp_path: Path) -> None:
    first = [mesh.add(Liar), mesh.add()]
    task_id = mesh.submit(verification=REFEREED)
    for node, lease in [(node, node.take()) for node in first]:
        status(node.send(lease, mesh.recording.answer(lease)), 200)
    mesh.add()
    mesh.add()
    mesh.complete(task_id)
    file, receipt = saved(mesh.daemon, task_id, tmp_path)
    checks = receipt["checkpoints"]
    assert (checks["disputes"], checks["outvoted"], checks["fewest_votes"]) == (1, 0, 2)
    assert any(each["first"] <= Liar.at + 1 <= each["last"] for each in checks["rerun"])
    assert receipt["verification"]["rechecked"] is False
    checked = receipts(mesh.daemon, "verify", file, "--verify", "refereed")
    says(checked, 0, "disputes 1", "weakest link: refereed")


def test_a_full_recheck_lists_every_interval_also_when_reused(mesh: Mesh, tmp_path: Path) -> None:
    terms = {"verification": {"mode": "recheck"}, "reuse": True}
    _, receipt = saved(mesh.daemon, played(mesh, **terms), tmp_path)
    assert receipt["checkpoints"]["rerun"] == [{"first": 1, "last": 11}]
    again = completed(mesh.client, mesh.submit(**terms))["task_id"]
    file, reused = saved(mesh.daemon, again, tmp_path)
    assert "reused" in reused and reused["checkpoints"] == receipt["checkpoints"]
    says(receipts(mesh.daemon, "verify", file, "--verify", "recheck"), 0, "link: rechecked")
    says(receipts(mesh.daemon, "replay", again, "--interval", 1), 0, "1 of 11 is the same")


# --- Replay


def test_a_replay_checks_all_intervals(mesh: Mesh) -> None:
    replayed = receipts(mesh.daemon, "replay", played(mesh))
    says(replayed, 0, "all intervals (11)")
    assert replayed.stdout.startswith(b"the same: output")


@pytest.mark.parametrize(
    ("kind", "texts"),
    [
        (Liar, ("interval 6 of 11 differs: state", FALSE_HASH)),
        (WrongOutput, ("interval 11 of 11 differs: output",)),
    ],
)
def test_a_replay_names_the_first_difference(
    mesh: Mesh, kind: type[Player], texts: tuple[str, ...]
) -> None:
    task_id = played(mesh, kind)
    says(receipts(mesh.daemon, "replay", task_id), 1, *texts)
    part = receipts(mesh.daemon, "replay", task_id, "--interval", 2)
    says(part, 0, "intervals 1 to 2 of 11 are the same", "the rest was not replayed", "computed")


def test_one_interval_is_replayed_from_a_saved_state(
    mesh: Mesh, recording: Recording, tmp_path: Path
) -> None:
    task_id, state = played(mesh), tmp_path / "state"

    def replay(interval: int, *flags: Any) -> Any:
        return receipts(mesh.daemon, "replay", task_id, "--interval", interval, *flags)

    state.write_bytes(recording.answers[8].content)
    tenth = replay(10, "--state", state, "--save-state", state)
    says(tenth, 0, f"interval 10 of 11 is the same: state {recording.checkpoints[9]['hash']}")
    assert b"computed" not in tenth.stderr and state.read_bytes() == recording.answers[9].content
    says(replay(11, "--state", state), 0, "interval 11 of 11 is the same: output", "the rest")

    says(replay(10, "--state", state), 1, "--state", "before interval 10")
    state.write_bytes(state.read_bytes()[:-1])
    says(replay(11, "--state", state), 1, "--state")
    state.write_bytes(f"{recording.checkpoints[9]['hash']}\n".encode() + state.read_bytes())
    says(replay(11, "--state", state), 1, "`vcp run` saved it", "--save-state")
    says(replay(12), 1, "intervals 1 to 11")
    says(replay(11, "--save-state", state), 1, "the last interval ends the program")
    says(receipts(mesh.daemon, "replay", task_id, "--state", state), 2, "--interval")


def test_a_replay_refuses_a_false_list_of_checkpoints(mesh: Mesh) -> None:
    task_id = played(mesh)
    items = [{**each, "gas": each["gas"] + 1} for each in mesh.recording.checkpoints]
    body = json.dumps({"items": items, "next_cursor": None})
    head = f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\nX-Request-Id: 1\r\n"
    head += "Content-Type: application/json\r\nConnection: close\r\n\r\n"
    relay = Relay(mesh.daemon.port)
    try:
        relay.answer_some(b"/checkpoints", (head + body).encode())
        run = receipts(mesh.daemon, "replay", task_id, url=relay.url)
    finally:
        relay.close()
    says(run, 1, "list of checkpoints is not the one in the receipt")


# --- With a real node, which comes last because it stays


@pytest.mark.usefixtures("real_node")
def test_python_compares_the_request_and_uses_the_words_of_vcp(
    server: Any, names: Any, tmp_path: Path
) -> None:
    token = server.token("submitter", names("owner"))
    with ambient_vcp.Mesh(server.url, token, ca_file=server.ca_file) as client:
        task = client.submit(program(2).encode(), limits=LIMITS, checkpoint_gas=INTERVAL)
        found = client.receipt(task.result(60)).check()
    assert not {"checkpoints", "checkpoint_gas", "limits", "gas_used"} & {*found.not_compared}
    file, _ = saved(server, task.id, tmp_path)
    says(receipts(server, "verify", file), 0, f"checkpoints: {found.checkpoints}\n")


@pytest.mark.usefixtures("real_node")
def test_a_chain_leads_through_a_task_with_checkpoints(server: Any, tmp_path: Path) -> None:
    source = submit(server.admin, program(2), 1)
    later = tasks.completed(
        server.admin,
        modules.echo(),
        files=[{"path": "in", "from": source}],
        verification={"mode": "recheck"},
    )["task_id"]
    file, receipt = saved(server, later, tmp_path)
    own_id = ok(server.admin.get(f"tasks/{source}"))["receipt_id"]
    assert receipt["sources"] == [{"task_id": source, "receipt_id": own_id}]
    assert receipt["version"] == 2
    says(receipts(server, "verify", file), 0, f"weakest link: unchecked, task {source}")
    says(receipts(server, "replay", later, "--interval", 1), 1, "the task has no checkpoints")

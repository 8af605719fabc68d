# SPDX-License-Identifier: Apache-2.0
"""Played nodes that answer stretches from the recording of a real node."""

import copy
import json
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from ..expect import ok, status
from ..node import FakeNode
from ..wait import eventually
from .program import ENDED, Json, completed, outcome, shown, submit
from .relay import ReportRelay

FEATURES = ["files", "output_files", "seed", "checkpoints"]
FALSE_HASH = "sha256:" + "f" * 64


@dataclass
class Answer:
    """A report, and the state or the files that follow it."""

    report: Json
    content: bytes


@dataclass
class Recording:
    """A run in stretches of one interval, so that it has the state of every checkpoint."""

    source: str
    answers: list[Answer]
    task: Json

    @classmethod
    def of(cls, daemon: Any, start_node: Callable[[str], Any], source: str) -> Recording:
        """Records the node that `start_node` starts for a URL."""
        answers: dict[int, Answer] = {}  # by epoch, since a node may repeat a report

        def note(report: Json, content: bytes) -> bool:
            answers[report["epoch"]] = Answer(report, content)
            return True

        with ReportRelay(daemon, note) as relay:
            node = start_node(relay.url)
            task = completed(daemon.admin, submit(daemon.admin, source, 1))
            node.kill()
        return cls(source, list(answers.values()), task)

    @property
    def checkpoints(self) -> list[Json]:
        return [each for answer in self.answers for each in answer.report.get("checkpoints", [])]

    def answer(self, lease: Json, most: int | None = None) -> Answer:
        """Returns the true answer to a lease. With `most`, the node stops after that many
        checkpoints."""
        stretch = lease["stretch"]
        begin = stretch.get("from", {"gas": 0})["gas"]
        run: list[Answer] = []
        for answer in self.answers:
            if answer.report["gas_used"] > begin:
                run.append(answer)
                if answer.report["gas_used"] >= stretch["until_gas"] or len(run) == most:
                    break
        report = copy.deepcopy(run[-1].report)
        report["checkpoints"] = [dict(each) for answer in run
                                 for each in answer.report.get("checkpoints", [])]
        report["log"] = "".join(answer.report.get("log", "") for answer in run)
        return Answer(report, run[-1].content)


class Player(FakeNode):
    """Answers truly, unless a subclass overrides `change`."""

    def __init__(self, daemon: Any, node_id: str, recording: Recording, group: str,
                 *token: str, **changes: Any) -> None:
        super().__init__(daemon, node_id, *token, labels={"node": node_id, "group": group},
                         features=FEATURES, engine="played/rules-1", **changes)
        self.recording = recording
        self.leases: list[Json] = []

    def take(self, wait: int = 10) -> Json:
        lease: Json = self.lease_one(wait)
        self.leases.append(lease)
        return lease

    def send(self, lease: Json, answer: Answer) -> Any:
        report = {**answer.report, "node_id": self.node_id, "task_id": lease["task_id"],
                  "epoch": lease["epoch"]}
        return self.client.send("POST", f"tasks/{lease['task_id']}/result/files",
                                "application/octet-stream",
                                json.dumps(report).encode() + b"\n" + answer.content)

    def run_stretch(self) -> Json:
        """Waits for a lease, answers it truly and returns it."""
        lease = self.take()
        status(self.send(lease, self.recording.answer(lease)), 200)
        return lease

    def change(self, lease: Json, answer: Answer) -> Answer | None:
        """Returns what to send instead of the true answer, or None to hand the lease back."""
        return answer

    def step(self) -> None:
        for lease in self.lease():
            self.leases.append(lease)
            answer = self.change(lease, self.recording.answer(lease))
            sent = self.send(lease, answer) if answer else self.result(lease, status="handed_back")
            status(sent, 200, 409)


class Liar(Player):
    """Claims a false hash for the checkpoint with the index `at`, which must not end a stretch."""

    at = 5

    def change(self, lease: Json, answer: Answer) -> Answer | None:
        for checkpoint in answer.report["checkpoints"][:-1]:
            if checkpoint == self.recording.checkpoints[self.at]:
                checkpoint["hash"] = FALSE_HASH
        return answer


@dataclass
class Mesh:
    """An owner whose tasks run the recorded program, and the played nodes that can get them."""

    daemon: Any
    recording: Recording
    name: str
    players: list[Player] = field(default_factory=list)

    @property
    def client(self) -> Any:
        return self.daemon.submitter(self.name)

    def add(self, kind: type[Player] = Player) -> Player:
        node_id = f"{self.name}-{len(self.players)}"
        self.players.append(kind(self.daemon, node_id, self.recording, self.name))
        return self.players[-1]

    def submit(self, **changes: Any) -> str:
        members = {"requirements": {"labels": {"group": self.name}}, **changes}
        return submit(self.client, self.recording.source, **members)

    def step(self) -> None:
        for player in self.players:
            player.step()

    def finish(self, task_id: str) -> Json:
        """Lets the nodes answer their leases until the task has ended, and returns the task."""

        def ended() -> Json | None:
            self.step()
            task = shown(self.client, task_id)
            return task if task["status"] in ENDED else None

        task: Json = eventually(ended, "the end of the task", timeout=30, interval=0.005)
        return task

    def complete(self, task_id: str) -> Json:
        """Finishes the task, which must have the recorded result and checkpoints."""
        task = self.finish(task_id)
        assert task["status"] == "completed", task["failure"]
        assert outcome(task) == outcome(self.recording.task)
        assert self.client.items(f"tasks/{task_id}/checkpoints") == self.recording.checkpoints
        return task

    def disputed(self) -> list[int]:
        """Returns how many wrong results each node was caught with."""
        return [ok(self.daemon.admin.get(f"nodes/{player.node_id}"))["disputed"]
                for player in self.players]

# SPDX-License-Identifier: Apache-2.0
"""Waits and retries with either client, and runs the commands or calls that its messages advise."""

import logging
import re
import shlex
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import pytest
from both_clients import Client

# The value that a user would put in place of N or of the dots.
ENOUGH = {"gas": 10**12, "memory_mb": 1024, "output_bytes": 1 << 20, "out_mb": 2,
          "scratch_mb": 2, "scratch_bytes": 2 << 20, "max_time_sec": 600, "time_limit": 600}
ADVISED = r"`vcp ((?:tasks|sets) retry [^`]+)`(.*)|(mesh\.(?:sets\.)?retry\(\".*?\))(.*)"
MEANINGS = {"index": "index", "cause": "cause", "resume": "resume", "gas": "gas",
            "memory": "memory.mb", "scratch": "scratch.(mb|bytes)", "dependents": "dependents",
            "output": r"output-bytes|\{\.\.\.\}", "time": "time[-_]"}


@dataclass
class Advice:
    text: str
    promise: str

    @property
    def options(self) -> set[str]:
        text = re.sub(r"(causes?)[ =]\S+", r"\1", self.text)
        return {name for name, words in MEANINGS.items() if re.search(words, text)}

    @property
    def continues(self) -> bool:
        return "continue" in self.promise


@dataclass
class User:
    """`kind` is "tasks" or "sets". `said` includes Python's log, which a user sees as well."""

    client: Client
    log: pytest.LogCaptureFixture
    said: str = field(default="", init=False)

    def wait(self, kind: str, id: str) -> list[Advice]:
        mesh = self.client.mesh
        self._run([kind, "wait", id],
                  lambda: mesh.sets.wait(id) if kind == "sets" else mesh.task(id).result(120))
        return [Advice(a or c, b or d) for a, b, c, d in re.findall(ADVISED, self.said)]

    def retry(self, kind: str, id: str, flags: str = "", **options: Any) -> None:
        target = self.client.mesh.sets if kind == "sets" else self.client.mesh
        self._run([kind, "retry", id, *shlex.split(flags)], lambda: target.retry(id, **options))

    def follow(self, advice: Advice) -> None:
        command = re.sub(r"\[?--([\w-]+) N\]?",
                         lambda it: f"--{it[1]} {ENOUGH[it[1].replace('-', '_')]}", advice.text)
        call = re.sub(r'(\w+)(": |=)\.\.\.', lambda it: f"{it[1]}{it[2]}{ENOUGH[it[1]]}",
                      advice.text.replace("{...}", '{"output_bytes": ...}'))
        self._run(command.split(), lambda: eval(call, {"mesh": self.client.mesh}))
        assert not self.client.has_failed, f"{advice.text}: {self.said}"

    def partial_output(self) -> bytes:
        """Runs what the last message named for the output of a failed task."""
        if self.client.name == "vcp":
            [command] = re.findall(r"`vcp (tasks output \S+ --partial)`", self.said)
            return self.client.vcp(*command.split()).stdout
        [call] = re.findall(r"mesh\.\S+partial_output\(\)", self.said)
        return bytes(eval(call, {"mesh": self.client.mesh}))

    def _run(self, command: list[str], call: Callable[[], object]) -> None:
        self.log.clear()
        self.client.run(command, call)
        logged = (it.getMessage() for it in self.log.records if it.levelno >= logging.WARNING)
        self.said = "\n".join([self.client.said, *logged]).strip()

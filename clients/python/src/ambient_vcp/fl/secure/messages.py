# SPDX-License-Identifier: Apache-2.0
"""What the coordinator tells a client. Nothing in it is trusted until an Attempt has checked it."""

from __future__ import annotations

import base64
import re
from dataclasses import dataclass
from typing import Any

from ...base.errors import MeshError

PROTOCOL = "vcp-secure-1"  # also the label in the signatures and keys of the second protocol
SECOND_PROTOCOL = "vcp-secure-2"
STEPS = ("keys", "shares", "upload", "confirm", "reveal")
MAX_CLIENTS = 100


class ProtocolError(MeshError):
    """The coordinator or another site broke the rules of secure aggregation. The client has stopped
    without answering."""


def require(condition: object, complaint: str) -> None:
    if not condition:
        raise ProtocolError(complaint)


def to_base64(data: bytes) -> str:
    return base64.b64encode(data).decode()


@dataclass(frozen=True)
class Message:
    """What one client said in one step."""

    client: str
    step: str
    body: bytes
    signature: bytes

    @staticmethod
    def read(data: dict[str, Any]) -> Message:
        return Message(
            str(data["client_id"]),
            str(data["step"]),
            base64.b64decode(data["body"], validate=True),
            base64.b64decode(data["signature"], validate=True),
        )

    def json(self) -> dict[str, str]:
        return {
            "client_id": self.client,
            "step": self.step,
            "body": to_base64(self.body),
            "signature": to_base64(self.signature),
        }


@dataclass(frozen=True)
class Prompt:
    """A request for a client's next message, with the earlier messages that it depends on."""

    round: int
    attempt: int
    model: str  # the hash of the model that the round trains from
    step: str
    messages: tuple[Message, ...]
    evaluation_only: bool = False  # whether the job has ended before its last round
    counts_clients: bool = False  # whether the coordinator understands totals that count clients

    @staticmethod
    def read(data: dict[str, Any]) -> Prompt:
        try:
            numbers = data["round"], data["attempt"]
            require(
                all(type(number) is int and 0 < number < 2**63 for number in numbers)
                and re.fullmatch("sha256:[0-9a-f]{64}", data["model"])
                and data["step"] in STEPS
                and len(data["messages"]) <= 2 * MAX_CLIENTS,
                "the coordinator's request is malformed",
            )
            messages = tuple(Message.read(each) for each in data["messages"])
            flags = (data.get(name) is True for name in ("evaluation_only", "counts_clients"))
            return Prompt(*numbers, data["model"], data["step"], messages, *flags)
        except (KeyError, TypeError, ValueError) as error:
            raise ProtocolError(f"the coordinator's request is malformed: {error!r}") from error

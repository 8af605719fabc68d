# SPDX-License-Identifier: Apache-2.0
"""Parses a stream of server-sent events."""

from __future__ import annotations

import json
import re
from collections.abc import AsyncGenerator

import httpx

from .answers import Event

POSITION = ""  # The kind of an event that only says how far a quiet stream has come.


async def events_of(
    answer: httpx.Response, wanted: re.Pattern[bytes] = re.compile(b"")
) -> AsyncGenerator[list[Event]]:
    """Yields the stream's events that match `wanted`, in groups as they arrive. An empty group
    shows that the connection is alive."""
    rest = b""
    async for part in answer.aiter_bytes():
        *blocks, rest = (rest + part).split(b"\n\n")
        events = [_event(block) for block in blocks if wanted.search(block)]
        yield [event for event in events if event is not None]


def _event(block: bytes) -> Event | None:
    fields = dict(line.partition(b": ")[::2] for line in block.split(b"\n"))
    number = int(fields.get(b"id", 0))
    if b"data" not in fields:
        return Event(number, POSITION, {}) if number else None
    return Event(number, fields[b"event"].decode(), json.loads(fields[b"data"]))

# SPDX-License-Identifier: Apache-2.0
"""Marks the omitted parts of a long log, using the same text as the command line."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

END_IS_MISSING = "[... the rest of the log is missing ...]\n"


def with_cut_shown(result: Mapping[str, Any]) -> str:
    """Returns the log of a task's result, with a line that marks any omitted part."""
    log: str = result.get("log") or ""
    if cut := result.get("log_cut"):
        content = log.encode()
        start = content[: cut["offset"]].decode(errors="replace")
        end = content[cut["offset"] :].decode(errors="replace")
        return start + _after(start, _omitted(cut["omitted_bytes"])) + end
    # Older nodes keep only the start, so the last line is not the program's last.
    return log + _after(log, END_IS_MISSING) if log and result.get("log_truncated") else log


class LiveLog:
    """Turns the events of a task into text."""

    def __init__(self) -> None:
        self._last = ""
        self._has_cut = False

    def text_of(self, kind: str, data: Mapping[str, Any]) -> str:
        text: str = data["text"] if kind == "log" else ""
        if kind == "log" and data.get("from") == 0 and self._last:
            text = _after(self._last, "[... the log starts again ...]\n") + text
        elif kind == "log" and data.get("omitted_bytes"):
            self._has_cut = True
            text = _after(self._last, _omitted(data["omitted_bytes"])) + text
        elif kind == "end" and data.get("log_truncated") and not self._has_cut:
            text = _after(self._last, END_IS_MISSING)
        self._last = text or self._last
        return text


def _omitted(size: int) -> str:
    return f"[... {size} bytes omitted ...]\n"


def _after(text: str, line: str) -> str:
    return line if text[-1:] in ("", "\n") else "\n" + line

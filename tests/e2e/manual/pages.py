# SPDX-License-Identifier: Apache-2.0
"""Reads the fenced blocks of a Markdown page, and compares the output it shows with real output.

A block is run unless a marker says otherwise. A marker is an HTML comment on the line before the
opening fence, so readers do not see it:

    <!-- not run: REASON -->   The block cannot be run by a test, or is no example at all.
    <!-- file: NAME -->        The block is the content of a file that later examples use.
    <!-- output -->            The block is what the block before it prints.
    <!-- fails -->             The block's last command fails, and the page shows its error.
    <!-- keeps running -->     The block runs until it is interrupted, like a server.

In a `console` block, a line that begins with `$ ` is a command, and the lines up to the next
command are what it prints, on standard output and standard error together.

In shown output, `…` stands for any omitted text. Ids, times and durations match any other of the
same shape (see SHAPES). Colours, progress notes and the amount of white space do not matter,
and JSON may be broken into lines. Everything else must be as shown.
"""

import re
import textwrap
from dataclasses import dataclass, replace
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]

FENCE = re.compile(r"^(?P<indent> *)```(?P<language>\w*)\n(?P<text>.*?)^(?P=indent)```$",
                   re.MULTILINE | re.DOTALL)
MARKER = re.compile(r"<!-- (?:(not run|file): (\S.*)|(output|fails|keeps running)) -->")

SHAPES = [
    r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}",  # the id of a task, set, job or token
    r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z",  # a time
    r"\b\d+(?:\.\d+)? (?:µs|ms|s|min|h|d)\b(?: \d+ (?:s|min|h)\b)?",  # a duration in text
    r'_ms":\d+(?:\.\d+)?',  # a duration in JSON
    r"^id: \d+$",  # the id of a server-sent event
]
# Colours, and the notes that clients print only if a machine is slow enough to keep them waiting.
IGNORED = re.compile(r"\x1b\[[0-9;]*m"
                     r"|^vcp: (?:pending|running|verifying|replaying|checking|repairing)\b.*\n"
                     r"|^task \S+ is waiting: .*compiling.*\n", re.MULTILINE)


@dataclass(frozen=True)
class Block:
    """A fenced block. `line` is that of its opening fence, and `argument` that of its marker."""

    page: str
    line: int
    language: str
    text: str
    marker: str | None = None
    argument: str | None = None
    output: Block | None = None

    def __str__(self):
        return f"{self.page}:{self.line}"


def blocks(page):
    """Returns the blocks of a page, such as "docs/tutorial.md", in order."""
    return parse((ROOT / page).read_text(encoding="utf-8"), page)


def parse(source, page):
    """Returns the blocks of a text. A block marked `output` is attached to the one before it."""
    found = []
    for fence in FENCE.finditer(source):
        before = source[:fence.start()].splitlines()
        block = Block(page, len(before) + 1, fence["language"], textwrap.dedent(fence["text"]))
        if before and before[-1].lstrip().startswith("<!--"):
            marker = MARKER.fullmatch(before[-1].strip())
            if marker is None:
                raise ValueError(f"{block}: unknown marker {before[-1].strip()}")
            block = replace(block, marker=marker[1] or marker[3], argument=marker[2])
        if block.marker != "output":
            found.append(block)
        elif found and found[-1].output is None:
            found[-1] = replace(found[-1], output=block)
        else:
            raise ValueError(f"{block}: no block before this one prints it")
    return found


def commands(block):
    """Splits a `console` block into `sh` blocks of one command each, with their output."""
    if not block.text.startswith("$ "):
        raise ValueError(f"{block}: a console block must begin with a command")
    found = []
    for step in re.finditer(r"^\$ ((?:.*\\\n)*.*\n)((?:(?!\$ ).*\n)*)", block.text, re.MULTILINE):
        line = block.line + block.text.count("\n", 0, step.start())
        output = Block(block.page, line, "text", step[2])
        found.append(Block(block.page, line, "sh", step[1], output=output))
    found[-1] = replace(found[-1], marker=block.marker)
    return found


def matches(shown, real, language="text"):
    """Tells whether `real` is the output that a page shows as `shown`."""
    def tidy(text):
        text = IGNORED.sub("", text)
        if language == "json":
            return re.sub(r"\s*\n\s*", "", text).strip()
        return "\n".join(" ".join(line.split()) for line in text.strip().splitlines())

    pattern = ""
    parts = re.split(f"(…|{'|'.join(SHAPES)})", tidy(shown), flags=re.MULTILINE)
    for index, part in enumerate(parts):
        if index % 2 == 0:
            pattern += re.escape(part)
        elif part == "…":
            pattern += ".*?"
        else:
            pattern += next(shape for shape in SHAPES if re.fullmatch(shape, part))
    return re.fullmatch(pattern, tidy(real), re.MULTILINE | re.DOTALL) is not None


def check_output(block, real):
    """Fails unless `real` is what the page shows as the block's output, if it shows any."""
    if block.output and not matches(block.output.text, real, block.output.language):
        raise AssertionError(f"{block}: the page shows\n{block.output.text}\n"
                             f"but the example printed\n{real}")

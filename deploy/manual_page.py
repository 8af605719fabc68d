# SPDX-License-Identifier: Apache-2.0
"""Writes a program's manual page, made from its --help, and the changelog, both compressed.

    manual_page.py PROGRAM SECTION VERSION CHANGELOG DIRECTORY
"""

import datetime
import gzip
import os
import re
import subprocess
import sys
from email.utils import parsedate_to_datetime
from pathlib import Path

NAMES = {
    "vcpd": "coordinator of a mesh that runs WebAssembly tasks",
    "vcp-node": "makes a machine a node of a mesh that runs WebAssembly tasks",
    "vcp": "runs programs on a mesh of nodes and shows their results",
}

# What --help does not say, in roff.
MORE = {
    "vcpd": r"""
.SH SETTINGS
Each option is also a variable,
.B VCP_LEASE_TTL_MS
for
.BR \-\-lease\-ttl\-ms ,
and a key of the file that
.B \-\-config
names,
.BR lease_ttl_ms .
Flags override variables, which override the file.
.SH FILES
.TP
.I /etc/vcp/vcpd.toml
The settings of the service, with their defaults.
.TP
.I /var/lib/vcpd
The service's data. The administrator's token is in
.IR admin.token .
.SH SIGNALS
SIGTERM and SIGINT stop it after running requests have finished. SIGHUP reloads its certificate.
.SH EXIT STATUS
0 after a signal, 1 after a failure, 2 for invalid settings.
.SH SEE ALSO
.BR vcp (1),
.BR vcp\-node (8);
.I /usr/share/doc/vcpd/operations.md
""",
    "vcp-node": r"""
.SH SETTINGS
Each option is also a variable,
.B VCP_MEMORY_MB
for
.BR \-\-memory\-mb ,
and a key of the file that
.B \-\-config
names,
.BR memory_mb .
Flags override variables, which override the file.
.SH FILES
.TP
.I /etc/vcp/vcp\-node.toml
The settings of the service, with their defaults.
.TP
.I /etc/vcp/node.token
A join token, for the first registration.
.TP
.I /var/lib/vcp\-node
The service's data: its own token, caches, and what it has run.
.SH SIGNALS
SIGTERM and SIGINT stop it after running tasks have finished, or after \-\-grace\-sec.
.SH EXIT STATUS
0 after a signal, 1 after a failure, 2 for invalid settings.
.SH SEE ALSO
.BR vcp (1),
.BR vcpd (8)
""",
    "vcp": r"""
.SH ENVIRONMENT
.TP
.B VCP_SERVER
URL of the coordinator.
.TP
.BR VCP_TOKEN ", " VCP_TOKEN_FILE
The token, or a file that contains it.
.SH EXAMPLE
.nf
export VCP_SERVER=https://vcp.example.org VCP_TOKEN_FILE=~/.vcp.token
vcp submit wordcount.wasm \-\-input LICENSE
.fi
.SH SEE ALSO
.BR vcpd (8),
.BR vcp\-node (8)
""",
}

ITEM = re.compile(r"^  (?P<name>\S.*?)(?:  +(?P<text>\S.*))?$")

Items = list[list[str]]  # Each has a name and a text.


def roff(text: str) -> str:
    """The text so that roff shows it as it is."""
    text = text.replace("\\", r"\e").replace("-", r"\-")
    return "\\&" + text if text.startswith((".", "'")) else text


def parse(text: str) -> tuple[str, str, dict[str, Items]]:
    """The paragraph before "Usage:", the usage, and the sections, each a list of [name, text]."""
    intro, usage = [], ""
    sections: dict[str, Items] = {}
    items: Items | None = None
    for line in text.splitlines():
        heading = re.match(r"^(\[?[A-Za-z][\w -]*\]?):$", line)
        item = ITEM.match(line)
        if line.startswith("Usage:"):
            usage = line.removeprefix("Usage:").strip()
        elif heading:
            items = sections.setdefault(heading[1], [])
        elif items is None:
            intro.append(line)
        elif item:
            items.append([item["name"], item["text"] or ""])
        elif line.strip() and items:  # the text of an item that goes on
            items[-1][1] = f"{items[-1][1]} {line.strip()}".strip()
    return " ".join(filter(None, map(str.strip, intro))), usage, sections


def argument(name: str, text: str) -> tuple[str, str, str]:
    """An argument and its text for people: "--slots N" and "leases it may hold; 1 to 4096", of
    "--slots UINT:INT in [1 - 4096]" and "leases it may hold"."""
    name, required = re.subn(r" REQUIRED$", "", name)
    name, _, kind = name.replace(",-", ", -").partition(" " if not name.startswith("-h,") else "\0")
    kind, _, default = kind.partition("=")
    kind, _, check = kind.partition(":")
    bounds = re.search(r"in \[(\S+) - (\S+)\]", check)
    notes = []
    if required:
        notes.append("required")
    if bounds:
        notes.append(f"{bounds[1]} to {bounds[2]}")
    choices = check.strip("{}").split(",") if check.startswith("{") else []
    if not all(choice in text for choice in choices):
        notes.append("one of " + ", ".join(choices))
    if default:
        notes.append(f"default: {default}")
    value = "N" if kind in ("INT", "UINT", "FLOAT") else kind
    return name, value if name.startswith("-") else "", "; ".join([text, *notes])


class Page:
    """The manual page of a program."""

    def __init__(self, executable: str) -> None:
        self.executable = executable
        self.program = Path(executable).name
        self.lines: list[str] = []

    def help_of(self, command: list[str]) -> tuple[str, str, dict[str, Items]]:
        environment = {name: value for name, value in os.environ.items()
                       if not name.startswith("VCP_")}
        return parse(subprocess.run([self.executable, *command, "--help"], check=True, text=True,
                                    capture_output=True, env=environment, timeout=60).stdout)

    def add_items(self, items: Items) -> None:
        for name, text in items:
            flag, value, text = argument(name, text)
            tag = rf"\fB{roff(flag)}\fR \fI{roff(value)}\fR".replace(r" \fI\fR", "")
            self.lines += [".TP", tag, roff(text)]

    def add_command(self, command: list[str]) -> None:
        """A command with its arguments and options; of a group, each command in it."""
        intro, usage, sections = self.help_of(command)
        groups = sections.pop("Subcommands", [])
        sections = {name: [item for item in items if not item[0].startswith("-h,")]
                    for name, items in sections.items()}
        if not groups or any(sections.values()):
            heading = usage.replace(self.executable, self.program, 1)
            heading = re.sub(r" \[(OPTIONS|SUBCOMMAND)\]", "", heading)
            self.lines += [f".SS {roff(heading)}", roff(intro)]
            for items in sections.values():
                self.add_items(items)
        for name, _ in groups:
            self.add_command([*command, name])

    def render(self, section: str, version: str, date: datetime.date) -> str:
        intro, _, sections = self.help_of([])
        commands = sections.pop("Subcommands", [])
        self.lines = [
            f'.TH {self.program.upper()} {section} {date} "Ambient VCP {version}"',
            ".SH NAME", rf"{roff(self.program)} \- {roff(NAMES[self.program])}",
            ".SH SYNOPSIS", f".B {roff(self.program)}", r"[\fIoption\fR ...]"]
        if commands:
            self.lines.append(r"[\fIcommand\fR [\fIargument\fR ...]]")
        self.lines += [".SH DESCRIPTION", roff(intro), ".SH OPTIONS"]
        for items in sections.values():
            self.add_items(items)
        if commands:
            self.lines.append(".SH COMMANDS")
            for name, _ in commands:
                self.add_command([name])
        return "\n".join(self.lines) + MORE[self.program]


def compress(path: Path, text: str) -> None:
    path.write_bytes(gzip.compress(text.encode(), 9, mtime=0))


def main(executable: str, section: str, version: str, changelog: str, directory: str) -> None:
    page = Page(executable)
    log = Path(changelog).read_text()
    date = parsedate_to_datetime(re.findall(r"^ -- .*>  (.*)$", log, re.MULTILINE)[0]).date()
    place = Path(directory)
    compress(place / f"{page.program}.{section}.gz", page.render(section, version, date))
    compress(place / "changelog.gz",
             re.sub(r"^ambient-vcp ", f"{page.program} ", log, flags=re.MULTILINE))


if __name__ == "__main__":
    main(*sys.argv[1:])

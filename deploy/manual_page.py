# SPDX-License-Identifier: Apache-2.0
"""Writes a program's manual page, made from its --help, and the changelog, both compressed.

    manual_page.py PROGRAM SECTION VERSION CHANGELOG DIRECTORY
"""

import datetime
import gzip
import re
import sys
from collections.abc import Iterable
from email.utils import parsedate_to_datetime
from pathlib import Path

import help_text
from help_text import Command, Option

NAMES = {
    "vcpd": "coordinator of a mesh that runs WebAssembly tasks",
    "vcp-node": "makes a machine a node of a mesh that runs WebAssembly tasks",
    "vcp": "runs programs on a mesh of nodes and shows their results",
    "vcp-load": "load test for a mesh that runs WebAssembly tasks",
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
SIGTERM and SIGINT stop it after running requests have finished. SIGHUP reloads its certificate,
and logs which settings are invalid or need a restart.
.SH EXIT STATUS
0 after a signal, 1 after a failure, 2 for invalid settings.
.SH SEE ALSO
.BR vcp (1),
.BR vcp\-node (8);
.I /usr/share/doc/vcpd/operating/coordinator.md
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
    "vcp-load": r"""
.SH ENVIRONMENT
Each option is also a variable,
.B VCP_SERVER
for
.BR \-\-server .
.SH EXIT STATUS
0 if the run passed, 3 if it missed a threshold, 1 after another failure, 2 for wrong usage.
.SH SEE ALSO
.BR vcp (1),
.BR vcpd (8);
.I /usr/share/doc/vcpd/operating/load\-tests.md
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


def roff(text: str) -> str:
    """Escapes text so that roff shows it unchanged."""
    text = text.replace("\\", r"\e").replace("-", r"\-")
    return "\\&" + text if text.startswith((".", "'")) else text


def option_lines(options: Iterable[Option]) -> list[str]:
    lines = []
    for option in options:
        tag = rf"\fB{roff(', '.join(option.names))}\fR"
        if option.is_flag and option.value:
            tag += rf" \fI{roff(option.value)}\fR"
        notes = [option.description(), option.default and f"default: {option.default}"]
        lines += [".TP", tag, roff("; ".join(filter(None, notes)))]
    return lines


def render(program: Command, section: str, version: str, date: datetime.date) -> str:
    lines = [
        f'.TH {program.name.upper()} {section} {date} "Ambient VCP {version}"',
        ".SH NAME", rf"{roff(program.name)} \- {roff(NAMES[program.name])}",
        ".SH SYNOPSIS", f".B {roff(program.name)}", r"[\fIoption\fR ...]"]
    if program.subcommands:
        lines.append(r"[\fIcommand\fR [\fIargument\fR ...]]")
    elif program.arguments:
        lines.append(f".I {roff(program.arguments)}")
    lines += [".SH DESCRIPTION", roff(program.intro), ".SH OPTIONS", *option_lines(program.options)]
    if program.subcommands:
        lines.append(".SH COMMANDS")
    for command in program.descendants():
        if command.options or not command.subcommands:
            heading = f"{command.name} {command.arguments}".strip()
            lines += [f".SS {roff(heading)}", roff(command.intro), *option_lines(command.options)]
    return "\n".join(lines) + MORE[program.name]


def compress(path: Path, text: str) -> None:
    path.write_bytes(gzip.compress(text.encode(), 9, mtime=0))


def main(executable: str, section: str, version: str, changelog: str, directory: str) -> None:
    program = help_text.read(executable)
    log = Path(changelog).read_text()
    date = parsedate_to_datetime(re.findall(r"^ -- .*>  (.*)$", log, re.MULTILINE)[0]).date()
    place = Path(directory)
    compress(place / f"{program.name}.{section}.gz", render(program, section, version, date))
    compress(place / "changelog.gz",
             re.sub(r"^ambient-vcp ", f"{program.name} ", log, flags=re.MULTILINE))


if __name__ == "__main__":
    main(*sys.argv[1:])

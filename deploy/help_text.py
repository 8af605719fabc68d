# SPDX-License-Identifier: Apache-2.0
"""Reads a program's commands and options from its --help.

The daemons print it as CLI11 2.1 to 2.4 does, and vcp as in src/cli/commands/help.cpp.
"""

import os
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass

# CLI11 starts every description in this column, on the next line if the names reach it.
TEXT_COLUMN = 30

# Options of vcpd and vcp-node that make no sense in a settings file.
COMMAND_LINE_ONLY = {"--help", "--version", "--config", "--check-config", "--new-log-key",
                     "--new-log", "--move-in", "--move-out", "--replace-authority",
                     "--retire-authority"}

# Defaults that --help prints as the value for the machine that it runs on.
MACHINE_DEFAULTS = {"--threads": "the number of cores"}

# Such as `-o,--out UINT:INT in [1 - 9]=5 ... REQUIRED Needs: --a Excludes: --b --c`. Newer
# versions of CLI11 print the default as ` [5] `.
SIGNATURE = re.compile(r"""
    (?P<names>\S+)
    (?:\ (?!Needs:|Excludes:)(?P<type>[A-Z_]*):?
        (?:\{(?P<choices>[^}]*)\}|\w+\ in\ \[(?P<least>\S+)\ -\ (?P<greatest>\S+)\]|[A-Z]*)
        (?:=(?P<default>\S+)|\ \[(?P<new_default>\S+)\])?
        (?P<repeats>\ \.\.\.)?
        (?P<required>\ REQUIRED)?)?
    (?:\ Needs:\ (?P<needs>.*?))?
    (?:\ Excludes:\ (?P<excludes>.*))?
    """, re.VERBOSE)

# vcp appends restrictions to the description instead, such as `[range: 1 to 9]`.
NOTE = re.compile(r" ?\[(required|range|one of|needs|not with|default)(?:: ([^]]*))?\]")


@dataclass(frozen=True)
class Option:
    """A flag or a positional argument."""

    names: tuple[str, ...]
    value: str  # A placeholder such as N or FILE. Empty if the option takes no value.
    text: str
    default: str
    required: bool
    repeats: bool
    bounds: tuple[str, str] | None
    choices: tuple[str, ...]
    needs: tuple[str, ...]
    excludes: tuple[str, ...]
    heading: str = "Options"

    @property
    def name(self) -> str:
        return self.names[-1]

    @property
    def is_flag(self) -> bool:
        return self.name.startswith("-")

    @property
    def key(self) -> str:
        """The option's name in a TOML file."""
        return self.name.removeprefix("--").replace("-", "_")

    def description(self) -> str:
        """Returns the help text, followed by the restrictions that it does not mention."""
        notes = [self.text] if self.text else []
        if self.required:
            notes.append("required")
        if self.bounds and (bounds := " to ".join(self.bounds)) not in self.text:
            notes.append(f"range {bounds}")
        if not all(choice in self.text for choice in self.choices):
            notes.append("one of " + ", ".join(self.choices))
        if self.needs:
            notes.append("needs " + ", ".join(self.needs))
        if self.excludes:
            notes.append("not with " + ", ".join(self.excludes))
        return "; ".join(notes)


@dataclass(frozen=True)
class Command:
    """A program or one of its subcommands."""

    words: tuple[str, ...]  # Such as ("vcp", "tasks", "show").
    intro: str
    arguments: str  # The positional arguments, as the usage line shows them.
    options: tuple[Option, ...]
    subcommands: tuple[Command, ...]
    examples: tuple[str, ...]

    @property
    def name(self) -> str:
        return " ".join(self.words)

    def descendants(self) -> Iterator[Command]:
        """Yields the subcommands at every depth, each before its own."""
        for command in self.subcommands:
            yield command
            yield from command.descendants()


def read(executable: str, subcommand: tuple[str, ...] = ()) -> Command:
    """Runs `executable --help` for a command and for each of its subcommands."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("VCP_")}
    text = subprocess.run([executable, *subcommand, "--help"], check=True, encoding="utf-8",
                          capture_output=True, env=environment, timeout=60).stdout
    intro, _, rest = text.partition("Usage: ")
    usage, _, rest = rest.partition("\n")
    options, subcommands = [], []
    sections = dict(re.findall(r"^(\S.*):\n((?:  .*\n)*)", rest, re.MULTILINE))
    examples = sections.pop("Example", "") + sections.pop("Examples", "")
    is_vcp = os.path.basename(executable) == "vcp"
    for heading, lines in sections.items():
        for signature, description in _wrapped_entries(lines) if is_vcp else _entries(lines):
            if heading.startswith("Subcommands"):
                subcommands.append(read(executable, (*subcommand, signature.split(",")[0])))
            elif not (subcommand and signature == "-h,--help"):
                options.append(_annotated_option(signature, description, heading) if is_vcp
                               else _option(signature, description))
    arguments = usage.partition("[OPTIONS]")[2].replace("[SUBCOMMAND]", "").strip()
    return Command((os.path.basename(executable), *subcommand), " ".join(intro.split()), arguments,
                   tuple(options), tuple(subcommands), tuple(map(_tidy, examples.splitlines())))


def _wrapped_entries(lines: str) -> Iterator[tuple[str, str]]:
    for entry in re.findall(r"^  (\S.*\n(?:   .*\n)*)", lines, re.MULTILINE):
        signature, _, description = entry.partition("  ")
        yield _tidy(signature), _tidy(description)


def _annotated_option(signature: str, text: str, heading: str) -> Option:
    names, _, value = signature.removesuffix(" ...").partition(" ")
    notes = dict(NOTE.findall(text))
    lists = {label: tuple(note.split(", ")) for label, note in notes.items()}
    least, _, greatest = notes.get("range", "").partition(" to ")
    return Option(
        names=tuple(names.split(",")), value=value, text=NOTE.sub("", text),
        default=MACHINE_DEFAULTS.get(names, notes.get("default", "")), required="required" in notes,
        repeats=signature.endswith(" ..."), bounds=(least, greatest) if least else None,
        choices=lists.get("one of", ()), needs=lists.get("needs", ()),
        excludes=lists.get("not with", ()), heading=heading)


def _entries(lines: str) -> Iterator[tuple[str, str]]:
    """Yields the signature and the description of each entry in a section."""
    for first, more in re.findall(r"^(  \S.*)\n((?:   .*\n)*)", lines, re.MULTILINE):
        if more or first[TEXT_COLUMN - 1:TEXT_COLUMN] != " ":
            yield _tidy(first), _tidy(more)
        else:
            yield _tidy(first[:TEXT_COLUMN]), _tidy(first[TEXT_COLUMN:])


def _option(signature: str, text: str) -> Option:
    match = SIGNATURE.fullmatch(signature)
    if match is None:
        raise ValueError(f"cannot parse this option in --help: {signature}")
    names = tuple(match["names"].split(","))
    default = match["default"] or match["new_default"] or ""
    if default in ("[]", "{}"):
        default = ""
    elif default:
        default = MACHINE_DEFAULTS.get(names[-1], default)
    value = match["type"] or ("TEXT" if match["choices"] else "")
    return Option(
        names=names, value="N" if value in ("INT", "UINT", "FLOAT") else value, text=text,
        default=default, required=bool(match["required"]), repeats=bool(match["repeats"]),
        bounds=(_number(match["least"]), _number(match["greatest"])) if match["least"] else None,
        choices=tuple(match["choices"].split(",")) if match["choices"] else (),
        # CLI11 orders these two lists by address, which varies between builds.
        needs=tuple(sorted((match["needs"] or "").split())),
        excludes=tuple(sorted((match["excludes"] or "").split())))


def _number(text: str) -> str:
    """Writes out a number that C++ printed with an exponent."""
    return f"{float(text):.0f}" if "e+" in text else text


def _tidy(text: str) -> str:
    return " ".join(text.split())

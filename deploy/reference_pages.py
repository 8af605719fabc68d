# SPDX-License-Identifier: Apache-2.0
"""Writes the reference pages of the programs from their --help, and the list of endpoints from the
OpenAPI document of vcpd.

    reference_pages.py BIN_DIR [DIRECTORY]

DIRECTORY defaults to docs/reference.
"""

import re
import sys
from collections import Counter
from collections.abc import Iterable
from itertools import groupby
from pathlib import Path

import help_text
from help_text import Command, Option
from openapi_document import Schema, served_document

REFERENCE = Path(__file__).resolve().parents[1] / "docs/reference"
NOTICE = "<!-- Generated from --help by deploy/reference_pages.py. Do not edit. -->"

SETTINGS = """\
A setting can be a flag, an environment variable, or a key in the TOML file named by `--config` or
`VCP_CONFIG`. Flags override variables, which override the file. Changes need a restart.

A *list* is a repeated flag, a comma-separated variable or a TOML array. An empty variable counts
as unset, and quotes around its value are ignored. Files can be UTF-8 or UTF-16. Names end in their
unit; `mb` means MiB."""

SERVICE_EXIT = "The exit status is 0 after a signal, 1 after a failure, and 2 for invalid settings."

# What --help does not say.
INTRODUCTIONS = {
    "vcpd": f"See [Run a coordinator](../operating/coordinator.md).\n\n{SERVICE_EXIT}",
    "vcp-node": f"See [Run a node](../operating/nodes.md).\n\n{SERVICE_EXIT}",
    "vcp-load": """\
See [Load tests in CI](../operating/load-tests.md), which also lists the exit codes.

Each flag can also be a variable, such as `VCP_SERVER` for `--server`.""",
    "vcp": """\
See the [guide to the command line](../guides/command-line.md).

The exit status is 0 on success, 1 after a failure, 2 for wrong usage, 3 if an exported folder has
gaps, and 124 after `--timeout`.

## Environment

| variable | meaning |
|---|---|
| `VCP_SERVER`, `VCP_TOKEN_FILE`, `VCP_CA_FILE` | defaults for the matching [options](#options) |
| `VCP_CA_FINGERPRINT` | default for `--ca-fingerprint` |
| `VCP_LOGIN_FILE` | the file in which `vcp login` remembers a connection |
| `VCP_TOKEN` | the token itself, used if no token file is given |
| `VCP_LOG_KEY` | default for `--key` in `vcp receipts` |
| `VCP_MACHINE_CODE_DIR` | a further folder of [machine code](../operating/machine-code.md) |
| `XDG_CACHE_HOME` | `vcp` keeps its caches in `ambient-vcp` there; by default `~/.cache` |
| `NO_COLOR` | turns colours off |
| `https_proxy` and others | [proxies](operating/nodes.md#connections) |""",
}

ENDPOINTS = """\
<!-- Generated from the OpenAPI document by deploy/reference_pages.py. Do not edit. -->

# Endpoints

This page lists every endpoint of the REST API, with the [roles](rest.md) whose tokens may call it.
Every `GET` endpoint also answers `HEAD`. The [guide](../guides/rest.md) has examples.

A running coordinator describes each endpoint in full, with its parameters, bodies and responses.
Open `/docs` in a browser, or download the OpenAPI 3.1 document. Neither needs a token.

```sh
curl -fsS "$VCP_SERVER/openapi.json" -o openapi.json
```"""

# An option that at least this many commands have is described at the top of the page.
COMMON_USES = 10

CODE = re.compile(
    r"(`[^`]+`|(?<![\w-])--[a-z][a-z-]*|\bVCP_[A-Z_]+|\b(?:https?|postgresql)://[^\s),;]*)")


def prose(text: str) -> str:
    """Converts help text to Markdown, with flags, variables and URLs as code."""
    parts = CODE.split(text[:1].upper() + text[1:] if re.match(r"[a-z-]+ ", text) else text)
    return "".join(f"`{part.strip('`')}`" if index % 2 else re.sub(r"[\\`*<\[|]", r"\\\g<0>", part)
                   for index, part in enumerate(parts))


def table(headings: list[str], rows: Iterable[list[str]]) -> str:
    """Returns a table without the columns that are empty in every row."""
    columns = [column for column in zip(headings, *rows, strict=True) if any(column[1:])]
    lines = ["| " + " | ".join(row) + " |" for row in zip(*columns, strict=True)]
    return "\n".join([*lines[:1], "|" + "---|" * len(columns), *lines[1:]]) if lines else ""


def signature(option: Option) -> str:
    value = f" {option.value}" if option.is_flag and option.value else ""
    return f"`{', '.join(option.names)}{value}`"


def describe(option: Option) -> list[str]:
    """Returns the cells for the description and the default, which the help text may contain."""
    description = option.description()
    if stated := re.search(r" \(default: ([^()]*)\)", description):
        default = f"`{stated[1]}`" if stated[1].isdigit() else prose(f" {stated[1]}").strip()
        return [prose(description.replace(stated[0], "")), default]
    is_literal = option.default and option.default not in help_text.MACHINE_DEFAULTS.values()
    return [prose(description), f"`{option.default}`" if is_literal else option.default]


def options_table(options: Iterable[Option]) -> str:
    return table(["option", "description", "default"],
                 ([signature(option), *describe(option)] for option in options))


def settings_table(options: Iterable[Option]) -> str:
    def names(option: Option) -> str:
        key = f"`{option.key}`" + (" (list)" if option.repeats else "")
        return f"{key}<br>{signature(option)}<br>`VCP_{option.key.upper()}`"

    return table(["key, flag and variable", "description", "default"],
                 ([names(option), *describe(option)] for option in options))


def link(command: Command) -> str:
    return f"[{command.name}](#{command.name.replace(' ', '-')})"


def commands_table(command: Command) -> str:
    return table(["command", "description"],
                 ([link(each), prose(each.intro)] for each in command.subcommands))


def new_options(command: Command, described: dict[Option, str]) -> list[str]:
    """Describes a command's options, but only refers to those that the page already has.

    `described` maps those to a link. Commands share whole groups of options, so the options that
    have a heading of their own in the help are added to it.
    """
    own = [option for option in command.options if option not in described]
    shared: dict[str, list[str]] = {}
    for option in command.options:
        if option in described:
            shared.setdefault(described[option], []).append(f"`{option.name}`")
    grouped = [option for option in own if option.heading not in ("Arguments", "Options")]
    described.update(dict.fromkeys(grouped, link(command)))
    parts = [options_table(option for option in own if option not in grouped)]
    for heading, options in groupby(grouped, lambda option: option.heading):
        parts += [f"**{heading}**", options_table(options)]
    references = "; ".join(f"{', '.join(names)} (see {place})" for place, names in shared.items())
    return [*parts, references and f"It also takes {references}."]


def command_section(command: Command, described: dict[Option, str]) -> list[str]:
    heading = f"{'#' * len(command.words)} {command.name}"
    intro = prose(command.intro).removesuffix(".") + "."
    if not command.subcommands:
        usage = [command.name, "[OPTIONS]" if any(o.is_flag for o in command.options) else "",
                 command.arguments]
        examples = [f"For example: `{each}`" for each in command.examples if each != command.name]
        return [heading, f"`{' '.join(filter(None, usage))}`", " ".join([intro, *examples]),
                *new_options(command, described)]
    for each in command.subcommands:
        if each.words[-1] == "list" and each.options == command.options:
            return [heading, f"{intro} Without a subcommand, it runs {link(each)}.",
                    commands_table(command)]
    return [heading, intro, commands_table(command), options_table(command.options)]


def render(program: Command) -> str:
    parts = [NOTICE, f"# {program.name}", f"{prose(program.intro)} {INTRODUCTIONS[program.name]}"]
    described: dict[Option, str] = {}
    if any(option.name == "--config" for option in program.options):
        flags = [each for each in program.options if each.name in help_text.COMMAND_LINE_ONLY]
        settings = [each for each in program.options if each not in flags]
        parts += ["## Options", options_table(flags),
                  "## Settings", SETTINGS, settings_table(settings)]
    elif not program.subcommands:
        parts += ["## Options", options_table(program.options)]
    else:
        uses = Counter(option for command in program.descendants() for option in command.options
                       if option.heading == "Options")
        described = {option: "[common options](#common-options)"
                     for option, count in uses.items() if count >= COMMON_USES}
        parts += ["## Options", options_table(program.options),
                  "## Common options", "Each command says whether it takes these.",
                  options_table(described),
                  "## Commands", commands_table(program)]
    for topic in program.subcommands:
        # Readers of `vcp receipts` are not sent to another group of commands, such as `vcp fl`.
        known = described.copy() if topic.subcommands else described
        for command in (topic, *topic.descendants()):
            parts += command_section(command, known)
    return "\n\n".join(filter(None, parts)) + "\n"


def endpoint_row(method: str, path: str, operation: Schema) -> list[str]:
    roles = [f"`{role}`" for choice in operation["security"] for role in choice["bearer"]]
    return [f"`{method.upper()} {path}`", operation["summary"],
            ", ".join(roles) or "no token needed"]


def render_endpoints(document: Schema) -> str:
    parts = [ENDPOINTS]
    for topic in document["tags"]:
        rows = [endpoint_row(method, path, operation)
                for path, operations in document["paths"].items()
                for method, operation in operations.items() if topic["name"] in operation["tags"]]
        parts += [f"## {topic['name']}", topic["description"],
                  table(["endpoint", "summary", "roles"], rows)]
    return "\n\n".join(parts) + "\n"


def main(bin_dir: str, directory: str | Path = REFERENCE) -> None:
    for name in INTRODUCTIONS:
        page = render(help_text.read(str(Path(bin_dir, name).absolute())))
        Path(directory, f"{name}.md").write_text(page, encoding="utf-8")
    page = render_endpoints(served_document(Path(bin_dir).absolute()))
    Path(directory, "endpoints.md").write_text(page, encoding="utf-8")


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    main(*sys.argv[1:])

# SPDX-License-Identifier: Apache-2.0
"""The interface of a release: its OpenAPI document, and its programs' flags and settings.

After a release, record the interface with that release's programs:

    scripts/python tests/e2e/harness/contract.py BIN_DIR tests/e2e/contract/VERSION.json.gz
"""

import gzip
import json
import re
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from harness.expect import ok  # noqa: E402
from harness.programs import Daemon, Programs  # noqa: E402

FLAG = re.compile(r"(?<![\w-])--[a-z][a-z-]*")


def flags(programs, *command):
    """Returns the flags that `--help` lists for a program or one of its commands."""
    return sorted(set(FLAG.findall(programs.run(*command, "--help").stdout.decode())))


def commands(programs, *command):
    """Returns the flags of a command and of all its subcommands, keyed by the full command."""
    found = {" ".join(command): flags(programs, *command)}
    text = programs.run(*command, "--help").stdout.decode()
    _, _, listed = text.partition("ubcommands:")
    for name in re.findall(r"^ {2}([a-z][a-z-]*)", listed, re.MULTILINE):
        found |= commands(programs, *command, name)
    return found


def offered(programs, daemon):
    """Returns the whole interface that other programs may rely on."""
    return {"openapi": ok(daemon.anonymous.get("/openapi.json")),
            "flags": {name: found for program in ("vcpd", "vcp-node", "vcp")
                      for name, found in commands(programs, program).items()}}


def broken_promises(old, new):
    """Yields one line for each thing that the old contract offers and the new one does not."""
    for name, kept in old["flags"].items():
        for flag in sorted(set(kept) - set(new["flags"].get(name, []))):
            yield f"{name} {flag} is gone"
    yield from Documents(old["openapi"], new["openapi"]).broken_promises()


class Documents:
    """Compares two OpenAPI documents from the point of view of a client of the old one."""

    def __init__(self, old, new):
        self.old, self.new = old, new
        self.seen = set()

    def broken_promises(self):
        for path, operations in self.old["paths"].items():
            for method, old in operations.items():
                where = f"{method.upper()} {path}"
                new = self.new["paths"].get(path, {}).get(method)
                if new is None:
                    yield f"{where} is gone"
                else:
                    yield from self._operation(where, old, new)

    def _operation(self, where, old, new):
        kept = {(given["in"], given["name"]) for given in new.get("parameters", [])}
        for given in old.get("parameters", []):
            if (given["in"], given["name"]) not in kept:
                yield f"{where}: the parameter {given['name']} is gone"
        yield from self._content(f"{where} takes", old.get("requestBody"), new.get("requestBody"),
                                 self._taken)
        for status, answer in old["responses"].items():
            if status.startswith("2"):
                yield from self._content(f"{where} answers", answer, new["responses"].get(status),
                                         self._answered)

    def _content(self, where, old, new, compare):
        for kind, form in (old or {}).get("content", {}).items():
            now = (new or {}).get("content", {}).get(kind)
            if now is None:
                yield f"{where} no {kind}"
            elif "schema" in form:
                yield from compare(where, form["schema"], now.get("schema", {}))

    def _taken(self, where, old, new):
        """Checks that every request that was valid is still valid."""
        old, new, known = self._resolved(where, old, new)
        if known:
            return
        for name in sorted(set(new.get("required", [])) - set(old.get("required", []))):
            yield f"{where} {name} only, which was optional"
        for word in old.get("enum", []):
            if "enum" in new and word not in new["enum"]:
                yield f"{where} no {word!r}"
        for name, schema in old.get("properties", {}).items():
            if name not in new.get("properties", {}):
                yield f"{where} no {name}"
            else:
                yield from self._taken(f"{where} {name}:", schema, new["properties"][name])

    def _answered(self, where, old, new):
        """Checks that a response still has everything that it had before."""
        old, new, known = self._resolved(where, old, new)
        if known:
            return
        for name, schema in old.get("properties", {}).items():
            if name not in new.get("properties", {}):
                yield f"{where} without {name}"
            else:
                yield from self._answered(f"{where} {name}:", schema, new["properties"][name])
        if "items" in old:
            yield from self._answered(f"{where} items:", old["items"], new.get("items", {}))

    def _resolved(self, where, old, new):
        """Returns both schemas with references resolved, and whether this pair was seen before."""
        old, new = (schema if isinstance(schema, dict) else {} for schema in (old, new))
        pair = (where.split()[2], old.get("$ref"), new.get("$ref"))
        known = None not in pair and pair in self.seen
        self.seen.add(pair)
        return self._whole(self.old, old), self._whole(self.new, new), known

    def _whole(self, document, schema):
        """Returns a schema with the members of all its parts merged."""
        whole = dict(schema)
        if reference := whole.pop("$ref", None):
            whole |= self._whole(document, document["components"]["schemas"][
                reference.rsplit("/", 1)[1]])
        parts = whole.pop("allOf", []) + whole.pop("anyOf", []) + whole.pop("oneOf", [])
        for part in (self._whole(document, part) for part in parts):
            members = {**part.get("properties", {}), **whole.get("properties", {})}
            whole = {**part, **whole}
            if members:
                whole["properties"] = members
        return whole


def capture(bin_dir, path):
    """Writes the interface of these programs to a file."""
    programs = Programs(bin_dir)
    with tempfile.TemporaryDirectory() as work:
        daemon = Daemon(programs, Path(work)).start()
        try:
            contract = offered(programs, daemon)
        finally:
            programs.end(daemon)
    Path(path).write_bytes(gzip.compress(json.dumps(contract).encode(), mtime=0))


if __name__ == "__main__":
    capture(*sys.argv[1:])

# SPDX-License-Identifier: Apache-2.0
"""Runs calls of the Python package in a process of this machine, in place of a node."""

import os
import subprocess

from ambient_vcp.calls.runtime import arguments
from ambient_vcp.functions.definition import Definition
from harness.tools.packages import python314


def call_natively(folder, function, *args, exact=False, path=(), **keywords):
    """Returns a function's result. It sees only the standard library and the folders `path`."""
    definition = Definition(function, exact, ["any"] if path else [], ())
    definition.bind(keywords, is_shared=False)
    for name, content in definition.files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)
    # The code of nodes uses the private parser of JSON, whose interface changed in Python 3.15.
    command = [python314(), "-I", "-S", *arguments([*map(os.fspath, path)], [])]
    ran = subprocess.run(command, cwd=folder, input=definition.call(args).input,
                         capture_output=True, check=False)
    assert ran.returncode == 0, ran.stderr.decode()
    return definition.result(ran.stdout)

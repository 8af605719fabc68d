# SPDX-License-Identifier: Apache-2.0
"""Runs Python code in the sandbox."""

import bz2
import json
import lzma
from pathlib import Path

import pytest


@pytest.fixture
def run_python(programs, tmp_path):
    """Runs an interpreter with `vcp run` in a temporary folder, and returns the process."""

    def run(interpreter, *arguments, options=(), stdin=None):
        source = ["--input", "-"] if stdin is not None else []
        return programs.run("vcp", "run", interpreter, *options, *source, "--", *arguments,
                            stdin=stdin, cwd=tmp_path, timeout=1000)

    return run


@pytest.fixture
def check_standard_library(run_python):
    """Runs standard_library.py, and exchanges compressed data with it."""

    def check(interpreter):
        script = Path(__file__).with_name("standard_library.py")
        plain = script.read_bytes()
        given = {"plain": plain, "bz2": bz2.compress(plain), "xz": lzma.compress(plain)}
        ran = run_python(interpreter, "-c", plain.decode(), options=["--scratch-mb", 8],
                         stdin=json.dumps(given, default=bytes.hex).encode())
        assert ran.returncode == 0, ran.stderr.decode()
        answer = json.loads(ran.stdout)
        assert bz2.decompress(bytes.fromhex(answer["bz2"])) == plain
        assert lzma.decompress(bytes.fromhex(answer["xz"])) == plain

    return check

# SPDX-License-Identifier: Apache-2.0
"""The plain interpreter's standard library, and how the Python package gets its interpreters."""

import json
from hashlib import sha256

import pytest

from ambient_vcp import interpreter
from ambient_vcp.interpreter import NUMPY, PANDAS, PLAIN, Interpreter, Unavailable, choose
from harness.tools.interpreters import python_interpreter

MODULE = Interpreter("python-test", sha256(b"module").hexdigest(), build_options=("--test",))


def test_the_standard_library_works(check_standard_library):
    check_standard_library(python_interpreter())


def test_only_code_that_imports_numpy_gets_the_larger_interpreter():
    assert choose([]) is choose(["networkx"]) is PLAIN
    assert choose(["networkx", "numpy"]) is NUMPY
    assert choose(["pandas"]) is choose(["numpy", "pandas"]) is PANDAS
    assert choose(["dateutil"]) is PLAIN


@pytest.fixture
def checkout(tmp_path):
    """Makes `clients/python` of a checkout, with a build script that runs the given commands."""

    def make(commands):
        folder = tmp_path / "a checkout/clients/python"
        script = folder / "interpreter/build"
        for file in (script, folder / "src/ambient_vcp/a.py", folder / "../../scripts/wasi.sh"):
            file.resolve().parent.mkdir(parents=True)
            file.resolve().touch()
        script.write_text(f'#!/bin/sh\ncd "{folder}/src/ambient_vcp"\necho "$@" >>runs\n{commands}')
        script.chmod(0o755)
        return folder

    return make


@pytest.fixture
def installed(tmp_path, monkeypatch):
    """Moves the package to a folder like site-packages, and returns its metadata's folder."""
    monkeypatch.setattr(interpreter, "PACKAGE", tmp_path / "site/ambient_vcp")
    interpreter.PACKAGE.mkdir(parents=True)
    (tmp_path / "site/ambient_vcp-1.dist-info").mkdir()
    return tmp_path / "site/ambient_vcp-1.dist-info"


def test_a_checkout_builds_an_interpreter_when_it_is_first_needed(checkout, monkeypatch, capsys):
    package = checkout("printf module >python-test.wasm") / "src/ambient_vcp"
    monkeypatch.setattr(interpreter, "PACKAGE", package)
    MODULE.file.write_bytes(b"from an earlier version")
    assert MODULE.read() == MODULE.read() == b"module"
    assert (package / "runs").read_text() == "--test\n"
    assert "takes eight minutes" in capsys.readouterr().err


def test_an_installation_builds_in_the_checkout_that_it_came_from(checkout, installed):
    folder = checkout("printf 'by other tools' >python-test.wasm; exit 3")
    (installed / "direct_url.json").write_text(json.dumps({"url": folder.as_uri(), "dir_info": {}}))
    assert MODULE.read() == b"by other tools"


def test_a_failed_build_is_reported(checkout, monkeypatch):
    folder = checkout("echo 'clang-19 is missing' >&2; exit 1")
    monkeypatch.setattr(interpreter, "PACKAGE", folder / "src/ambient_vcp")
    with pytest.raises(Unavailable, match="clang-19 is missing"):
        MODULE.read()


@pytest.mark.usefixtures("installed")
def test_without_a_checkout_only_the_pinned_module_is_used():
    with pytest.raises(Unavailable, match="has no interpreter python-test.wasm"):
        MODULE.read()
    MODULE.file.write_bytes(b"damaged")
    with pytest.raises(Unavailable, match="is not the interpreter that"):
        MODULE.read()
    MODULE.file.write_bytes(b"module")
    assert MODULE.read() == b"module"

# SPDX-License-Identifier: Apache-2.0
"""The command that publishes interpreters and the inference program, with tiny modules."""

import sys
import zipfile
from hashlib import sha256

import pytest

from ambient_vcp import Mesh
from ambient_vcp.publish import BUILD_INTERPRETER, BUILD_PROGRAM, main

EMPTY = bytes.fromhex("0061736d01000000 010401600000 03020100 0503010001"
                      "071302065f73746172740000066d656d6f72790200 0a040102000b")


def module(letter):
    return EMPTY + b"\0\2\1" + letter  # a custom section


@pytest.fixture
def daemon(start_daemon):
    return start_daemon()


@pytest.fixture
def publish(daemon, tmp_path, monkeypatch, capfd):
    def publish(*words, token=daemon.admin_token):
        monkeypatch.setenv("VCP_SERVER", daemon.url)
        monkeypatch.setenv("VCP_TOKEN", token)
        monkeypatch.setattr(sys, "argv", ["publish", "--from", str(tmp_path), *words])
        return main(), capfd.readouterr().err

    return publish


def has(daemon, name, content):
    with Mesh(daemon.url, daemon.token("submitter", "ann")) as mesh:
        return mesh.upload(name) == f"sha256:{sha256(content).hexdigest()}"


def test_a_release_is_published_for_everyone(publish, daemon, tmp_path):
    assert "lacks python.wasm" in publish()[1]
    (tmp_path / "infer.wasm").write_bytes(module(b"a"))
    assert "is not a folder" in publish("--from", str(tmp_path / "infer.wasm"))[1]
    with zipfile.ZipFile(tmp_path / "ambient_vcp-0.5.0-py3-none-any.whl", "w") as wheel:
        wheel.writestr("ambient_vcp/python.wasm", module(b"b"))
    for _ in range(2):
        status, said = publish()
        assert status == 0 and "python does not have the hash" in said
    assert has(daemon, "infer", module(b"a")) and has(daemon, "python", module(b"b"))

    (tmp_path / "infer.wasm").write_bytes(module(b"c"))
    status, said = publish("infer")
    assert status == 1 and "--replace" in said
    assert publish("infer", "--replace")[0] == 0 and has(daemon, "infer", module(b"c"))
    (tmp_path / "SHA256SUMS").write_text(f"{'0' * 64}  infer.wasm\n")
    status, said = publish("infer")
    assert status == 1 and "SHA256SUMS" in said


def test_a_checkout_is_built_after_a_notice(publish, daemon, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "made").write_bytes(EMPTY)
    (tmp_path / "clients/python/src/ambient_vcp").mkdir(parents=True)
    copy = "cp made clients/python/src/ambient_vcp/python${1#-}.wasm; exit 3"
    for script, text in ((BUILD_INTERPRETER, copy), (BUILD_PROGRAM, "exit 1")):
        (tmp_path / script).parent.mkdir()
        (tmp_path / script).write_text(f"#!/bin/sh\necho compiling; {text}")
        (tmp_path / script).chmod(0o755)
    status, said = publish(token="wrong")
    assert status == 1 and "compiling" not in said
    status, said = publish("infer", "python-scipy", token=daemon.token("submitter", "ann"))
    assert status == 1 and "infer was not published" in said and "only its owner" in said
    assert said.index("takes hours") < said.index("compiling")
    assert has(daemon, "python-scipy", EMPTY)

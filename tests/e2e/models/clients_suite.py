# SPDX-License-Identifier: Apache-2.0
"""The clients and their guide, with the real inference program and Hugging Face's real client.

This belongs to the step `models` of `scripts/test`.
"""

import json
import os
import shutil
from base64 import b64decode

import numpy as np
import pytest
from test_model_jobs import field, write

import ambient_vcp
from exports.folders import export, report
from harness.tools.inference import ROOT, SECONDS
from harness.tools.packages import CACHE, succeed
from manual.reader import Reader

MINILM = "sentence-transformers/all-MiniLM-L6-v2"
SMOLLM = "HuggingFaceTB/SmolLM2-135M-Instruct"


def relu_graph():
    """Returns an ONNX model that computes y = max(x, 0) for a matrix of floats."""
    def value(name):
        shape = field(1, field(2, b"rows")) + field(1, b"\x08\x03")
        return field(1, name) + field(2, field(1, b"\x08\x01" + field(2, shape)))
    node = field(1, b"x") + field(2, b"y") + field(4, b"Relu")
    graph = field(1, node) + field(2, b"own") + field(11, value(b"x")) + field(12, value(b"y"))
    return b"\x08\x08" + field(7, graph) + field(8, b"\x10\x11")


@pytest.fixture(scope="module")
def mesh(server, real_node, vcp, infer):
    assert vcp("modules", "add", infer.program, "--name", "infer").returncode == 0
    with ambient_vcp.Mesh(server.url, server.admin_token, ca_file=server.ca_file) as mesh:
        yield mesh


@pytest.fixture(scope="module")
def models(vcp, mesh, tools):
    def run(*arguments, code=0):
        ran = vcp("models", *arguments, timeout=SECONDS)
        assert ran.returncode == code, ran.stderr.decode()
        return ran.stdout.decode(), ran.stderr.decode()
    return run


def test_batches_change_no_bit_and_lose_no_item(models, mesh, downloaded, tmp_path):
    texts = write(tmp_path / "texts", {"a": "A cat.", "b": b"\xff", "c": "word " * 1_600_000})
    printed, said = models("embed", texts, code=1)
    assert "(file=b) failed" in said and "UTF-8" in said
    assert models("embed", texts, "--per-task", 1, code=1)[0] == printed
    models("embed", texts, "--npy", tmp_path / "all.npy", code=1)
    saved = np.load(tmp_path / "all.npy")
    found = mesh.models.embed(["A cat.", "A dog."], model=downloaded(MINILM))
    assert saved.shape == (3, 384) and np.isnan(saved[1]).all()
    assert (saved[0] == np.float32(found[0].vector)).all()
    assert "output" not in found[1].answer.receipt.check().not_compared


def test_an_export_replays_without_the_hub(models, server, programs, tmp_path):
    texts = write(tmp_path / "texts", {"a": "A cat.", "b": "A dog."})
    models("embed", texts, "--per-task", 1, "--tag", "exported=yes")
    export(server, tmp_path / "folder", "--tag", "exported=yes")
    found = report(programs, "replay", tmp_path / "folder")
    assert (found["replayed"], found["findings"]) == (2, [])


def test_requests_get_the_results_of_the_plain_commands(models, mesh, downloaded, tmp_path):
    def line(id, url, **body):
        return json.dumps({"custom_id": id, "method": "POST", "url": url, "body": body}) + "\n"
    chat = {"model": SMOLLM, "messages": [{"role": "user", "content": "Hi"}], "max_tokens": 4}
    lines = [line("a", "/v1/embeddings", model=MINILM, input="A cat.", dimensions=8,
                  encoding_format="base64"),
             line("b", "/v1/chat/completions", **chat),
             line("c", "/v1/chat/completions", **chat, colour="red"),
             line("d", "/v1/chat/completions", **chat, top_p=7).replace(": 7", ": 1e999")]
    path = write(tmp_path, {"in.jsonl": "".join(lines)}) / "in.jsonl"
    a, b, c, d = map(json.loads, models("batch", path, code=1)[0].splitlines())
    [short] = mesh.models.embed(["A cat."], model=downloaded(MINILM), dimensions=8)
    packed = b64decode(a["response"]["body"]["data"][0]["embedding"])
    assert packed == np.float32(short.vector).tobytes()
    assert a["response"]["body"]["usage"]["prompt_tokens"] == short.tokens
    [choice] = b["response"]["body"]["choices"]
    assert choice["message"]["content"] + "\n" == models("generate", "Hi", "--max-tokens", 4)[0]
    assert choice["finish_reason"] == "length"
    assert "colour" in c["error"]["message"] and d["error"]


def test_arrays_go_in_and_out(models, mesh, tmp_path):
    own = write(tmp_path, {"own.onnx": relu_graph(), "x.jsonl": '{"x": [[-1, 0, 2]]}'}) / "own.onnx"
    x = np.arange(-3, 3, dtype=np.float32).reshape(3, 2).T
    for outputs in mesh.models.run_many([x, x.astype(">f4"), {"x": x}], model=own):
        assert outputs["y"].dtype == np.float32 and (outputs["y"] == np.maximum(x, 0)).all()
    with pytest.warns(ambient_vcp.MeshWarning, match="mask"):
        mesh.models.run(np.ma.masked_equal(x, 2), model=own)
    assert json.loads(models("run", tmp_path / "x.jsonl", "--model", own)[0]) == {"y": [[0, 0, 2]]}


def test_only_a_complete_cache_is_used_offline(models, server, tools, downloaded, tmp_path,
                                               monkeypatch):
    snapshot = downloaded(MINILM)
    repository = snapshot.parents[1]
    copy = shutil.copytree(repository, tmp_path / "hub" / repository.name, symlinks=True)
    write(copy, {"refs/main": snapshot.name})  # A download of a commit notes no branch.
    monkeypatch.setenv("HF_HUB_CACHE", str(copy.parent))
    monkeypatch.setenv("HF_HUB_OFFLINE", "1")
    text = write(tmp_path, {"a.txt": "A cat."}) / "a.txt"
    script = """if True:
        import sys, ambient_vcp
        sys.stderr = sys.stdout
        try:
            ambient_vcp.Mesh().models.embed(["A cat."], model=sys.argv[1])
        except ambient_vcp.MeshError as error:
            print(error)"""
    env = os.environ | {"PYTHONPATH": str(ROOT / "clients/python/src"), "VCP_SERVER": server.url,
                        "VCP_TOKEN": server.admin_token, "HF_HUB_DISABLE_PROGRESS_BARS": "1"}

    def messages(name, code):
        python = succeed(tools / "python", "-B", "-c", script, name, env=env, timeout=SECONDS)
        return models("embed", text, "--model", name, code=code)[1], python

    assert not any("warning" in said.lower() for said in messages(f"{MINILM}@{snapshot.name}", 0))
    (copy / "snapshots" / snapshot.name / "modules.json").unlink()
    assert all("modules.json" in said for said in messages(MINILM, 1))
    shutil.rmtree(copy / "trees")
    assert all("may be incomplete" in said for said in messages(MINILM, 0))


def test_the_guide(programs, infer, start_daemon, start_node, tools, tmp_path):
    reader = Reader(programs, start_daemon(), start_node, tmp_path)
    reader.add_to_path(tools)
    reader.has_python_package()
    reader.env["HF_HOME"] = os.environ.get("HF_HOME", str(CACHE.parent / "huggingface"))
    reader.env["HF_HUB_DISABLE_PROGRESS_BARS"] = "1"
    succeed(programs.path("vcp"), "modules", "add", infer.program, "--name", "infer",
            env=reader.env)
    reader.follow("docs/guides/models.md")

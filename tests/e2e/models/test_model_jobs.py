# SPDX-License-Identifier: Apache-2.0
"""Both clients plan, batch and download for a program that understands plans, here a stand-in."""

import json
import math
import os
import shutil
import signal
import struct
import subprocess
import sys
import time
from base64 import b64decode
from hashlib import sha256
from pathlib import Path

import hub_stand_in
import pytest

import ambient_vcp
from ambient_vcp import MeshError, MeshWarning, TaskFailed
from harness.tools.packages import succeed
from harness.wait import eventually

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

HERE = Path(__file__).parent
HEADER = struct.pack("<Q", 2) + b"{}"
WEIGHTS = HEADER + bytes(5000)


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    path = tmp_path_factory.mktemp("program") / "infer.wasm"
    succeed("clang-19", "--target=wasm32-wasi", "-O1", "-s", HERE / "planning_stand_in.c",
            "-o", path)
    return path


@pytest.fixture(scope="module")
def mesh(server, real_node, vcp, program):
    assert vcp("modules", "add", program, "--name", "infer").returncode == 0
    with ambient_vcp.Mesh(server.url, server.admin_token, ca_file=server.ca_file) as mesh:
        yield mesh


def write(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content if isinstance(content, bytes) else content.encode())
    return folder


def plan(**changes):
    return json.dumps({"weights": ["model.safetensors"], "memory_mb": 100, "items": "texts",
                       "per_task": 3, "warnings": [], **changes})


@pytest.fixture
def model(tmp_path):
    return write(tmp_path / "model", {
        "config.json": plan(), "1_Pooling/config.json": "{}", "vocab.txt": "a", "secret.txt": "s",
        "model.safetensors": WEIGHTS, "onnx/model.onnx": b"\x08\x07"})


@pytest.fixture
def texts(tmp_path):
    return write(tmp_path / "texts", {"a": "one", "b": "", "c": "three", "d": "four"})


@pytest.fixture
def models(vcp, mesh, model):
    """Runs `vcp models` with the model, checks its exit code, and returns both of its streams."""
    def run(*arguments, code=0, model=model):
        ran = vcp("models", *arguments, "--model", model)
        assert ran.returncode == code, ran.stderr.decode()
        return ran.stdout.decode(), ran.stderr.decode()
    return run


def lengths(output):
    return [json.loads(line)["vector"][0] for line in output.splitlines()]


def newest_set(mesh, skip=0):
    return mesh.sets.list(skip + 1)[skip]


def has_blob(mesh, content):
    return f"sha256:{sha256(content).hexdigest()}" in [blob.id for blob in mesh.blobs.list(None)]


def contents(folder):
    return {path.name: path.read_bytes() for path in folder.iterdir()}


# --- Plans

def test_a_refusal_is_shown_once_before_the_weights_are_uploaded(models, mesh, model, texts):
    write(model, {"config.json": "infer: unsupported", "model.safetensors": WEIGHTS + b"refused"})
    assert models("embed", texts, code=1)[1].count("infer: unsupported") == 1
    with pytest.raises(TaskFailed, match="infer: unsupported"):
        mesh.models.embed(texts, model=model)
    assert has_blob(mesh, HEADER) and not has_blob(mesh, WEIGHTS + b"refused")


@pytest.mark.parametrize(("lie", "message"), [
    ({"weights": ["secret.txt"]}, "not among the model's weights"),
    ({"weights": ["../model/model.safetensors"]}, "not among the model's weights"),
    ({"memory_mb": 5000}, "no task can have its memory_mb")])
def test_a_lying_plan_gets_nothing(models, mesh, model, texts, lie, message):
    write(model, {"config.json": plan(**lie)})
    assert message in models("embed", texts, code=1)[1]
    with pytest.raises(MeshError, match=message):
        mesh.models.embed(texts, model=model)
    assert not has_blob(mesh, b"s")


def test_a_lying_plan_cannot_make_paths_of_texts(models, mesh, model, tmp_path):
    write(model, {"config.json": plan(items="files"), "tokenizer.json": "{}"})
    table = write(tmp_path, {"t.csv": "text\nmodel/secret.txt\n"}) / "t.csv"
    assert lengths(models("embed", table)[0]) == [len("model/secret.txt")]
    assert mesh.models.entities(table, model=model)[0].entities[0].end == len("model/secret.txt")
    assert "the model takes texts" in models("classify", table, code=1)[1]
    with pytest.raises(MeshError, match="the model takes texts"):
        mesh.models.classify(table, model=model)


def test_both_clients_submit_equal_plans_and_batches(models, mesh, model, texts):
    write(model, {"config.json": plan(warnings=["odd setting"])})
    flags = ["--weights", "model.safetensors", "--ignore-setting", "x", "--dimensions", 2]
    assert models("embed", texts, *flags, "--name", "n", "--priority", 7)[1].count("odd set") == 1
    with pytest.warns(MeshWarning, match="odd setting"):
        mesh.models.embed(texts, model=model, weights="model.safetensors", ignore_settings=["x"],
                          dimensions=2, name="n", priority=7)
    tasks = mesh.tasks(6)
    assert [(task.name or None, task.data["priority"]) for task in tasks[3:]] == [
        ("n", 7), ("n", 7), (None, 7)]
    records = [mesh.receipt(task.id).record for task in tasks]
    for python, vcp in zip(records[:3], records[3:], strict=True):
        assert all(python[name] == vcp[name] for name in ("argv", "files", "limits", "output"))
    assert records[0]["argv"] == ["--batch", "--weights=model.safetensors", "--ignore-setting=x",
                                  "embed", "--dimensions=2"]
    sent = ["config.json", "1_Pooling/config.json", "vocab.txt", "model.safetensors"]
    assert records[0]["files"]["size"] == sum((model / name).stat().st_size for name in sent)
    assert records[0]["limits"]["memory_mb"] == 100


def newest_argv(mesh):
    return mesh.receipt(mesh.tasks(1)[0].id).record["argv"]


def test_prompts_without_a_seed_draw_their_own(models, mesh, model, texts):
    for seed in (None, 0):
        models("generate", "--prompts", texts, *([] if seed is None else ["--seed", seed]))
        assert ("--own-seeds" in newest_argv(mesh)) == (seed is None)
        mesh.models.generate_many(texts, model=model, seed=seed)
        assert ("--own-seeds" in newest_argv(mesh)) == (seed is None)


def test_an_empty_prefix_reaches_the_program(models, mesh, model, texts):
    models("embed", texts, "--prefix", "")
    assert newest_argv(mesh)[-1] == "--prefix="
    mesh.models.embed(texts, model=model, prefix="")
    assert newest_argv(mesh)[-1] == "--prefix="


def test_a_graph_with_copied_settings_keeps_the_pooling_above_it(models, mesh, model, texts):
    settings = plan(weights=["onnx/model.onnx"])
    write(model, {"config.json": settings, "onnx/config.json": settings, "modules.json": "[]"})
    models("embed", texts, model=model / "onnx/model.onnx")
    assert "--weights=onnx/model.onnx" in newest_argv(mesh)
    mesh.models.embed(texts, model=model / "onnx/model.onnx")
    assert "--weights=onnx/model.onnx" in newest_argv(mesh)


def test_python_remembers_a_plan_until_the_model_changes(mesh, model):
    def count_tasks():
        before = len(mesh.tasks(None))
        mesh.models.generate("Hi", model=model, system=str(model))
        return len(mesh.tasks(None)) - before
    assert [count_tasks(), count_tasks()] == [2, 1]
    write(model, {"vocab.txt": "b"})
    assert count_tasks() == 2


def field(number, content):
    size, length = len(content), b""
    while size >= 0x80:
        length, size = length + bytes([size & 0x7F | 0x80]), size >> 7
    return bytes([number << 3 | 2]) + length + bytes([size]) + content


def test_a_lone_graph_is_outlined_and_sent_without_its_neighbours(models, mesh, model):
    def graph(data):
        tensor = b"\x08\x05" + field(8, b"name") + data
        in_subgraph = field(1, field(5, field(6, field(5, tensor))))
        small = field(5, field(9, bytes(1024)))
        return b"\x08\x07" + field(7, field(5, tensor) + in_subgraph + small)
    write(model, {"own.onnx": graph(field(9, bytes(1025))),
                  "config.json": plan(weights=["own.onnx"])})
    models("generate", "Hi", model=model / "own.onnx")
    mesh.models.generate("Hi", model=model / "own.onnx")
    task, python, _, vcp = (mesh.receipt(each.id).record for each in mesh.tasks(4))
    assert task["argv"][0] == "--weights=own.onnx" and python["files"] == vcp["files"]
    small = len((model / "config.json").read_text() + "{}a")
    assert has_blob(mesh, graph(b"")) and vcp["files"]["size"] == small + len(graph(b""))


def test_no_wait_returns_without_a_node(models, mesh, texts):
    made, said = models("embed", texts, "--no-wait", "--region", "nowhere")
    assert "unchecked" in said and "--per-task" in said
    assert mesh.sets.cancel(made.strip()).tasks == 4
    assert mesh.tasks(5)[4].status == "cancelled"


def test_no_wait_returns_for_a_table_too(models, mesh, tmp_path):
    table = write(tmp_path, {"t.csv": "text\na\nb\n"}) / "t.csv"
    made, said = models("embed", table, "--no-wait", "--region", "nowhere")
    assert "unchecked" in said and mesh.sets.cancel(made.strip()).tasks == 1


# --- Batches

def test_batches_look_like_single_tasks(vcp, models, mesh, texts, tmp_path):
    write(texts, {f"e{i}": "x" * i for i in range(7)} | {"bad": "fail"})
    seen = []
    for name, flags, tasks in (("single", ["--per-task", 1], 12), ("batched", [], 4)):
        printed, said = models("embed", texts, *flags, code=1)
        assert "(file=bad) failed" in said and "told to fail" in said
        made = newest_set(mesh)
        assert made.tasks == tasks and vcp("sets", "output", made.id).stdout.decode() == printed
        models("embed", texts, *flags, "--out", tmp_path / name, code=1)
        vcp("sets", "output", made.id, "--csv", tmp_path / "table.csv")
        seen.append((printed, contents(tmp_path / name), (tmp_path / "table.csv").read_text(),
                     mesh.sets.table(made.id)))
    assert seen[0] == seen[1] and "00-a" in seen[1][1]


@pytest.mark.parametrize("flags", [["--reuse"], ["--gas", "1e9"], ["--memory-mb", 50]])
def test_terms_per_item_keep_one_item_in_a_task(models, mesh, texts, flags):
    assert "--per-task" in models("embed", texts, *flags)[1]
    assert newest_set(mesh).tasks == 4
    models("embed", texts, *flags, "--per-task", 2)
    assert newest_set(mesh).tasks == 2


def test_a_placeholder_is_filled_in_for_each_file(models, mesh, texts):
    assert "each item is a task" in models("embed", texts, "--prefix", "{index} {file}: ")[1]
    assert mesh.receipt(mesh.tasks(1)[0].id).record["argv"] == ["embed", "--prefix=3 d: "]


def test_commands_for_sets_tell_of_every_failed_item(vcp, models, mesh, texts):
    models("embed", texts)
    assert vcp("sets", "wait", newest_set(mesh).id).returncode == 0
    write(texts, {f"e{i}": "fail" for i in range(12)})
    assert models("embed", texts, "--per-task", 9, code=1)[1].count("told to fail") == 12
    waited = vcp("sets", "wait", newest_set(mesh).id)
    assert waited.returncode == 1 and b"12 of 16 items failed" in waited.stderr
    assert b"4 of 16 items completed" in vcp("sets", "output", newest_set(mesh).id).stderr


def test_a_check_of_one_file_against_a_batch_says_what_to_do(vcp, models, mesh, server, texts):
    models("embed", texts)
    write(texts, {"receipt": vcp("receipts", "get", mesh.tasks(1)[0].id).stdout,
                  "key": server.anonymous.get("/log/key").body})
    for flag in ("--input=d", "--argv=embed"):
        ran = vcp("receipts", "verify", "receipt", "--key", "key", flag, cwd=texts)
        assert ran.returncode == 1 and b"--per-task 1" in ran.stderr


def test_an_output_that_is_no_result_loses_nothing_else(mesh, model):
    found = mesh.models.embed(["lie[", "lie{}", "ab"], model=model, return_exceptions=True)
    assert [found[0].reason, found[1].reason] == ["invalid_output"] * 2 and found[2].vector[0] == 2


def test_the_items_of_a_failed_batch_run_singly(vcp, models, mesh, model, texts):
    printed, said = models("embed", write(texts, {"b": "trap"}), code=1)
    assert lengths(printed) == [3, 5, 4] and "(file=b) failed: trap" in said
    assert vcp("sets", "output", newest_set(mesh, skip=1).id).stdout.decode() == printed
    found = mesh.models.embed(texts, model=model, return_exceptions=True)
    assert found[1].reason == "trap" and [found[i].vector[0] for i in (0, 2, 3)] == [3, 5, 4]
    assert "input" not in found[0].answer.receipt.check().not_compared


def test_python_names_the_tag_that_the_items_of_a_failed_batch_lose(mesh, model):
    tags = {f"tag{number}": "a" for number in range(1, 17)}
    with pytest.warns(MeshWarning, match="without the tag tag16"):
        found = mesh.models.embed(["a", "trap"], model=model, tags=tags, return_exceptions=True)
    assert tags.keys() - found[0].answer.task.tags.keys() == {"tag16"}


def test_a_tag_that_the_single_items_lose_is_named(models, texts):
    tags = [word for number in range(16) for word in ("--tag", f"k{number}=v")]
    _, said = models("embed", write(texts, {"b": "trap"}), *tags, code=1)
    assert "lack the tag k15=v" in said


def test_python_names_a_bad_item_and_keeps_the_others(mesh, model, texts):
    with pytest.raises(TaskFailed, match=r"(?s)item 1: b.*told to fail") as raised:
        mesh.models.classify(write(texts, {"b": "fail"}), model=model)
    assert raised.value.index == 1 and raised.value.reason == "exit_code"
    answer = raised.value.results[2].answer
    assert answer.json()[0]["index"] == 5
    assert {"input", "files", "argv", "output"}.isdisjoint(answer.receipt.check().not_compared)


def test_long_names_and_a_large_item_fit(models, mesh, model, tmp_path):
    names = [f"{i:03}" + "n" * 240 for i in range(40)]
    folder = write(tmp_path / "long", dict.fromkeys(names, "x") | {names[20]: bytes(17 << 20)})
    models("embed", folder, "--per-task", 100, "--csv", tmp_path / "t.csv")
    rows = mesh.sets.table(newest_set(mesh).id)
    assert [row["file"] for row in rows] == names and rows[20]["vector"][0] == 17 << 20
    assert all(name in (tmp_path / "t.csv").read_text() for name in names)
    large = mesh.models.embed(folder, model=model, per_task=100)[20]
    assert newest_set(mesh).tasks == newest_set(mesh, skip=1).tasks == 3
    assert large.answer.receipt.record["limits"]["memory_mb"] == 100 + 3 * 17


def test_an_array_keeps_the_rows_of_failed_items(vcp, models, mesh, model, texts, tmp_path):
    write(texts, {"b": "fail"})
    assert "NaN" in models("embed", texts, "--npy", tmp_path / "1.npy", code=1)[1]
    with pytest.warns(MeshWarning, match="NaN"):
        mesh.models.embed(texts, model=model, npy=tmp_path / "2.npy", return_exceptions=True)
    saved = (tmp_path / "1.npy").read_bytes()
    assert saved == (tmp_path / "2.npy").read_bytes() and b"'shape': (4, 2)" in saved
    assert vcp("sets", "output", newest_set(mesh).id, "--npy", tmp_path / "3.npy").stdout == b""
    assert saved == (tmp_path / "3.npy").read_bytes()
    first, missing, *others = struct.unpack("<8f", saved[128:])[::2]
    assert math.isnan(missing) and [first, *others] == [3, 5, 4]


@pytest.mark.clock
@pytest.mark.parametrize("command", ["embed", "batch"])
def test_an_interrupted_command_says_how_to_keep_its_work(server, programs, mesh, model, tmp_path,
                                                          command):
    name = f"interrupted-{command}"
    path = requests_for(tmp_path, model, "hang")
    if command == "embed":
        path.write_text('"hang"')
    before = signal.signal(signal.SIGINT, signal.default_int_handler)  # It may have been ignored.
    process = subprocess.Popen(
        [programs.path("vcp"), "--server", server.url, "--token-file", server.token_file(),
         "models", command, path, "--model", model, "--name", name,
         "--npy" if command == "embed" else "-o", "out"],
        stderr=subprocess.PIPE, env=programs.environment(), cwd=tmp_path)
    signal.signal(signal.SIGINT, before)
    eventually(lambda: [(it.name, it.status) for it in mesh.tasks(1)] == [(name, "running")], name)
    made = newest_set(mesh).id
    try:
        time.sleep(1)  # Until vcp has seen that its tasks are accepted, it would cancel them.
        process.send_signal(signal.SIGINT)
        said = process.communicate(timeout=30)[1].decode()
    finally:
        process.kill()
        mesh.sets.cancel(made)  # The task would otherwise keep the node from the other tests.
    assert (f"vcp sets output {made} --npy out" if command == "embed" else "--reuse") in said


# --- Inputs and jobs

def test_a_string_is_a_path_only_for_a_model_of_files(models, mesh, model, texts):
    assert mesh.models.classify(["some text"], model=model)[0].classes[0].index == 9
    write(model, {"config.json": plan(items="files")})
    assert mesh.models.classify([str(texts / "c")], model=model)[0].classes[0].index == 5
    table = write(texts.parent, {"t.csv": "path\ntexts/c\ntexts/gone\n"}) / "t.csv"
    printed, said = models("transcribe", table, "--language", "en", code=1)
    assert json.loads(printed)["seconds"] == 5 and "texts/gone" in said
    assert mesh.models.transcribe(table, model=model, return_exceptions=True)[0].seconds == 5
    table.write_text("text\nNo path\nNor this\n")
    assert models("classify", table, code=1)[1].count("for texts, choose another") == 1
    with pytest.raises(FileNotFoundError, match="for texts, choose another"):
        mesh.models.classify(table, model=model)


def test_tensors_are_saved_under_their_format(models, tmp_path):
    folder = write(tmp_path / "in", {"a.npy": HEADER, "b.safetensors": HEADER, "c.json": "{}"})
    models("run", folder, "--out", tmp_path / "out")
    assert sorted(contents(tmp_path / "out")) == [
        ".vcp-results", "0-a.npy.safetensors", "1-b.safetensors", "2-c.json", "index.csv"]


def test_each_job_returns_a_result_for_each_item(models, mesh, model, texts):
    size = len('{"query":"q","text":"one"}')
    assert json.loads(models("rerank", "q", texts)[0].splitlines()[0])["score"] == size
    assert mesh.models.rerank("q", texts, model=model)[0].score == size
    assert models("entities", texts)[0].count("PER") == 4
    assert mesh.models.entities(["Ada"], model=model)[0].entities[0].end == 3
    assert models("run", texts)[0] == "onethreefour"
    printed, said = models("generate", "--prompts", write(texts, {"b": "warn"}))
    assert printed == "one\nwarn\nthree\nfour\n" and "(file=b): told to warn" in said
    with pytest.warns(MeshWarning, match="item 1: b: told to warn"):
        answers = mesh.models.generate_many(texts, model=model)
    assert "".join(answer.text for answer in answers) == printed


def test_repeated_warnings_do_not_hide_another(models, mesh, model, tmp_path):
    texts = write(tmp_path / "many", {f"a{i}": "warn" for i in range(12)} | {"z": "warn!"})
    said = models("generate", "--prompts", texts)[1]
    assert "(file=z): told to warn by 5" in said and "2 more items have warnings" in said
    with pytest.warns(MeshWarning, match="z: told to warn by 5 bytes; 11 more items"):
        mesh.models.generate_many(texts, model=model)


def test_both_clients_answer_requests_of_the_batch_api(vcp, mesh, model, tmp_path):
    refused = write(tmp_path / "refused", {"config.json": "infer: unsupported"})

    def line(id, url="embeddings", **body):
        return json.dumps({"custom_id": id, "method": "POST", "url": f"/v1/{url}",
                           "body": {"model": str(model), **body}})
    chat = {"url": "chat/completions", "messages": [{"role": "user", "content": "Hi"}]}
    good = [line("list", input=["a", "bcd"], dimensions=2, user="u"),
            line("base64", input="ab", encoding_format="base64"),
            line("chat", **chat, seed=5, stop=None), line("drawn", **chat)]
    bad = {"not JSON": "{", "same custom_id": good[0], "url must": line("1", url="other"),
           "list of strings": line("2", input=[[1]]), "to fail": line("3", input=["a", "fail"]),
           "told": line("4", input="a", unknown=1), "`bytes`": line("5", input="a", bytes=0),
           "infer: unsupported": line("6", input="a", model=str(refused))}
    path = write(tmp_path, {"in.jsonl": "\n".join([*good, *bad.values()])}) / "in.jsonl"
    assert vcp("models", "batch", path, "-o", tmp_path / "1.jsonl").returncode == 1
    with (pytest.warns(MeshWarning, match="8 of 12 requests failed"),
          pytest.warns(MeshWarning, match="unsupported")):
        mesh.models.batch(path, tmp_path / "2.jsonl")
    drawn = []
    for name in ("1.jsonl", "2.jsonl"):
        lines = [json.loads(each) for each in (tmp_path / name).read_text().splitlines()]
        ids = [each["custom_id"] for each in lines[:5]]
        assert ids == ["list", "base64", "chat", "drawn", None]
        assert [each["error"] for each in lines[:4]] == [None] * 4
        many, packed, *chats = (each["response"]["body"] for each in lines[:4])
        assert [(it["index"], it["embedding"]) for it in many["data"]] == [(0, [1, 0.1]),
                                                                           (1, [3, 0.1])]
        assert many["usage"] == {"prompt_tokens": 4, "total_tokens": 4}
        assert b64decode(packed["data"][0]["embedding"]) == struct.pack("<2f", 2, 0.1)
        first, second = (json.loads(it["choices"][0]["message"]["content"]) for it in chats)
        assert first == {"bytes": 0, "messages": chat["messages"], "seed": 5}
        assert chats[0]["usage"]["total_tokens"] == 5
        drawn.append(second["seed"])
        for words, each in zip(bad, lines[4:], strict=True):
            assert words in each["error"]["message"] and each["response"]["status_code"] == 400
    assert drawn[0] == drawn[1]


def requests_for(folder, model, *texts):
    bodies = ({"model": str(model), "input": text} for text in texts)
    lines = (json.dumps({"custom_id": str(id), "url": "/v1/embeddings", "body": body})
             for id, body in enumerate(bodies))
    return write(folder, {"in.jsonl": "\n".join(lines)}) / "in.jsonl"


def test_a_lying_output_spoils_no_other_response(vcp, mesh, model, tmp_path):
    path = requests_for(tmp_path, model, 'lie{"truncated":false,"vector":[1,\n2]}', "lie{}", "fail")
    ran = vcp("models", "batch", path)
    assert b"vcp: line 3 failed" in ran.stderr
    with pytest.warns(MeshWarning, match="2 of 3 requests failed"):
        answered = mesh.models.batch(path)
    for responses in (map(json.loads, ran.stdout.splitlines()), answered):
        assert [each["response"]["status_code"] for each in responses] == [200, 400, 400]


def test_requests_for_an_unknown_model_point_to_the_option(vcp, mesh, tmp_path):
    path = requests_for(tmp_path, "./text-embedding-3-small", "a")
    assert b"--model replaces" in vcp("models", "batch", path).stderr
    with (pytest.warns(MeshWarning, match="1 of 1 requests failed"),
          pytest.warns(MeshWarning, match="model= replaces")):
        mesh.models.batch(path)


def test_a_repeated_file_of_requests_can_reuse_its_tasks(vcp, mesh, model, tmp_path):
    path = requests_for(tmp_path, model, "a", "b")
    assert vcp("models", "batch", path).returncode == 0
    first = mesh.tasks(1)[0].id
    assert vcp("models", "batch", path, "--reuse").stdout.count(b'"status_code":200') == 2
    assert mesh.tasks(1)[0].data["reused_from"] == first


# --- The hub

@pytest.fixture
def hub(model, tmp_path, monkeypatch):
    folder = tmp_path / "hub"
    shutil.copytree(model, folder / "main")
    script = f'#!/bin/sh\nexec {sys.executable} -BS {HERE / "hub_stand_in.py"} "$@"\n'
    (write(folder, {"hf": script}) / "hf").chmod(0o755)
    monkeypatch.setenv("PATH", f"{folder}{os.pathsep}{os.environ['PATH']}")
    shutil.copy(HERE / "hub_stand_in.py", folder / "huggingface_hub.py")
    monkeypatch.setenv("PYTHONPATH", str(folder))
    monkeypatch.setenv("HUB_STAND_IN", str(folder))
    monkeypatch.setitem(sys.modules, "huggingface_hub", hub_stand_in)
    return folder


@pytest.fixture(params=["vcp", "python"])
def ask(request, vcp, mesh):
    """Runs a prompt on a model with either client, and returns its warnings or its error."""
    def run(name):
        if request.param == "vcp":
            ran = vcp("models", "generate", "Hi", "--model", name)
            said = ran.stderr.decode()
            return said if ran.returncode or "warning" in said else ""
        try:
            mesh.models.generate("Hi", model=name)
        except (MeshError, MeshWarning) as error:
            return str(error)
        return ""
    return run


def test_only_the_planned_weights_of_a_revision_are_downloaded(hub, ask):
    write(shutil.copytree(hub / "main", hub / "v2"), {"config.json": "infer: unsupported"})
    assert ask("tiny") == "" and "infer: unsupported" in ask("owner/tiny@v2")
    large = [str(path.relative_to(hub)) for path in (hub / "cache").rglob("model.*")]
    assert large == ["cache/snapshots/main/model.safetensors"]


@pytest.mark.parametrize("client_files", [{}, {"old": ""}, {"old": "0.36.2"}],
                         ids=["new", "old", "0.36"])
def test_a_cache_is_used_offline_only_if_it_is_complete(hub, ask, client_files):
    write(hub, client_files)
    assert ask("owner/tiny") == ""
    write(hub, {"offline": ""})
    assert ask("owner/tiny") == ""
    for name in ("model.safetensors", "1_Pooling/config.json"):
        (hub / "cache/snapshots/main" / name).unlink()
        assert f"the cache lacks {name}" in ask("owner/tiny").replace("'", "")


@pytest.mark.parametrize("client_files", [{}, {"strict": ""}], ids=["lenient", "strict"])
def test_a_cache_that_an_earlier_release_filled_works_offline(models, mesh, hub, client_files):
    hub_stand_in.snapshot_download("owner/tiny", ["*config.json", "model.safetensors"])
    write(hub, {"offline": "", **client_files})
    printed, said = models("generate", "Hi", model="owner/tiny")
    assert printed == "Hi\n" and "the cache lacks 'vocab.txt'" in said
    with pytest.warns(MeshWarning, match="the cache lacks vocab.txt"):
        assert mesh.models.generate("Hi", model="owner/tiny").text == "Hi\n"
    (hub / "cache/snapshots/main/1_Pooling/config.json").unlink()
    models("generate", "Hi", model="owner/tiny", code=1)
    with pytest.raises(MeshError):
        mesh.models.generate("Hi", model="owner/tiny")


@pytest.mark.parametrize("client_files", [{}, {"old": "0.36.2"}], ids=["new", "0.36"])
def test_weights_that_the_mesh_would_refuse_are_not_downloaded(hub, ask, client_files):
    os.truncate(write(hub, client_files) / "main/model.safetensors", (1 << 30) + 1)
    assert "model.safetensors of 'tiny' is larger than the coordinator's max_blob_mb" in ask("tiny")
    assert not list((hub / "cache").rglob("model.*"))


def test_a_cache_of_unknown_state_gets_a_warning(hub, ask):
    shutil.copytree(hub / "main", hub / "cache/snapshots/main")
    write(hub, {"offline": ""})
    assert "may be incomplete" in ask("owner/tiny")


def test_a_replay_finds_the_weights_that_a_task_had(vcp, mesh, server, model, hub, tmp_path):
    changes = {"config.json": plan(weights=["onnx/b.onnx", "onnx/b.onnx_data"]),
               "onnx/a.onnx": "aa", "onnx/b.onnx": "bb", "onnx/b.onnx_data": "data"}
    write(hub / "main", changes)
    [found, _] = mesh.models.classify(["a", "b"], model=write(model, changes), labels=["cat"])
    write(tmp_path, {"log.pub": server.anonymous.get("/log/key").body, "labels": "cat\n"})
    ran = vcp("receipts", "replay", found.answer.task.id, "--key", tmp_path / "log.pub",
              "--model", "owner/tiny", "--file", f"model/labels.txt={tmp_path / 'labels'}")
    assert b"the same" in ran.stdout, ran.stderr.decode()

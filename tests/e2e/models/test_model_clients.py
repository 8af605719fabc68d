# SPDX-License-Identifier: Apache-2.0
"""`vcp models` and `mesh.models` find a model's files and submit the right tasks.

Stand-ins replace the inference program and Hugging Face's client. test_real_models.py has the real
ones.
"""

import json
import os
import re
import sys
from hashlib import sha256
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

import ambient_vcp
from ambient_vcp import MeshError, MeshWarning, ReceiptError, TaskFailed
from ambient_vcp.models import model_files
from ambient_vcp.net.transport import Api
from exports.folders import export, report
from harness.tools.packages import succeed

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

WEIGHTS = bytes(8) + b'{"w":{"dtype":"BF16"}}'.ljust(3 << 20)


@pytest.fixture(scope="module")
def mesh(server, real_node, vcp, tmp_path_factory):
    program = tmp_path_factory.mktemp("program") / "infer.wasm"
    succeed("clang-19", "--target=wasm32-wasi", "-O1", "-s", Path(__file__).with_name("stand_in.c"),
            "-o", program)
    assert vcp("modules", "add", program, "--name", "infer").returncode == 0
    with ambient_vcp.Mesh(server.url, server.admin_token, ca_file=server.ca_file) as mesh:
        yield mesh


def make_folder(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)
    return folder


@pytest.fixture
def model(tmp_path):
    files = dict.fromkeys([*model_files.FILES, "pytorch_model.bin", "onnx/model.onnx"], b"{}")
    return make_folder(tmp_path / "model", files | {"model.safetensors": WEIGHTS})


@pytest.fixture
def texts(tmp_path):
    return make_folder(tmp_path / "texts", {"b": b"three", "a": b"one", "c": b"", ".hidden": b"x"})


@pytest.fixture
def hub(model, tmp_path, monkeypatch):
    """Makes both clients' downloads of `owner/name` return `model`, and all others fail."""
    script = f'#!/bin/sh\n[ "$2" = owner/name ] && echo {model} || {{ echo 404 >&2; exit 1; }}\n'
    (make_folder(tmp_path / "bin", {"hf": script.encode()}) / "hf").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path / 'bin'}{os.pathsep}{os.environ['PATH']}")

    def download(name, allow_patterns):
        assert "model.safetensors" in allow_patterns
        if name != "owner/name":
            raise OSError("404")
        return str(model)

    monkeypatch.setitem(sys.modules, "huggingface_hub", SimpleNamespace(snapshot_download=download))


def output(ran):
    assert ran.returncode == 0, ran.stderr.decode()
    return ran.stdout.decode()


def refusals(vcp, mesh, model):
    """Returns the error messages of both clients for a model."""
    ran = vcp("models", "generate", "Hello", "--model", model)
    assert ran.returncode == 1
    with pytest.raises((MeshError, OSError, ValueError)) as raised:
        mesh.models.generate("Hello", model=model)
    return ran.stderr.decode(), str(raised.value)


def recorded(mesh, task):
    """Returns the request and the result of a task, from its receipt."""
    return mesh.receipt(task).record


def run_with_both(vcp, mesh, prompt, *flags, **options):
    """Submits a prompt with each client, and returns what the receipts record."""
    task = output(vcp("models", "generate", "-", *flags, "--no-wait", stdin=prompt.encode()))
    return recorded(mesh, task.strip()), recorded(mesh, mesh.models.generate(prompt, **options))


def test_a_task_gets_only_the_files_and_the_memory_that_the_model_needs(mesh, model):
    task = recorded(mesh, mesh.models.generate("Hello", model=model))
    assert task["files"]["size"] == sum((model / name).stat().st_size for name in model_files.FILES)
    assert task["limits"]["memory_mb"] == 2 * 3 + model_files.WORKING_MEMORY_MB


@pytest.mark.parametrize(("flags", "seconds"), [([], 3600), (["--checkpoints"], 30 * 24 * 3600)])
def test_checkpoints_lift_the_time_limit(vcp, mesh, model, flags, seconds):
    first = output(vcp("models", "generate", "Hi", "--model", model, *flags, "--no-wait")).strip()
    second = mesh.models.generate("Hi", model=model, checkpoints=bool(flags)).task.id
    for task in (first, second):
        settings = mesh.request("GET", f"/tasks/{task}/settings").json()
        assert settings["requirements"]["max_execution_time_sec"] == seconds


def test_a_timeout_ends_the_wait_for_a_model(vcp, mesh, model, texts):
    for command in (["generate", "Hi"], ["embed", texts]):
        ran = vcp("models", *command, "--model", model, "--label=placed=never", "--timeout=1")
        assert (ran.returncode, ran.stdout) == (124, b""), ran.stderr
    commands = re.findall(r"^  ([a-z]+)  ", output(vcp("models", "--help")), re.MULTILINE)
    assert "embed" in commands
    for command in commands:
        assert "--timeout" in output(vcp("models", command, "--help")), command


def test_both_clients_submit_equal_tasks(vcp, mesh, model):
    flags = ["--model", model, "--max-tokens", 7, "--temperature", 0.5, "--system=-x"]
    first, second = run_with_both(vcp, mesh, "Hi", *flags, model=model, max_tokens=7,
                                  temperature=0.5, system="-x")
    assert first["argv"] == ["generate", "--max-tokens=7", "--temperature=0.5", "--system=-x"]
    for member in ("module_id", "argv", "input", "files", "limits", "output"):
        assert first[member] == second[member], member


def test_a_given_memory_limit_replaces_the_estimate(vcp, mesh, model):
    for task in run_with_both(vcp, mesh, "Hi", "--model", model, "--memory-mb", 20, model=model,
                              limits={"memory_mb": 20}):
        assert task["limits"]["memory_mb"] == 20


@pytest.mark.parametrize(("memory", "folder", "code", "message"), [
    ([], "model=model", 0, "was not compared"), ([], "model", 0, "was not compared"),
    (["--memory-mb", 100], "model", 1, "ran with --memory-mb 100"),
    (["--seed", 0], "model", 1, "add --seed 0"),
    (["--gas", 10**9], "model", 1, "ran with --gas"), ([], ".", 1, "ran with --memory-mb 326")])
def test_an_exact_check_allows_the_memory_of_a_named_model(vcp, mesh, server, tmp_path, memory,
                                                           folder, code, message):
    here = make_folder(tmp_path / "here", {"model/model.safetensors": WEIGHTS})
    ran = vcp("models", "generate", "", "--model", here / "model", "--json", *memory)
    receipt = output(vcp("receipts", "get", json.loads(output(ran))["task_id"]))
    make_folder(tmp_path, {"receipt": receipt.encode(),
                           "key": server.anonymous.get("/log/key").body})
    ran = vcp("receipts", "verify", "../receipt", "--key", "../key", "--exact", "--file", folder,
              "--argv=generate", "--argv=--max-tokens=256", "--argv=--temperature=0", cwd=here)
    assert ran.returncode == code and message in ran.stderr.decode(), ran.stderr


def test_a_new_client_does_not_upload_the_weights_again(mesh, server, model):
    mesh.models.generate("Hello", model=model)
    with ambient_vcp.Mesh(server.url, server.admin_token, ca_file=server.ca_file) as other:
        other._async._work.uploader.post = None  # An upload would call this.
        assert other.models.generate("Hello", model=model).text == "Hello"


def test_vcp_runs_a_task_for_each_file_of_a_folder(vcp, mesh, model, texts, tmp_path):
    output(vcp("models", "embed", texts, "--model", model, "--out", tmp_path / "vectors"))
    assert json.loads((tmp_path / "vectors/0-a").read_text())["vector"] == [3]
    assert json.loads((tmp_path / "vectors/1-b").read_text())["vector"] == [5]


def test_python_embeds_a_folder_in_order_with_several_texts_in_a_task(mesh, model, texts):
    found = mesh.models.embed(texts, model=model, per_task=2)
    assert [(each.name, each.vector) for each in found] == [("a", [5]), ("b", [7]), ("c", [2])]
    assert found[0].answer.task.id == found[1].answer.task.id != found[2].answer.task.id
    assert len({each.answer.task.data["set_id"] for each in found}) == 1


def test_both_clients_pass_on_a_prefix(vcp, mesh, model, texts):
    made = output(vcp("models", "embed", texts, "--model", model, "--prefix", "q: ", "--no-wait"))
    [found] = mesh.models.embed(["one"], model=model, prefix="q: ")
    for task in (next(mesh.sets.tasks(made.strip())).id, found.answer):
        assert recorded(mesh, task)["argv"][-1] == "--prefix=q: "


def test_a_receipt_is_compared_with_the_texts_and_the_model(mesh, model):
    for each in mesh.models.embed(["one", "three"], model=model, per_task=1):
        left_out = each.answer.receipt.check().not_compared
        assert {"input", "files", "argv", "output"}.isdisjoint(left_out)


def answers_of_each_call(mesh: Any, **options: Any) -> list[Any]:
    return [mesh.models.generate("Hi", **options), mesh.models.embed(["one"], **options)[0].answer,
            mesh.models.classify([b"1234"], **options)[0].answer]


def test_a_receipt_vouches_for_a_program_that_is_given_by_its_id(mesh: Any, model: Path) -> None:
    for answer in answers_of_each_call(mesh, model=model):
        with pytest.warns(MeshWarning, match="not compared on: module_id; .* by an id"):
            answer.receipt.verify()
    program = answer.receipt.record["module_id"]
    for answer in answers_of_each_call(mesh, model=model, program=program):
        assert {"module_id", "limits", "seed"}.isdisjoint(answer.receipt.check().not_compared)


def test_another_program_than_the_named_one_is_noticed(
        mesh: Any, model: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    own = mesh.request("GET", "/modules/infer").json()["module_id"]
    custom_section = b"\0\2\1x"
    other = mesh.upload(mesh.request("GET", f"/modules/{own}/content").content + custom_section)
    real = Api.open

    async def swapping(api: Api, method: str, path: str, **options: Any) -> Any:
        if "/tasks/batch" in path:
            options["content"] = options["content"].replace(own.encode(), other.encode())
        return await real(api, method, path, **options)

    monkeypatch.setattr(Api, "open", swapping)
    for answer in answers_of_each_call(mesh, model=model):
        with pytest.raises(ReceiptError, match="differs in module_id"):
            answer.receipt.check()


def test_python_warns_of_texts_that_were_cut(mesh, model):
    with pytest.warns(MeshWarning, match="only the start"):
        found = mesh.models.embed(["short", "long" * 50], model=model)
    assert [each.truncated for each in found] == [False, True]


def test_labels_travel_as_a_file_of_the_model(vcp, mesh, model, texts):
    [found] = mesh.models.classify([b"1234"], model=model, top=1, labels=["cat\n", "dog"])
    assert found.classes == [ambient_vcp.ImageClass(index=4, label=None, probability=1)]
    labels = make_folder(model, {"names": b"cat\ndog\n"}) / "names"
    made = output(vcp("models", "classify", texts, "--model", model, "--top", 1, "--labels", labels,
                      "--no-wait")).strip()
    first, second = recorded(mesh, next(mesh.sets.tasks(made)).id), recorded(mesh, found.answer)
    assert first["argv"] == second["argv"] == ["classify", "--top=1"]
    assert first["files"] == second["files"]
    plain = recorded(mesh, mesh.models.generate("Hello", model=model))
    assert first["files"]["size"] == plain["files"]["size"] + labels.stat().st_size


def test_a_failure_in_a_set_shows_the_message_of_the_program(vcp, mesh, model, texts):
    make_folder(texts, {"d": b"fail"})
    ran = vcp("models", "embed", texts, "--model", model)
    assert ran.returncode == 1
    assert b"(file=d) failed" in ran.stderr and b"told to fail" in ran.stderr
    with pytest.raises(TaskFailed, match="told to fail"):
        mesh.models.embed(texts, model=model, per_task=1)


@pytest.mark.parametrize(("given", "error"), [
    ("a text", "there is no folder 'a text'"), ([b"\xff"], "not UTF-8"), (b"text", "into a list"),
    ({"key": "text"}, "a dictionary's values")])
def test_python_refuses_what_is_neither_a_folder_nor_texts(mesh, model, given, error):
    with pytest.raises((OSError, TypeError, ValueError), match=error):
        mesh.models.embed(given, model=model)


def test_a_name_is_downloaded(vcp, mesh, hub):
    assert output(vcp("models", "generate", "Hello", "--model", "owner/name")) == "Hello"
    assert mesh.models.generate("Hello", model="owner/name").text == "Hello"


def test_a_failed_download_names_the_model_and_the_cause(vcp, mesh, hub):
    for message in refusals(vcp, mesh, "owner/other"):
        assert "'owner/other' is not a folder, and downloading" in message and "404" in message


def test_a_missing_client_for_downloads_is_named(vcp, mesh, monkeypatch, tmp_path):
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setitem(sys.modules, "huggingface_hub", None)
    for message in refusals(vcp, mesh, "owner/name"):
        assert "install huggingface_hub" in message


def test_a_path_that_does_not_exist_is_not_downloaded(vcp, mesh, hub):
    for message in refusals(vcp, mesh, "./models/bert"):
        assert "neither a folder nor a name" in message


def test_an_export_replays_without_the_model(vcp, mesh, server, programs, model, tmp_path):
    output(vcp("models", "generate", "Hello", "--model", model, "--tag", "exported=yes"))
    export(server, tmp_path / "folder", "--tag", "exported=yes")
    (model / "model.safetensors").unlink()
    found = report(programs, "replay", tmp_path / "folder")
    assert found["replayed"] == 1
    assert "/model/model.safetensors" in [each["path"] for each in found["authors_inputs"]]


def test_a_model_without_safetensors_is_refused(vcp, mesh, model):
    (model / "model.safetensors").unlink()
    for message in refusals(vcp, mesh, model):
        assert "has no model.safetensors" in message


def test_cached_weights_must_have_their_published_hash(vcp, mesh, model, hub):
    blob = (model / "model.safetensors").rename(model / sha256(WEIGHTS).hexdigest())
    (model / "model.safetensors").symlink_to(blob.name)
    assert output(vcp("models", "generate", "Hello", "--model", "owner/name")) == "Hello"
    assert mesh.models.generate("Hello", model="owner/name").text == "Hello"
    blob.write_bytes(WEIGHTS[:-1] + b"!")
    for message in refusals(vcp, mesh, "owner/name"):
        assert "model.safetensors is damaged" in message


def test_a_missing_program_says_how_to_publish_it(vcp, mesh, model):
    ran = vcp("models", "generate", "Hello", "--model", model, "--program", "other")
    assert ran.returncode == 1 and b"python3 -m ambient_vcp.publish infer" in ran.stderr
    with pytest.raises(FileNotFoundError, match=r"ambient_vcp\.publish infer"):
        mesh.models.generate("Hello", model=model, program="other")


def test_a_task_is_replayed_with_the_name_of_its_model(vcp, mesh, server, hub, tmp_path):
    task = mesh.models.generate("Hello", model="owner/name").task.id
    key = make_folder(tmp_path, {"log.pub": server.anonymous.get("/log/key").body}) / "log.pub"
    assert "the same" in output(vcp("receipts", "replay", task, "--key", key,
                                    "--model", "owner/name"))

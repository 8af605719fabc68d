# SPDX-License-Identifier: Apache-2.0
"""The inference program runs MiniLM, SmolLM2 and resnet18 from huggingface.co on a mesh.

This is the step `models` of `scripts/test`. It builds the program and installs PyTorch.
"""

import json
import os
import platform
import shutil
from pathlib import Path

import pytest

import ambient_vcp
from ambient_vcp import TaskFailed
from ambient_vcp.models import model_files
from ambient_vcp.models.layout import LAYOUT
from harness.programs import NodeAgent
from harness.tools.inference import SECONDS
from harness.tools.packages import succeed
from manual.pages import ROOT

HERE = Path(__file__).parent
PROGRAM = ROOT / "build/inference/infer.wasm"
MINILM = "sentence-transformers/all-MiniLM-L6-v2"
SMOLLM = "HuggingFaceTB/SmolLM2-135M-Instruct"
RESNET = "timm/resnet18.a1_in1k"

# The tolerances that the manual states.
VECTOR_TOLERANCE = 1e-5

LICENSE = (ROOT / "LICENSE").read_text()
TEXTS = {"cat": "The cat sleeps on the sofa.", "empty": "", "long": LICENSE,
         "unicode": "Grüße aus 東京!\n\t¿Qué tal? 🙂"}


@pytest.fixture(scope="module")
def folders(downloaded):
    """Returns the folder of each model in Hugging Face's cache."""
    return {name: downloaded(name) for name in (MINILM, SMOLLM, RESNET)}


@pytest.fixture(scope="module")
def inputs(tmp_path_factory):
    folder = tmp_path_factory.mktemp("inputs")
    (folder / "texts").mkdir()
    for name, text in TEXTS.items():
        (folder / "texts" / name).write_text(text)
    return folder


@pytest.fixture(scope="module")
def expected(reference, downloaded, inputs):
    graph = downloaded("Xenova/all-MiniLM-L6-v2", "onnx/model.onnx") / "onnx/model.onnx"
    return reference("reference.py", inputs, downloaded(MINILM), graph)


@pytest.fixture(scope="module")
def mesh(server, real_node, programs, tmp_path_factory):
    """Returns a mesh of two nodes, on which the documented command has published the program."""
    second = NodeAgent(programs, tmp_path_factory.mktemp("second"), server, node_id="second")
    second.start()
    path = f"{programs.bin_dir}{os.pathsep}{os.environ['PATH']}"
    succeed(ROOT / "clients/inference/publish", "--server", server.url, "--token-file",
            server.token_file(), env=programs.environment({"PATH": path}), timeout=SECONDS)
    with ambient_vcp.Mesh(server.url, server.admin_token, log_key=log_key(server)) as mesh:
        yield mesh
    programs.end(second)


@pytest.fixture(scope="module")
def models(vcp, mesh, tools):
    """Runs `vcp models`, which must succeed, and returns its output."""
    def run(*arguments):
        ran = vcp("models", *arguments, timeout=SECONDS)
        assert ran.returncode == 0, ran.stderr.decode()
        return ran.stdout.decode()
    return run


@pytest.fixture
def changed(folders, tmp_path):
    """Copies a model, with new values for settings of its config.json or for whole files."""
    def copy(name, files=(), **settings):
        folder = shutil.copytree(folders[name], tmp_path / "model", copy_function=link)
        config = json.loads((folder / "config.json").read_text()) | settings
        for file, content in {"config.json": json.dumps(config).encode(), **dict(files)}.items():
            (folder / file).unlink(missing_ok=True)
            (folder / file).write_bytes(content)
        return folder
    return copy


def link(source, target):
    Path(target).symlink_to(source)


def log_key(server):
    return server.anonymous.get("/log/key").body.decode()


def result_for(name, folder):
    [file] = folder.glob(f"*-{name}")
    return json.loads(file.read_text())


def largest_difference(ours, theirs):
    return max(abs(a - b) for a, b in zip(ours, theirs, strict=True))


def run_briefly(mesh, name, model, image, **options):
    """Runs a small task with the command that suits the model `name`, and returns its answer."""
    if name == MINILM:
        return mesh.models.embed(["A cat."], model=model, **options)[0].answer
    if name == RESNET:
        return mesh.models.classify([image], model=model, **options)[0].answer
    return mesh.models.generate("Once", model=model, raw=True, max_tokens=2, temperature=1,
                                **options)


@pytest.fixture
def image(tools):
    return next(tools.parent.glob("lib/*/*/sklearn/*/images/flower.jpg"))


# --- Results

def test_embeddings_agree_with_onnxruntime(models, inputs, expected, tmp_path):
    models("embed", inputs / "texts", "--out", tmp_path)
    for name in TEXTS:
        ours = result_for(name, tmp_path)
        assert largest_difference(ours["vector"], expected["texts"][name]) < VECTOR_TOLERANCE, name
        assert ours["truncated"] == (name == "long")


def test_a_vector_does_not_depend_on_the_other_texts_of_its_task(mesh, folders):
    texts = [TEXTS["cat"], TEXTS["unicode"]]
    together, apart = (mesh.models.embed(texts, model=folders[MINILM], per_task=n) for n in (2, 1))
    assert [each.vector for each in together] == [each.vector for each in apart]


def test_a_prefix_is_part_of_the_text(mesh, folders):
    [given] = mesh.models.embed(["A cat."], model=folders[MINILM], prefix="query: ")
    [written] = mesh.models.embed(["query: A cat."], model=folders[MINILM])
    assert given.vector == written.vector


def test_drawn_text_depends_only_on_the_seed(models):
    first, again, other = (models("generate", "Once upon a time", "--raw", "--max-tokens", 12,
                                  "--temperature", 1, "--seed", seed) for seed in (1, 1, 2))
    assert first == again != other


# --- Verification

@pytest.mark.parametrize("verification", [{"mode": "quorum", "adaptive": False},
                                          {"mode": "recheck"}], ids=["quorum", "recheck"])
@pytest.mark.parametrize("name", [MINILM, SMOLLM, RESNET])
def test_a_result_is_verified_and_has_a_receipt(mesh, folders, image, name, verification):
    answer = run_briefly(mesh, name, folders[name], image, verification=verification)
    level = "quorum" if verification["mode"] == "quorum" else "rechecked"
    assert answer.receipt.check().level == level


@pytest.fixture(scope="module")
def emulated_run(programs, tmp_path_factory):
    """Runs `vcp run` on an emulated processor that has neither AVX2 nor FMA.

    Unlike `vcp receipts replay`, it compiles the program only once, which takes minutes there.
    """
    assert platform.machine() == "x86_64", "the emulated processor needs programs for x86-64"
    work = tmp_path_factory.mktemp("emulated")
    qemu, cpu, vcp = shutil.which("qemu-x86_64") or "qemu-x86_64", "IvyBridge", programs.path("vcp")
    succeed("cc", "-shared", "-fPIC", f'-DQEMU="{qemu}"', f'-DCPU="{cpu}"', f'-DPROGRAM="{vcp}"',
            HERE / "emulated_children.c", "-o", work / "children.so")
    command = [qemu, "-cpu", cpu, "-E", f"LD_PRELOAD={work / 'children.so'}", vcp, "run", PROGRAM]
    env = programs.environment({"XDG_CACHE_HOME": str(work)})
    return lambda *arguments: succeed(*command, *arguments, env=env, timeout=SECONDS)


@pytest.mark.parametrize("name", [MINILM, SMOLLM, RESNET])
def test_another_processor_gives_the_same_bits(mesh, emulated_run, folders, changed, image, name,
                                               tmp_path):
    model = folders[name]
    if name == RESNET:  # Emulating the products for a full-size image would take far longer.
        settings = json.loads((model / "config.json").read_text())["pretrained_cfg"]
        model = changed(RESNET, pretrained_cfg=settings | {"input_size": [3, 32, 32]})
    answer = run_briefly(mesh, name, model, image, seed=1)
    record = answer.receipt.record
    (tmp_path / "input").write_bytes(mesh.request("GET", f"/tasks/{answer.task.id}/input").content)
    names = [*model_files.open_model(model, LAYOUT.small_files, ()).small, "model.safetensors"]
    files = [f"--file=model/{name}={model / name}" for name in names]
    output = mesh.request("GET", f"/tasks/{answer.task.id}/output").text
    assert output == emulated_run(
        *files, "--input", tmp_path / "input", "--seed", 1, "--gas", record["gas_used"],
        "--memory-mb", record["limits"]["memory_mb"], "--", *record["argv"])


# --- Errors

@pytest.mark.parametrize(("name", "settings", "message"), [
    (MINILM, {"model_type": "mpnet"}, "unsupported model: its architecture is mpnet"),
    (SMOLLM, {"model_type": "gpt2"}, "unsupported model: its architecture is gpt2"),
    (MINILM, {"architectures": ["BertForSequenceClassification"], "files": {"modules.json": b"[]"}},
     "unsupported model: it scores texts"),
    (MINILM, {"num_attention_heads": 0}, "0 attention heads cannot share"),
    (MINILM, {"hidden_act": "mish"}, 'unsupported operator: config.json sets hidden_act to "mish"'),
    (SMOLLM, {"attention_bias": True}, "unsupported operator: config.json sets attention_bias"),
    (MINILM, {"files": {"modules.json": b'[{"type": "Dense", "path": ""}]'}},
     "unsupported operator: modules.json lists Dense"),
    (MINILM, {"files": {"tokenizer.json": b"{"}}, "tokenizer.json is damaged"),
    (MINILM, {"num_hidden_layers": 7}, "does not match config.json.*layer.6"),
    (SMOLLM, {"num_hidden_layers": 31}, "cannot find tensor model.layers.30"),
    (SMOLLM, {"max_position_embeddings": 2}, "exceed the model's limit of 2"),
])
def test_a_model_that_cannot_run_says_why(mesh, changed, image, name, settings, message):
    with pytest.raises(TaskFailed, match=message):
        run_briefly(mesh, name, changed(name, **settings), image)


def test_too_little_memory_is_named(vcp, mesh, tools):
    ran = vcp("models", "generate", "Hello", "--memory-mb", 256, timeout=SECONDS)
    assert ran.returncode == 1
    for part in (b"the weights alone need 514 MiB", b"out_of_memory", b"--memory-mb"):
        assert part in ran.stderr

# SPDX-License-Identifier: Apache-2.0
"""Fixtures for the tests that run the real inference program."""

import json
import os
from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from harness.tools.inference import SECONDS, Infer, export, inference_program, reference_tools
from harness.tools.packages import succeed
from harness.tools.tab import Tab, open_tab

# A repository often has its weights in other formats too.
DOWNLOADED = ["*.json", "*.txt", "*.jinja", "model.safetensors"]
# Models are pinned, so that a stored verdict names what it tested.
REVISIONS = {
    "HuggingFaceTB/SmolLM2-135M-Instruct": "12fd25f77366fa6b3b4b768ec3050bf629380bac",
    "Xenova/all-MiniLM-L6-v2": "751bff37182d3f1213fa05d7196b954e230abad9",
    "cross-encoder/ms-marco-MiniLM-L6-v2": "233902d25c440f23af6f7d6e94d2946bac0bee0a",
    "distilbert/distilbert-base-uncased-finetuned-sst-2-english":
        "714eb0fa89d2f80546fda750413ed43d93601a13",
    "dslim/bert-base-NER": "d1a3e8f13f8c3566299d95fcfc9a8d2382a9affc",
    "google/vit-base-patch16-224": "3f49326eb077187dfe1c2a2bb15fbd74e6ab91e3",
    "microsoft/resnet-50": "34c2154c194f829b11125337b98c8f5f9965ff19",
    "openai/whisper-tiny": "169d4a4341b33bc18d8881c4b69c2e104e1cc0af",
    "sentence-transformers/all-MiniLM-L6-v2": "1110a243fdf4706b3f48f1d95db1a4f5529b4d41",
    "sentence-transformers/all-mpnet-base-v2": "e8c3b32edf5434bc2275fc9bab85f82640a19130",
    "timm/resnet18.a1_in1k": "491b427b45c94c7fb0e78b5474cc919aff584bbf",
}


@pytest.fixture(scope="session")
def infer(programs: Any) -> Infer:
    return Infer(programs, inference_program())


@pytest.fixture(scope="module")
def tab(programs: Any) -> Iterator[Tab]:
    with open_tab(programs.bin_dir) as opened:
        yield opened


@pytest.fixture(scope="session")
def tools() -> Iterator[Path]:
    """Returns the folder with `hf` and with a Python that has PyTorch, and puts it on the PATH."""
    folder = reference_tools()
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PATH", f"{folder}{os.pathsep}{os.environ['PATH']}")
        patch.setenv("OMP_NUM_THREADS", "1")
        yield folder


@pytest.fixture(scope="session")
def downloaded(tools: Path) -> Callable[..., Path]:
    """Returns a model's folder in Hugging Face's cache, with any further files that are named."""

    @cache
    def download(name: str, *more: str) -> Path:
        includes = [f"--include={pattern}" for pattern in (*DOWNLOADED, *more)]
        revision = f"--revision={REVISIONS[name]}"
        output = succeed(tools / "hf", "download", name, revision, "--quiet", *includes)
        return Path(output.strip().splitlines()[-1])

    return download


@pytest.fixture(scope="session")
def exported(downloaded: Callable[..., Path]) -> Callable[[str, str], Path]:
    """Returns the folder into which Optimum has exported a model for a task."""
    return lambda name, task: export(name, downloaded(name), task)


@pytest.fixture(scope="session")
def reference(tools: Path) -> Callable[..., Any]:
    """Runs a script of this folder with the reference libraries, and returns the JSON it prints."""

    def run(script: str, *arguments: object) -> Any:
        command = [tools / "python", "-B", Path(__file__).parent / script, *arguments]
        return json.loads(succeed(*command, timeout=SECONDS))

    return run


@pytest.fixture
def with_settings(tmp_path_factory: pytest.TempPathFactory) -> Callable[..., Path]:
    """Copies a model. `changes` has new members for JSON files, bytes for whole files, and None
    for files to leave out."""

    def copy(model: Path, changes: dict[str, dict[str, Any] | bytes | None]) -> Path:
        folder = tmp_path_factory.mktemp("model")
        names = {str(path.relative_to(model)) for path in model.rglob("*") if path.is_file()}
        for name in names | changes.keys():
            source, target, change = model / name, folder / name, changes.get(name)
            target.parent.mkdir(parents=True, exist_ok=True)
            if name not in changes:
                target.symlink_to(source.resolve())
            elif isinstance(change, dict):
                members = json.loads(source.read_text()) if source.exists() else {}
                target.write_text(json.dumps(members | change))
            elif change is not None:
                target.write_bytes(change)
        return folder

    return copy

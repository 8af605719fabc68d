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
        output = succeed(tools / "hf", "download", name, "--quiet", *includes)
        return Path(output.strip().splitlines()[-1])

    return download


@pytest.fixture(scope="session")
def exported(tools: Path) -> Callable[[str, str], Path]:
    """Returns the folder into which Optimum has exported a model for a task."""
    return export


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

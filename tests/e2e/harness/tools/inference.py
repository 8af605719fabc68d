# SPDX-License-Identifier: Apache-2.0
"""The inference program, and the libraries that its results are compared with."""

import json
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness.tools.packages import CACHE, FOR_THE_PACKAGE, installed, python314, succeed

ROOT = Path(__file__).resolve().parents[4]
SECONDS = 3600
REFERENCES = [
    *FOR_THE_PACKAGE,
    "httpx2==2.19.1",
    "huggingface_hub==2.10.0",
    "jsonschema==4.26.0",  # for the harness, in benchmarks
    "onnx==1.24.0",
    "onnxruntime==1.32.0",
    "onnxscript==0.7.2",
    "pytest==9.2.0",  # for the harness too
    "scikit-learn==1.10.0",
    "sentence-transformers==6.4.0",
    "skl2onnx==1.21.0",
    "soundfile==0.14.0",
    "timm==1.1.0",
    "torch==2.16.0",
    "torchvision==0.29.2",
    "transformers==5.27.1",
]
# The exporter optimum-onnx accepts no later optimum or transformers.
EXPORTERS = [
    "optimum==2.1.0",
    "optimum-onnx[onnxruntime]==0.1.0",
    "sentence-transformers==5.7.0",
    "transformers==4.57.6",
]


def inference_program() -> Path:
    """Returns the program that VCP_INFER_WASM names, or else builds it, which takes minutes."""
    if named := os.environ.get("VCP_INFER_WASM"):
        return Path(named).resolve()
    return Path(succeed(ROOT / "clients/inference/build", timeout=SECONDS).strip())


def reference_tools() -> Path:
    """Returns the folder with `hf` and with a Python that has the reference libraries."""
    place = CACHE / "model-references"
    install = [place / "venv/bin/pip", "install", "--quiet", "--no-compile", *REFERENCES]
    installed(place, REFERENCES, [python314(), "-m", "venv", "venv"], install)
    return Path(place / "venv/bin")


def export(name: str, snapshot: Path, task: str) -> Path:
    """Returns the folder that the command in the program's advice makes of a downloaded model."""
    [references] = reference_tools().parent.glob("lib/*/site-packages")
    place = CACHE / "model-exporters"
    packages = place / "venv" / references.relative_to(references.parents[2])
    installed(
        place,
        [*EXPORTERS, *REFERENCES],
        [python314(), "-m", "venv", "--without-pip", "venv"],
        # PyTorch takes gigabytes, so this environment borrows what it does not have.
        ["sh", "-c", 'echo "$1" >"$2"', "sh", references, packages / "references.pth"],
        [place / "venv/bin/python", "-m", "pip", "install", "--quiet", "--no-compile", *EXPORTERS],
    )
    command = [place / "venv/bin/optimum-cli", "export", "onnx", "--model", name, "--task", task]
    folder = CACHE / "exported-models" / f"{name.replace('/', '--')}--{task}"
    # Optimum takes no revision, so it gets a cache of its own, whose main branch is the snapshot.
    link = 'mkdir -p "$1/refs" && ln -s "$2" "$1/snapshots" && printf %s "$3" >"$1/refs/main"'
    repository = folder / "hub" / snapshot.parents[1].name
    caches = [f"{prefix}_HUB_CACHE={repository.parent}" for prefix in ("HF", "HUGGINGFACE")]
    installed(
        folder,
        [*EXPORTERS, snapshot.name],
        ["sh", "-c", link, "sh", repository, snapshot.parent, snapshot.name],
        ["env", *caches, "HF_HUB_OFFLINE=1", *command, "model"],
    )
    return Path(folder / "model")


@dataclass
class Outcome:
    """One frame of a batch's output."""

    header: dict[str, Any]
    content: bytes

    def json(self) -> Any:
        assert "error" not in self.header, self.header["error"]
        return json.loads(self.content)


Item = bytes | str | tuple[bytes | str, dict[str, Any]]


def as_bytes(content: bytes | str) -> bytes:
    return content.encode() if isinstance(content, str) else content


def frames_of(items: list[Item]) -> bytes:
    """Returns a batch of items, each of which may be paired with its options."""
    frames = []
    for item in items:
        content, options = item if isinstance(item, tuple) else (item, {})
        header = json.dumps({"bytes": len(as_bytes(content)), **options})
        frames += [header.encode(), b"\n", as_bytes(content)]
    return b"".join(frames)


def outcomes_of(output: bytes) -> list[Outcome]:
    outcomes = []
    while output:
        line, _, rest = output.partition(b"\n")
        header = json.loads(line)
        outcomes.append(Outcome(header, rest[: header["bytes"]]))
        output = rest[header["bytes"] :]
    return outcomes


def files_of(model: Path) -> dict[str, Path]:
    """Returns all files of a model's folder, by their names in a task."""
    files = sorted(path for path in model.rglob("*") if path.is_file())
    return {f"model/{path.relative_to(model)}": path for path in files}


class Infer:
    """Runs the inference program on a model's folder with `vcp run`."""

    def __init__(self, programs: Any, program: Path) -> None:
        self.programs = programs
        self.program = program

    def run(
        self, model: Path, *argv: object, input: bytes | str = b"", memory_mb: int = 2048
    ) -> subprocess.CompletedProcess[bytes]:
        return self._run(files_of(model), argv, input, memory_mb)

    def output(self, model: Path, *argv: object, **options: Any) -> bytes:
        """Returns the output of a run that must succeed without a warning about settings."""
        ran = self.run(model, *argv, **options)
        assert ran.returncode == 0 and b"unknown settings" not in ran.stderr, ran.stderr.decode()
        return ran.stdout

    def batch(self, model: Path, *argv: object, items: list[Item], **options: Any) -> list[Outcome]:
        output = self.output(model, "--batch", *argv, input=frames_of(items), **options)
        outcomes = outcomes_of(output)
        assert len(outcomes) == len(items)
        return outcomes

    def plan(
        self, model: Path, *argv: object, outlines: dict[str, Path] | None = None
    ) -> subprocess.CompletedProcess[bytes]:
        """Plans as a client does, which has no outlines before it has downloaded the weights."""
        files = files_of(model)
        sizes = {name.removeprefix("model/"): path.stat().st_size for name, path in files.items()}
        small = {
            name: path for name, path in files.items() if path.suffix in (".json", ".txt", ".jinja")
        }
        small |= {f"outline/{name}": path for name, path in (outlines or {}).items()}
        return self._run(small, ("--plan", *argv), json.dumps({"files": sizes}), 256)

    def refusal(self, model: Path, *argv: object) -> str:
        """Returns the message with which a plan refuses a model."""
        ran = self.plan(model, *argv)
        assert ran.returncode == 1, (ran.stdout, ran.stderr)
        return ran.stderr.decode()

    def _run(
        self, files: dict[str, Path], argv: tuple[object, ...], input: bytes | str, memory_mb: int
    ) -> subprocess.CompletedProcess[bytes]:
        words = [f"--file={name}={path}" for name, path in files.items()]
        words += ["--input=-", f"--memory-mb={memory_mb}", "--", *map(str, argv)]
        ran: subprocess.CompletedProcess[bytes] = self.programs.run(
            "vcp", "run", self.program, *words, stdin=as_bytes(input), timeout=SECONDS
        )
        return ran

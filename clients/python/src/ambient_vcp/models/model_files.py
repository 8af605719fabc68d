# SPDX-License-Identifier: Apache-2.0
"""Finds a model's files. `vcp models` chooses the same ones, and the same memory limit."""

from __future__ import annotations

import os
import re
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path

from ..base.errors import MeshError
from ..tasks.files import LocalPath

WEIGHTS = "model.safetensors"
# The files that the program may read. A repository often has the weights in other formats too.
FILES = (
    "1_Pooling/config.json",
    "chat_template.jinja",
    "config.json",
    "config_sentence_transformers.json",
    "generation_config.json",
    WEIGHTS,
    "modules.json",
    "sentence_bert_config.json",
    "tokenizer.json",
    "tokenizer_config.json",
)
HUB_NAME = re.compile(r"[A-Za-z0-9][\w.-]*/[A-Za-z0-9][\w.-]*", re.ASCII)

WORKING_MEMORY_MB = 320  # for the tokenizer, the input and the intermediate results
MAX_MEMORY_MB = 4096
SEARCHED_HEADER_BYTES = 4096  # the part of the weights that is searched for their types


@dataclass(frozen=True)
class ModelFiles:
    """The inputs and the memory that the inference program needs for a model."""

    files: dict[str, Path]
    memory_mb: int


def find_model(model: LocalPath) -> ModelFiles:
    """Returns the files of a model, which is a folder or a name on huggingface.co."""
    folder = _folder_of(model)
    weights = folder / WEIGHTS
    if not weights.is_file():
        raise ValueError(
            f"unsupported model: {model} has no {WEIGHTS}; "
            "other formats and split files cannot be read"
        )
    _check_download(weights)
    files = {f"model/{name}": folder / name for name in FILES if (folder / name).is_file()}
    return ModelFiles(files, _memory_for(weights))


def _folder_of(model: LocalPath) -> Path:
    if os.path.isdir(model):
        return Path(model)
    if not isinstance(model, str) or not HUB_NAME.fullmatch(model):
        raise FileNotFoundError(
            f"'{model}' is neither a folder nor a name on huggingface.co, OWNER/NAME"
        )
    downloading = f"'{model}' is not a folder, and downloading it from huggingface.co"
    try:
        from huggingface_hub import snapshot_download  # noqa: PLC0415
    except ImportError as error:
        raise MeshError(f"{downloading} needs `pip install huggingface_hub`") from error
    try:
        return Path(snapshot_download(model, allow_patterns=list(FILES)))
    except OSError as error:
        raise MeshError(f"{downloading} did not work: {error}") from error


def _check_download(file: Path) -> None:
    """Raises ValueError if a file in Hugging Face's cache is not what was published."""
    # The cache links a large file to a blob that is named by the published SHA-256.
    published = file.readlink().name if file.is_symlink() else ""
    if not re.fullmatch("[0-9a-f]{64}", published):
        return
    if sha256(file.read_bytes()).hexdigest() != published:
        raise ValueError(
            f"{file} is damaged: its SHA-256 is not the published one; "
            "fetch it again with `hf download --force-download`"
        )


def _memory_for(weights: Path) -> int:
    """Returns a memory limit for these weights. The program widens F16 and BF16 to 32 bits."""
    with weights.open("rb") as file:
        is_widened = b'F16"' in file.read(SEARCHED_HEADER_BYTES)
    loaded_mb = (weights.stat().st_size * (2 if is_widened else 1)) >> 20
    return min(loaded_mb + WORKING_MEMORY_MB, MAX_MEMORY_MB)

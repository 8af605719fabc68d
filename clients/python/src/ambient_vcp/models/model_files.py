# SPDX-License-Identifier: Apache-2.0
"""Finds the files of a model, which is a folder, an ONNX file or a name on huggingface.co."""

from __future__ import annotations

import os
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from ..base.errors import MeshError, warn
from ..tasks.files import LocalPath
from . import hub
from .layout import LAYOUT, FileSizes, matches

# The files and the memory for a program that cannot plan.
WEIGHTS = LAYOUT.unplanned_weights
FILES = (*LAYOUT.unplanned_small_files, WEIGHTS)
WORKING_MEMORY_MB = LAYOUT.working_memory_mb


@dataclass
class Model:
    name: str  # as the user gave it
    folder: Path
    graph: str = ""  # the file that the user named, if it was not a whole model
    is_from_hub: bool = False
    small: FileSizes = field(default_factory=dict)  # All of these are in the folder.
    weights: FileSizes = field(default_factory=dict)  # These may still have to be downloaded.

    def missing(self, paths: Iterable[str]) -> list[str]:
        return sorted(path for path in paths if not (self.folder / path).is_file())

    def require(self, paths: Iterable[str]) -> None:
        if missing := self.missing(paths):
            raise MeshError(
                f"the download of '{self.name}' is incomplete, and huggingface.co is out of reach; "
                f"the cache lacks {', '.join(missing)}"
            )

    def fetch(self, weights: Sequence[str]) -> bool:
        """Downloads those of these weights that are missing, and returns whether there were any."""
        missing = self.missing(weights)
        if not missing or not self.is_from_hub:
            return False
        try:
            hub.download(hub.pinned_name(self.name, self.folder), missing)
        except MeshError as error:
            raise MeshError(f"{error}; the cache lacks {', '.join(missing)}") from error
        self.require(missing)
        self.weights |= {path: (self.folder / path).stat().st_size for path in missing}
        return True


@dataclass(frozen=True)
class ModelFiles:
    """The inputs and the memory that a program gets for a model if it cannot plan."""

    files: dict[str, Path]
    memory_mb: int


def open_model(name: LocalPath, small: Sequence[str], weights: Sequence[str]) -> Model:
    """Finds the files that match these patterns, and downloads the small ones. Refuses a download
    that is known to be incomplete. Warns of one that may be, or that has only the files of release
    0.3.0."""
    model = _locate(name, small)
    model.small = _on_disk(model.folder, small)
    # A graph's external data is named after it. Its other neighbours belong to other models.
    found = _on_disk(model.folder, weights)
    model.weights = {path: size for path, size in found.items() if path.startswith(model.graph)}
    if not model.is_from_hub or not hub.cached_commit(model.folder):
        return model
    published = hub.list_revision(model.name, model.folder)
    if published is None and hub.is_old_client():
        warn(
            f"the files of '{name}' could not be listed, so its cached copy may be incomplete, "
            "which can change the results; if the hub answers, upgrade huggingface_hub to 1.0"
        )
        return model
    if published is None:
        warn(
            f"huggingface.co is out of reach, and the cached copy of '{name}' may be incomplete, "
            "which can change the results; run this once while the hub answers, or name a folder "
            "that has the whole model"
        )
        return model
    try:
        model.require(path for path in published if matches(path, small))
    except MeshError as error:
        if model.missing([WEIGHTS, *(path for path in published if path in FILES)]):
            raise
        warn(f"{error}; the model runs without them, which can change the results")
    listed = {path: size for path, size in published.items() if matches(path, weights)}
    model.weights = listed | model.weights
    return model


def find_model(model: LocalPath) -> ModelFiles:
    """Finds and downloads a model for a program that cannot plan."""
    found = open_model(model, FILES, ())
    if found.graph or WEIGHTS not in found.small:
        raise ValueError(
            f"unsupported model: {model} has no {WEIGHTS}; other formats and split files need the "
            "inference program of release 0.4.0 or later"
        )
    files = {f"model/{path}": found.folder / path for path in found.small}
    return ModelFiles(files, _memory_for(found.folder / WEIGHTS))


def _locate(given: LocalPath, small: Sequence[str]) -> Model:
    name = os.fspath(given)
    if os.path.isdir(name):
        return Model(name, Path(name))
    if name.endswith(".onnx") and os.path.isfile(name):
        file = Path(os.path.abspath(name))
        # Repositories keep their graphs in onnx/, and their settings above it. Copies of the
        # settings beside a graph leave out the pooling.
        is_below = file.parent.name == "onnx" and (
            not file.with_name("config.json").exists()
            or file.parent.with_name("modules.json").exists()
        )
        folder = file.parent.parent if is_below else file.parent
        return Model(name, folder, graph=file.relative_to(folder).as_posix())
    if isinstance(given, str) and hub.HUB_NAME.fullmatch(name) and not name.endswith(".onnx"):
        return Model(name, _download_small_files(name, small), is_from_hub=True)
    raise FileNotFoundError(
        f"'{name}' is neither a folder nor a name on huggingface.co, OWNER/NAME[@REVISION], "
        "nor an .onnx file"
    )


def _download_small_files(name: str, small: Sequence[str]) -> Path:
    """Out of reach of the hub, its client may refuse a cache that lacks any of these files, so it
    is then asked for those that release 0.3.0 downloaded."""
    try:
        return hub.download(name, small)
    except MeshError:
        with suppress(MeshError):
            folder = hub.download(name, LAYOUT.unplanned_small_files)
            if (folder / WEIGHTS).is_file():
                return folder
        raise


def _on_disk(folder: Path, patterns: Sequence[str]) -> FileSizes:
    files = (file for pattern in patterns for file in folder.glob(pattern) if file.is_file())
    sizes = {file.relative_to(folder).as_posix(): file.stat().st_size for file in files}
    return {path: sizes[path] for path in sorted(sizes) if matches(path, patterns)}


def _memory_for(weights: Path) -> int:
    """Returns a memory limit for these weights. The program widens F16 and BF16 to 32 bits."""
    with weights.open("rb") as file:
        is_widened = b'F16"' in file.read(LAYOUT.searched_header_bytes)
    loaded_mb = (weights.stat().st_size * (2 if is_widened else 1)) >> 20
    return min(loaded_mb + WORKING_MEMORY_MB, LAYOUT.max_memory_mb)

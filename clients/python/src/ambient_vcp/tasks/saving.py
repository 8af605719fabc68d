# SPDX-License-Identifier: Apache-2.0
"""Downloads the files of a result."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from contextlib import aclosing, suppress
from hashlib import sha256
from typing import IO, Any
from urllib.parse import quote

from ..base.errors import MeshError, warn
from ..base.released_words import discarded_result_warning
from ..net.transport import Api
from .answers import WORKING_FOLDER_ADVICE, Answer, TaskInfo
from .result_folder import ResultFolder, saved_path


def url_of(answer: Answer, file: str) -> str:
    return f"/tasks/{answer.task.id}/files/{quote(file)}"


def warn_of_discarded(tasks: Iterable[TaskInfo]) -> None:
    """Repeats the sandbox's first warning that a program wrote a result outside /out."""
    for task in tasks:
        if (said := discarded_result_warning(task.log)) and said.isprintable():
            return _warn_with_advice(f"task {task.id}: {said}")


async def warn_of_lost_files(api: Api, answer: Answer) -> None:
    warn_of_discarded([answer.task])
    if "files" not in answer.task.data["result"]:
        _warn_with_advice(
            'no files were kept: a task has /out only with limits={"files_bytes": ...}'
        )
    elif not answer.listed_files:
        with suppress(MeshError):  # The task may be deleted, or the coordinator too old to answer.
            settings = (await api.request("GET", f"/tasks/{answer.task.id}/settings")).json()
            if settings.get("limits", {}).get("scratch_bytes"):
                _warn_with_advice(
                    "no files were kept: what a program writes outside /out is discarded"
                )


def _warn_with_advice(loss: str) -> None:
    warn(f"{loss}. {WORKING_FOLDER_ADVICE}")


async def warn_of_failed_rows(api: Api, answer: Answer, folder: object) -> None:
    """Warns, after earlier results were removed, if rows of the answer's set have no new ones."""
    if (id := answer.task.data.get("set_id")) is None:
        return
    with suppress(MeshError):  # The files are saved, and their removal had its own warning.
        info = (await api.request("GET", f"/sets/{id}")).json()
        if lost := info["failed"] + info["cancelled"]:
            warn(
                f"{lost} of the rows of set {id} failed or were cancelled, and have lost any "
                f"earlier result that they had in {folder}"
            )


async def save_files(
    api: Api,
    answer: Answer,
    results: ResultFolder,
    *,
    keeps_others: bool = False,
    continued: Collection[str] = (),
) -> list[str]:
    """Saves all files of an answer, and returns their paths in the folder. With `keeps_others`, a
    file that is in the way is renamed unless it is an earlier run's result. Even that is kept
    for the paths that the task `continued`, as by appending."""
    paths = [saved_path(file["path"]) for file in answer.listed_files]
    for file, path in zip(answer.listed_files, paths, strict=True):
        with results.writing(path, file["sha256"], keeps_others, path in continued) as out:
            answer._check_file(file, await _download(api, answer, file, out))
    return paths


async def _download(
    api: Api, answer: Answer, file: dict[str, Any], out: IO[bytes]
) -> dict[str, Any]:
    """Downloads a file to `out` and returns its path, hash and size. Stops early if the file
    exceeds its listed size."""
    hashed, size = sha256(), 0
    async with aclosing(await api.open("GET", url_of(answer, file["path"]))) as content:
        async for part in content.aiter_bytes():
            hashed.update(part)
            if (size := size + out.write(part)) > file["size"]:
                break
    return {"path": file["path"], "sha256": f"sha256:{hashed.hexdigest()}", "size": size}

# SPDX-License-Identifier: Apache-2.0
"""Fetches a receipt together with everything that its check needs."""

from __future__ import annotations

import asyncio
import os
import time
from contextlib import suppress
from itertools import islice
from typing import Any
from urllib.parse import quote

from ..base.errors import ApiError, ReceiptError
from ..net.transport import Api
from ..receipts import Context, Keys, Receipt, key_text
from ..receipts.checks.basics import MALFORMED, Json, require, step, summary
from ..receipts.checks.chains import MAX_LINKS, links
from ..receipts.checks.evidence import LOG, Witnesses, check_evidence, distinct, read_keys
from ..receipts.claims import Request, default_seed_of_run, lent
from .answers import Answer

WITNESS_SECONDS = 30.0  # maximum wait for cosignatures
GONE = (404, 409)  # The resource was deleted or does not exist for this task.


def read_log_key(key: Keys | None) -> str | None:
    """Returns the log's keys from the argument or VCP_LOG_KEY, or None if neither is set."""
    key = os.environ.get("VCP_LOG_KEY") if key is None else key
    return None if key is None else key_text(key)


def read_witnesses(keys: Keys | None, required: int | None) -> Witnesses:
    """Reads the keys of witnesses. Raises ValueError."""
    text = "" if keys is None else key_text(keys)
    witnesses = Witnesses.read(text, required)
    listed = len(distinct(witnesses.keys))
    if (keys is not None or required is not None) and not 1 <= witnesses.required <= listed:
        advice = "" if listed else ": list their keys, or leave out both arguments"
        raise ValueError(f"cannot require {witnesses.required} of {listed} witnesses{advice}")
    return witnesses


class ReceiptSource:
    """Fetches receipts for one client. They are not verified until `Receipt.check` is called."""

    def __init__(self, api: Api, log_key: str | None, witnesses: Witnesses) -> None:
        self._api = api
        self._log_key = log_key
        self._key_from_server = log_key is None
        self._witnesses = witnesses

    async def receipt(self, answer: Answer) -> Receipt:
        task = answer.task
        evidence = await self._evidence(f"/tasks/{task.id}/receipt", {})
        if self._log_key is None:
            self._log_key = await self._server_log_key()
        linked = await self._linked(evidence)
        first_id = task._first_id or task.id
        asked: Json = {"task_id": first_id}
        module_from_server = None
        if task._request is not None:
            if not task._request.knows_module:
                module_from_server = str(task._request.body["module_id"])
            asked.update(await self._asked(task._request, linked, task.data.get("after", [])))
            if asked["segments"] and asked["seed"] is None:
                asked["seed"] = default_seed_of_run(task.data)
        elif first_id != task.id:
            asked["segments"] = True
        context = Context(
            asked,
            task.data,
            answer._files_read,
            linked,
            self._witnesses,
            self._key_from_server,
            module_from_server,
        )
        return Receipt(evidence, task.id, answer._task_output(), self._log_key, context)

    async def logged(self, path: str, query: dict[str, str]) -> Json:
        """Returns the evidence at `path`, once it is proven that its receipt is in the log."""
        evidence: Json = await self._evidence(path, query)
        # Training outlasts changes of the log's key, so only the user's own key is held on to.
        own_key = None if self._key_from_server else self._log_key
        text = await self._server_log_key() if own_key is None else own_key
        with step("evidence"):
            keys = read_keys(text, LOG)
            check_evidence(evidence, keys)
        with step("witnesses"):
            count = len(self._witnesses.signers(evidence["checkpoint"], keys))
            needed = self._witnesses.required
            require(count >= needed, f"only {count} of {needed} witnesses have cosigned the log")
        return evidence

    async def _server_log_key(self) -> str:
        return (await self._api.request("GET", "/log/key", base="")).text

    async def _evidence(self, path: str, query: dict[str, str]) -> Any:
        """Polls for a receipt until enough witnesses have cosigned or the timeout expires."""
        query = {**query, "witnessed": "true"} if self._witnesses.required else query
        deadline, pause = time.monotonic() + WITNESS_SECONDS, 0.1
        while True:
            evidence = await self._api.request("GET", path, params=query)
            if not self._lacks_witnesses(evidence.json()) or time.monotonic() >= deadline:
                return evidence.json()
            await asyncio.sleep(pause)
            pause = min(2 * pause, 1.0)

    def _lacks_witnesses(self, evidence: Json) -> bool:
        try:
            signers = self._witnesses.signers(evidence["checkpoint"], ())
        except (ReceiptError, *MALFORMED):  # Waiting does not help, and the check will say why.
            return False
        return len(signers) < self._witnesses.required

    async def _linked(self, evidence: Json) -> dict[str, Json]:
        linked: dict[str, Json] = {}
        with suppress(*MALFORMED):  # The check will stop at the same place, and say why.
            walk = links(evidence["receipt"], linked)
            ids = (link["task_id"] for _, link, _ in walk if link["receipt_id"])
            for id in islice(ids, MAX_LINKS):
                if (found := await self._get(f"/tasks/{quote(id, safe='')}/receipt")) is not None:
                    linked[id] = found
        return linked

    async def _asked(self, request: Request, linked: dict[str, Json], after: list[str]) -> Json:
        # A blob's hash determines its size, so it is safe to get the size from the server.
        blobs = {id: await self._get(f"/blobs/{id}") for id in request.blobs}
        sizes = {id: blob["size"] for id, blob in blobs.items() if blob is not None}
        asked = request.asked(sizes)
        if not request.borrowed:
            return asked
        # The server has expanded short ids, and lists the whole ones in `after`.
        given = {file["from"] for file in request.borrowed}
        whole = {id: next((each for each in after if each.startswith(id)), id) for id in given}
        tasks = set(whole.values())
        written = {id: await self._written(id, linked.get(id)) for id in tasks}
        # An id can also refer to a set, whose tasks only the server knows.
        asked["sources"] = [id for id in tasks if id in linked or await self._get(f"/tasks/{id}")]
        own = request.own_files(sizes)
        if own is not None and None not in written.values():
            borrowed = (lent(file, written[whole[file["from"]]] or {}) for file in request.borrowed)
            asked["files"] = own + [file for files in borrowed for file in files]
        return asked

    async def _written(self, task_id: str, evidence: Json | None) -> dict[str, Json] | None:
        """Returns a task's output files by path, or None if they are unavailable or do not match
        its receipt."""
        if evidence is None:
            return None
        task = await self._get(f"/tasks/{task_id}")
        with suppress(*MALFORMED):
            files: list[Json] = (task or {})["result"]["files"]
            if summary(files) == evidence["receipt"]["output_files"]:
                return {file["path"]: file for file in files}
        return None

    async def _get(self, path: str) -> Json | None:
        try:
            found: Json = (await self._api.request("GET", path)).json()
        except ApiError as error:
            if error.status not in GONE:
                raise
            return None
        return found

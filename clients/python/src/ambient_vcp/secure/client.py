# SPDX-License-Identifier: Apache-2.0
"""A client's loop in a secure job: ask what the coordinator wants, and answer if that is safe."""

from __future__ import annotations

import hashlib
import json
import os
import time
from contextlib import closing
from typing import Any

from ..errors import ApiError, warn
from ..fl import presence, tensors
from ..fl.client import QUICK, UPLOAD_TIMEOUT_SECONDS
from ..fl.learner import Evaluation, Learner
from ..fl.presence import Request, logger
from ..uploads.content import Content
from .attempt import Attempt
from .charter import Charter
from .encoding import Encoder
from .messages import Message, Prompt, require
from .primitives import KEY_BYTES, Masks, digest_text, sha256
from .site import Journal, Site

LONGEST_PAUSE_SECONDS = 1.0


def join(
    request: Request, job: str, name: str | None, site: object, charter: object, learner: Learner
) -> None:
    """Checks the arguments of `Job.join`, and takes part in the job."""
    if not isinstance(site, Site) or not isinstance(charter, str):
        raise TypeError(
            "a secure job needs site=secure.Site(FOLDER), and as charter= the fingerprint "
            '"sha256:…" that you have confirmed with the other sites'
        )
    client = Client(request, job, site, charter, learner)
    if name not in (None, client.name):
        raise ValueError(f"the charter calls this site {client.name!r}, not {name!r}")
    client.run()


class Client:
    """One site in a job whose charter must have this `fingerprint`."""

    def __init__(
        self, request: Request, job: str, site: Site, fingerprint: str, learner: Learner
    ) -> None:
        self._request = presence.outlasting(request)
        self._path = f"/fl/jobs/{job}"
        self._site = site
        self._learner = learner
        self.charter = Charter.fetch(self._request, job)
        require(
            self.charter.fingerprint == fingerprint,
            f"the coordinator's charter does not have the confirmed fingerprint, {fingerprint}",
        )
        self.name = self.charter.name_of(site.public_key)
        self._upload = site.folder / f"{fingerprint.removeprefix('sha256:')}.upload"
        self._trained: Encoder | None = None  # kept in case its round is repeated

    def run(self) -> None:
        """Takes part until the job has completed and its last model is evaluated."""
        longest_pause = min(LONGEST_PAUSE_SECONDS, self.charter.terms["secure"]["grace_sec"] / 5)
        pause, logged = QUICK, None
        with closing(Journal(self._upload.with_suffix(".db"))) as journal:
            while not (told := self._get("secure/prompt", client_id=self.name).json())["finished"]:
                prompt = Prompt.read(told)
                if (status := (told["state"], prompt.round, prompt.step)) != logged:
                    logger.info("the job is %s, in round %d at the step %r", *status)
                    pause, logged = QUICK, status
                if not (told["awaited"] and self._take_step(journal, prompt)):
                    time.sleep(pause)
                    pause = min(pause * 1.3, longest_pause)
            self._upload.unlink(missing_ok=True)

    def _take_step(self, journal: Journal, prompt: Prompt) -> bool:
        """Returns whether the coordinator has accepted this site's message."""
        attempt = Attempt(self._site, self.charter, journal, prompt)
        message = attempt.answer(lambda masks: self._write_upload(prompt, masks))
        path = f"{self._path}/secure/attempts/{prompt.attempt}"
        try:
            if prompt.step == "upload" and prompt.round <= self.charter.rounds:
                return self._send_upload(f"{path}/update", message)
            self._request("PUT", f"{path}/message", json=message.json())
        except ApiError as refused:
            if refused.status != 409:
                raise
            # The last two steps need only the first answers, so being late for them is normal.
            if prompt.step not in ("confirm", "reveal"):
                logger.warning("round %d did not accept a message: %s", prompt.round, refused)
            return False
        return True

    def _write_upload(self, prompt: Prompt, masks: Masks) -> bytes:
        """Returns the hash of the masked update, or after the last round the masked evaluation."""
        if self._trained is None or self._trained.round != prompt.round:
            self._trained = None  # Training needs the memory.
            self._trained = self._train(prompt)
        if prompt.round > self.charter.rounds:
            return b"".join(self._trained.masked(masks))
        hashed = hashlib.sha256()
        with self._upload.open("wb") as file:
            for part in self._trained.masked(masks):
                hashed.update(part)
                file.write(part)
            file.flush()
            os.fsync(file.fileno())
        return hashed.digest()

    def _train(self, prompt: Prompt) -> Encoder:
        round, terms = prompt.round, self.charter.terms
        model = self._get("model", round=round).content
        require(
            digest_text(sha256(model)) == prompt.model,
            f"the model of round {round} is not the one that the sites have signed",
        )
        evaluation = None
        if self._learner.evaluate and self.charter.metrics:
            result = self._learner.make_evaluation(model, round - 1, terms) if round > 1 else None
            evaluation = result or Evaluation(0, {})
        if round > self.charter.rounds:
            return Encoder(self.charter, round, {}, None, evaluation)
        update = self._learner.make_update(model, round, terms)
        return Encoder(self.charter, round, tensors.load(model)[0], update, evaluation)

    def _send_upload(self, path: str, message: Message) -> bool:
        content = Content.of(self._upload if self._upload.exists() else b"")
        if content.id != digest_text(message.body[:KEY_BYTES]):
            # A second update under the same masks would reveal its difference from the first.
            warn(f"{self._upload} is missing or damaged, so this site waits for the next attempt")
            return False
        self._request(
            "PUT",
            path,
            params={"message": json.dumps(message.json())},
            content=content,
            headers={
                "Content-Type": "application/octet-stream",
                "Content-Length": str(content.size),
            },
            timeout=UPLOAD_TIMEOUT_SECONDS,
        )
        return True

    def _get(self, path: str, **query: str | int) -> Any:
        return self._request("GET", f"{self._path}/{path}", params=query)

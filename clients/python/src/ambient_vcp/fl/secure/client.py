# SPDX-License-Identifier: Apache-2.0
"""A client's loop in a secure job: ask what the coordinator wants, and answer if that is safe."""

from __future__ import annotations

import hashlib
import json
import os
import time
from contextlib import closing
from typing import Any

from ...base.errors import ApiError, logger, warn
from ...receipts.checks.rounds import SentUpdate
from ...tasks.uploads.content import Content
from .. import presence, tensors
from ..client import QUICK, UPLOAD_TIMEOUT_SECONDS
from ..learner import Evaluation, Learner, declaration_for
from ..presence import Request
from ..progress import Progress
from .attempt import Attempt, position_in
from .charter import Charter
from .encoding import Encoder
from .messages import Message, Prompt, require
from .primitives import KEY_BYTES, Masks, digest_text, sha256
from .receipts import SecureChecker
from .site import Journal, Site

LONGEST_PAUSE_SECONDS = 1.0


def confirm(request: Request, job: str, fingerprint: str) -> Charter:
    """Returns the job's charter, if it is the one that the sites have confirmed."""
    charter = Charter.fetch(request, job)
    require(
        charter.fingerprint == fingerprint,
        f"the coordinator's charter does not have the confirmed fingerprint, {fingerprint}",
    )
    return charter


class Client:
    """One site in the job of a confirmed charter."""

    def __init__(
        self,
        request: Request,
        site: Site,
        charter: Charter,
        learner: Learner,
        checker: SecureChecker,
    ) -> None:
        self._request = presence.outlasting(request, has_succeeded=True)
        self._path = f"/fl/jobs/{charter.terms['job_id']}"
        self._site = site
        self._charter = charter
        self._learner = learner
        self._checker = checker
        self._name = charter.name_of(site.public_key)
        self._upload = site.folder / f"{charter.fingerprint.removeprefix('sha256:')}.upload"
        self._trained: Encoder | None = None  # kept in case its round is repeated

    def run(self) -> None:
        """Takes part until the job has completed and its last model is evaluated."""
        longest_pause = min(LONGEST_PAUSE_SECONDS, self._charter.terms["secure"]["grace_sec"] / 5)
        pause, logged = QUICK, None
        progress = Progress(lambda: self._request("GET", self._path).json())
        with closing(Journal(self._upload.with_suffix(".db"))) as journal:
            self._recall_upload(journal)
            while True:
                told = self._get("secure/prompt", client_id=self._name).json()
                prompt = Prompt.read(told)
                if told["finished"] and not prompt.evaluation_only:
                    break
                if (status := (told["state"], prompt.round, prompt.step)) != logged:
                    logger.info("the job is %s, in round %d at the step %r", *status)
                    pause, logged = QUICK, status
                if not (told["awaited"] and self._take_step(journal, prompt)):
                    progress.waiting(told["state"], prompt.round)
                    time.sleep(pause)
                    pause = min(pause * 1.3, longest_pause)
            self._upload.unlink(missing_ok=True)
        self._checker.finished(prompt.round - 1)
        progress.waiting(told["state"], prompt.round)

    def _recall_upload(self, journal: Journal) -> None:
        """Lets a site that has restarted check the round for which it has already trained."""
        if "upload" not in journal.entries:
            return
        round, attempt, model = position_in(journal)
        self._checker.received(round, model)
        if "confirm" in journal.entries:  # Only then is the upload known to have been accepted.
            file = digest_text(journal.entries["upload"][:KEY_BYTES])
            self._checker.uploaded(attempt, SentUpdate(self._name, round, model, file, 1, "delta"))

    def _trains(self, prompt: Prompt) -> bool:
        return prompt.round <= self._charter.rounds and not prompt.evaluation_only

    def _take_step(self, journal: Journal, prompt: Prompt) -> bool:
        """Returns whether the coordinator has accepted this site's message."""
        attempt = Attempt(self._site, self._charter, journal, prompt)
        message = attempt.answer(lambda masks: self._write_upload(prompt, masks))
        path = f"{self._path}/secure/attempts/{prompt.attempt}"
        try:
            if prompt.step == "upload" and self._trains(prompt):
                return self._send_upload(f"{path}/update", prompt, message)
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
        """Returns the hash of the masked update, or at the job's end the masked evaluation."""
        if not self._trains(prompt):
            return b"".join(self._train(prompt).masked(masks, prompt.counts_clients))
        if self._trained is None or self._trained.round != prompt.round:
            self._trained = None  # Training needs the memory.
            self._trained = self._train(prompt)
        hashed = hashlib.sha256()
        with self._upload.open("wb") as file:
            for part in self._trained.masked(masks, prompt.counts_clients):
                hashed.update(part)
                file.write(part)
            file.flush()
            os.fsync(file.fileno())
        return hashed.digest()

    def _train(self, prompt: Prompt) -> Encoder:
        round, terms = prompt.round, self._charter.terms
        model = self._get("model", round=round, **declaration_for(terms)).content
        require(
            digest_text(sha256(model)) == prompt.model,
            f"the model of round {round} is not the one that the sites have signed",
        )
        self._checker.received(round, prompt.model)
        evaluation = None
        if self._learner.evaluate and self._charter.metrics:
            result = self._learner.make_evaluation(model, round - 1, terms) if round > 1 else None
            evaluation = result or Evaluation(0, {})
        if not self._trains(prompt):
            return Encoder(self._charter, round, {}, None, evaluation)
        update = self._learner.make_update(model, round, terms)
        return Encoder(self._charter, round, tensors.load(model)[0], update, evaluation)

    def _send_upload(self, path: str, prompt: Prompt, message: Message) -> bool:
        content = Content.of(self._upload if self._upload.exists() else b"")
        if content.id != digest_text(message.body[:KEY_BYTES]):
            # A second update under the same masks would reveal its difference from the first.
            warn(f"{self._upload} is missing or damaged, so this site waits for the next attempt")
            return False
        claim = self._learner.claim(self._charter.terms)
        self._request(
            "PUT",
            path,
            params={"message": json.dumps(message.json()), **claim},
            content=content,
            headers={
                "Content-Type": "application/octet-stream",
                "Content-Length": str(content.size),
            },
            timeout=UPLOAD_TIMEOUT_SECONDS,
        )
        update = SentUpdate(self._name, prompt.round, prompt.model, content.id, 1, "delta", **claim)
        self._checker.uploaded(prompt.attempt, update)
        return True

    def _get(self, path: str, **query: str | int) -> Any:
        return self._request("GET", f"{self._path}/{path}", params=query)

# SPDX-License-Identifier: Apache-2.0
"""A client's loop in a job without secure aggregation: ask what to do, evaluate, train, deliver."""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from ..base.errors import ApiError, logger, warn
from ..receipts.checks.basics import digest
from ..receipts.checks.rounds import RoundChecker, SentUpdate
from . import presence, tensors
from .learner import Learner, declaration_for
from .presence import Request
from .progress import Progress

QUICK, SLOW = 0.05, 5.0  # polling interval in seconds, which grows while the client is idle
UPLOAD_TIMEOUT_SECONDS = 300
RESERVED = ("num_samples", "kind")  # These entries of an update's metadata are not metrics.
HINTS = {  # by the cause for which an update was refused
    "job_paused": "; it will be sent again when the job resumes",
    "different_update": "; check that no other site uses this token or name",
}


class Instructions(NamedTuple):
    state: str
    round: int
    train: bool
    evaluate: int | None  # the round whose result the client should evaluate


class Download(NamedTuple):
    round: int  # the round that starts from this model
    file: bytes
    hash: str


class Upload(NamedTuple):
    round: int
    model: str  # the hash of the model that it was trained from
    samples: int
    file: bytes


class Client:
    """One client of the job at `path`. `name` is None if the token determines it."""

    def __init__(
        self, request: Request, path: str, name: str | None, learner: Learner, checker: RoundChecker
    ) -> None:
        self._request_once = request
        self._request = presence.outlasting(request)
        self._path = path
        self._who = {} if name is None else {"client_id": name}
        self._learner = learner
        self._checker = checker
        self._terms = self._request("GET", path).json()
        self._model: Download | None = None  # It serves both evaluation and training.
        self._undelivered: Upload | None = None
        self._last_sent = 0  # the newest round that `_read_job` need not try again
        self._last_evaluated = 0

    def run(self) -> None:
        """Takes part until the job has completed and its last model is evaluated."""
        if self._learner.evaluate and self._terms.get("privacy"):
            warn("a private job records no evaluations; evaluate job.model() yourself")
        for warning in self._terms.get("warnings", []):
            logger.warning("%s", warning)
        if "sampling" in self._terms:
            with presence.staying_announced(partial(self._announce, self._request_once)):
                self._follow(partial(self._announce, self._request, presence.VALID_SECONDS))
        else:
            if self._learner.evaluate:
                warn("this coordinator is too old to record evaluations; upgrade it")
            self._follow(self._read_job)

    def _follow(self, ask: Callable[[], Instructions]) -> None:
        longest_pause = min(SLOW, self._terms["round_timeout_sec"] / 4)
        pause = QUICK
        progress = Progress(lambda: self._request("GET", self._path).json())
        while True:
            told = ask()
            if self._learner.evaluate and told.evaluate and told.evaluate != self._last_evaluated:
                self._evaluate(told.evaluate)
            if told.state == "completed":
                progress.waiting(told.state, told.round)
                self._checker.finished(told.round - 1)
                return
            if told.train and self._take_part(told.round):
                pause = QUICK
            else:
                progress.waiting(told.state, told.round)
                time.sleep(pause)
                pause = min(pause * 1.3, longest_pause)

    def _announce(self, request: Request, seconds: int) -> Instructions:
        query = {"valid_sec": seconds, **self._who, **declaration_for(self._terms)}
        told = request("POST", f"{self._path}/announce", params=query).json()
        return Instructions(told["state"], told["round"], told["train"], told.get("evaluate"))

    def _read_job(self) -> Instructions:
        """Stands in for `_announce` with coordinators up to 0.2.0, where everybody trains."""
        job = self._request("GET", self._path).json()
        train = job["state"] == "running" and job["round"] != self._last_sent
        return Instructions(job["state"], job["round"], train, None)

    def _take_part(self, round: int) -> bool:
        """Returns whether the round accepted an update. One that it refused, as it does during a
        pause, is kept for the next attempt."""
        if self._undelivered is None or self._undelivered.round != round:
            self._undelivered = None  # Training needs the memory.
            if (model := self._download(round)) is None:
                return False
            self._undelivered = self._train(model)
        if not self._deliver(self._undelivered):
            return False
        self._undelivered, self._last_sent = None, round
        return True

    def _download(self, round: int) -> Download | None:
        """Returns the model that `round` starts from, or None if the job has left it far behind."""
        if self._model is None or self._model.round != round:
            query = {"round": round, **declaration_for(self._terms)}
            try:
                answer = self._request("GET", f"{self._path}/model", params=query)
            except ApiError as refused:
                if refused.status not in (404, 410):
                    raise
                logger.warning("round %d is skipped: %s", round, refused)
                return None
            self._model = Download(round, answer.content, digest(answer.content))
            self._checker.received(round, self._model.hash)
        return self._model

    def _train(self, model: Download) -> Upload:
        update = self._learner.make_update(model.file, model.round, self._terms)
        if update.samples == 0:
            warn("train returned 0 samples, which no round accepts; check this site's data")
        # Metrics get no noise, so in a private job they do not leave the client.
        metrics = {} if self._terms.get("privacy") else update.metrics
        for name in metrics.keys() & RESERVED:
            warn(f"the metric {name!r} is left out, because that name is reserved")
        metadata = {name: repr(value) for name, value in metrics.items() if name not in RESERVED}
        file = tensors.save(update.arrays, update.types, metadata)
        return Upload(model.round, model.hash, update.samples, file)

    def _deliver(self, upload: Upload) -> bool:
        """Sends an update. Returns False if the job is paused or the round has no place for it."""
        claim = self._learner.claim(self._terms)
        try:
            answer = self._request(
                "POST",
                f"{self._path}/rounds/{upload.round}/updates",
                params={"num_samples": upload.samples, **self._who, **claim},
                content=upload.file,
                headers={"Content-Type": tensors.MEDIA_TYPE},
                timeout=UPLOAD_TIMEOUT_SECONDS,
            ).json()
        except ApiError as refused:
            if refused.status != 409:
                raise
            hint = HINTS.get(refused.cause or "", "")
            logger.warning(
                "the update for round %d was not accepted: %s%s", upload.round, refused, hint
            )
            if refused.cause != "job_paused":
                self._last_sent = upload.round
            return False
        logger.info("the update for round %d was accepted", upload.round)
        if ignored := answer.get("ignored_metrics"):
            warn(f"these metrics are left out, for their names or their number: {ignored}")
        name, file = answer["client_id"], digest(upload.file)
        sent = SentUpdate(
            name, upload.round, upload.model, file, upload.samples, "weights", **claim
        )
        self._checker.sent(sent)
        return True

    def _evaluate(self, round: int) -> None:
        self._last_evaluated = round
        if (model := self._download(round + 1)) is None:
            return
        if (result := self._learner.make_evaluation(model.file, round, self._terms)) is None:
            return
        path = f"{self._path}/rounds/{round}/evaluation"
        report = {"num_samples": result.samples, "metrics": result.metrics}
        try:
            self._request("PUT", path, params=self._who, json=report)
        except ApiError as refused:
            if refused.status not in (409, 413, 422):
                raise
            warn(f"an evaluation was refused, and training goes on without it: {refused}")

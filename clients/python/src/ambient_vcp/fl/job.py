# SPDX-License-Identifier: Apache-2.0
"""Creates, joins, inspects and controls a federated learning job."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ..base.errors import ApiError, MeshError, warn
from ..blocking import Mesh
from ..net.connection import token_text
from ..receipts.checks.rounds import RoundChecker
from . import presence, tensors
from .client import Client
from .learner import Evaluate, Learner, Terms, Train, Weights, declaration_for, read_weights
from .tensors import Array

if TYPE_CHECKING:  # Secure jobs need sqlite3, which some builds of Python lack.
    from .records.ledger import Ledger
    from .secure.charter import Charter
    from .secure.site import Site

Model = Mapping[str, Array] | str | os.PathLike[str]
# Takes the terms, and a function that finds the client's name. A secure site trusts only those in
# its charter.
LearnerFor = Callable[[Terms, Callable[[], str]], Learner]
CLIPPING_WARNING = re.compile(r"clients clipped values to secure\.range, first in round (\d+)")


class Job:
    """A federated learning job, identified by its id."""

    def __init__(self, mesh: Mesh, id: str) -> None:
        self.id = id
        self._mesh = mesh
        self._path = f"/fl/jobs/{id}"
        self._checker: RoundChecker | None = None

    @classmethod
    def create(cls, mesh: Mesh, model: Model, *, rounds: int, clients: int, **options: Any) -> Job:
        """Creates a job that starts with `model` and draws `clients` clients for each round.

        `model` is a dict of numpy arrays or PyTorch tensors, or the path of a safetensors file.
        `options` are other members of a job in the REST API, such as `strategy`, `config`,
        `privacy` and `round_timeout_sec`.
        """
        file = _file_of(model)
        terms = {"name": "job", "strategy": {"name": "fedavg"}, "round_timeout_sec": 600, **options}
        job = cls(mesh, _submit(mesh, _plain({"rounds": rounds, "min_clients": clients, **terms})))
        try:
            headers = {"Content-Type": tensors.MEDIA_TYPE}
            started = mesh.request("PUT", f"{job._path}/model", content=file, headers=headers)
            for warning in started.json().get("warnings", []):
                warn(warning)
        except BaseException:
            mesh.request("DELETE", job._path)
            raise
        return job

    def token(self, client: str) -> str:
        """Creates a token that is only valid for this client of this job. It carries the
        fingerprint of the authority that the mesh was opened with, if any."""
        wish = {"role": "fl_client", "fl": {"job_id": self.id, "client_id": client}}
        made = self._mesh.request("POST", "/tokens", json=wish).json()
        if "token" not in made:  # The request was retried; only the lost response had the secret.
            made = self._mesh.request("POST", "/tokens", json=wish).json()
        return token_text(made["token"], self._mesh._ca_fingerprint)

    def join(
        self,
        train: Train,
        client: str | None = None,
        *,
        evaluate: Evaluate | None = None,
        site: Site | None = None,
        charter: str | None = None,
        ledger: Ledger | None = None,
    ) -> None:
        """Trains whenever this client is drawn, until the job ends. Waits while the job is paused
        or the coordinator is away.

        `client` is the id of this client, unless the token determines it. `evaluate` is called with
        each new model, including the last. Raises ReceiptError if the receipts of the rounds
        contradict what this client received or sent.

        With `site`, and as `charter` the fingerprint that the sites have confirmed with each other,
        the client sends only masked updates, whatever the coordinator says about the job.

        A job with `record_privacy` needs the site's `ledger`. With one, the client sends only what
        `privacy.descend` or `privacy.train_torch` has made and charged, and joins no other job.
        """
        if evaluate is None and isinstance(train, Learner):
            evaluate = train.evaluate
        self._join(partial(_protected, Learner(train, evaluate), ledger), client, site, charter)

    @property
    def checked_receipt(self) -> str | None:
        """The id of the last receipt that `join` checked. Compare it with the other sites'."""
        return self._checker.receipt_id if self._checker else None

    def charter(self) -> Charter:
        """Returns a secure job's terms, which each site reads and confirms with the others."""
        from .secure.charter import Charter

        return Charter.fetch(self._mesh.request, self.id)

    def model(self, round: int | None = None) -> Weights:
        """Returns the newest model, or the one that a round starts from. Warns the owner of a
        secure job if clipped values went into it."""
        terms = self.info()
        query = {**({} if round is None else {"round": round}), **declaration_for(terms)}
        answer = self._mesh.request("GET", f"{self._path}/model", params=query)
        return self._weights_in(answer, terms)

    def best_model(self) -> Weights:
        """Returns the model that the job's `keep_best` has chosen; see `info()["best"]`. Clients
        get it once the job has completed."""
        answer = self._mesh.request("GET", f"{self._path}/model", params={"best": True})
        terms = self.info()
        if told := [each for each in terms["warnings"] if each.startswith("keep_best")]:
            warn(told[0])
        elif terms["state"] == "completed" and terms.get("best", {}).get("rounds_not_compared"):
            warn(
                f"keep_best could not compare {terms['best']['rounds_not_compared']} later rounds "
                "with its choice, because some clients reported no finite "
                f"{terms['keep_best']['metric']!r} for them; see job.metrics_csv(clients=True)"
            )
        return self._weights_in(answer, terms)

    def info(self) -> dict[str, Any]:
        """Returns the job's current state in the API's format."""
        return self._get("")

    def round_info(self, round: int) -> dict[str, Any]:
        """Returns a round in the API's format, with its `clients`, `metrics` and `evaluation`.
        `metric_clients` and `clipped` say what the figures cover."""
        return self._get(f"/rounds/{round}")

    def clients(self) -> list[dict[str, Any]]:
        """Returns the job's clients, with how often each was drawn and counted."""
        page = self._get("/clients")
        clients = list(page["items"])
        while cursor := page.get("next_cursor"):
            page = self._get("/clients", cursor=cursor)
            clients += page["items"]
        return clients

    def metrics_csv(self, *, clients: bool = False) -> str:
        """Returns the mean metrics of all rounds as CSV, and with `clients` each client's too.
        Rows of the phase `coverage` say how many clients a mean covers, and what was clipped.
        Rows of the phase `partial_evaluation` mark the means that lack some clients."""
        return self._mesh.request("GET", f"{self._path}/metrics", params={"clients": clients}).text

    def pause(self) -> None:
        """Pauses the job. Its clients wait, and keep the updates that they finish meanwhile."""
        self._mesh.request("POST", f"{self._path}/pause")

    def resume(self) -> None:
        """Continues a paused job."""
        self._mesh.request("POST", f"{self._path}/resume")

    def stop(self) -> None:
        """Completes the job now, and keeps its newest model."""
        self._mesh.request("POST", f"{self._path}/stop")

    def extend(self, *, rounds: int) -> None:
        """Raises the total number of rounds. If the job had completed, clients must join again."""
        self._mesh.request("POST", f"{self._path}/extend", json={"rounds": rounds})

    def _weights_in(self, answer: Any, terms: Terms) -> Weights:
        round = int(answer.headers["X-FL-Round"])
        if terms.get("secure") and round > terms["round"]:  # A round has closed meanwhile.
            terms = self.info()
        for warning in terms.get("warnings", []):
            if (found := CLIPPING_WARNING.match(warning)) and round > int(found[1]):
                warn(warning)
        return read_weights(answer.content, round, terms)

    def _join(
        self, learner_for: LearnerFor, client: str | None, site: Site | None, charter: str | None
    ) -> None:
        if site is not None or charter is not None:
            return self._join_securely(learner_for, client, site, charter)
        terms = self.info()
        if terms.get("secure"):
            raise MeshError(
                "this job uses secure aggregation: pass site=secure.Site(FOLDER) to join, and as "
                "charter= the fingerprint that you have confirmed with the other sites"
            )
        learner = learner_for(terms, partial(self._confirm_name, client, terms))
        checker = self._checker = RoundChecker(terms, self._receipts_for(client))
        Client(self._mesh.request, self._path, client, learner, checker).run()

    def _confirm_name(self, client: str | None, terms: Terms) -> str:
        """Asks for the client's name, which its token may determine, without promising to stay."""
        query = {
            "valid_sec": 0,
            **({"client_id": client} if client else {}),
            **declaration_for(terms),
        }
        told = self._mesh.request("POST", f"{self._path}/announce", params=query).json()
        return str(told["client_id"])

    def _join_securely(
        self, learner_for: LearnerFor, client: str | None, site: object, fingerprint: object
    ) -> None:
        from .secure import client as secure
        from .secure.receipts import SecureChecker
        from .secure.site import Site

        if not isinstance(site, Site) or not isinstance(fingerprint, str):
            raise TypeError(
                "a secure job needs site=secure.Site(FOLDER), and as charter= the fingerprint "
                '"sha256:…" that you have confirmed with the other sites'
            )
        charter = secure.confirm(self._mesh.request, self.id, fingerprint)
        name = charter.name_of(site.public_key)
        if client not in (None, name):
            raise ValueError(f"the charter calls this site {name!r}, not {client!r}")
        learner = learner_for(charter.terms, lambda: name)
        checker = self._checker = SecureChecker(charter, self._receipts_for(name))
        secure.Client(self._mesh.request, site, charter, learner, checker).run()

    def _receipts_for(self, client: str | None) -> Callable[[int], dict[str, Any]]:
        def fetch(round: int) -> dict[str, Any]:
            who = {} if client is None else {"client_id": client}
            return self._mesh._logged(f"{self._path}/rounds/{round}/receipt", who)

        return presence.outlasting(fetch, has_succeeded=True)

    def _get(self, path: str, **query: str) -> dict[str, Any]:
        return dict(self._mesh.request("GET", self._path + path, params=query).json())


def _protected(
    learner: Learner, ledger: Ledger | None, terms: Terms, client: Callable[[], str]
) -> Learner:
    """Returns the learner for a site with this ledger, if both it and the job want one or none."""
    if ledger is None:
        if terms.get("record_privacy"):
            raise MeshError(
                "this job has record_privacy: pass ledger=privacy.Ledger(FOLDER) to join, and "
                "train with privacy.descend or privacy.train_torch"
            )
        return learner
    from .records.learner import RecordLearner

    return RecordLearner.replacing(learner, ledger, terms, client)


def _file_of(model: Model) -> bytes:
    if isinstance(model, str | os.PathLike):
        return Path(model).read_bytes()
    arrays, types = tensors.convert(model)
    if isinstance(model, Weights):
        types |= {name: kind for name, kind in model.types.items() if kind == "BF16"}
    return tensors.save(arrays, types, tensors.describe_order(arrays))


def _plain(value: Any) -> Any:
    """Replaces the numbers and arrays of numpy and PyTorch with values that JSON can hold."""
    if isinstance(value, Mapping):
        return {key: _plain(item) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return [_plain(item) for item in value]
    return value.tolist() if hasattr(value, "tolist") else value


def _submit(mesh: Mesh, terms: dict[str, Any]) -> str:
    """Creates a job, with random cohorts unless it chooses its clients otherwise."""

    def post(**defaults: str) -> str:
        return str(mesh.request("POST", "/fl/jobs", json=terms | defaults).json()["job_id"])

    if any(terms.get(member) for member in ("sampling", "secure", "client")):
        return post()
    try:
        return post(sampling="random")
    except ApiError as refused:
        if "/sampling" not in refused.fields:
            raise
    return post()  # Coordinators up to 0.2.0 draw no cohorts.

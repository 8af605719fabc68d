# SPDX-License-Identifier: Apache-2.0
"""Federated learning: `pip install "ambient-vcp[fl]"`.

def train(weights):                      # a dict of numpy arrays
    ...
    return weights, len(my_data)

fl.Job(mesh, "019c14…").join(train)      # returns when the job has ended
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

try:
    import numpy
    from safetensors import numpy as safetensors
except ModuleNotFoundError as missing:
    raise ImportError(
        f'federated learning needs {missing.name}: pip install "ambient-vcp[fl]"'
    ) from missing

from .errors import ApiError

if TYPE_CHECKING:
    from .blocking import Mesh

Array = Any  # a numpy array
MEDIA_TYPE = "application/vnd.safetensors"
QUICK, SLOW = 0.05, 5.0  # polling interval in seconds, which grows while the job is idle


class Weights(dict[str, Array]):
    """The model that `round` starts from: a dict of arrays by name.

    `pull` is FedProx's mu, which pulls the client toward this model, or 0 for other strategies.
    """

    def __init__(self, arrays: Mapping[str, Array], round: int, pull: float) -> None:
        super().__init__(arrays)
        self.round = round
        self.pull = pull


# Returns the updated weights, the number of samples, and optionally "loss" or "accuracy".
Train = Callable[
    [Weights],
    tuple[Mapping[str, Array], int] | tuple[Mapping[str, Array], int, Mapping[str, float]],
]


class Job:
    """A federated learning job, identified by its id."""

    def __init__(self, mesh: Mesh, id: str) -> None:
        self.id = id
        self._mesh = mesh
        self._path = f"/fl/jobs/{id}"

    @classmethod
    def create(
        cls, mesh: Mesh, model: Mapping[str, Array], *, rounds: int, clients: int, **options: Any
    ) -> Job:
        """Creates a job that starts with `model` and closes each round after `clients` updates.

        `options` are other members of a job in the REST API, such as `strategy`, `privacy` and
        `round_timeout_sec`.
        """
        terms = {"name": "job", "strategy": {"name": "fedavg"}, "round_timeout_sec": 600, **options}
        terms = {"rounds": rounds, "min_clients": clients, **terms}
        job = cls(mesh, mesh.request("POST", "/fl/jobs", json=terms).json()["job_id"])
        try:
            headers = {"Content-Type": MEDIA_TYPE}
            mesh.request("PUT", f"{job._path}/model", content=_save(model, {}), headers=headers)
        except BaseException:
            mesh.request("DELETE", job._path)
            raise
        return job

    def info(self) -> dict[str, Any]:
        """Returns the job's current state in the API's format."""
        info = self._mesh.request("GET", self._path).json()
        assert isinstance(info, dict)
        return info

    def token(self, client: str) -> str:
        """Creates a token that is only valid for this client of this job."""
        wish = {"role": "fl_client", "fl": {"job_id": self.id, "client_id": client}}
        made = self._mesh.request("POST", "/tokens", json=wish).json()
        if "token" not in made:  # The request was retried; only the lost response had the secret.
            made = self._mesh.request("POST", "/tokens", json=wish).json()
        return str(made["token"])

    def model(self, round: int | None = None) -> Weights:
        """Returns the newest model, or the one that a round starts from."""
        answer = self._mesh.request(
            "GET", f"{self._path}/model", params={} if round is None else {"round": round}
        )
        pull = self.info()["strategy"].get("mu", 0.0)
        return Weights(safetensors.load(answer.content), int(answer.headers["X-FL-Round"]), pull)

    def join(self, train: Train, client: str | None = None) -> None:
        """Trains in every round until the job ends, and waits while it is paused.

        `client` is the id of this client, unless the token determines it.
        """
        sent, pause = 0, QUICK
        while (info := self.info())["state"] != "completed":
            if info["state"] == "running" and info["round"] != sent:
                sent, pause = self._train(train, client), QUICK
            else:
                time.sleep(pause)
                pause = min(pause * 1.3, SLOW)

    def _train(self, train: Train, client: str | None) -> int:
        """Takes part in the open round and returns its number."""
        model = self.model()
        types = {name: array.dtype for name, array in model.items()}
        weights, samples, *metrics = train(model)
        update = {name: numpy.asarray(weights[name], types.get(name)) for name in weights}
        said = {name: repr(float(value)) for name, value in metrics[0].items()} if metrics else {}
        who = {} if client is None else {"client_id": client}
        try:
            self._mesh.request(
                "POST",
                f"{self._path}/rounds/{model.round}/updates",
                params={"num_samples": samples, **who},
                content=_save(update, said),
                headers={"Content-Type": MEDIA_TYPE},
                timeout=300,
            )
        except ApiError as refused:
            if refused.status != 409:  # 409 means that the round closed without this client.
                raise
        return model.round


def _save(arrays: Mapping[str, Array], metadata: dict[str, str]) -> bytes:
    whole = {name: numpy.ascontiguousarray(array) for name, array in arrays.items()}
    return bytes(safetensors.save(whole, metadata))

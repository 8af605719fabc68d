# SPDX-License-Identifier: Apache-2.0
"""Runs unmodified Flower clients in Ambient VCP jobs.

    job = fl.Job.create(mesh, net.state_dict(), rounds=20, clients=10, config={"lr": 0.1})
    job.join(flower.train(app, node_config={"partition-id": 3}), "clinic-3")

A client is a `ClientApp`, a `Client` or a `NumPyClient`. The last works without Flower installed.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..fl import Array, Train
from .numpy_client import NumPyClient, adapt_numpy_client, implements

__all__ = ["NumPyClient", "model", "train"]


def model(client: NumPyClient | Sequence[Array]) -> dict[str, Array]:
    """Returns a first model with arrays that are named by their position.

    `client` is a list of arrays, or a `NumPyClient` with `get_parameters`.
    """
    parameters: Any = client
    if implements(client, "get_parameters"):
        returned = parameters.get_parameters({})
        parameters = [] if returned is None else list(returned)
        if not parameters:
            raise ValueError(
                f"{type(client).__name__}.get_parameters returned no arrays; let it return the "
                "initial ones, or pass flower.model their list"
            )
    elif not isinstance(client, Sequence):
        raise TypeError(
            f"{type(client).__name__} has no get_parameters; pass flower.model the list of initial "
            "arrays, or pass fl.Job.create a dict of tensors, such as net.state_dict()"
        )
    return {f"{place:06}": parameter for place, parameter in enumerate(parameters)}


def train(
    client: Any,
    names: Sequence[str] | None = None,
    *,
    node_config: Mapping[str, Any] | None = None,
    run_config: Mapping[str, Any] | None = None,
) -> Train:
    """Adapts a client for `fl.Job.join`, with its evaluation if it has one.

    `names` gives the client's order of the tensors, such as `list(net.state_dict())`. It is needed
    if the client works with a list of arrays and the job's model has names.

    `node_config` and `run_config` go into a `ClientApp`'s context. The job's settings are in its
    `run_config` too, unless they are overridden here.
    """
    flower_classes = {
        base.__name__ for base in type(client).__mro__ if base.__module__.startswith("flwr.")
    }
    if flower_classes & {"ClientApp", "Client"}:
        from .client_app import adapt_app  # This imports Flower.

        return adapt_app(client, names, node_config or {}, run_config or {})
    if not implements(client, "fit") or isinstance(client, type):
        raise TypeError(f"expected a ClientApp, or a NumPyClient object with fit, not {client!r}")
    if node_config or run_config:
        raise TypeError("node_config and run_config need a ClientApp; a NumPyClient has no context")
    return adapt_numpy_client(client, names)

# SPDX-License-Identifier: Apache-2.0
"""Sends a `ClientApp` the messages that Flower's strategies send, and reads its replies."""

from __future__ import annotations

import secrets
import time
import uuid
from collections.abc import Mapping, Sequence
from typing import Any, NoReturn

from flwr.app import Array, ArrayRecord, ConfigRecord, Context, Message, Metadata, RecordDict
from flwr.clientapp import ClientApp
from flwr.common import Code

from ..base.errors import MeshError
from ..fl import Weights
from ..fl.learner import Learner
from .lists import are_positions, name_arrays, order_of
from .numpy_client import config_of

SAMPLES = "num-examples"
RUN_ID = SERVER_NODE_ID = 1
MESSAGE_TTL_SECONDS = 365 * 86_400.0  # The job's timeout limits a round, not the message's.


def adapt_app(
    client: Any,
    names: Sequence[str] | None,
    node_config: Mapping[str, Any],
    run_config: Mapping[str, Any],
) -> Learner:
    app = client if isinstance(client, ClientApp) else ClientApp(lambda context: client)
    node = _Node(app, node_config, run_config)
    # Flower has no public way to ask which messages an app handles.
    if app._call:
        function = _ClientFunction(node, names)
        return Learner(function.train, function.evaluate)
    if "train.default" not in app._registered_funcs:
        raise TypeError("the ClientApp has no function with the decorator @app.train()")
    handlers = _Handlers(node, names)
    evaluates = "evaluate.default" in app._registered_funcs
    return Learner(handlers.train, handlers.evaluate if evaluates else None)


class _NodeConfig(dict[str, Any]):
    def __missing__(self, key: str) -> NoReturn:
        raise KeyError(f"{key} is not set: use flower.train(app, node_config={{{key!r}: ...}})")


class _RunConfig(dict[str, Any]):
    def __missing__(self, key: str) -> NoReturn:
        raise KeyError(
            f"{key} is not in the job's config: use flower.train(app, run_config={{{key!r}: ...}})"
        )


class _Node:
    """An app with its context, whose state lasts from one message to the next."""

    def __init__(
        self, app: Any, node_config: Mapping[str, Any], run_config: Mapping[str, Any]
    ) -> None:
        self._app = app
        self._run_config = _flatten(run_config)
        node_id = secrets.randbits(63)
        self._context = Context(RUN_ID, node_id, _NodeConfig(node_config), RecordDict(), {})

    def send(self, kind: str, round: int, config: Mapping[str, Any], records: Any) -> Any:
        """Returns the content of the app's reply."""
        self._context.run_config = _RunConfig(_flatten(config) | self._run_config)
        metadata = Metadata(
            run_id=RUN_ID,
            message_id=uuid.uuid4().hex,
            src_node_id=SERVER_NODE_ID,
            dst_node_id=self._context.node_id,
            reply_to_message_id="",
            group_id=str(round),
            created_at=time.time(),
            ttl=MESSAGE_TTL_SECONDS,
            message_type=kind,
        )
        reply = self._app(Message(content=RecordDict(records), metadata=metadata), self._context)
        if not isinstance(reply, Message):
            raise TypeError(f"the ClientApp's function to {kind} must return a Message")
        if reply.has_error():
            raise MeshError(f"the ClientApp failed to {kind}: {reply.error.reason}")
        return reply.content


class _Handlers:
    """The messages for an app with `@app.train()` and `@app.evaluate()`."""

    def __init__(self, node: _Node, names: Sequence[str] | None) -> None:
        self._node = node
        self._names = names

    def train(self, weights: Weights) -> tuple[dict[str, Any], int, dict[str, Any]]:
        reply = self._send("train", weights.round, weights)
        if len(reply.array_records) != 1:
            raise ValueError("the ClientApp's reply must have exactly one ArrayRecord")
        [record] = reply.array_records.values()
        arrays = {key: array.numpy() for key, array in record.items()}
        if are_positions(arrays):
            order = order_of(weights, self._names)
            names = {str(position): name for position, name in enumerate(order)}
            arrays = {names.get(key, key): array for key, array in arrays.items()}
        elif are_positions(weights):
            arrays = name_arrays(order_of(weights, self._names), arrays.values())
        return arrays, *self._read_metrics(reply)

    def evaluate(self, weights: Weights) -> tuple[int, dict[str, Any]]:
        return self._read_metrics(self._send("evaluate", weights.round - 1, weights))

    def _send(self, kind: str, round: int, weights: Weights) -> Any:
        if are_positions(weights):
            arrays = ArrayRecord([weights[name] for name in order_of(weights, self._names)])
        else:
            order = order_of(weights, self._names or list(weights))
            arrays = ArrayRecord({name: Array(weights[name]) for name in order})
        config = {"proximal-mu": weights.pull, **weights.config, "server-round": round}
        records = {"arrays": arrays, "config": ConfigRecord(_flatten(config))}
        return self._node.send(kind, round, weights.config, records)

    @staticmethod
    def _read_metrics(reply: Any) -> tuple[int, dict[str, Any]]:
        records = [dict(record) for record in reply.metric_records.values()]
        if len(records) != 1 or SAMPLES not in records[0]:
            raise ValueError(f"the ClientApp's reply must have one MetricRecord, with {SAMPLES!r}")
        return records[0].pop(SAMPLES), records[0]


class _ClientFunction:
    """The messages for `ClientApp(client_fn=...)`, which turns them into `fit` and `evaluate`."""

    def __init__(self, node: _Node, names: Sequence[str] | None) -> None:
        self._node = node
        self._names = names

    def train(self, weights: Weights) -> tuple[dict[str, Any], int, dict[str, Any]]:
        reply = self._send("train", "fit", weights.round, weights)
        fitted = reply["fitres.parameters"].to_numpy_ndarrays()
        arrays = name_arrays(order_of(weights, self._names), fitted)
        return arrays, reply["fitres.num_examples"]["num_examples"], dict(reply["fitres.metrics"])

    def evaluate(self, weights: Weights) -> tuple[int, dict[str, Any]]:
        reply = self._send("evaluate", "evaluate", weights.round - 1, weights)
        metrics = {**reply["evaluateres.metrics"], **reply["evaluateres.loss"]}
        return reply["evaluateres.num_examples"]["num_examples"], metrics

    def _send(self, kind: str, method: str, round: int, weights: Weights) -> Any:
        arrays = [weights[name] for name in order_of(weights, self._names)]
        records = {
            f"{method}ins.parameters": ArrayRecord(arrays),
            f"{method}ins.config": ConfigRecord(_flatten(config_of(weights, round))),
        }
        reply = self._node.send(kind, round, weights.config, records)
        status = reply[f"{method}res.status"]
        # A client without `evaluate` reports no samples, so nothing is recorded for it.
        if Code(status["code"]) not in (Code.OK, Code.EVALUATE_NOT_IMPLEMENTED):
            raise MeshError(f"the ClientApp failed to {kind}: {status['message']}")
        return reply


def _flatten(config: Mapping[str, Any], prefix: str = "") -> dict[str, Any]:
    """Joins nested keys with dots, as Flower does, and omits nulls, which it cannot represent."""
    flat = {}
    for key, value in config.items():
        if isinstance(value, Mapping):
            flat.update(_flatten(value, f"{prefix}{key}."))
        elif value is not None:
            flat[prefix + key] = value
    return flat

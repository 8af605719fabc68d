# SPDX-License-Identifier: Apache-2.0
"""Private training for PyTorch, with single records' gradients from Opacus.

Opacus's own optimiser and loader are not used. Their secure mode needs the abandoned torchcsprng,
and they derive the sampling rate and the divisor from the number of records, which is secret.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from importlib import import_module
from typing import Any

from .. import tensors
from ..tensors import Array
from .learner import Arrays, Round, current_round


def train_torch(
    net: Any,
    loss: Callable[[Any, Any], Any],
    dataset: Any,
    optimizer: Callable[[list[Any]], Any],
    *,
    at_once: int = 64,
) -> dict[str, Array]:
    """Takes the job's steps of DP-SGD (Abadi et al. 2016, arXiv 1607.00133) from the round's model.
    Returns the weights that `train` must return, and leaves them in `net`.

    `dataset[i]` is one record. `loss(net, batch)` returns one value for each record of the batch,
    as with `reduction="none"`, and none may depend on another record. `optimizer(parameters)`
    makes the round's optimiser, whose settings must not depend on the records or their number.
    `at_once` limits the records whose gradients are in memory. Buffers keep the model's values.
    """
    round, torch = current_round(), import_module("torch")
    if at_once < 1:
        raise ValueError(f"at_once must be at least 1, not {at_once!r}")
    state = _state_by_name(net, round)
    aliases = _trained(state, round)
    names, parameters = list(aliases), [state[name] for name in aliases]
    # The optimiser works on copies, because a layer may write what it sees into its weights.
    copies = [torch.tensor(round.start[name], dtype=torch.float64) for name in names]
    made = optimizer([copy.requires_grad_() for copy in copies])

    def load(weights: Arrays) -> None:
        with torch.no_grad():
            for name, tensor in state.items():
                tensor.copy_(torch.tensor(weights[name]))

    def gradients(weights: Arrays, sample: list[int]) -> Iterator[Array]:
        for first in range(0, len(sample), at_once):
            load(weights)
            records = [dataset[position] for position in sample[first : first + at_once]]
            losses = loss(net, torch.utils.data.default_collate(records))
            if tuple(losses.shape) != (len(records),):
                raise ValueError('loss must return one value for each record: use reduction="none"')
            losses.sum().backward()
            rows = torch.cat([_gradients_of(each, len(records)) for each in parameters], dim=1)
            watched.zero_grad(set_to_none=True)
            yield from rows.numpy()

    def step(_: Arrays, noisy: Arrays) -> Arrays:
        for name, copy in zip(names, copies, strict=True):
            copy.grad = torch.tensor(noisy[name])
        made.step()
        return {
            alias: copy.detach().numpy().copy()
            for name, copy in zip(names, copies, strict=True)
            for alias in aliases[name]
        }

    with _watching(net) as watched:
        result = round.train(len(dataset), names, gradients, step)
    load(result)
    return result


def _state_by_name(net: Any, round: Round) -> dict[str, Any]:
    """Returns the net's tensors under their names in the model, which may be their positions."""
    state = dict(net.state_dict(keep_vars=True))
    if len(state) == len(round.start) and all(name.isdecimal() for name in round.start):
        state = dict(zip(sorted(round.start, key=int), state.values(), strict=True))
    if odd := state.keys() ^ round.start.keys():
        raise ValueError(f"only one of the net and the job's model has the tensor {min(odd)!r}")
    arrays, types = tensors.convert(state)
    for name, array in arrays.items():
        own, wanted = (types[name], array.shape), (round.start.types[name], round.start[name].shape)
        if own != wanted:
            raise ValueError(f"{name!r} is {own} in the net, but {wanted} in the job's model")
    return state


def _trained(state: dict[str, Any], round: Round) -> dict[str, list[str]]:
    """Returns all names of each parameter that trains, by the first. Tied weights have several."""
    names: dict[int, list[str]] = {}
    for name, tensor in state.items():
        if tensor.requires_grad:
            names.setdefault(id(tensor), []).append(name)
    return {same[0]: same for same in names.values() if all(map(round.can_train, same))}


@contextmanager
def _watching(net: Any) -> Iterator[Any]:
    """Has Opacus record single records' gradients, and refuses layers that mix records."""
    opacus, torch = import_module("opacus"), import_module("torch")
    net.train()
    for name, layer in net.named_modules():
        # Opacus overlooks batch normalisation that has no trainable parameters.
        if isinstance(layer, torch.nn.modules.batchnorm._BatchNorm):
            if layer.running_mean is None or any(each.requires_grad for each in layer.parameters()):
                raise ValueError(
                    f"the layer {name!r} normalises by batch, which mixes records; use GroupNorm, "
                    "or keep its statistics and call requires_grad_(False) on it"
                )
            layer.eval()
    import_module("opacus.validators").ModuleValidator.validate(net, strict=True)
    watched = opacus.GradSampleModule(net, loss_reduction="sum")
    try:
        yield watched
    finally:
        watched.zero_grad(set_to_none=True)
        watched.to_standard_module()


def _gradients_of(parameter: Any, records: int) -> Any:
    """Returns a row for each record of the last backward pass."""
    rows = parameter.grad_sample
    if rows is None:
        if parameter.grad is not None:
            raise ValueError("Opacus cannot follow a parameter that is used outside its own layer")
        rows = parameter.new_zeros((records, *parameter.shape))
    if isinstance(rows, list) or len(rows) != records:
        raise ValueError("each layer's input must have the records as its first dimension")
    return rows.detach().reshape(records, -1).cpu().double()

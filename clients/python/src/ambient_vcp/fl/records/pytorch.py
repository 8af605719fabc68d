# SPDX-License-Identifier: Apache-2.0
"""Private training for PyTorch."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from importlib import import_module
from typing import Any

from ...base.errors import warn
from .. import tensors
from ..tensors import Array
from .gradients import Arrays
from .learner import Round, current_round


def train_torch(
    net: Any,
    loss: Callable[[Any, Any], Any],
    dataset: Any,
    optimizer: Any,
    *,
    at_once: int = 64,
) -> dict[str, Array]:
    """Takes the job's steps of DP-SGD (Abadi et al. 2016, arXiv 1607.00133) from the round's model.
    Returns the weights that `train` must return, and leaves them in `net`.

    `dataset[i]` is one record. `loss(net, batch)` returns one value for each record of the batch,
    as with `reduction="none"`, and none may depend on another record. A record that fails is left
    out. `optimizer(parameters)` makes the round's optimiser. Of an optimiser over the net's own
    parameters, only the class and the settings are used. Settings must not depend on the records or
    their number. `at_once` limits the records whose gradients are in memory. Buffers keep the
    model's values.
    """
    from .torch_gradients import TorchGradients  # These import PyTorch.
    from .torch_loss import RecordLoss
    from .torch_recipes import Sizes

    round, torch = current_round(), import_module("torch")
    if at_once < 1:
        raise ValueError(f"at_once must be at least 1, not {at_once!r}")
    state = _state_by_name(net, round)
    aliases = _trained(state, round)
    names = list(aliases)
    _set_training_mode(net)
    if any(name.endswith(("weight_u", "._u")) for name, _ in net.named_buffers()):
        warn("spectral_norm stops normalising, because private training does not update buffers")
    # The optimiser works on copies, because a layer may write what it sees into its weights.
    copies = [torch.tensor(round.start[name]).double().requires_grad_() for name in names]
    made = _optimizer_for(optimizer, [state[name] for name in names], copies)

    def step(_: Arrays, noisy: Arrays) -> Arrays:
        for name, copy in zip(names, copies, strict=True):
            copy.grad = torch.tensor(noisy[name])
        made.step()
        return {
            alias: copy.detach().numpy().copy()
            for name, copy in zip(names, copies, strict=True)
            for alias in aliases[name]
        }

    record_loss = RecordLoss(net, loss, state, names, is_batched=at_once > 1)
    sizes = Sizes(round.plan.batch_size, at_once)
    result = round.train(names, TorchGradients(record_loss, dataset, sizes), step)
    record_loss.load(result)
    return result


def _optimizer_for(given: Any, parameters: list[Any], copies: list[Any]) -> Any:
    """Returns an optimiser without state that updates `copies`, which stand for `parameters`."""
    made = given(list(copies)) if callable(given) else given
    if not hasattr(made, "param_groups"):
        if callable(given) and hasattr(made, "step"):
            return made
        raise TypeError(
            "optimizer must be a PyTorch optimiser or a function that returns one, "
            f"not {type(made).__name__}"
        )
    copy_of = dict(zip(map(id, parameters + copies), copies + copies, strict=True))
    held = {id(each) for group in made.param_groups for each in group["params"]}
    if held.isdisjoint(copy_of):
        raise ValueError(
            "the optimizer has none of the parameters that this net trains; pass a function such "
            "as lambda parameters: torch.optim.SGD(parameters, lr=0.1)"
        )
    if all(group.get("lr") == 0 for group in made.param_groups):
        warn("the optimizer's learning rate is 0, so a round spends its budget and learns nothing")
    if held.isdisjoint(map(id, parameters)):
        return made
    # Its state, such as momentum, may come from training without noise.
    groups = [
        {name: group[name] for name in made.defaults}
        | {"params": [copy_of[id(each)] for each in group["params"] if id(each) in copy_of]}
        for group in made.param_groups
    ]
    accepted = made.defaults.keys() & inspect.signature(type(made)).parameters
    try:
        return type(made)(groups, **{name: made.defaults[name] for name in accepted})
    except (TypeError, AttributeError) as error:
        raise TypeError(
            f"cannot make a new {type(made).__name__} from its settings; pass a function that "
            "makes one for the parameters that it is given"
        ) from error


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


def _set_training_mode(net: Any) -> None:
    """Turns dropout on, and refuses batch normalisation unless it is frozen."""
    torch = import_module("torch")
    net.train()
    for name, layer in net.named_modules():
        if isinstance(layer, torch.nn.modules.batchnorm._BatchNorm):
            if layer.running_mean is None or any(each.requires_grad for each in layer.parameters()):
                raise ValueError(
                    f"the layer {name!r} normalises by batch, which mixes records; use GroupNorm, "
                    "or keep its statistics and call requires_grad_(False) on it"
                )
            layer.eval()

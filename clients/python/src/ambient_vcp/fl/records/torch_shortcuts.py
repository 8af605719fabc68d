# SPDX-License-Identifier: Apache-2.0
"""Cheaper ways to the same gradients under `vmap`. The user's code still sees a doubled record.

They are used only if a trial shows that they give the gradients of plain PyTorch.
"""

from __future__ import annotations

from typing import Any

import torch
from torch.nn import functional

LEAST_FACTORED_VALUES = 4096  # The gradient of a smaller matrix is cheap enough as it is.

# These treat each row of their first argument alone, if it has at least this many dimensions.
ROW_WISE = {
    functional.conv1d: 3,
    functional.conv2d: 4,
    functional.conv3d: 5,
    functional.linear: 2,
    functional.group_norm: 2,
    functional.max_pool1d: 3,
    functional.max_pool2d: 4,
    functional.avg_pool1d: 3,
    functional.avg_pool2d: 4,
    functional.adaptive_avg_pool2d: 4,
    functional.elu: 1,
    functional.gelu: 1,
    functional.leaky_relu: 1,
    functional.relu: 1,
    functional.silu: 1,
    torch.relu: 1,
    torch.sigmoid: 1,
    torch.tanh: 1,
    torch.Tensor.relu: 1,
    torch.Tensor.tanh: 1,
}


def probes_for(parameters: dict[str, Any]) -> dict[str, Any]:
    """Returns zeros in the shape of the output that each large matrix has as a linear layer."""
    return {
        path: each.new_zeros(2, len(each))
        for path, each in parameters.items()
        if each.ndim == 2 and each.numel() >= LEAST_FACTORED_VALUES
    }


class FactoredLinear(torch.overrides.TorchFunctionMode):  # type: ignore[misc]
    """Keeps the gradient of a linear layer's weight as two small factors: the layer's input, and
    the gradient of a probe that is added to its output. Other uses of the weight are left alone."""

    def __init__(self, parameters: dict[str, Any], probes: dict[str, Any]) -> None:
        super().__init__()
        self.inputs: dict[str, Any] = {}
        self._probes = probes
        self._unused = {id(parameters[path]): path for path in probes}

    def __torch_function__(self, call: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        kwargs = kwargs or {}
        if call is functional.linear and len(args) > 1 and args[0].shape[:-1] == (2,):
            inputs, weight, *bias = args
            if path := self._unused.pop(id(weight), None):
                self.inputs[path] = inputs.detach()
                return call(inputs, weight.detach(), *bias, **kwargs) + self._probes[path]
        return call(*args, **kwargs)


def gains_from_sharing(net: Any) -> bool:
    """Says whether a net has convolutions. In other layers, a second row costs little."""
    return any(isinstance(layer, torch.nn.modules.conv._ConvNd) for layer in net.modules())


class SharedRows(torch.overrides.TorchFunctionMode):  # type: ignore[misc]
    """Computes one row where a tensor's two rows are the same memory. Code that writes to such
    rows fails its trial, and gets real copies."""

    def __init__(self) -> None:
        super().__init__()
        # Taking a row from here keeps its doubling out of the backward pass. The pair is held too,
        # so that no other tensor gets its id.
        self._rows: dict[int, tuple[Any, Any]] = {}

    def __torch_function__(self, call: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        kwargs = kwargs or {}
        if not (call in ROW_WISE and args and _shares_rows(args[0], ROW_WISE[call])):
            return call(*args, **kwargs)
        pair, *others = args
        row = self._rows[id(pair)][0] if id(pair) in self._rows else pair[:1]
        row = (_max_pool if call is functional.max_pool2d else call)(row, *others, **kwargs)
        pair = row.expand(2, *row.shape[1:])
        self._rows[id(pair)] = row, pair
        return pair


def _shares_rows(tensor: Any, dimensions: int) -> bool:
    return bool(tensor.ndim >= dimensions and len(tensor) == 2 and tensor.stride(0) == 0)


def _max_pool(images: Any, *args: Any, **kwargs: Any) -> Any:
    """Finds the maxima with the channels last, for which PyTorch is several times faster."""
    by_pixel = images.detach().movedim(1, -1).contiguous().movedim(-1, 1)
    _, places = functional.max_pool2d_with_indices(by_pixel, *args, **kwargs)
    return images.flatten(2).gather(2, places.flatten(2)).view(places.shape)

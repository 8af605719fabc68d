# SPDX-License-Identifier: Apache-2.0
"""Federated learning with PyTorch. This is part of the step `learning` of `scripts/test`."""

import re
import sys

import pytest
import safetensors.torch
import torch

from ambient_vcp import fl
from harness.tools.packages import succeed
from manual.pages import ROOT


@pytest.mark.parametrize("dtype", [torch.bfloat16, torch.float16, torch.float32], ids=str)
def test_a_state_dict_comes_back_as_it_was(mesh, dtype):
    net = torch.nn.Sequential(torch.nn.Linear(3, 3), torch.nn.BatchNorm1d(3), torch.nn.Linear(3, 3))
    net[2].weight = net[0].weight
    net.temperature = torch.nn.Parameter(torch.tensor(2.5))
    net.to(dtype)

    def train(weights):
        net.load_state_dict(weights.to_torch())
        return net.state_dict(keep_vars=True), torch.tensor(5), {"loss": net.temperature * 2}

    first = {name: tensor.clone() for name, tensor in net.state_dict().items()}
    job = fl.Job.create(mesh, net.state_dict(), rounds=2, clients=1)
    job.join(train, "a")
    torch.testing.assert_close(job.model().to_torch(), first, rtol=0, atol=0)
    assert job.round_info(2)["metrics"] == {"loss": 5}


def test_bfloat16_is_rounded_as_in_pytorch():
    upper = torch.arange(-2**15, 2**15, dtype=torch.int32) << 16
    lower = torch.tensor([0, 1, 0x7FFF, 0x8000, 0x8001, 0xFFFF], dtype=torch.int32)
    values = (upper[:, None] | lower).view(torch.float32)
    saved = safetensors.torch.load(fl.tensors.save({"w": values.numpy()}, {"w": "BF16"}, {}))
    torch.testing.assert_close(saved["w"], values.bfloat16(), rtol=0, atol=0, equal_nan=True)


@pytest.mark.clock
def test_a_secure_job_is_as_accurate_as_a_plain_one(server, programs):
    settings = {"VCP_SERVER": server.url, "VCP_TOKEN": server.admin_token,
                "PYTHONPATH": str(ROOT / "clients/python/src")}
    output = succeed(sys.executable, "-B", ROOT / "examples/fl/hospitals.py",
                     env=programs.environment(settings))
    print(output)
    plain, secure = map(float, re.findall(r"([\d.]+)% correct", output))
    assert plain > 90
    assert abs(secure - plain) <= 0.5
    assert output.count("[10, 10, 10, 10, 10, 10, 9, 8]") == 2

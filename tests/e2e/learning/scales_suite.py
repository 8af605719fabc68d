# SPDX-License-Identifier: Apache-2.0
"""Batch normalisation on raw values in a secure job. This is part of the long step `learning`."""

import threading
import warnings

import torch
from sklearn.datasets import load_breast_cancer

from harness.consortium import Consortium

PATIENTS = {"a": 225, "b": 112, "c": 60, "d": 29}


def test_wide_values_reach_the_accuracy_that_a_wide_range_loses(load, mesh, tmp_path):
    torch.manual_seed(0)
    x, y = map(torch.tensor, load_breast_cancer(return_X_y=True))
    x, order = x.float(), torch.randperm(len(y))
    *parts, test = order.split([*PATIENTS.values(), len(y) - sum(PATIENTS.values())])
    rows = dict(zip(PATIENTS, parts, strict=True))
    net = torch.nn.Sequential(torch.nn.BatchNorm1d(30, affine=False, momentum=1),
                              torch.nn.Linear(30, 2))
    for parameter in net.parameters():
        torch.nn.init.zeros_(parameter)
    first = {name: tensor.clone() for name, tensor in net.state_dict().items()}
    shared = threading.Lock()

    def train(name, weights):
        with shared:
            net.load_state_dict(weights.to_torch())
            optimizer = torch.optim.Adam(net.train().parameters(), lr=1e-4)
            optimizer.zero_grad()
            torch.nn.functional.cross_entropy(net(x[rows[name]]), y[rows[name]]).backward()
            optimizer.step()
            return {key: each.clone() for key, each in net.state_dict().items()}, PATIENTS[name]

    def run(**secure):
        with warnings.catch_warnings(record=True) as told:
            warnings.simplefilter("always")
            model = Consortium(load, mesh, tmp_path, first, secure, rounds=3,
                               max_samples_per_client=250).run(train=train)
        net.load_state_dict(model.to_torch())
        accuracy = (net.eval()(x[test]).argmax(1) == y[test]).float().mean().item()
        print(f"{secure}: {accuracy:.1%} correct")
        return accuracy, " ".join(str(each.message) for each in told)

    accuracy, told = run(range=400_000)
    assert accuracy < 0.5 and "'1.weight' by 100%" in told
    accuracy, told = run(bits=64)
    assert accuracy > 0.9 and "secure" not in told

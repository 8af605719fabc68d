# SPDX-License-Identifier: Apache-2.0
"""Privacy for each record with PyTorch, and its accuracy. This is part of the step `learning`."""

import re
import sys

import pytest
import torch
from opacus.accountants import RDPAccountant
from opacus.grad_sample import GradSampleModule
from opacus.optimizers import DPOptimizer
from torch import nn

from ambient_vcp import fl, flower, privacy
from ambient_vcp.fl.records import accounting, mechanism
from harness.tools.packages import succeed
from manual.pages import ROOT

ASKED = {"epsilon": 8, "delta": 1e-5, "batch_size": 10, "clip": 0.5, "steps": 3}
INPUTS = torch.linspace(-3, 3, 40).reshape(10, 4).sin() * 3
LABELS = torch.arange(10) % 4
RECORDS = torch.utils.data.TensorDataset(INPUTS, LABELS)


def losses(net, batch):
    inputs, labels = batch
    return nn.functional.cross_entropy(net(inputs), labels, reduction="none")


def momentum(parameters):
    return torch.optim.SGD(parameters, lr=0.5, momentum=0.9)


@pytest.fixture
def ledger(tmp_path):
    return privacy.Ledger.create(tmp_path / "ledger", epsilon=8, delta=1e-5)


@pytest.fixture
def train(mesh, ledger):
    """Runs a job of one round, and returns its model."""
    def run(net, records=RECORDS, loss=losses, **asked):
        def one_round(_):
            privacy.train_torch(net, loss, records, momentum, at_once=4)
            return net.state_dict(), len(records)

        job = fl.Job.create(mesh, net.state_dict(), rounds=1, clients=1,
                            record_privacy=ASKED | asked)
        job.join(one_round, "a", ledger=ledger)
        return job.model().to_torch()
    return run


@pytest.fixture
def no_noise(monkeypatch):
    monkeypatch.setattr(mechanism, "discrete_gaussian", lambda *_: 0)


def network():
    torch.manual_seed(0)
    net = nn.Sequential(nn.Linear(4, 4), nn.GroupNorm(1, 4), nn.Tanh(), nn.Linear(4, 4))
    net[3].weight = net[0].weight
    return net


def test_without_noise_the_steps_are_those_of_opacus(train, no_noise):
    expected = network()
    watched = GradSampleModule(expected)
    optimizer = DPOptimizer(momentum(expected.parameters()), noise_multiplier=0, max_grad_norm=0.5,
                            expected_batch_size=10)
    for _ in range(3):
        optimizer.zero_grad()
        losses(watched, (INPUTS, LABELS)).mean().backward()
        optimizer.step()
    torch.testing.assert_close(train(network()), dict(expected.state_dict()), rtol=0, atol=1e-4)


@pytest.mark.parametrize("dtype", [torch.float32, torch.bfloat16], ids=str)
def test_empty_samples_still_get_noise(train, dtype):
    net = network().to(dtype)
    first = net[0].weight.clone()
    model = train(net, torch.utils.data.TensorDataset(INPUTS.to(dtype), LABELS), sampling_rate=1e-6)
    assert not torch.equal(model["0.weight"], first)
    assert torch.equal(model["0.weight"], model["3.weight"])


def test_what_a_layer_writes_into_itself_stays_at_the_site(train, no_noise):
    net = nn.Sequential(nn.Embedding(4, 4, max_norm=0.01), nn.BatchNorm1d(4).requires_grad_(False))
    first = {name: tensor.clone() for name, tensor in net.state_dict().items()}
    model = train(net, torch.utils.data.TensorDataset(LABELS, LABELS), clip=1e-9)
    torch.testing.assert_close(model, first)


@pytest.mark.parametrize("layer", [
    nn.BatchNorm1d(4), nn.BatchNorm1d(4, affine=False, track_running_stats=False)], ids=str)
def test_layers_that_mix_records_are_refused(train, ledger, layer):
    with pytest.raises(ValueError, match="'1' normalises by batch"):
        train(nn.Sequential(nn.Linear(4, 4), layer))
    assert ledger.spent() == 0


def test_a_loss_over_the_whole_batch_is_refused(train):
    with pytest.raises(ValueError, match='reduction="none"'):
        train(network(), loss=lambda net, batch: losses(net, batch).mean())


def guides_data_and_example():
    page = (ROOT / "docs/guides/record-privacy.md").read_text()
    blocks = re.findall(r"```python\n(.*?)```", page, re.DOTALL)
    [example] = [block for block in blocks if "train_torch" in block]
    return blocks[0], example


@pytest.mark.parametrize("seed", range(3))
def test_the_guides_advice_finds_a_rare_outcome_with_its_net(mesh, ledger, seed_noise, seed):
    torch.manual_seed(seed)
    seed_noise(seed)
    (data, example), names = guides_data_and_example(), {"mesh": mesh, "ledger": ledger}
    exec(data.replace("> 0", "> 3.44"), names)
    exec(example.replace('"none")', '"none") * torch.where(labels == 1, 1, 0.08 / 0.92)'), names)
    inputs, labels = names["patients"][names["held_back"]]
    scores, ill = names["net"].eval()(inputs).detach()[:, 0].sigmoid().numpy(), labels.numpy() == 1
    assert ill.mean() == pytest.approx(0.08, abs=0.015)
    bins, by = {"score": [each / 20 for each in range(21)]}, {"ill": [False, True]}
    test = fl.Statistics.ask(mesh, bins, by=by, clients=1, epsilon=2)
    test.answer({"score": scores, "ill": ill}, fl.Policy(bins | by), "a", ledger=ledger)
    quality = test.evaluation(positive=True)
    found = {edge: quality.confusion(edge) for edge in bins["score"][:-1]}
    best = max(found, key=lambda edge: min(found[edge].sensitivity, found[edge].specificity))
    assert min((scores[ill] >= best).mean(), (scores[~ill] < best).mean()) > 0.5


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_the_guides_example_of_pytorch_learns(mesh, ledger):
    names = {"mesh": mesh, "ledger": ledger}
    exec("".join(guides_data_and_example()), names)
    inputs, labels = names["patients"][names["held_back"]]
    assert ((names["net"].eval()(inputs).squeeze() > 0) == labels).float().mean() > 0.75


def test_a_flower_client_with_a_list_of_arrays(mesh, ledger):
    net = network()

    class Hospital:
        def get_parameters(self, config):
            return [tensor.numpy().copy() for tensor in net.state_dict().values()]

        def fit(self, parameters, config):
            privacy.train_torch(net, losses, RECORDS, momentum)
            return self.get_parameters(config), len(RECORDS), {}

    job = fl.Job.create(mesh, flower.model(Hospital()), rounds=2, clients=1, record_privacy=ASKED)
    job.join(flower.train(Hospital()), "a", ledger=ledger)
    assert torch.equal(job.model().to_torch()["000000"], net[0].weight)
    assert 7.5 < ledger.spent() <= 8


@pytest.mark.parametrize("cost", [(16.2, 1, 16), (1.5, 0.04, 2250), (4, 0.1, 100)])
def test_the_accountant_agrees_with_that_of_opacus(cost):
    other = RDPAccountant()
    other.history = [cost]
    expected = other.get_epsilon(1e-5, alphas=list(accounting.ORDERS))
    assert accounting.epsilon_of([accounting.Cost(*cost)], 1e-5) == pytest.approx(expected)


@pytest.mark.parametrize("options, least", [(["--runs", "20"], 90), (["--secure"], 75)], ids=str)
def test_four_hospitals_diagnose_well_at_an_epsilon_of_one(server, programs, options, least):
    settings = {"VCP_SERVER": server.url, "VCP_TOKEN": server.admin_token,
                "PYTHONPATH": str(ROOT / "clients/python/src")}
    output = succeed(sys.executable, "-B", ROOT / "examples/fl/patients.py", *options,
                     env=programs.environment(settings))
    print(output)
    assert set(re.findall(r"epsilon (\S+)", output)) == {"1.000"}
    assert float(re.search(r"mean: ([\d.]+)%", output)[1]) >= least

# SPDX-License-Identifier: Apache-2.0
"""One record moves a step of PyTorch by at most `clip`. This is part of the step `learning`.

These tests run a site's round without a coordinator, and without noise.
"""

import collections
import copy
import itertools
import math
import random
import types
import warnings

import numpy
import pytest
import torch
from opacus.layers import DPLSTM
from torch import nn
from torch.nn import functional as F
from torch.nn.utils.rnn import pack_padded_sequence

from ambient_vcp import MeshWarning, privacy
from ambient_vcp.fl import tensors
from ambient_vcp.fl.learner import Learner
from ambient_vcp.fl.records import mechanism, randomness, torch_loss, torch_trials, torch_vmap
from ambient_vcp.fl.records.learner import RecordLearner

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
CLIP, BATCH_SIZE = 0.5, 8


def patients(count=12):
    """Returns records of three visits with four values, the number of visits, and a label."""
    draw = torch.Generator().manual_seed(1)
    return [(torch.randn(3, 4, generator=draw), 1 + each % 3, each % 2) for each in range(count)]


class Net(nn.Module):
    """Calls `run(self, visits, lengths)` for four features, and returns a score for each record."""

    def __init__(self, run, layer=None):
        super().__init__()
        self.run, self.layer, self.head = run, layer, nn.Linear(4, 1)

    def forward(self, batch):
        return self.head(self.run(self, batch[0], batch[1]))


def stack(*layers):
    return Net(lambda net, x, _: net.layer(x).mean(1), nn.Sequential(nn.Linear(4, 4), *layers))


def packed(net, x, lengths):
    return net.layer(pack_padded_sequence(x, lengths, True, enforce_sorted=False))[1][0][-1]


def remembering(net, x, _):
    before, net.last = getattr(net, "last", 0), x.mean().detach()
    return x.mean(1) + before


def averaging(net, x, _):
    before = float(net.mean[0]) + net.seen["records"]
    net.mean += x.mean().item()
    net.seen["records"] += 1
    return x.mean(1) + before


def with_running_mean():
    net = Net(averaging)
    net.mean, net.seen = numpy.zeros(1), collections.Counter()
    return net


def rescaling(net, x, _):
    net.head.weight.data *= 0.9
    return x.mean(1)


def wide():
    return nn.Sequential(nn.Linear(4, 64), nn.Linear(64, 80), nn.ReLU(True), nn.Linear(80, 4))


NETS = {
    "plain": lambda: stack(nn.Tanh()),
    "inplace": lambda: stack(nn.ReLU(inplace=True)),
    "convolution": lambda: stack(nn.Conv1d(3, 2, 3, padding=1), nn.GroupNorm(1, 2)),
    "attention": lambda: stack(nn.TransformerEncoderLayer(4, 2, 8, 0, batch_first=True)),
    "spectral": lambda: stack(nn.utils.parametrizations.spectral_norm(nn.Linear(4, 4))),
    "running": lambda: stack(nn.InstanceNorm1d(3, track_running_stats=True), nn.Softplus()),
    "tied": lambda: Net(lambda net, x, _: net.layer(x[:, 0]).tanh() @ net.layer.weight,
                        nn.Linear(4, 4)),
    "shared": lambda: stack(*[nn.Linear(4, 4), nn.Tanh()] * 2),
    "embedding": lambda: Net(lambda net, x, n: net.layer(n) * x[:, 0],
                             nn.Embedding(4, 4, max_norm=0.5, sparse=True)),
    "dplstm": lambda: Net(packed, DPLSTM(4, 4, batch_first=True)),
    "lstm": lambda: Net(packed, nn.LSTM(4, 4, batch_first=True)),
    "remembering": lambda: Net(remembering),
    "averaging": with_running_mean,
    "bag": lambda: Net(lambda net, x, n: net.layer(n, torch.arange(len(n))), nn.EmbeddingBag(4, 4)),
    "padding": lambda: Net(lambda net, x, n: net.layer(n - 1), nn.Embedding(3, 4, padding_idx=0)),
    "wide": lambda: Net(lambda net, x, _: net.layer(x[:, 0]), wide()),
    "wide twice": lambda: Net(lambda net, x, _: net.layer(x[:, 0]) + net.layer(x[:, 1]), wide()),
    "wide by visit": lambda: stack(wide()),
    "rescaling": lambda: Net(rescaling),
}


def squeezed(net, batch):
    risks = net(batch).squeeze().sigmoid()
    return F.binary_cross_entropy(risks, batch[2].float(), reduction="none")


def column(net, batch):
    return (net(batch) - batch[2][:, None]) ** 2


def lasso(net, batch):
    return squeezed(net, batch) + 0.3 * sum(each.abs().sum() for each in net.parameters())


def cox(net, batch):
    risk, at_risk = net(batch)[:, 0], batch[1][None] >= batch[1][:, None]
    return batch[2] * ((risk.exp() * at_risk).sum(1).log() - risk)


def mixup(net, batch):
    return column(net, [(batch[0] + batch[0][torch.randperm(len(batch[0]))]) / 2, *batch[1:]])


def balanced(net, batch):
    return squeezed(net, batch) * len(batch[2]) / torch.bincount(batch[2])[batch[2]]


def standardised(net, batch):
    return column(net, [(batch[0] - batch[0].mean(0)) / batch[0].std(0), *batch[1:]])


def fair(net, batch):
    return column(net, batch) + 0.1 * net(batch).var()


def divided(net, batch):
    return column(net, batch) / (1 + batch[2]).sum()


COUPLED = [cox, mixup, balanced, standardised, fair, divided]


@pytest.fixture
def ledger(tmp_path):
    return privacy.Ledger.create(tmp_path / "ledger", epsilon=1000, delta=1e-5)


@pytest.fixture
def step(ledger, monkeypatch):
    """Returns the sum of the clipped gradients in a round of one step."""
    monkeypatch.setattr(mechanism, "discrete_gaussian", lambda *_: 0)
    torch.manual_seed(0)
    jobs = itertools.count()

    def run(net, loss, records, optimizer=lambda given: torch.optim.SGD(given, lr=1), **options):
        first = copy.deepcopy(net.state_dict())
        asked = {"epsilon": 8, "delta": 1e-5, "clip": CLIP, "sampling_rate": 1, "steps": 1,
                 "batch_size": BATCH_SIZE}
        terms = {"job_id": str(next(jobs)), "rounds": 1, "strategy": {}, "record_privacy": asked}
        own = Learner(lambda _: (privacy.train_torch(net, loss, records, optimizer, **options), 1),
                      None)
        site = RecordLearner.replacing(own, ledger, terms, lambda: "a")
        model = site.make_update(tensors.save(*tensors.convert(first), {}), 1, terms).arrays
        net.load_state_dict(first)
        return BATCH_SIZE * numpy.concatenate(
            [(first[name].numpy() - model[name]).ravel() for name, _ in net.named_parameters()])
    return run


def expected(net, loss, records):
    """Computes the same sum with a fresh copy of the net for each record."""
    total = 0
    for record in records:
        fresh = copy.deepcopy(net)
        loss(fresh, torch.utils.data.default_collate([record] * 3)).mean().backward()
        vector = torch.cat([each.grad.to_dense().ravel() for each in fresh.parameters()])
        total += vector * min(1, CLIP / vector.norm())
    return pytest.approx(total.numpy(), abs=1e-4)


@pytest.mark.parametrize("loss", [squeezed, column, lasso])
@pytest.mark.parametrize("kind", NETS)
def test_the_sum_is_right_and_one_record_moves_it_by_at_most_the_clip(step, kind, loss):
    warnings.filterwarnings("ignore", "spectral_norm")
    net, records = NETS[kind](), patients()
    right = expected(net, loss, records)
    whole = step(net, loss, records)
    assert whole == right
    for gone in 0, random.Random(kind).randrange(1, len(records)):
        rest = step(net, loss, records[:gone] + records[gone + 1:])
        assert 0 < numpy.linalg.norm(whole - rest) <= CLIP * 1.0001


@pytest.mark.parametrize("count", [1, 12])
@pytest.mark.parametrize("loss", COUPLED)
def test_a_loss_that_couples_records_is_refused_for_free(step, ledger, loss, count):
    records = patients(count)
    records[0][0].fill_(math.nan)
    with pytest.raises(ValueError, match="depends on other records"):
        step(stack(nn.Dropout()), loss, records)
    assert ledger.spent() == 0


def test_a_coupling_that_made_up_records_miss_is_warned_of_before_the_charge(step, ledger):
    def landmark(net, batch):
        risks, days = net(batch[0])[:, 0], batch[1]
        return (((days >= days[:, None]) * risks.exp()).sum(1).log() - risks) * (days > 30)

    with pytest.raises(MeshWarning, match="gradient of zero"):
        step(nn.Linear(4, 1), landmark, [(torch.randn(4), days) for days in range(25, 45)])
    assert ledger.spent() == 0


@pytest.mark.parametrize("normalise", [nn.utils, nn.utils.parametrizations])
def test_spectral_normalisation_is_warned_of(step, normalise):
    with pytest.raises(MeshWarning, match="spectral_norm"):
        step(stack(normalise.spectral_norm(nn.Linear(4, 4))), column, patients())


def test_parts_may_be_joined_but_not_cut_or_used_for_other_records(step):
    subset, (first, second) = torch.utils.data.Subset, privacy.split(list("abcdefgh"), [0.5, 0.5])
    assert step(stack(), column, subset(patients(8), first + second)).any()
    first.pop()
    for dataset in subset(patients(8), first), subset(patients(9), second):
        with pytest.raises(MeshWarning, match="unchanged part"):
            step(stack(), column, dataset)


TRIMS = {
    "slice": lambda net, x, n: x[:, :n.max()].sum(1),
    "mean": lambda net, x, n: x.narrow(1, 0, max(n.tolist())).sum(1) / n[:, None],
    "left": lambda net, x, n: x.flip(1)[:, -int(n.max()):].sum(1),
    "loop": lambda net, x, n: sum(x[:, visit] for visit in range(n.max())),
    "mask": lambda net, x, _: x[:, :(x[..., 0] != 0).sum(1).max()].sum(1),
    "dropout": lambda net, x, n: F.dropout(x[:, :n.max()].sum(1), 1e-9, net.training),
}


@pytest.mark.parametrize("trim", TRIMS)
def test_trimming_to_the_longest_record_is_no_coupling_and_hides_none(step, trim):
    net = Net(TRIMS[trim])
    records = [(x * (torch.arange(3) < n)[:, None], n, label) for x, n, label in patients()]
    assert step(net, squeezed, records) == expected(net, squeezed, records)
    for loss in COUPLED:
        with pytest.raises(ValueError, match="depends on other records"):
            step(net, loss, records)


def test_a_split_of_tensors_is_refused_even_without_records(step):
    data = torch.utils.data
    nobody, _ = privacy.split(["a", "b", "c"], [1e-9, 1])
    empty = data.Subset(data.TensorDataset(*data.default_collate(patients(3))), nobody)
    with pytest.raises(ValueError, match="depends on other records"):
        step(stack(), cox, empty + empty)


def test_other_records_have_no_say_in_whether_one_is_vectorised(step, monkeypatch):
    seen, several = [], torch_vmap.gradients

    def watch(loss, weights, batch, *options):
        seen.extend(batch[1].tolist())
        return several(loss, weights, batch, *options)

    monkeypatch.setattr(torch_vmap, "gradients", watch)
    for others in 0, 12:
        seen.clear()
        net, records = stack(), [(torch.randn(7, 4), 7, 1), *patients(others)]
        assert step(net, column, records) == expected(net, column, records)
        assert 7 in seen


def test_a_record_without_a_shape_is_left_out(step):
    net, odd = stack(), (types.SimpleNamespace(shape=None), 1, 0)
    with pytest.warns(MeshWarning, match="left out"):
        assert step(net, column, [odd, *patients()]) == expected(net, column, patients())


@pytest.mark.parametrize("loss", COUPLED)
def test_the_bound_holds_even_if_coupling_is_overlooked(step, monkeypatch, loss):
    warnings.filterwarnings("ignore", ".*gradient of zero")
    monkeypatch.setattr(torch_trials.Trial, "couples_records", lambda _: False)
    warnings.filterwarnings("ignore", ".*left out")
    net, records = stack(), patients()
    moved = step(net, loss, records) - step(net, loss, records[1:])
    assert numpy.linalg.norm(moved) <= CLIP * 1.0001


@pytest.mark.parametrize("run", [
    lambda net, x, _: net.layer(x[:, 0]),
    lambda net, x, _: F.dropout(x[:, 0]),
    lambda net, x, _: x[:, 0] * numpy.random.rand(),
    lambda net, x, _: x[:, 0] * random.random(),
], ids=["layer", "function", "numpy", "random"])
def test_the_scripts_seeds_are_ignored_and_restored(step, run):
    net = Net(run, nn.Dropout())
    randomness.reseed(42)
    before = randomness.generator_states()
    assert step(net, column, patients()) != pytest.approx(step(net, column, patients()), abs=1e-5)
    assert randomness.generator_states() == before


def test_a_seed_inside_the_loss_gives_every_record_the_same_mask(step):
    def loss(net, batch):
        torch.manual_seed(42)
        return column(net, batch)

    net, records = stack(nn.Dropout()), patients(200)
    moved = step(net, loss, records) - step(net, loss, records[1:])
    assert numpy.linalg.norm(moved) <= CLIP * 1.001


@pytest.mark.parametrize("at_once", [1, 64])
def test_records_that_fail_are_left_out_and_the_others_count(step, at_once):
    net, good = stack(), patients()
    bad = [None, (torch.ones(3, 5), 1, 0), (torch.full((3, 4), math.nan), 1, 0), (good[0][0], 1, 9)]

    class Files(list):
        def __getitem__(self, position):
            return tuple(super().__getitem__(position))

    with pytest.warns(MeshWarning, match="left out"):
        found = step(net, squeezed, Files(bad + good), at_once=at_once)
        assert found == expected(net, squeezed, good)
        assert not step(net, squeezed, bad[2:], at_once=at_once).any()


def test_code_that_never_works_is_refused_for_free(step, ledger):
    other = stack()
    with pytest.raises(RuntimeError, match="cannot be multiplied"):
        step(stack(nn.Linear(5, 4)), column, patients())
    with pytest.raises(ValueError, match="uses no trained parameter"):
        step(stack(), lambda _, batch: column(other, batch), patients())
    with pytest.raises(ValueError, match="none of the parameters"):
        step(stack(), column, patients(), lambda _: torch.optim.SGD(other.parameters()))
    assert ledger.spent() == 0


def test_a_sound_loss_that_rejects_made_up_records_still_trains(step):
    def loss(net, batch):
        return squeezed(net, batch) * torch.tensor([{"icu": 2}[ward] for ward in batch[3]])

    net, records = stack(), [(*each, "icu") for each in patients()]
    with pytest.warns(MeshWarning, match="not checked"):
        assert step(net, loss, records) == expected(net, loss, records)


def test_a_loss_may_hold_parameters_and_keep_a_log(step):
    net, log = stack(), []
    held = list(net.parameters())

    def logging(net, batch):
        log.append(column(net, batch).detach())
        return column(net, batch)

    def holding(net, batch):
        return squeezed(net, batch) + 0.3 * sum(each.abs().sum() for each in held)

    assert step(net, holding, patients()) == expected(net, lasso, patients())
    assert step(net, logging, patients()) == expected(net, column, patients())
    assert torch.cat(log).mean().item() > 0


def test_an_ordinary_net_with_dropout_is_vectorised(step, monkeypatch):
    calls, single = [], torch_loss.RecordLoss.gradient
    monkeypatch.setattr(torch_loss.RecordLoss, "gradient",
                        lambda *given: calls.append(1) or single(*given))
    step(stack(nn.Dropout()), squeezed, patients(200))
    assert len(calls) < 100


@pytest.mark.parametrize("kind", [torch.optim.SGD, torch.optim.AdamW, torch.optim.Adagrad])
def test_an_optimizer_gives_its_class_and_settings_but_not_its_state(step, kind):
    def make(parameters):
        first, *others = parameters
        return kind([{"params": [first], "lr": 0.5}, {"params": others}], lr=0.1, weight_decay=0.2)

    net = stack()
    used = make(net.parameters())
    column(net, torch.utils.data.default_collate(patients(2))).sum().backward()
    used.step()
    right = pytest.approx(step(net, column, patients(), make), abs=1e-5)
    for optimizer in used, lambda _: used, lambda _: make(net.parameters()):
        assert step(net, column, patients(), optimizer) == right


def test_oversampled_records_count_each_time_with_a_warning(step):
    net, records = stack(), patients(1) * 4 + patients(3)
    table = torch.utils.data.TensorDataset(*torch.utils.data.default_collate(records))
    for dataset in records, table:
        with pytest.warns(MeshWarning, match="repeated, up to 5 times"):
            assert step(net, column, dataset) == expected(net, column, records)

# SPDX-License-Identifier: Apache-2.0
"""Private steps equal those of PyTorch and Opacus on a whole batch, for generated nets, losses and
datasets. Release 0.4.0 ran Opacus in the same way. This is part of the step `learning`."""

import copy
import random
import warnings
from collections.abc import Callable
from typing import Any

import influence_suite
import numpy
import pytest
import torch
from influence_suite import BATCH_SIZE, CLIP
from opacus import GradSampleModule
from sklearn import metrics
from torch import Tensor, nn
from torch.nn import functional as F
from torch.utils.data import Dataset, Subset, TensorDataset, default_collate, random_split

from ambient_vcp import MeshWarning, privacy
from ambient_vcp.fl.records import torch_vmap

pytestmark = pytest.mark.filterwarnings(
    "error::ambient_vcp.MeshWarning", "ignore:Full backward hook", "ignore:::sklearn")
ledger, step = influence_suite.ledger, influence_suite.step
Function = Callable[..., Any]


def entropy(scores: Tensor, labels: Tensor) -> Tensor:
    return F.cross_entropy(scores, labels, reduction="none")


def focal(scores: Tensor, targets: Tensor) -> Tensor:
    return -(targets * (1 - scores.softmax(1)) ** 2 * scores.log_softmax(1)).sum(1)


def recall(scores: Tensor, labels: Tensor, of: int) -> float:
    return (scores.argmax(1)[labels == of] == of).sum().item() / (labels == of).sum().item()


def four_counts(scores: Tensor, labels: Tensor) -> Any:
    return metrics.confusion_matrix(labels > 0, scores.argmax(1) > 0).reshape(4)


def with_metric(metric: Function, criterion: Function = entropy) -> Function:
    return lambda scores, labels: (metric(scores, labels), criterion(scores, labels))[1]


# Each takes the scores and the labels.
ORDINARY = {
    "entropy": entropy,
    "smoothed": lambda s, y: F.cross_entropy(s, y, reduction="none", label_smoothing=0.1),
    "weighted": lambda s, y: entropy(s, y) * torch.linspace(0.1, 2, s.shape[1])[y],
    "stated classes": lambda s, y: focal(s, F.one_hot(y, s.shape[1])),
    "regression": lambda s, y: (s[:, :1].squeeze() - y) ** 2,
    "guarded recall": with_metric(lambda s, y: (y == 1).any() and recall(s, y, 1)),
}
NEED_CLASSES = {
    "one_hot": lambda s, y: focal(s, F.one_hot(y)),
    "eye": lambda s, y: ((s.softmax(1) - torch.eye(int(y.max()) + 1)[y]) ** 2).sum(1),
    "unique": lambda s, y: focal(s, F.one_hot(y, len(y.unique()))),
    "soft labels": lambda s, y: entropy(s, F.one_hot(y).float()),
    "recall": with_metric(lambda s, y: recall(s, y, 1)),
    "last recall": with_metric(lambda s, y: recall(s, y, s.shape[1] - 1)),
    "all recalls": with_metric(lambda s, y: [recall(s, y, each) for each in range(s.shape[1])]),
    "bincount": with_metric(lambda s, y: y.bincount()[s.shape[1] - 1]),
    "confusion": with_metric(four_counts),
    "both": with_metric(lambda s, y: recall(s, y, 1), lambda s, y: focal(s, F.one_hot(y))),
}
NEED_SIZE = {
    "divided": lambda s, y: entropy(s, y) / len(y),
    "partly divided": lambda s, y: entropy(s, y) + 9 * (s**2).sum(1) / s.size(0),
    "divided one_hot": lambda s, y: focal(s, F.one_hot(y)) / y.numel(),
    "divided soft labels": lambda s, y: NEED_CLASSES["soft labels"](s, y) / len(y),
    "divided last recall": lambda s, y: NEED_CLASSES["last recall"](s, y) / len(y),
}
CRITERIA = ORDINARY | NEED_CLASSES | NEED_SIZE


def make_net(draw: random.Random, classes: int) -> tuple[nn.Module, tuple[int, ...]]:
    """Returns a net and the shape of its input."""
    shape = draw.choice([(5,), (2100,), (2, 12), (1, 10, 9), (2, 9, 9)])
    layers, width, axes = [], shape[0], len(shape) - 1
    for _ in range(draw.randint(1, 2)):
        inputs, width = width, draw.choice([2, 4, 6])
        if axes:
            convolution = getattr(nn, f"Conv{axes}d")
            pool = getattr(nn, f"{draw.choice(['Max', 'Max', 'Avg'])}Pool{axes}d")
            layers += [convolution(inputs, width, 3, draw.randint(1, 2), padding=1),
                       pool(2, draw.randint(1, 2), padding=1),
                       draw.choice([nn.Identity(), nn.GroupNorm(1, width)])]
        else:
            layers.append(nn.Linear(inputs, width))
        layers.append(draw.choice([nn.ReLU, nn.Tanh, nn.GELU, nn.Softplus])())
    net = nn.Sequential(*layers, nn.Flatten())
    return net.append(nn.Linear(net(torch.zeros(1, *shape)).numel(), classes)), shape


def make_use(name: str, seed: int) -> tuple[nn.Module, Function, list[Any], Function]:
    """Returns a net, a loss, a batch of records with all classes, and what makes their dataset."""
    draw = random.Random(f"{name} {seed}")
    torch.manual_seed(draw.getrandbits(32))
    classes, first = [2, 3, 5][seed % 3], draw.choice([0, 0, 1])
    net, shape = make_net(draw, classes)
    kind = draw.choice([int, float, torch.tensor, numpy.int32])
    records = [(torch.randn(shape), kind(first + each % classes)) for each in range(BATCH_SIZE)]

    def loss(net: nn.Module, batch: Any) -> Tensor:
        return CRITERIA[name](net(batch[0]), batch[1].long() - first)

    return net, loss, records, draw.choice([list, as_table])


def as_table(records: list[Any]) -> TensorDataset:
    return TensorDataset(*default_collate(records))


def clipped_sum(rows: Tensor) -> Any:
    return pytest.approx(rows.renorm(2, 0, CLIP).sum(0).numpy(), abs=1e-4)


def by_pytorch(net: nn.Module, loss: Function, records: Any) -> Any:
    gradients = (torch.autograd.grad(each, list(net.parameters()), retain_graph=True)
                 for each in loss(net, default_collate(list(records))))
    return clipped_sum(torch.stack([torch.cat([*map(torch.ravel, each)]) for each in gradients]))


def by_opacus(net: nn.Module, loss: Function, records: list[Any]) -> Any:
    watched = GradSampleModule(copy.deepcopy(net), loss_reduction="sum")
    loss(watched, default_collate(records)).sum().backward()
    return clipped_sum(torch.cat([each.grad_sample.flatten(1) for each in watched.parameters()], 1))


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("name", CRITERIA)
def test_a_step_is_that_of_the_whole_batch(step: Function, name: str, seed: int) -> None:
    net, loss, records, dataset_of = make_use(name, seed)
    if name not in ORDINARY:
        warnings.filterwarnings("ignore", "the loss")
    whole = step(net, loss, dataset_of(records))
    assert whole == by_pytorch(net, loss, records)
    assert whole == by_opacus(net, loss, records)
    # A record adds the same at a site that has no other record, and so no other class.
    first, others = (step(net, loss, dataset_of(part)) for part in (records[:1], records[1:]))
    assert first + others == pytest.approx(whole, abs=1e-5)
    assert numpy.linalg.norm(first) <= CLIP * 1.0001


def labelled(classes: int, count: int = 12) -> list[Any]:
    return [(torch.randn(4), each % classes) for each in range(count)]


def loss_from(criterion: Function) -> Function:
    return lambda net, batch: criterion(net(batch[0]), *batch[1:])


@pytest.mark.parametrize(("criterion", "at_once", "told"), [
    (CRITERIA["one_hot"], 64, "made-up records are added.*num_classes"),
    (CRITERIA["recall"], 64, "made-up records are added.*num_classes"),
    (CRITERIA["soft labels"], 64, "made-up records are added.*num_classes"),
    (lambda s, y: entropy(s, y) * y * (y == 0).sum() / y.sum(), 64, "not finite.*pos_weight"),
    (CRITERIA["one_hot"], 1, "trained wrongly.*num_classes"),
    (CRITERIA["eye"], 1, "trained wrongly.*num_classes"),
    (CRITERIA["recall"], 1, "trained wrongly.*num_classes"),
    (lambda s, y: focal(s, F.one_hot((y > 50).long())), 64, "trained wrongly.*num_classes"),
    (lambda s, y: entropy(s, y) * (len(y) / y.sum().item()), 64, "trained wrongly.*num_classes"),
    (lambda s, y: entropy(s, y - y.min()), 64, "trained wrongly"),
    (CRITERIA["divided"], 64, f"counts as {BATCH_SIZE}"),
])
def test_the_warning_comes_before_the_charge_and_needs_no_record(
    step: Function, ledger: privacy.Ledger, criterion: Function, at_once: int, told: str
) -> None:
    empty = TensorDataset(*as_table(labelled(2))[:0])
    with pytest.raises(MeshWarning, match=told):
        step(nn.Linear(4, 2), loss_from(criterion), empty, at_once=at_once)
    assert ledger.spent() == 0


@pytest.mark.parametrize(("name", "size"), [
    ("divided", 3), ("divided last recall", 4), ("divided soft labels", 4), ("divided one_hot", 5)])
def test_all_classes_are_divided_by_one_size_if_companions_outgrow_the_batch(
    step: Function, name: str, size: int
) -> None:
    # The gradients must be small, because clipping would hide their weights.
    net, loss = nn.Linear(4, 3), loss_from(lambda s, y: CRITERIA[name](s, y) * CLIP / 10)
    records = labelled(3, size)
    with pytest.warns(MeshWarning, match="the loss") as told:
        assert step(net, loss, records, at_once=3) == by_pytorch(net, loss, records)
    assert f"counts as {size}." in str(told.pop(MeshWarning).message)


def counting(classes: int) -> Function:
    """Returns a divided loss that works alone only for the first and the last class."""
    metric = with_metric(lambda s, y: torch.zeros(classes).add_(y.bincount()))
    return loss_from(lambda s, y: metric(s, y) * CLIP / 10 / len(y))


@pytest.mark.parametrize("at_once", [2, 3, 4])
@pytest.mark.parametrize("classes", [3, 5, 20])
def test_counted_classes_get_one_weight_in_small_batches(
    step: Function, classes: int, at_once: int
) -> None:
    net, records = nn.Linear(4, classes), labelled(classes, classes)
    plain = loss_from(lambda s, y: entropy(s, y) * CLIP / 10 / 4)
    with pytest.warns(MeshWarning, match="the loss") as told:
        whole = step(net, counting(classes), records, at_once=at_once)
    assert "counts as 4." in str(told.pop(MeshWarning).message)
    assert whole == by_pytorch(net, plain, records)


@pytest.mark.parametrize("classes", [5, 20])
def test_counted_classes_are_warned_of_without_batches(step: Function, classes: int) -> None:
    with pytest.raises(MeshWarning, match="trained wrongly"):
        step(nn.Linear(4, classes), counting(classes), labelled(classes), at_once=1)


def test_companions_do_not_excuse_weights_from_the_batch(step: Function) -> None:
    loss = loss_from(lambda s, y: focal(s, F.one_hot(y) / F.one_hot(y).sum(0).clamp(min=1)))
    with pytest.raises(ValueError, match="depends on other records"):
        step(nn.Linear(4, 2), loss, labelled(2))


def test_soft_labels_may_have_many_classes(step: Function) -> None:
    net, loss, records = nn.Linear(4, 20), loss_from(CRITERIA["soft labels"]), labelled(20, 20)
    with pytest.warns(MeshWarning, match="made-up records are added"):
        assert step(net, loss, records) == by_pytorch(net, loss, records)


def test_a_loss_with_several_values_for_a_record_is_told_what_to_do(step: Function) -> None:
    with pytest.raises(ValueError, match="add them up"):
        step(nn.Linear(4, 3), loss_from(lambda s, y: s**2), labelled(3))


def test_two_labels_with_many_classes_get_their_widths(step: Function) -> None:
    def loss(net: nn.Module, batch: Any) -> Tensor:
        return sum(focal(net[name](batch["x"]), F.one_hot(batch[name])) for name in net)

    net = nn.ModuleDict({"ward": nn.Linear(4, 40), "ill": nn.Linear(4, 2)})
    records = [{"ward": each, "x": torch.randn(4), "ill": each % 2}
               for each in (0, 1, 22, 39)]
    with pytest.warns(MeshWarning, match="made-up records are added"):
        assert step(net, loss, records) == by_pytorch(net, loss, records)


@pytest.mark.parametrize("name", ["one_hot", "recall"])
def test_no_batch_has_two_real_records_and_an_odd_one_fails_alone(
    step: Function, name: str
) -> None:
    def loss(net: nn.Module, batch: Any) -> Tensor:
        real.append(len({each for each in batch[2].tolist() if each >= 1000}))
        return CRITERIA[name](net(batch[0]), batch[1])

    net, real = nn.Linear(4, 3), []
    records = [(*record, 1000 + each) for each, record in enumerate(labelled(3))]
    with pytest.warns(MeshWarning, match="made-up records are added|left out of"):
        found = step(net, loss, [(torch.ones(4), 7, 2000), *records])
    assert max(real) == 1
    assert found == by_pytorch(net, loss, records)


@pytest.mark.parametrize("name", ["one_hot", "recall"])
def test_the_search_for_companions_leaves_no_seed_behind(step: Function, name: str) -> None:
    net = nn.Sequential(nn.Linear(4, 64), nn.Dropout(), nn.Linear(64, 2))
    loss, records = loss_from(CRITERIA[name]), labelled(2, 1)
    with pytest.warns(MeshWarning, match="made-up records are added"):
        assert step(net, loss, records) != pytest.approx(step(net, loss, records), abs=1e-5)


@pytest.mark.parametrize("visits", [2, 5])
def test_a_length_is_not_taken_for_a_class(step: Function, visits: int) -> None:
    def loss(net: nn.Module, batch: Any) -> Tensor:
        return entropy(net(batch[0][:, :batch[1].max()].mean(1)), batch[2])

    net, records = nn.Linear(4, 2), [(torch.randn(visits, 4), 1, 0)]
    assert step(net, loss, records) == by_pytorch(net, loss, records)


@pytest.mark.parametrize(("between", "shares_rows"), [
    (lambda x: F.max_pool2d(F.relu(x, inplace=True), 3, 1, 1), True),
    (lambda x: x + F.relu(x, inplace=True), True),
    (lambda x: x.view(-1, 72).tanh().view(x.shape), True),
    (lambda x: x.add_(1), False),
    (lambda x: x.view(-1).view(x.shape), False),
])
def test_rows_are_shared_only_where_that_works(
    step: Function, monkeypatch: pytest.MonkeyPatch, between: Function, shares_rows: bool
) -> None:
    def loss(net: nn.Module, batch: Any) -> Tensor:
        return entropy(net[1](between(net[0](batch[0])).flatten(1)), batch[1])

    calls, several = [], torch_vmap.gradients
    monkeypatch.setattr(torch_vmap, "gradients",
                        lambda *given: calls.append(given) or several(*given))
    net = nn.Sequential(nn.Conv2d(1, 2, 3), nn.Linear(72, 60))
    records = TensorDataset(torch.randn(11, 1, 8, 8), torch.arange(11) % 2)
    assert step(net, loss, records, at_once=5) == by_pytorch(net, loss, records)
    assert [(len(call[2][0]), call[-1]) for call in calls[-3:]] == [(5, shares_rows)] * 3


@pytest.mark.parametrize("outputs", [2, 1024])
def test_bad_rows_of_a_table_are_left_out(step: Function, outputs: int) -> None:
    net, loss, good = nn.Linear(4, outputs), loss_from(entropy), labelled(2)
    bad = [(torch.ones(4), 5000), (torch.full((4,), torch.nan), 0), (torch.ones(4) / 0, 0)]
    with pytest.warns(MeshWarning, match="left out"), numpy.errstate(invalid="raise"):
        assert step(net, loss, as_table(bad + good)) == by_pytorch(net, loss, good)


def test_with_our_split_one_patient_moves_a_step_by_at_most_the_clip(step: Function) -> None:
    net, loss, records = nn.Linear(4, 2), loss_from(entropy), labelled(2, 60)
    ids = [f"P{each}" for each in range(60)]
    parts = [Subset(as_table(records[gone:]), privacy.split(ids[gone:])[0]) for gone in range(5)]
    sums = [step(net, loss, part) for part in parts]
    assert sums[0] == by_pytorch(net, loss, parts[0])
    assert 0 < numpy.linalg.norm(numpy.diff(sums, axis=0), axis=1).max() <= CLIP * 1.0001


class Wrapper(Dataset):
    def __init__(self, inner: Dataset) -> None:
        self.inner = inner

    def __len__(self) -> int:
        return len(self.inner)

    def __getitem__(self, position: int) -> Any:
        return self.inner[position]


@pytest.mark.parametrize("choose", [
    lambda whole: random_split(whole, [0.8, 0.2])[0],
    lambda whole: Subset(whole, range(8)),
    lambda whole: Subset(whole, privacy.split(list("abcdefghijkl"))[0][:5]),
    lambda whole: Subset(Subset(whole, [7, -1, 3]), privacy.split(list("abc"), [1])[0]),
    lambda whole: as_table(labelled(2)) + Wrapper(Subset(whole, numpy.arange(8))),
])
def test_other_subsets_train_with_a_warning(
    step: Function, ledger: privacy.Ledger, choose: Function
) -> None:
    net, loss, part = nn.Linear(4, 2), loss_from(entropy), choose(as_table(labelled(2)))
    with pytest.raises(MeshWarning, match="random_split"):
        step(net, loss, part)
    assert ledger.spent() == 0
    with pytest.warns(MeshWarning, match="privacy.split"):
        assert step(net, loss, part) == by_pytorch(net, loss, part)

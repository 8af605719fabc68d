# SPDX-License-Identifier: Apache-2.0
"""Writes ONNX models into a folder, each with an input and with what onnxruntime makes of it.

python tensors_reference.py FOLDER own|MODEL_FILE...
"""

import contextlib
import sys
import warnings
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import onnx
import onnxruntime
from onnx import numpy_helper, parser
from safetensors.numpy import save_file

Arrays = dict[str, np.ndarray]
Cases = Iterator[tuple[str, onnx.ModelProto, Arrays]]
RANDOM = np.random.default_rng(0)


def save(folder: Path, inputs: Arrays, outputs: Arrays) -> None:
    folder.mkdir(exist_ok=True)
    for name, arrays in (("input", inputs), ("expected", outputs)):
        save_file({key: np.array(a, order="C") for key, a in arrays.items()}, folder / name)


def record(folder: Path, model: Path, inputs: Arrays) -> None:
    session = onnxruntime.InferenceSession(model)
    outputs = {}
    for port, value in zip(session.get_outputs(), session.run(None, inputs), strict=True):
        is_map = isinstance(value, list)
        outputs[port.name] = np.float32([[*row.values()] for row in value]) if is_map else value
    save(folder, inputs, outputs)


def normal(*shape: int) -> np.ndarray:
    return RANDOM.standard_normal(shape).astype(np.float32)


def scikit_learn() -> Cases:
    from skl2onnx import to_onnx
    from sklearn import cluster, decomposition, ensemble, naive_bayes, neural_network, svm, tree
    from sklearn import linear_model as linear
    from sklearn import preprocessing as pre
    from sklearn.pipeline import make_pipeline

    # The thresholds lie halfway between whole numbers, where half of the inputs lie too.
    x = RANDOM.integers(-5, 6, (200, 4)).astype(np.float32)
    rows = RANDOM.integers(-10, 11, (300, 4)).astype(np.float32) / 2
    rows[0] = 0
    real = x @ normal(4) + 3 * normal(200)
    two, three = 7 * (real > 0), np.digitize(real, [-2, 2]) * 10 - 5
    both = np.stack([real, x[:, 0]], axis=1)
    models = {
        "logistic-2": (linear.LogisticRegression(), two),
        "pipeline": (make_pipeline(pre.StandardScaler(), linear.LogisticRegression()), three),
        "linear-svc": (svm.LinearSVC(), two),
        "ridge": (linear.Ridge(), both),
        "perceptron": (neural_network.MLPClassifier(max_iter=20), three),
        "bayes": (naive_bayes.GaussianNB(), three),
        "k-means": (make_pipeline(decomposition.PCA(2), cluster.KMeans(3)), None),
        **{f"norm-{norm}": (pre.Normalizer(norm), None) for norm in ("l1", "l2", "max")},
        "tree": (tree.DecisionTreeClassifier(), three),
        "stump": (tree.DecisionTreeRegressor(min_samples_split=999), real),
        "forest-2": (ensemble.RandomForestClassifier(20), two),
        "forest-3": (ensemble.RandomForestClassifier(20), three),
        "forest-regressor": (ensemble.RandomForestRegressor(40), both),
        "forest-missing": (ensemble.RandomForestClassifier(4), three),
        "boosting-2": (ensemble.GradientBoostingClassifier(n_estimators=20), two),
        "boosting-3": (ensemble.GradientBoostingClassifier(n_estimators=20), three),
        "boosting-missing": (ensemble.HistGradientBoostingRegressor(max_iter=20), real),
        "doubles": (linear.LinearRegression(), real),
        "svc": (svm.SVC(), two),
        "words": (linear.LogisticRegression(), np.array(["no", "yes"])[two // 7]),
    }
    for name, (model, y) in models.items():
        train, test = (a.astype(float if name == "doubles" else np.float32) for a in (x, rows))
        if name.endswith("missing"):
            for each in (train, test):
                each[RANDOM.random(each.shape) < 0.2] = np.nan
        np.random.seed(0)  # noqa: NPY002
        yield name, to_onnx(model.fit(train, y), train[:1]), {"X": test}


def graph(text: str, opset: int = 21, **weights: np.ndarray) -> onnx.ModelProto:
    header = f'<ir_version: 10, opset_import: ["": {opset}, "com.microsoft": 1]> g '
    model = parser.parse_model(header + text)
    model.graph.initializer.extend(numpy_helper.from_array(a, name) for name, a in weights.items())
    return model


def written() -> Cases:
    """Yields graphs that rten alone would get wrong, or that exercise the host's products."""
    x = {"x": np.float32([[[0, 0.5, 2, 2], [-3, -3, 0, 1]]])}
    ends = "(float[1,2,4] x) => "
    yield "booleans", graph(ends + "(float[] y) {b = Cast<to=9>(x) y = Cast<to=1>(b)}"), x
    yield (
        "ties",
        graph(ends + "(int64[] y, int64[] z) {y=ArgMax<axis=-1>(x) z=ArgMin<axis=2>(x)}"),
        x,
    )
    yield "old-softmax", graph(ends + "(float[] y) {y = Softmax(x)}", 11), x
    yield "dropout", graph(ends + "(float[] y) {y = Dropout(x)}"), x
    text = ends + "(float[] y) {p = MatMul(x, w) y = Add(p, b)}"
    yield "one-bias", graph(text, w=normal(4, 3), b=normal(1)), x
    text = "(float[N] x) => (float[] y) {q = Div(x, d) y = Floor(q)}"
    yield "floor", graph(text, d=np.float32(41)), {"x": np.arange(999, dtype=np.float32)}
    text = "(float16[3,600] x) => (float16[] y) {y = MatMul(x, w)}"
    yield (
        "halves",
        graph(text, w=np.float16(normal(600, 5) / 25)),
        {"x": np.float16(normal(3, 600))},
    )
    text = "(int64[N] x, int64[N] y) => (int64[] z) {p = Mul(x, y) z = CumSum(p, axis)}"
    yield (
        "longs",
        graph(text, axis=np.int64(0)),
        {"x": np.array([3, -40000]), "y": np.array([5, 50000])},
    )

    # A float cannot hold these sums, and the matrix is wider than a panel.
    a, b = RANDOM.integers(250, 256, (3, 1100), "u1"), RANDOM.integers(0, 5, (1100, 300), "u1")
    text = "(uint8[3,1100] x) => (int32[] y) {y = MatMulInteger(x, w, a, b)}"
    yield "bytes", graph(text, w=b, a=np.uint8(1), b=RANDOM.integers(250, 256, 300, "u1")), {"x": a}
    a, b = (
        RANDOM.integers(0, 256, (2, 40, 30, 30), "u1"),
        RANDOM.integers(0, 256, (4, 40, 3, 3), "u1"),
    )
    text = """(uint8[2,40,30,30] x) => (int32[] y)
        {y = ConvInteger<kernel_shape=[3,3], pads=[1,2,0,1]>(x, w, a, b)}"""
    yield "byte-convolution", graph(text, w=b, a=np.uint8(100), b=np.uint8(7)), {"x": a}
    text = """(float[N,1024] x) => (float[] y)
        {y = com.microsoft.MatMulNBits<K=1024, N=300, bits=4, block_size=32>(x, w, s)}"""
    weights = {"w": RANDOM.integers(0, 256, (300, 32, 16), "u1"), "s": normal(300 * 32) / 99}
    for rows in (1, 3):
        yield f"four-bits-{rows}", graph(text, 21, **weights), {"x": normal(rows, 1024)}


def unsupported() -> Iterator[tuple[str, onnx.ModelProto]]:
    ends = "(float[1,1,4,4] x) => (float[] y) "
    yield "boxes", graph(ends + "{y = NonMaxSuppression(x, x)}")
    yield "operator", graph(ends + "{y = Hardmax(x)}")
    yield "attribute", graph(ends + "{y = MaxPool<kernel_shape=[2,2], dilations=[2,2]>(x)}")
    yield "random", graph(ends + "{y = RandomUniformLike(x)}")
    yield "cubic", graph(ends + '{y = Resize<mode="cubic">(x, "", s)}', s=np.float32([1, 1, 2, 2]))
    yield "opset", graph(ends + "{y = Relu(x)}", 99)
    yield "type", graph("(int16[1] x) => (int16[1] y) {y = Identity(x)}")
    yield "constant", graph("(int64[1] x) => (int64[] y) {y = Mod(x, m)}", m=np.int64(1 << 40))
    model = graph(ends + "{y = Add(x, w)}", w=normal(4))
    onnx.external_data_helper.set_external_data(model.graph.initializer[0], "../model.onnx.data")
    model.graph.initializer[0].ClearField("raw_data")
    yield "outside", model


def pytorch(folder: Path) -> None:
    import torch
    from torch import nn

    class Network(nn.Module):
        def __init__(self) -> None:
            super().__init__()
            self.images = nn.Sequential(
                nn.Conv2d(3, 64, (3, 5), padding=(1, 3)),
                nn.BatchNorm2d(64),
                nn.GELU(),
                nn.Conv2d(64, 16, 3, padding=2, dilation=2),
                nn.Conv2d(16, 16, 3, stride=(2, 3), padding=1, groups=2),
                nn.ConvTranspose2d(16, 16, 2, stride=2),
                nn.MaxPool2d(4),
                nn.Flatten(2),
                nn.Conv1d(16, 16, 5, stride=4, padding=3),
            )
            self.words = nn.Embedding(50, 16)
            self.attention = nn.TransformerEncoderLayer(16, 2, 32, batch_first=True)
            self.memory = nn.LSTM(16, 8, batch_first=True)

        def forward(self, image: Any, ids: Any) -> Any:
            states = torch.cat([self.images(image).transpose(1, 2), self.words(ids)], dim=1)
            scores = self.memory(self.attention(states))[0].mean(dim=1)
            return scores, scores.argmax(dim=1)

    torch.manual_seed(0)
    inputs = {"image": normal(2, 3, 30, 31), "ids": RANDOM.integers(0, 50, (2, 6))}
    example = tuple(map(torch.from_numpy, inputs.values()))
    for name in ("pytorch", "torchscript"):
        (folder / name).mkdir()
        file = folder / name / "model.onnx"
        options: Any = {"input_names": [*inputs], "dynamo": name == "pytorch"}
        torch.onnx.export(Network().eval(), example, file, **options)
        record(folder / name, file, inputs)


def write(folder: Path, model: onnx.ModelProto) -> Path:
    folder.mkdir()
    (folder / "model.onnx").write_bytes(model.SerializeToString())
    return folder / "model.onnx"


def own(folder: Path) -> None:
    for name, model, inputs in (*scikit_learn(), *written()):
        file = write(folder / name, model)
        if name != "words":
            record(folder / name, file, inputs)
    for name, model in unsupported():
        write(folder / name, model)
    pytorch(folder)
    # This is what a client sends for a plan.
    outline = onnx.load(folder / "torchscript/model.onnx")
    for tensor in outline.graph.initializer:
        if len(tensor.raw_data) > 1024:
            tensor.ClearField("raw_data")
    write(folder / "outline", outline)


def language_models(folder: Path, files: list[Path]) -> None:
    ids = RANDOM.integers(1000, 20000, (2, 40))
    inputs = {"input_ids": ids, "attention_mask": np.ones_like(ids), "token_type_ids": 0 * ids}
    for file in files:
        record(folder / file.name, file, inputs)


def main(folder: str, *what: str) -> None:
    warnings.simplefilter("ignore")
    with contextlib.redirect_stdout(sys.stderr):
        if what[0] == "own":
            own(Path(folder))
        else:
            language_models(Path(folder), [*map(Path, what)])
    print("null")


if __name__ == "__main__":
    main(*sys.argv[1:])

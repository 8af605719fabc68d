# SPDX-License-Identifier: Apache-2.0
"""The command `run` and the ONNX engine, compared with onnxruntime."""

import io
import json
import random
import struct
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from harness.tools.inference import Infer, Item

Arrays = dict[str, np.ndarray]
TOLERANCE = 1e-5  # absolute and relative
NARROWING = ("--ignore-setting", "float64")
TYPES = {
    "F16": "float16",
    "F32": "float32",
    "F64": "float64",
    "I8": "int8",
    "I32": "int32",
    "I64": "int64",
    "U8": "uint8",
    "BOOL": "bool",
}
SCIKIT_LEARN = """logistic-2 pipeline linear-svc ridge perceptron bayes k-means norm-l1 norm-l2
    norm-max tree stump forest-2 forest-3 forest-regressor forest-missing boosting-2 boosting-3
    boosting-missing"""
OTHERS = """pytorch torchscript booleans ties old-softmax dropout one-bias floor halves longs bytes
    byte-convolution four-bits-1 four-bits-3"""
REFUSALS = {
    "operator": "Hardmax operator not supported",
    "attribute": '"dilations": unsupported value',
    "random": "RandomUniformLike 'y': it draws random numbers",
    "cubic": "Resize 'y': the engine lacks mode=cubic",
    "boxes": "NonMaxSuppression 'y': the engine lacks this operator",
    "opset": "it has the opset 99",
    "type": "the input 'x': it has the type INT16",
    "constant": "the tensor 'm': it holds 1099511627776",
    "outside": "not the name of a file beside the graph",
    "svc": "SVMClassifier 'SVMc': the engine lacks this operator",
    "words": "its classes are not integers",
}


def arrays_of(content: bytes) -> Arrays:
    start = 8 + struct.unpack_from("<Q", content)[0]
    arrays = {}
    for name, info in json.loads(content[8:start]).items():
        data = content[start:][slice(*info["data_offsets"])]
        arrays[name] = np.frombuffer(data, TYPES[info["dtype"]]).reshape(info["shape"])
    return arrays


def safetensors(**arrays: np.ndarray) -> bytes:
    header, end = {}, 0
    for name, array in arrays.items():
        [kind] = [key for key, value in TYPES.items() if value == array.dtype.name]
        offsets = [end, end := end + array.nbytes]
        header[name] = {"dtype": kind, "shape": array.shape, "data_offsets": offsets}
    text = json.dumps(header).encode()
    return struct.pack("<Q", len(text)) + text + b"".join(a.tobytes() for a in arrays.values())


def npy(array: np.ndarray) -> bytes:
    file = io.BytesIO()
    np.save(file, array)
    return file.getvalue()


def differences(output: bytes, case: Path, tolerance: float = TOLERANCE) -> list[str]:
    """Returns the outputs whose type, shape or numbers are not as expected."""
    ours, theirs = arrays_of(output), arrays_of((case / "expected").read_bytes())
    assert ours.keys() == theirs.keys()

    def agree(a: np.ndarray, b: np.ndarray) -> bool:
        limit = max(tolerance, 2e-3 * (b.dtype == np.float16)) * (b.dtype.kind == "f")
        return (a.dtype, a.shape) == (b.dtype, b.shape) and np.allclose(a, b, limit, limit, True)

    return [name for name in theirs if not agree(ours[name], theirs[name])]


@pytest.fixture(scope="module")
def own(reference: Callable[..., Any], tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("own")
    reference("tensors_reference.py", folder, "own")
    return folder


@pytest.mark.parametrize("name", [*SCIKIT_LEARN.split(), *OTHERS.split()])
def test_a_model_agrees_with_onnxruntime(infer: Infer, own: Path, name: str) -> None:
    output = infer.output(own / name, "run", input=(own / name / "input").read_bytes())
    assert not differences(output, own / name)


def test_doubles_are_narrowed_only_on_request(infer: Infer, own: Path) -> None:
    model, given = own / "doubles", (own / "doubles/input").read_bytes()
    plan = infer.plan(model, "run", outlines={"model.onnx": model / "model.onnx"})
    for ran in (plan, infer.run(model, "run", input=given)):
        assert ran.returncode == 1
        assert "accept that with --ignore-setting float64" in ran.stderr.decode()
    assert not differences(infer.output(model, *NARROWING, "run", input=given), model)


@pytest.mark.parametrize(("file", "tolerance"), [("model", 2e-5), ("model_quantized", 0.2)])
def test_minilm_agrees_with_onnxruntime(
    infer: Infer,
    downloaded: Callable[..., Path],
    reference: Callable[..., Any],
    tmp_path: Path,
    file: str,
    tolerance: float,
) -> None:
    """The smallest difference changes how the quantised model rounds its bytes."""
    weights, case = f"onnx/{file}.onnx", tmp_path / f"{file}.onnx"
    model = downloaded("Xenova/all-MiniLM-L6-v2", weights)
    reference("tensors_reference.py", tmp_path, model / weights)
    argv, given = ("--weights", weights, "run"), (case / "input").read_bytes()
    memory_mb = ((model / weights).stat().st_size >> 20) + 40
    output = infer.output(model, *argv, input=given, memory_mb=memory_mb)
    assert not differences(output, case, tolerance)


@pytest.mark.parametrize("name", REFUSALS)
def test_a_plan_and_a_task_refuse_by_name(infer: Infer, own: Path, name: str) -> None:
    model = own / name
    plan = infer.plan(model, "run", outlines={"model.onnx": model / "model.onnx"})
    for ran in (plan, infer.run(model, "run", input="{}")):
        assert ran.returncode == 1
        assert "unsupported model: model.onnx" in ran.stderr.decode()
        assert REFUSALS[name] in ran.stderr.decode()


def test_a_plan_needs_no_weights(infer: Infer, own: Path) -> None:
    def weights(model: str, outline: str | None) -> Any:
        outlines = {"model.onnx": own / outline / "model.onnx"} if outline else {}
        ran = infer.plan(own / model, "run", outlines=outlines)
        assert ran.returncode == 0, ran.stderr
        return json.loads(ran.stdout)["weights"]

    assert weights("torchscript", "outline") == ["model.onnx"]
    both = ["model.onnx", "model.onnx.data"]
    assert weights("pytorch", None) == weights("pytorch", "pytorch") == both


@pytest.mark.parametrize(
    ("file", "content", "message"),
    [
        ("model.onnx", slice(5000), "model.onnx is damaged"),
        ("model.onnx", b"version https://git-lfs", "run git lfs pull"),
        ("model.onnx.data", slice(5000), "model.onnx.data ends before its data does"),
        ("model.onnx.data", None, "its data is in model.onnx.data, which must exist"),
    ],
)
def test_damage_is_named(
    infer: Infer,
    own: Path,
    with_settings: Callable[..., Path],
    file: str,
    content: slice | bytes | None,
    message: str,
) -> None:
    if isinstance(content, slice):
        content = (own / "pytorch" / file).read_bytes()[content]
    ran = infer.run(with_settings(own / "pytorch", {file: content}), "run", input="{}")
    assert ran.returncode == 1
    assert message in ran.stderr.decode()


def test_all_formats_give_the_same_numbers(infer: Infer, own: Path) -> None:
    x = arrays_of((own / "pipeline/input").read_bytes())["X"][:5]
    binary = [safetensors(X=x), npy(x), npy(np.asfortranarray(x))]
    texts = [json.dumps({"X": x.tolist()}), f" {x.tolist()}\n"]
    a, b, c, named, bare = infer.batch(own / "pipeline", "run", items=[*binary, *texts])
    assert (
        a.content == b.content == c.content == infer.output(own / "pipeline", "run", input=npy(x))
    )
    assert named.json() == bare.json()
    for name, array in arrays_of(a.content).items():
        assert np.array_equal(np.array(named.json()[name], array.dtype), array)


def test_each_bad_item_gets_its_own_error(infer: Infer, own: Path) -> None:
    takes = ", but the graph takes x: int64 [N]; y: int64 [N]"
    one, good = np.array([1]), '{"x": [2, 3], "y": [4, true]}'
    bad: list[tuple[Item, str]] = [
        ('{"x": [1]}', "the input lacks y" + takes),
        ('{"x": [1], "y": [1], "w": 1}', "the input has 'w'" + takes),
        ('{"x": [1], "x": [1]}', "the input has 'x' twice"),
        (npy(one), "the input is one array without a name" + takes),
        ('{"x": [[1]], "y": [1]}', "x has the shape [1, 1]" + takes),
        ('{"x": [1], "y": [1, 2]}', "y has the shape [2]" + takes),
        (safetensors(x=one, y=one / 1), "y has the type float64" + takes),
        ('{"x": [1.5], "y": [1]}', "x holds 1.5"),
        (safetensors(x=one << 31, y=one), "x holds 2147483648"),
        ('{"x": [65536], "y": [65536]}', "the result of Mul 'p' is too large"),
        ('{"x": [2e9, 2e9], "y": [1, 1]}', "the result of CumSum 'z' is too large"),
        ('{"x": [[1], 2], "y": [1]}', "the lists differ in length or depth"),
        ('{"x": [1, []], "y": [1]}', "the lists differ in length or depth"),
        ('{"x": ["1"], "y": [1]}', "expected a number or a list"),
        ("[" * 100_000, "not JSON with arrays of numbers"),
        (safetensors(x=one, y=one)[:-1], "not valid safetensors"),
        (npy(one)[:-1], "its data does not fit the shape [1]"),
        (npy(np.array(["a"])), "no graph takes its type <U1"),
        (b"", "not safetensors, .npy or JSON"),
        ((good, {"top": 1}), "unknown field `top`"),
    ]
    *outcomes, last = infer.batch(own / "longs", "run", items=[*(item for item, _ in bad), good])
    for outcome, (_, message) in zip(outcomes, bad, strict=True):
        assert message in outcome.header["error"]
    assert last.content == b'{"z":[8,11]}\n'


def test_json_does_not_hide_infinity(infer: Infer, own: Path) -> None:
    items: list[Item] = [json.dumps([[value] * 4]) for value in (3e38, 1e39)]
    overflowing, too_large = infer.batch(own / "k-means", "run", items=items)
    assert "JSON cannot hold" in overflowing.header["error"]
    assert "cannot represent as float32" in too_large.header["error"]


def test_no_mutation_of_an_item_ends_the_task(infer: Infer, own: Path) -> None:
    """Fuzzes the three parsers. `Infer.batch` fails if the program traps."""
    generator, x = random.Random(0), np.ones((2, 4), np.float32)
    seeds = [safetensors(X=x), npy(x), json.dumps({"X": x.tolist()}).encode()]
    words = [b"", b"0", b"4294967295", b"65536,", b"-1", b"[", b"]", b"[],", b"\xff", b"1e999"]
    items: list[Item] = []
    for seed in seeds * 2000:
        item = bytearray(seed)
        for _ in range(generator.randint(1, 3)):
            start, word = generator.randrange(len(item)), generator.choice(words)
            item[start : start + generator.choice([0, 1, len(word)])] = word
        items.append(bytes(item))
    outcomes = infer.batch(own / "forest-missing", "run", items=items)
    assert 0 < sum("error" in outcome.header for outcome in outcomes) < len(items)

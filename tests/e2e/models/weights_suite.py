# SPDX-License-Identifier: Apache-2.0
"""How the inference program reads safetensors: in shards, in three types, and with damage."""

import json
import struct
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from harness.tools.inference import Infer

MINILM = "sentence-transformers/all-MiniLM-L6-v2"
FILE = "model.safetensors"
INDEX = "model.safetensors.index.json"
TABLE = "embeddings.word_embeddings.weight"
MATRIX = "encoder.layer.0.output.dense.weight"
TYPES = {"float32": "F32", "float16": "F16", "uint16": "BF16", "int8": "I8"}
Tensors = dict[str, np.ndarray]
Changed = Callable[[dict[str, Any]], Path]


def file_of(tensors: Tensors, misalignment: int = 0) -> bytes:
    header, end = {}, 0
    for name, values in tensors.items():
        offsets = [end, end := end + values.nbytes]
        kind = TYPES[values.dtype.name]
        header[name] = {"dtype": kind, "shape": values.shape, "data_offsets": offsets}
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8 + misalignment)
    return b"".join(
        [struct.pack("<Q", len(text)), text, *map(np.ndarray.tobytes, tensors.values())]
    )


def shards_of(tensors: Tensors) -> dict[str, Any]:
    places = {name: f"model-{i % 2}.safetensors" for i, name in enumerate(tensors)}
    shards = {
        shard: file_of({name: tensors[name] for name in tensors if places[name] == shard})
        for shard in set(places.values())
    }
    return {FILE: None, INDEX: {"metadata": {}, "weight_map": places}, **shards}


def with_nan(values: np.ndarray, index: Any = -1) -> np.ndarray:
    damaged = values.copy()
    damaged[index, -1] = 0x7FC0 if values.dtype == np.uint16 else np.nan
    return damaged


def as_bf16(values: np.ndarray) -> np.ndarray:
    return (values.view(np.uint32) >> 16).astype(np.uint16)


@pytest.fixture(scope="module")
def model(downloaded: Callable[..., Path]) -> Path:
    return downloaded(MINILM)


@pytest.fixture(scope="module")
def tensors(model: Path) -> Tensors:
    content = (model / FILE).read_bytes()
    start = 8 + struct.unpack_from("<Q", content)[0]
    return {
        name: np.ndarray(info["shape"], "<f4", content, start + info["data_offsets"][0])
        for name, info in json.loads(content[8:start]).items()
        if info.get("dtype") == "F32"
    }


@pytest.fixture
def changed(model: Path, with_settings: Callable[..., Path]) -> Changed:
    return lambda changes: with_settings(model, changes)


@pytest.fixture(scope="module")
def vector(infer: Infer, model: Path) -> bytes:
    return embed(infer, model)


def embed(infer: Infer, model: Path, *options: str) -> bytes:
    return infer.output(model, *options, "embed", input="A cat.")


def failure(infer: Infer, model: Path, **options: Any) -> str:
    ran = infer.run(model, "embed", input="A cat.", **options)
    assert ran.returncode == 1 and not ran.stdout
    return ran.stderr.decode()


def test_shards_give_the_same_bits(
    infer: Infer, changed: Changed, tensors: Tensors, vector: bytes
) -> None:
    folder = changed(shards_of(tensors))
    assert embed(infer, folder) == vector
    plan = json.loads(infer.plan(folder, "embed").stdout)
    assert plan["weights"] == ["model-0.safetensors", "model-1.safetensors"]


def test_a_chosen_file_may_be_misaligned_and_have_unused_tensors_of_any_type(
    infer: Infer, changed: Changed, tensors: Tensors, vector: bytes
) -> None:
    unused = {"head.weight": np.ones((3, 3), np.int8), "head.mask": np.float32([-np.inf])}
    folder = changed({FILE: b"", "other.safetensors": file_of(tensors | unused, misalignment=2)})
    assert embed(infer, folder, "--weights", "other.safetensors") == vector


@pytest.mark.parametrize(
    ("narrow", "widen"),
    [
        (np.float16, np.float32),
        (as_bf16, lambda bits: (bits.astype(np.uint32) << 16).view(np.float32)),
    ],
    ids=["F16", "BF16"],
)
def test_narrow_types_are_widened_exactly(
    infer: Infer, changed: Changed, tensors: Tensors, narrow: Any, widen: Any
) -> None:
    narrowed = {name: narrow(values) for name, values in tensors.items()}
    widened = {name: widen(values) for name, values in narrowed.items()}
    ours, theirs = (embed(infer, changed({FILE: file_of(each)})) for each in (narrowed, widened))
    assert ours == theirs


@pytest.mark.parametrize("convert", [np.float32, np.float16, as_bf16], ids=["F32", "F16", "BF16"])
def test_a_nan_is_named(infer: Infer, changed: Changed, tensors: Tensors, convert: Any) -> None:
    folder = changed({FILE: file_of(tensors | {MATRIX: with_nan(convert(tensors[MATRIX]))})})
    assert f"infer: {FILE} is damaged: {MATRIX} contains NaN" in failure(infer, folder)


def test_a_nan_in_the_row_of_a_token_gives_no_result(
    infer: Infer, changed: Changed, tensors: Tensors, model: Path
) -> None:
    cat = json.loads((model / "tokenizer.json").read_text())["model"]["vocab"]["cat"]
    folder = changed({FILE: file_of(tensors | {TABLE: with_nan(tensors[TABLE], cat)})})
    assert f"{FILE} may be damaged" in failure(infer, folder)


def test_a_tensor_of_another_type_is_named_if_it_is_used(
    infer: Infer, changed: Changed, tensors: Tensors
) -> None:
    folder = changed({FILE: file_of(tensors | {MATRIX: tensors[MATRIX].astype(np.int8)})})
    assert f"unsupported model: {MATRIX} has the type I8" in failure(infer, folder)


def test_too_little_memory_is_named(infer: Infer, model: Path) -> None:
    assert "the weights alone need 87 MiB" in failure(infer, model, memory_mb=64)


SMALL = file_of({"a.weight": np.ones((4, 4), np.float32)})


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (SMALL[:-1], f"is damaged: it has {len(SMALL) - 1} bytes, but its header describes"),
        (SMALL[:20] + b"\xff" + SMALL[21:], "is damaged: its header is invalid"),
        (b"<html>Not found</html>", "is damaged: its header would be longer than the file"),
        (b"", "is damaged: it has no header"),
        (b"version https://git-lfs.github.com/spec/v1\n", "is damaged: it is a Git LFS pointer"),
        (file_of({"a.weight": np.ones((4, 4), np.int8)}), "a.weight has the type I8"),
    ],
    ids=["cut", "header", "page", "empty", "pointer", "quantised"],
)
def test_a_plan_and_a_task_name_a_bad_file(
    infer: Infer, changed: Changed, content: bytes, message: str
) -> None:
    folder = changed({FILE: content})
    assert message in failure(infer, folder)
    ran = infer.plan(folder, "embed", outlines={FILE: folder / FILE})
    assert ran.returncode == 1 and message in ran.stderr.decode()


@pytest.mark.parametrize(
    ("places", "message"),
    [
        ({"a": "missing.safetensors"}, f"it has no missing.safetensors, which {INDEX} lists"),
        ({"a": "../a.safetensors"}, "is not the name of a safetensors file"),
        ({}, "it lists no tensors"),
        ({"a": "a.safetensors", "b": "b.safetensors"}, "both contain a.weight"),
    ],
)
def test_a_bad_index_is_named(
    infer: Infer, changed: Changed, places: dict[str, str], message: str
) -> None:
    shards = {"a.safetensors": SMALL, "b.safetensors": SMALL}
    assert message in failure(infer, changed({FILE: None, INDEX: {"weight_map": places}, **shards}))

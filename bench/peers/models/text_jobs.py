# SPDX-License-Identifier: Apache-2.0
"""Embeds short texts and reranks passages with MiniLM."""

import random
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import numpy as np
import onnxruntime
from frame import Bench, Comparison, download
from tokenizers import Tokenizer

from harness.tools.inference import ROOT, export

MINILM = "sentence-transformers/all-MiniLM-L6-v2"
MS_MARCO = "cross-encoder/ms-marco-MiniLM-L6-v2"
QUERY = "Who may distribute copies of the work?"
PER_TASK = 128  # the texts in one task, which the inference program sorts by length
GROUP_TOKENS = 512  # It then computes 768 tokens together, which gains onnxruntime nothing.
INPUTS = {"input_ids": "ids", "attention_mask": "attention_mask", "token_type_ids": "type_ids"}


def write_texts(folder: Path, count: int, words: int) -> None:
    folder.mkdir()
    source, draw = (ROOT / "LICENSE").read_text().split(), random.Random(1)
    for i in range(count):
        start = draw.randrange(len(source) - words)
        (folder / f"{i:04}.txt").write_text(" ".join(source[start : start + words]))


def texts_in(folder: Path) -> list[str]:
    return [path.read_text() for path in sorted(folder.iterdir())]


def outputs_of(model: Path, graph: str, inputs: Sequence[Any]) -> Iterator[tuple[Any, Any]]:
    """Yields onnxruntime's first output for each group of texts or pairs, and the group's mask."""
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    session = onnxruntime.InferenceSession(model / graph, options)
    tokenizer = Tokenizer.from_file(str(model / "tokenizer.json"))
    tokenizer.no_padding()
    for first in range(0, len(inputs), PER_TASK):
        rest = sorted(tokenizer.encode_batch(inputs[first : first + PER_TASK]), key=len)
        while rest:
            size = max(1, GROUP_TOKENS // len(rest[0]))
            group, rest = rest[:size], rest[size:]
            for encoding in group:
                encoding.pad(len(group[-1]))
            feed = {
                name: np.array([getattr(it, part) for it in group]) for name, part in INPUTS.items()
            }
            yield session.run(None, feed)[0], feed["attention_mask"]


def embed(bench: Bench) -> Comparison:
    count, folder = bench.count(2000), bench.work / "sentences"
    write_texts(folder, count, words=14)
    model, exported = download(MINILM), download("Xenova/all-MiniLM-L6-v2", "onnx/model.onnx")

    def peer() -> None:
        for states, mask in outputs_of(exported, "onnx/model.onnx", texts_in(folder)):
            sums = np.einsum("ijk,ij->ik", states, mask.astype(np.float32))
            (sums / np.linalg.norm(sums, axis=1, keepdims=True)).tolist()

    return Comparison(
        f"{count} texts of 20 tokens",
        model,
        "onnxruntime",
        peer,
        {
            "vcp": lambda: bench.vcp("models", "embed", folder, "--model", model),
            "Python": lambda: bench.connect().models.embed(folder, model=model),
        },
    )


def rerank(bench: Bench) -> Comparison:
    count, folder = bench.count(1000), bench.work / "passages"
    write_texts(folder, count, words=50)
    model = download(MS_MARCO)
    exported = export(MS_MARCO, model, "text-classification")

    def peer() -> None:
        pairs = [(QUERY, text) for text in texts_in(folder)]
        for logits, _ in outputs_of(exported, "model.onnx", pairs):
            logits.tolist()

    return Comparison(
        f"{count} pairs reranked",
        model,
        "onnxruntime",
        peer,
        {
            "vcp": lambda: bench.vcp("models", "rerank", QUERY, folder, "--model", model),
            "Python": lambda: bench.connect().models.rerank(QUERY, folder, model=model),
        },
    )

# SPDX-License-Identifier: Apache-2.0
"""A tiny BERT with each head. The results are those of sentence-transformers and transformers."""

import json
from functools import partial
from pathlib import Path

import pytest

from tiny import TinyJob, numbers, write_json, write_weights

WORDS = ["[PAD]", "[UNK]", "[CLS]", "[SEP]", "[MASK]", "the", "cat", "dog", "##s", "sat", "on", "."]
SIZE, WIDE, POSITIONS = 8, 12, 16
TEXT = "The cats sat on the dog."
PAIR = json.dumps({"query": "Dogs?", "text": TEXT})
PARTS = {
    "attention.self.query": (SIZE, SIZE),
    "attention.self.key": (SIZE, SIZE),
    "attention.self.value": (SIZE, SIZE),
    "attention.output.dense": (SIZE, SIZE),
    "attention.output.LayerNorm": (SIZE,),
    "intermediate.dense": (WIDE, SIZE),
    "output.dense": (SIZE, WIDE),
    "output.LayerNorm": (SIZE,),
}


def write_bert(kind: str, labels: list[str], folder: Path) -> None:
    config = {
        "model_type": "bert",
        "architectures": [kind],
        "vocab_size": len(WORDS),
        "max_position_embeddings": POSITIONS,
        "hidden_size": SIZE,
        "intermediate_size": WIDE,
        "num_hidden_layers": 2,
        "num_attention_heads": 2,
        "id2label": dict(enumerate(labels)),
    }
    write_json(folder, "config.json", config)
    (folder / "vocab.txt").write_text("\n".join(WORDS))
    shapes = {f"bert.encoder.layer.{i}.{part}": PARTS[part] for i in (0, 1) for part in PARTS}
    shapes["bert.embeddings.LayerNorm"] = (SIZE,)
    shapes |= {"bert.pooler.dense": (SIZE, SIZE), "classifier": (len(labels), SIZE)}
    tensors = {}
    for name, shape in shapes.items():
        tensors[f"{name}.weight"] = numbers(name, *shape) + ("Norm" in name)
        tensors[f"{name}.bias"] = numbers(f"{name}.bias", shape[0], scale=0.1)
    for table, rows in (("word", len(WORDS)), ("position", POSITIONS), ("token_type", 2)):
        tensors[f"bert.embeddings.{table}_embeddings.weight"] = numbers(table, rows, SIZE)
    write_weights(folder, tensors)


def check_vector(output: bytes) -> None:
    vector = pytest.approx(
        [-0.078501, 0.322213, -1.243586, -0.70763, -0.009556, 0.896218, 1.787033, 0.057676],
        abs=1e-5,
    )
    assert json.loads(output) == {"tokens": 10, "truncated": False, "vector": vector}


def check_score(output: bytes) -> None:
    score = pytest.approx(0.526605, abs=1e-5)
    assert json.loads(output) == {"score": score, "tokens": 14, "truncated": False}


def check_classes(output: bytes) -> None:
    found = {each["label"]: each["probability"] for each in json.loads(output)}
    assert found == pytest.approx({"bad": 0.463341, "good": 0.269637, "fair": 0.267021}, abs=1e-5)


def check_entities(output: bytes) -> None:
    found = {
        (each["label"], each["text"], each["start"]): each["probability"]
        for each in json.loads(output)
    }
    assert found == pytest.approx(
        {
            ("PET", "The", 0): 0.404477,
            ("PET", "cats sat", 4): 0.438974,
            ("PET", "on", 13): 0.447946,
            ("PET", "the", 16): 0.57221,
        },
        abs=1e-5,
    )


SEQUENCES, TOKENS = "BertForSequenceClassification", "BertForTokenClassification"
JOBS = [
    TinyJob(name, partial(write_bert, kind, labels), [name.split()[0]], text.encode(), check)
    for name, kind, labels, text, check in [
        ("embed", "BertModel", ["unused"], TEXT, check_vector),
        ("rerank", SEQUENCES, ["score"], PAIR, check_score),
        ("classify texts", SEQUENCES, ["bad", "fair", "good"], TEXT, check_classes),
        ("entities", TOKENS, ["O", "B-PET", "I-PET"], TEXT, check_entities),
    ]
]

# SPDX-License-Identifier: Apache-2.0
"""Computes with onnxruntime what the models should give, and prints it as JSON.

    reference.py FOLDER MODEL GRAPH

FOLDER has `texts/`. MODEL is the folder of MiniLM, and GRAPH its ONNX file.
"""

import json
import sys
from pathlib import Path

import numpy as np
import onnxruntime
from transformers import AutoTokenizer


def embed(texts, model, graph):
    tokenizer = AutoTokenizer.from_pretrained(model)
    session = onnxruntime.InferenceSession(graph)
    for path in texts:
        inputs = tokenizer(path.read_text(), truncation=True, max_length=256, return_tensors="np",
                           return_token_type_ids=True)
        mean = session.run(None, dict(inputs))[0][0].mean(axis=0)
        yield path.name, (mean / np.linalg.norm(mean)).tolist()


def main(folder, model, graph):
    json.dump({"texts": dict(embed((folder / "texts").iterdir(), model, graph))}, sys.stdout)


if __name__ == "__main__":
    main(Path(sys.argv[1]), *sys.argv[2:])

# SPDX-License-Identifier: Apache-2.0
"""Computes with onnxruntime what the models should give, and prints it as JSON.

    reference.py FOLDER

FOLDER has `texts/`.
"""

import json
import sys
from pathlib import Path

import numpy as np
import onnxruntime
from huggingface_hub import hf_hub_download
from transformers import AutoTokenizer


def embed(texts):
    tokenizer = AutoTokenizer.from_pretrained("sentence-transformers/all-MiniLM-L6-v2")
    session = onnxruntime.InferenceSession(
        hf_hub_download("Xenova/all-MiniLM-L6-v2", "onnx/model.onnx"))
    for path in texts:
        inputs = tokenizer(path.read_text(), truncation=True, max_length=256, return_tensors="np",
                           return_token_type_ids=True)
        mean = session.run(None, dict(inputs))[0][0].mean(axis=0)
        yield path.name, (mean / np.linalg.norm(mean)).tolist()


def main(folder):
    json.dump({"texts": dict(embed((folder / "texts").iterdir()))}, sys.stdout)


if __name__ == "__main__":
    main(Path(sys.argv[1]))

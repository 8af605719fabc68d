# SPDX-License-Identifier: Apache-2.0
"""Computes with onnxruntime and PyTorch what the models should give, and prints it as JSON.

    reference.py FOLDER

FOLDER has `texts/` and `prompts/`.
"""

import json
import sys
from pathlib import Path

import numpy as np
import onnxruntime
import torch
from huggingface_hub import hf_hub_download
from transformers import AutoModelForCausalLM, AutoTokenizer

NEW_TOKENS = 40


def embed(texts):
    tokenizer = AutoTokenizer.from_pretrained("sentence-transformers/all-MiniLM-L6-v2")
    session = onnxruntime.InferenceSession(
        hf_hub_download("Xenova/all-MiniLM-L6-v2", "onnx/model.onnx"))
    for path in texts:
        inputs = tokenizer(path.read_text(), truncation=True, max_length=256, return_tensors="np",
                           return_token_type_ids=True)
        mean = session.run(None, dict(inputs))[0][0].mean(axis=0)
        yield path.name, (mean / np.linalg.norm(mean)).tolist()


def generate(prompts):
    name = "HuggingFaceTB/SmolLM2-135M-Instruct"
    tokenizer = AutoTokenizer.from_pretrained(name)
    model = AutoModelForCausalLM.from_pretrained(name, dtype=torch.float32)
    for path in prompts:
        inputs = tokenizer.apply_chat_template([{"role": "user", "content": path.read_text()}],
                                               add_generation_prompt=True, return_tensors="pt")
        tokens = model.generate(**inputs, do_sample=False, max_new_tokens=NEW_TOKENS)[0]
        answer = tokens[inputs["input_ids"].shape[1]:]
        yield path.name, tokenizer.decode(answer, skip_special_tokens=True)


def main(folder):
    torch.set_num_threads(1)
    with torch.no_grad():
        json.dump({"texts": dict(embed((folder / "texts").iterdir())),
                   "prompts": dict(generate((folder / "prompts").iterdir()))}, sys.stdout)


if __name__ == "__main__":
    main(Path(sys.argv[1]))

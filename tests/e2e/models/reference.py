# SPDX-License-Identifier: Apache-2.0
"""Computes with onnxruntime and PyTorch what the models should give, and prints it as JSON.

    reference.py FOLDER

FOLDER has `texts/` and `prompts/`. This script adds `images/`: two photographs as JPEG, and a PNG
that needs no scaling. It also adds `grounds/`: one picture on a transparent and on a white ground.
"""

import json
import shutil
import sys
from pathlib import Path

import numpy as np
import onnxruntime
import sklearn
import timm
import torch
from huggingface_hub import hf_hub_download
from PIL import Image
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


def classify(images):
    model = timm.create_model("hf-hub:timm/resnet18.a1_in1k", pretrained=True).eval()
    prepare = timm.data.create_transform(**timm.data.resolve_data_config(model=model))
    for path in images:
        yield path.name, model(prepare(Image.open(path))[None])[0].softmax(0).tolist()


def make_images(folder):
    folder.mkdir()
    for photograph in (Path(sklearn.__file__).parent / "datasets/images").glob("*.jpg"):
        shutil.copy(photograph, folder)
    Image.open(folder / "flower.jpg").resize((352, 235)).save(folder / "unscaled.png")


def make_grounds(folder, picture):
    folder.mkdir()
    for name, colour in (("transparent", (0, 0, 0, 0)), ("white", "white")):
        ground = Image.new("RGBA", (500, 500), colour)
        ground.paste(picture)
        ground.save(folder / f"{name}.png")


def main(folder):
    make_images(folder / "images")
    make_grounds(folder / "grounds", Image.open(folder / "images/unscaled.png"))
    torch.set_num_threads(1)
    with torch.no_grad():
        json.dump({"texts": dict(embed((folder / "texts").iterdir())),
                   "prompts": dict(generate((folder / "prompts").iterdir())),
                   "images": dict(classify((folder / "images").iterdir()))}, sys.stdout)


if __name__ == "__main__":
    main(Path(sys.argv[1]))

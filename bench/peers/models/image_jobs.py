# SPDX-License-Identifier: Apache-2.0
"""Classifies a folder of photographs with ResNet 18."""

from pathlib import Path

import numpy as np
import onnxruntime
import sklearn
import timm
import torch
from frame import Bench, Comparison, download
from PIL import Image

RESNET = "timm/resnet18.a1_in1k"
GROUP = 4  # the images that the inference program computes together


def make_photographs(folder: Path, count: int) -> None:
    """Writes different parts of two photographs, in the usual size of ImageNet's."""
    folder.mkdir()
    sources = sorted((Path(sklearn.__file__).parent / "datasets/images").glob("*.jpg"))
    for i in range(count):
        left, top = i % 140, i % 51
        part = Image.open(sources[i % 2]).crop((left, top, left + 500, top + 375))
        part.save(folder / f"{i:03}.jpg", quality=90)


def classify(bench: Bench) -> Comparison:
    count, folder, graph = bench.count(200), bench.work / "photographs", bench.work / "resnet.onnx"
    make_photographs(folder, count)
    model = download(RESNET)
    network = timm.create_model(f"local-dir:{model}", pretrained=True).eval()
    prepare = timm.data.create_transform(**timm.data.resolve_data_config(model=network))
    names = {"input_names": ["images"], "dynamic_axes": {"images": [0]}}
    torch.onnx.export(network, (torch.zeros(1, 3, 224, 224),), graph, dynamo=False, **names)

    def peer() -> None:
        options = onnxruntime.SessionOptions()
        options.intra_op_num_threads = 1
        session = onnxruntime.InferenceSession(graph, options)
        paths = sorted(folder.iterdir())
        for first in range(0, count, GROUP):
            images = [prepare(Image.open(path)).numpy() for path in paths[first : first + GROUP]]
            session.run(None, {"images": np.stack(images)})[0].argsort()

    return Comparison(
        f"{count} images, ResNet 18",
        model,
        "onnxruntime",
        peer,
        {
            "vcp": lambda: bench.vcp("models", "classify", folder, "--model", model),
            "Python": lambda: bench.connect().models.classify(folder, model=model),
        },
    )

# SPDX-License-Identifier: Apache-2.0
"""Tiny image classifiers: a ResNet from timm, and a ViT from transformers."""

import json
import struct
import zlib
from collections.abc import Callable
from pathlib import Path

import numpy as np
import pytest

from . import TinyJob, numbers, write_json, write_weights

LABELS = ["ant", "bee", "cat"]


def png(width: int, height: int, rows: bytes | None = None, orientation: int = 1) -> bytes:
    """Returns an RGB image of noise, or one with the given filtered rows."""

    def chunk(data: bytes) -> bytes:
        return struct.pack(">I", len(data) - 4) + data + struct.pack(">I", zlib.crc32(data))

    if rows is None:
        pixels = (numbers("pixels", height, 3 * width, scale=127) + 128).astype(np.uint8)
        rows = b"".join(b"\0" + row.tobytes() for row in pixels)
    header = b"IHDR" + struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0)
    exif = b"eXIfMM" + struct.pack(">HIHHHIHHI", 42, 8, 1, 0x112, 3, 1, orientation, 0, 0)
    return b"\x89PNG\r\n\x1a\n" + b"".join(
        map(chunk, [header, exif, b"IDAT" + zlib.compress(rows), b"IEND"])
    )


def weights_of(shapes: dict[str, tuple[int, ...]]) -> dict[str, np.ndarray]:
    """Returns weights that keep the numbers in a network near 1."""
    tensors = {}
    for name, shape in shapes.items():
        is_factor = len(shape) == 1 and name.endswith(("weight", "running_var"))
        scale = 1.5 * float(np.prod(shape[1:])) ** -0.5 if len(shape) > 1 else 0.2
        tensors[name] = numbers(name, *shape, scale=scale) + is_factor
    return tensors


def write_resnet(
    folder: Path, architecture: str = "resnet18", widths: list[int] | None = None
) -> None:
    """Writes a ResNet 18, 34 or 50 for images of 40 x 40 pixels, as timm does."""
    shapes: dict[str, tuple[int, ...]] = {}

    def add(convolution: str, norm: str, outputs: int, inputs: int, side: int) -> None:
        shapes[f"{convolution}.weight"] = (outputs, inputs, side, side)
        for name in ("weight", "bias", "running_mean", "running_var"):
            shapes[f"{norm}.{name}"] = (outputs,)

    add("conv1", "bn1", inputs := 64, 3, 7)
    depths = [2, 2, 2, 2] if architecture == "resnet18" else [3, 4, 6, 3]
    for stage, width in enumerate(widths or [64, 128, 256, 512]):
        path = (
            [(width, 1), (width, 3), (4 * width, 1)] if "50" in architecture else [(width, 3)] * 2
        )
        for number in range(depths[stage]):
            block = f"layer{stage + 1}.{number}"
            if number == 0 and (stage > 0 or inputs != path[-1][0]):
                add(f"{block}.downsample.0", f"{block}.downsample.1", path[-1][0], inputs, 1)
            for step, (outputs, side) in enumerate(path, start=1):
                add(f"{block}.conv{step}", f"{block}.bn{step}", outputs, inputs, side)
                inputs = outputs
    write_weights(folder, weights_of(shapes | {"fc.weight": (3, inputs), "fc.bias": (3,)}))
    image = {"input_size": [3, 40, 40], "interpolation": "bicubic", "crop_pct": 0.9}
    colours = {"mean": [0.5, 0.4, 0.3], "std": [0.2, 0.25, 0.3]}
    config = {"architecture": architecture, "num_classes": 3, "label_names": LABELS}
    arguments = {"channels": widths} if widths else {}
    write_json(
        folder, "config.json", config | {"model_args": arguments, "pretrained_cfg": image | colours}
    )


def write_vit(folder: Path) -> None:
    layers = {f"attention.attention.{name}": (8, 8) for name in ("query", "key", "value")}
    parts: dict[str, tuple[int, ...]] = {
        **layers,
        "attention.output.dense": (8, 8),
        "intermediate.dense": (16, 8),
        "output.dense": (8, 16),
        "layernorm_before": (8,),
        "layernorm_after": (8,),
    }
    parts = {f"vit.encoder.layer.0.{name}": shape for name, shape in parts.items()}
    parts["vit.embeddings.patch_embeddings.projection"] = (8, 3, 4, 4)
    parts |= {"vit.layernorm": (8,), "classifier": (3, 8)}
    shapes = {f"{name}.weight": shape for name, shape in parts.items()}
    shapes |= {f"{name}.bias": shape[:1] for name, shape in parts.items()}
    shapes["vit.embeddings.cls_token"] = (1, 1, 8)
    shapes["vit.embeddings.position_embeddings"] = (1, 10, 8)
    write_weights(folder, weights_of(shapes))
    config = {
        "model_type": "vit",
        "architectures": ["ViTForImageClassification"],
        "id2label": dict(enumerate(LABELS)),
        "hidden_size": 8,
        "intermediate_size": 16,
        "num_hidden_layers": 1,
        "num_attention_heads": 2,
        "image_size": 12,
        "patch_size": 4,
    }
    write_json(folder, "config.json", config)
    write_json(folder, "preprocessor_config.json", {"size": 12})


def has_probabilities(*expected: float) -> Callable[[bytes], None]:
    def check(output: bytes) -> None:
        found = {each["label"]: each["probability"] for each in json.loads(output)}
        # Pillow may round a scaled pixel the other way if it lies halfway between two bytes.
        assert found == pytest.approx(dict(zip(LABELS, expected, strict=True)), abs=1e-3)

    return check


JOBS = [
    TinyJob(
        "resnet",
        lambda folder: write_resnet(folder, widths=[4, 8, 8, 16]),
        ["classify"],
        png(61, 44),
        has_probabilities(0.340051, 0.309529, 0.350420),
    ),
    TinyJob(
        "vit", write_vit, ["classify"], png(31, 20), has_probabilities(0.290910, 0.313570, 0.395520)
    ),
]

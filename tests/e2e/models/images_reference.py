# SPDX-License-Identifier: Apache-2.0
"""Makes images and tiny models, and prints as JSON what transformers and timm make of them.

    images_reference.py FOLDER [NAME=MODEL_FOLDER]...

FOLDER gets `images/` and `models/`. The result has, for each of those models and each that is
named, the scores of all classes for each image.
"""

import json
import shutil
import sys
from collections.abc import Callable
from contextlib import redirect_stdout
from pathlib import Path
from typing import Any

import sklearn
import timm
import torch
import transformers as hf
from PIL import Image, ImageOps

Scorer = Callable[[Image.Image], list[float]]

PHOTOGRAPHS = Path(sklearn.__file__).parent / "datasets/images"
LOSSLESS = ["wide.png", "tall.png", "small.png"]
ORIENTATION = 0x0112
LABELS = {"id2label": {0: "ant", 1: "bee", 2: "cat"}}
RESNET = {"embedding_size": 8, "hidden_sizes": [8, 16], "depths": [2, 1], **LABELS}
VIT = {"hidden_size": 16, "num_hidden_layers": 2, "num_attention_heads": 2, **LABELS}
VIT |= {"intermediate_size": 24, "image_size": 32, "patch_size": 8}
SQUARE = {"height": 32, "width": 32}

# Each is the class of an image processor, and its settings. Those with none test the defaults.
PROCESSORS: dict[str, tuple[str, dict[str, Any]]] = {
    **{kind: (kind, {}) for kind in ("ViT", "Beit", "Bit", "CLIP", "ConvNext", "DeiT")},
    **{kind: (kind, {}) for kind in ("MobileNetV1", "MobileNetV2", "MobileViT", "Siglip")},
    "crop_pct": ("ConvNext", {"size": {"shortest_edge": 48}, "crop_pct": 0.7}),
    "nearest": ("ViT", {"size": {"height": 37, "width": 23}, "resample": 0}),
    "lanczos": ("ViT", {"size": SQUARE, "resample": 1}),
    "bytes": ("ViT", {"size": SQUARE, "do_rescale": False, "image_mean": 99.0, "image_std": 80.0}),
    "factor": ("ViT", {"size": SQUARE, "rescale_factor": 0.01, "do_normalize": False}),
    "unscaled": ("ViT", {"do_resize": False}),
    "uncropped": ("Bit", {"size": {"shortest_edge": 40}, "do_center_crop": False}),
    "padded": ("Bit", {"size": {"shortest_edge": 40}, "crop_size": {"height": 50, "width": 44}}),
}
NETWORKS: dict[str, Any] = {
    "resnet-basic": hf.ResNetConfig(**RESNET, layer_type="basic", downsample_in_first_stage=True),
    "resnet-early-stride": hf.ResNetConfig(**RESNET, downsample_in_bottleneck=True),
    "resnet-many-labels": hf.ResNetConfig(**RESNET, problem_type="multi_label_classification"),
    "resnet-regression": hf.ResNetConfig(**RESNET, problem_type="regression"),
    "resnet-one-class": hf.ResNetConfig(**RESNET | {"id2label": {0: "ant"}}),
    "vit": hf.ViTConfig(**VIT),
    "vit-new-names": hf.ViTConfig(**VIT),
    "vit-other": hf.ViTConfig(
        **VIT | {"patch_size": [10, 8]}, qkv_bias=False, hidden_act="relu", layer_norm_eps=0.1
    ),
}
NARROW = {"channels": [4, 8, 8, 16]}
# Each is an architecture, its arguments, and changes to pretrained_cfg.
TIMM: dict[str, tuple[str, dict[str, Any], dict[str, Any]]] = {
    "timm-resnet18": ("resnet18", {}, {}),
    "timm-resnet26": ("resnet26", NARROW, {"interpolation": "bilinear", "mean": (0.1, 0.2, 0.3)}),
    "timm-squash": ("resnet101", NARROW | {"layers": [1, 2, 1, 1]}, {"crop_mode": "squash"}),
    "timm-oblong": ("resnet26", NARROW, {"input_size": (3, 40, 72)}),
    "timm-onnx": ("test_efficientnet", {}, {}),
}


def make_images(folder: Path) -> None:
    folder.mkdir()
    for photograph in PHOTOGRAPHS.glob("*.jpg"):
        shutil.copy(photograph, folder)
    flower, china = (Image.open(folder / f"{name}.jpg") for name in ("flower", "china"))
    flower.resize((352, 235)).save(folder / "wide.png")
    china.crop((100, 0, 281, 427)).save(folder / "tall.png")
    small = china.resize((31, 20))
    small.save(folder / "small.png")
    small.save(folder / "small.jpg", progressive=True)
    small.save(folder / "small.webp", lossless=True)
    small.save(
        folder / "animated.webp",
        lossless=True,
        save_all=True,
        append_images=[flower.resize(small.size)],
    )
    china.save(folder / "lossy.webp")
    exif = Image.Exif()
    exif[ORIENTATION] = 6
    small.transpose(Image.Transpose.ROTATE_90).save(folder / "turned.png", exif=exif)
    for name, colour in (("transparent", (0, 0, 0, 0)), ("white", "white")):
        ground = Image.new("RGBA", (50, 50), colour)
        ground.paste(small)
        ground.save(folder / f"{name}.png")
        ground.save(folder / f"{name}.webp")
    large = flower.transpose(Image.Transpose.ROTATE_90).resize((4000, 6000))
    large.save(folder / "large.jpg", progressive=True, subsampling=0, exif=exif)


def randomised(model: Any) -> Any:
    """Replaces the zeros and ones of a new model, which would hide mistakes."""
    for name, values in model.state_dict().items():
        if values.ndim > 1:
            values.normal_(0, values[0].numel() ** -0.5 if "weight" in name else 0.5)
        elif name.endswith(("weight", "running_var")):
            values.uniform_(0.7, 1.3)
        elif values.is_floating_point():
            values.normal_(0, 0.2)
    return model.eval()


def export(model: Any, side: int, folder: Path) -> None:
    """Replaces a model's weights with a graph that has the names of Optimum's exports."""
    names = {"input_names": ["pixel_values"], "output_names": ["logits"]}
    example = (torch.zeros(1, 3, side, side),)
    torch.onnx.export(model, example, folder / "model.onnx", dynamo=False, **names)
    (folder / "model.safetensors").unlink()


def scorer_of_transformers(folder: Path, backend: str) -> Scorer:
    processor = hf.AutoImageProcessor.from_pretrained(folder, backend=backend)
    model = hf.AutoModelForImageClassification.from_pretrained(folder)
    pipeline = hf.pipeline("image-classification", model=model, image_processor=processor)

    def score(image: Image.Image) -> list[float]:
        # Labels need not be unique, but the pipeline returns nothing else.
        model.config.id2label = {i: str(i) for i in range(model.config.num_labels)}
        found = pipeline(image, top_k=model.config.num_labels)
        return [each["score"] for each in sorted(found, key=lambda each: int(each["label"]))]

    return score


def scorer_of_timm(folder: Path) -> Scorer:
    model = timm.create_model(f"local-dir:{folder}", pretrained=True).eval()
    prepare = timm.data.create_transform(**timm.data.resolve_data_config(model=model))
    return lambda image: model(prepare(image)[None])[0].softmax(0).tolist()


def make_models(folder: Path) -> dict[str, Scorer]:
    scorers = {}

    def save(name: str, config: Any, kind: str, settings: dict[str, Any]) -> Any:
        model = randomised(hf.AutoModelForImageClassification.from_config(config))
        model.save_pretrained(folder / name, save_original_format=name != "vit-new-names")
        getattr(hf, f"{kind}ImageProcessor")(**settings).save_pretrained(folder / name)
        # Where two pixels are equally near, Pillow's choice depends on its rounding errors.
        backend = "torchvision" if settings.get("resample") == 0 else "pil"
        scorers[name] = scorer_of_transformers(folder / name, backend)
        return model

    for name, (kind, settings) in PROCESSORS.items():
        save(f"processor-{name}", hf.ResNetConfig(**RESNET), kind, settings)
    for name, config in NETWORKS.items():
        save(name, config, "ViT", {"size": SQUARE})
    config = hf.ConvNextConfig(num_stages=2, hidden_sizes=[8, 16], depths=[1, 1], **LABELS)
    export(save("convnext-onnx", config, "ConvNext", {"size": 32}), 32, folder / "convnext-onnx")

    for name, (architecture, arguments, changes) in TIMM.items():
        model = randomised(timm.create_model(architecture, num_classes=3, **arguments))
        labels = {"label_names": ["ant", "bee", "cat"], "label_descriptions": {"ant": "an insect"}}
        inputs = {"input_size": (3, 64, 64), **changes}
        timm.models._hub.save_for_hf(
            model, folder / name, labels, safe_serialization=True, data_config=inputs
        )
        scorers[name] = scorer_of_timm(folder / name)
        if name.endswith("onnx"):
            export(model, 64, folder / name)
    return scorers


def main(folder: Path, *published: str) -> dict[str, dict[str, list[float]]]:
    torch.manual_seed(0)
    make_images(folder / "images")

    def scores(scorer: Scorer, names: list[str]) -> dict[str, list[float]]:
        images = {name: Image.open(folder / "images" / name) for name in names}
        return {name: scorer(ImageOps.exif_transpose(image)) for name, image in images.items()}

    result = {name: scores(each, LOSSLESS) for name, each in make_models(folder / "models").items()}
    for name, _, place in (each.partition("=") for each in published):
        is_timm = name.startswith("timm/")
        scorer = (
            scorer_of_timm(Path(place))
            if is_timm
            else scorer_of_transformers(Path(place), "torchvision")
        )
        result[name] = scores(scorer, ["wide.png", "flower.jpg", "china.jpg", "lossy.webp"])
    return result


if __name__ == "__main__":
    with torch.no_grad(), redirect_stdout(sys.stderr):
        expected = main(Path(sys.argv[1]), *sys.argv[2:])
    json.dump(expected, sys.stdout)

# SPDX-License-Identifier: Apache-2.0
"""`infer classify` agrees with transformers and timm on images, or refuses the model by name."""

import json
import random
import struct
from hashlib import sha256
from pathlib import Path
from typing import Any

import pytest
from tiny.images import png, write_resnet

from harness.tools.inference import Infer, Item

TIMM = "timm/resnet18.a1_in1k"
PUBLISHED = [TIMM, "microsoft/resnet-50", "google/vit-base-patch16-224"]
PROCESSOR = "preprocessor_config.json"
ALL = ("classify", "--top", 1000)

UNSCALED_TOLERANCE = 1e-4
# The newest Pillow scales the height of a tall image first, which rounds some pixels differently.
TINY_TOLERANCE = 1e-3
# Decoders of JPEG differ in the last bit of a pixel, and so do transformers' own ways of scaling.
PUBLISHED_TOLERANCE = 0.005
TIMM_TOLERANCE = 0.02  # Its scaling is that of release 0.3.0, not Pillow's.


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("made")


@pytest.fixture(scope="module")
def expected(made: Path, reference: Any, downloaded: Any) -> Any:
    return reference(
        "images_reference.py", made, *(f"{name}={downloaded(name)}" for name in PUBLISHED)
    )


@pytest.fixture(scope="module")
def images(made: Path, expected: Any) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in (made / "images").iterdir()}


@pytest.fixture(scope="module")
def models(made: Path, expected: Any) -> Path:
    return made / "models"


def differences(
    infer: Infer, model: Path, images: dict[str, bytes], theirs: Any
) -> dict[str, float]:
    """Returns the largest difference from the reference's scores for each image."""
    outcomes = infer.batch(model, *ALL, items=[images[name] for name in theirs])
    largest = {}
    for (name, scores), outcome in zip(theirs.items(), outcomes, strict=True):
        classes = outcome.json()
        assert len(classes) == len(scores)
        largest[name] = max(abs(each["probability"] - scores[each["index"]]) for each in classes)
    return largest


def replaced(file: bytes, start: int, part: bytes) -> bytes:
    return file[:start] + part + file[start + len(part) :]


def labels_of(infer: Infer, model: Path) -> list[str | None]:
    classes = json.loads(infer.output(model, *ALL, input=png(8, 8)))
    return [each["label"] for each in sorted(classes, key=lambda each: each["index"])]


# --- Results


@pytest.mark.parametrize("name", PUBLISHED)
def test_a_published_model_agrees(
    infer: Infer, downloaded: Any, images: Any, expected: Any, name: str
) -> None:
    found = differences(infer, downloaded(name), images, expected[name])
    assert max(found.values()) < (TIMM_TOLERANCE if name == TIMM else PUBLISHED_TOLERANCE), found
    if name == TIMM:  # This image has the size that the model scales to.
        assert found["wide.png"] < UNSCALED_TOLERANCE


@pytest.mark.parametrize("name", PUBLISHED)
def test_an_export_by_optimum_agrees(
    infer: Infer, exported: Any, images: Any, expected: Any, name: str
) -> None:
    found = differences(infer, exported(name, "image-classification"), images, expected[name])
    assert max(found.values()) < PUBLISHED_TOLERANCE, found


def test_newly_saved_models_agree(infer: Infer, models: Path, images: Any, expected: Any) -> None:
    found = {
        model.name: max(differences(infer, model, images, expected[model.name]).values())
        for model in models.iterdir()
    }
    assert len(found) == len(expected) - len(PUBLISHED)
    assert found["processor-unscaled"] < UNSCALED_TOLERANCE
    assert max(found.values()) < TINY_TOLERANCE, found


@pytest.mark.parametrize(
    "kind",
    [
        "ViT",
        "Beit",
        "Bit",
        "CLIP",
        "ConvNext",
        "DeiT",
        "MobileNetV1",
        "MobileNetV2",
        "MobileViT",
        "Siglip",
    ],
)
def test_a_processor_has_the_defaults_of_transformers(
    infer: Infer, models: Path, with_settings: Any, images: Any, kind: str
) -> None:
    saved = models / f"processor-{kind}"
    early_form = json.dumps({"feature_extractor_type": f"{kind}FeatureExtractor"}).encode()
    bare = with_settings(saved, {PROCESSOR: early_form})
    first, second = (infer.output(each, *ALL, input=images["wide.png"]) for each in (saved, bare))
    assert first == second


def test_a_processor_can_be_part_of_a_larger_one(
    infer: Infer, models: Path, with_settings: Any
) -> None:
    saved = models / "processor-crop_pct"
    nested = {"image_processor": json.loads((saved / PROCESSOR).read_text())}
    moved = with_settings(saved, {PROCESSOR: None, "processor_config.json": nested})
    first, second = (infer.output(each, *ALL, input=png(9, 7)) for each in (saved, moved))
    assert first == second


@pytest.mark.parametrize(
    ("name", "digest"),
    [
        (TIMM, "840c4b26ef8e1e7d"),
        ("resnet34", "a3b30726f22eb2d0"),
        ("resnet50", "a3b126fcfb410446"),
    ],
)
def test_the_bits_are_those_of_release_0_3_0(
    infer: Infer, downloaded: Any, images: Any, tmp_path: Path, name: str, digest: str
) -> None:
    if name != TIMM:
        write_resnet(tmp_path, name)
    model = downloaded(name) if name == TIMM else tmp_path
    items: list[Item] = [images["flower.jpg"], images["china.jpg"], png(19, 50), png(301, 235)]
    output = b"".join(each.content for each in infer.batch(model, *ALL, items=items))
    assert sha256(output).hexdigest()[:16] == digest


@pytest.mark.parametrize("name", ["vit", "resnet-basic", "processor-unscaled", "convnext-onnx"])
def test_a_result_does_not_depend_on_its_batch(infer: Infer, models: Path, name: str) -> None:
    items: list[Item] = [png(20 + i, 30) if i % 5 else b"GIF89a" for i in range(20)]
    forwards = infer.batch(models / name, *ALL, items=items)
    assert forwards == infer.batch(models / name, *ALL, items=items[::-1])[::-1]
    assert ["error" in each.header for each in forwards] == [i % 5 == 0 for i in range(20)]
    assert forwards[7].content == infer.output(models / name, *ALL, input=png(27, 30))


def test_labels_come_from_the_model_or_from_a_file(
    infer: Infer, models: Path, with_settings: Any
) -> None:
    for name in ("vit", "timm-resnet26"):
        assert labels_of(infer, models / name) == ["ant", "bee", "cat"]
        assert labels_of(infer, with_settings(models / name, {"labels.txt": b"a\nb\nc\n"})) == list(
            "abc"
        )


# --- Images


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("small.png", "small.webp"),
        ("small.png", "animated.webp"),
        ("small.png", "turned.png"),
        ("white.png", "transparent.png"),
    ],
)
def test_files_that_look_the_same_give_the_same(
    infer: Infer, models: Path, images: Any, first: str, second: str
) -> None:
    one, other = infer.batch(models / "vit", *ALL, items=[images[first], images[second]])
    assert one.json() == other.json()


def test_a_bad_image_gets_its_own_error(infer: Infer, models: Path, images: Any) -> None:
    jpeg, webp = images["flower.jpg"], images["lossy.webp"]
    # The canvas of this WebP is small, but its frame claims the largest size.
    side = images["transparent.webp"].index(b"\x9d\x01\x2a") + 3
    boastful = replaced(images["transparent.webp"], side, struct.pack("<HH", 16383, 16383))
    frame = images["small.jpg"].index(b"\xff\xc2") + 5
    huge = replaced(images["small.jpg"], frame, struct.pack(">HH", 65000, 65000))
    cases: list[tuple[Item, str]] = [
        (b"", "not a readable JPEG, PNG or WebP image"),
        (b"GIF89a", "not a readable JPEG, PNG or WebP image"),
        *((jpeg[:length], "it is cut off") for length in (100, 60_000, -2)),
        (webp[:-2], "it is cut off"),
        (images["wide.png"][:5000], "not a readable"),
        (png(100_000, 100_000, b""), "too large"),
        (huge, "too large: it has 65000 x 65000 pixels"),
        (png(20_000, 20_000, b""), "raise --memory-mb"),
        (replaced(huge, frame, struct.pack(">HH", 9000, 9000)), "raise --memory-mb"),
        (boastful, "raise --memory-mb"),
        (png(1, 60_000), "too narrow"),
        ((png(8, 8), {"top": 1}), "unknown field `top`"),
    ]
    items = [item for item, _ in cases] + [png(1, 1), png(3000, 1)]
    *bad, dot, line = infer.batch(models / "processor-Bit", *ALL, items=items, memory_mb=320)
    for (_, message), outcome in zip(cases, bad, strict=True):
        assert message in outcome.header["error"]
    assert len(dot.json()) == len(line.json()) == 3


def test_no_damage_ends_a_task(infer: Infer, models: Path, images: Any) -> None:
    draw = random.Random(1)
    items: list[Item] = []
    for name in ("small.png", "small.jpg", "small.webp", "animated.webp", "transparent.webp"):
        for _ in range(200):
            damaged = bytearray(images[name])
            for _ in range(draw.randint(1, 3)):
                damaged[int(len(damaged) * draw.random() ** 3)] = draw.randrange(256)
            items.append(bytes(damaged))
    outcomes = infer.batch(models / "vit", *ALL, items=items, memory_mb=64)
    assert {"error" in each.header for each in outcomes} == {True, False}


def test_24_megapixels_fit_the_planned_memory(infer: Infer, downloaded: Any, images: Any) -> None:
    plan = json.loads(infer.plan(downloaded(TIMM), "classify").stdout)
    assert plan["items"] == "files" and plan["warnings"] == [] and plan["memory_mb"] < 370
    items = [images["flower.jpg"], images["large.jpg"]]
    small, large = infer.batch(downloaded(TIMM), *ALL, items=items, memory_mb=plan["memory_mb"])
    assert large.json()[0]["index"] in [each["index"] for each in small.json()[:5]]


# --- Refusals


@pytest.mark.parametrize(
    ("name", "file", "change", "message"),
    [
        ("vit", "config.json", {"model_type": "swin"}, "optimum-cli export onnx"),
        ("vit", "config.json", {"architectures": ["ViTModel"]}, "it is a ViTModel"),
        ("vit", "config.json", {"surprise": 1}, "unknown settings: surprise"),
        ("vit", "config.json", {"num_channels": 1}, "sets num_channels to 1"),
        ("vit", "config.json", {"num_attention_heads": 0}, "0 attention heads"),
        ("vit", "config.json", {"id2label": {"1": "bee"}}, "id2label from 0"),
        ("vit", "labels.txt", b"one\n", "1 labels for 3 classes"),
        ("vit", PROCESSOR, None, f"no {PROCESSOR}"),
        ("vit", PROCESSOR, {"size": 48}, "image_size in config.json is 32 x 32"),
        ("vit", PROCESSOR, {"image_processor_type": "LevitImageProcessor"}, "LevitImageProcessor"),
        ("vit", PROCESSOR, {"resample": 5}, "sets resample to 5"),
        ("vit", PROCESSOR, {"do_pad": True}, "sets do_pad to true"),
        ("vit", PROCESSOR, {"surprise": 1}, "unknown settings: surprise"),
        (
            "resnet-basic",
            PROCESSOR,
            {"size": {"shortest_edge": 9, "longest_edge": 9}},
            "longest_edge",
        ),
        ("resnet-basic", PROCESSOR, {"size": 100_000}, "a side of 100000"),
        ("resnet-basic", "config.json", {"hidden_act": "gelu"}, "sets hidden_act"),
        (
            "timm-resnet18",
            "config.json",
            {"model_args": {"output_stride": 8}},
            "output_stride to 8",
        ),
        ("timm-resnet18", "config.json", {"model_args": {"surprise": 1}}, "model_args/surprise"),
        ("timm-resnet18", "config.json", {"global_pool": "max"}, "sets global_pool"),
        ("timm-resnet18", "config.json", {"pretrained_cfg": {"crop_mode": "border"}}, "crop_mode"),
        ("timm-resnet18", "config.json", {"pretrained_cfg": {"label_offset": 1}}, "label_offset"),
        ("timm-resnet26", "config.json", {"surprise": 1}, "unknown settings: surprise"),
        (
            "timm-onnx",
            "config.json",
            {"pretrained_cfg": {"surprise": 1}},
            "pretrained_cfg/surprise",
        ),
    ],
)
def test_a_plan_refuses_by_name(
    infer: Infer, models: Path, with_settings: Any, name: str, file: str, change: Any, message: str
) -> None:
    assert message in infer.refusal(with_settings(models / name, {file: change}), "classify")


def test_an_unknown_setting_of_a_released_model_only_warns(
    infer: Infer, models: Path, with_settings: Any
) -> None:
    model = with_settings(models / "timm-resnet18", {"config.json": {"surprise": 1}})
    ran = infer.run(model, "classify", input=png(8, 8))
    assert ran.returncode == 0 and b"unknown settings: surprise" in ran.stderr

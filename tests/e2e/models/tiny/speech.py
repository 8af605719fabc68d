# SPDX-License-Identifier: Apache-2.0
"""A Whisper that hears one second at a time, and writes letters."""

import io
import json
import string
import wave
from pathlib import Path

import numpy as np

from . import TinyJob, numbers, write_json, write_weights

SIZE, INNER, BANDS, POSITIONS, LENGTH = 16, 24, 20, 50, 24
LETTERS = ["Ġ", *string.ascii_lowercase]
NAMES = "endoftext startoftranscript en de translate transcribe startofprev notimestamps".split()
TIMES = [f"{position / 50:.2f}" for position in range(POSITIONS + 1)]
IDS = {name: len(LETTERS) + index for index, name in enumerate(NAMES + TIMES)}

CONFIG = {
    "model_type": "whisper",
    "vocab_size": len(LETTERS) + len(IDS),
    "num_mel_bins": BANDS,
    "d_model": SIZE,
    "encoder_layers": 1,
    "encoder_attention_heads": 2,
    "encoder_ffn_dim": INNER,
    "decoder_layers": 1,
    "decoder_attention_heads": 4,
    "decoder_ffn_dim": INNER,
    "max_source_positions": POSITIONS,
    "max_target_positions": LENGTH,
    "decoder_start_token_id": IDS["startoftranscript"],
    **{f"{role}_token_id": IDS["endoftext"] for role in ("bos", "eos", "pad")},
}
GENERATION = {
    **{name: value for name, value in CONFIG.items() if name.endswith("_token_id")},
    "is_multilingual": True,
    "lang_to_id": {"<|en|>": IDS["en"], "<|de|>": IDS["de"]},
    "task_to_id": {"translate": IDS["translate"], "transcribe": IDS["transcribe"]},
    "forced_decoder_ids": [[1, None], [2, IDS["transcribe"]]],
    "no_timestamps_token_id": IDS["notimestamps"],
    "prev_sot_token_id": IDS["startofprev"],
    "max_initial_timestamp_index": 5,
    "max_length": LENGTH,
    "suppress_tokens": [IDS[name] for name in NAMES[1:-1]],
    "begin_suppress_tokens": [0, IDS["endoftext"]],
}


def shapes() -> dict[str, tuple[int, ...]]:
    layers: dict[str, tuple[int, ...]] = {}
    layers |= {"encoder.conv1": (SIZE, BANDS, 3), "encoder.conv2": (SIZE, SIZE, 3)}
    for half, attentions in [("encoder", ["self"]), ("decoder", ["self", "encoder"])]:
        layer = f"{half}.layers.0"
        layers |= {f"{half}.layer_norm": (SIZE,), f"{layer}.final_layer_norm": (SIZE,)}
        layers |= {f"{layer}.fc1": (INNER, SIZE), f"{layer}.fc2": (SIZE, INNER)}
        for kind in attentions:
            layers[f"{layer}.{kind}_attn_layer_norm"] = (SIZE,)
            for part in ("q", "k", "v", "out"):
                layers[f"{layer}.{kind}_attn.{part}_proj"] = (SIZE, SIZE)
    return {
        "encoder.embed_positions.weight": (POSITIONS, SIZE),
        "decoder.embed_positions.weight": (LENGTH, SIZE),
        "decoder.embed_tokens.weight": (len(LETTERS) + len(IDS), SIZE),
        **{f"{name}.weight": shape for name, shape in layers.items()},
        **{f"{name}.bias": shape[:1] for name, shape in layers.items() if "k_proj" not in name},
    }


def write_model(folder: Path) -> None:
    tensors = {f"model.{name}": numbers(name, *shape) for name, shape in shapes().items()}
    for name, values in tensors.items():
        if name.endswith("norm.weight"):
            values += 1
    # Otherwise the many timestamps together would always be more probable than a letter.
    tensors["model.decoder.embed_tokens.weight"][: len(LETTERS) + 1] *= 3
    tensors["model.decoder.embed_positions.weight"] *= 6
    write_weights(folder, tensors)
    write_json(folder, "config.json", CONFIG)
    write_json(folder, "generation_config.json", GENERATION)
    extractor = {"feature_extractor_type": "WhisperFeatureExtractor", "feature_size": BANDS}
    write_json(folder, "preprocessor_config.json", {**extractor, "chunk_length": 1})
    flags = dict.fromkeys(["single_word", "lstrip", "rstrip", "normalized"], False)
    added = [
        {"id": id, "content": f"<|{name}|>", "special": name in NAMES, **flags}
        for name, id in IDS.items()
    ]
    vocabulary = {letter: id for id, letter in enumerate(LETTERS)}
    step = {"type": "ByteLevel", "add_prefix_space": False, "trim_offsets": True}
    model = {"type": "BPE", "vocab": vocabulary, "merges": []}
    parts = {"added_tokens": added, "pre_tokenizer": step, "decoder": step, "model": model}
    write_json(folder, "tokenizer.json", parts)
    write_json(folder, "tokenizer_config.json", {"tokenizer_class": "WhisperTokenizer"})


def wav_of(samples: np.ndarray, rate: int) -> bytes:
    file = io.BytesIO()
    with wave.open(file, "wb") as writer:
        writer.setparams((1, samples.itemsize, rate, 0, "NONE", ""))
        writer.writeframes(samples.tobytes())
    return file.getvalue()


def sound(seconds: float) -> bytes:
    """Returns a WAV file with a rising tone in noise."""
    time = np.arange(round(16000 * seconds))
    samples = time * time // 8 % 16384 - 8192 + numbers("noise", len(time), scale=500)
    return wav_of(samples.astype("<i2"), 16000)


def check(output: bytes) -> None:
    result = json.loads(output)
    assert result["text"] == "pllvihppppppppvppvvvpllvvvvvopppppvppvvvmmmviiiwwmmmmmvmpppp"
    times = [(segment["start"], segment["end"]) for segment in result["segments"]]
    assert times == [(0.0, 0.1), (1.0, 1.1), (2.0, 2.1)]


JOBS = [TinyJob("transcribe", write_model, ["transcribe"], sound(2.5), check)]

# SPDX-License-Identifier: Apache-2.0
"""Makes the recordings and models of speech_suite.py, and prints what transformers hears.

usage: speech_reference.py FOLDER WHISPER CASES

FOLDER has the tiny model in `tiny`, and gets all new files. CASES is a JSON object, whose members
have the name of a model, the name of a recording, new members for its files, and arguments.
"""

import json
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import numpy as np
import soundfile
import torch
from scipy.signal import resample_poly
from transformers import GenerationConfig, WhisperForConditionalGeneration, WhisperProcessor

ENGLISH = "The weather is nice today, and we are going to the park."
GERMAN = "Guten Morgen. Das Wetter ist heute sehr schön, und wir gehen in den Park."
STORY = """My brother lives in a small town by the sea. Every morning he walks down to the harbor,
and buys fish from the boats. Then he opens his shop, where he sells books and old maps. In summer
there are many visitors, but in winter he is often alone. He does not mind, because it gives him
time to read. Last year a storm broke the window, and the water came in. The whole town helped him
to carry the books up the hill. It took three weeks until they were dry again. Since then he keeps
the best of them on the second floor. I visit him twice a year, and we always cook together. After
dinner we play cards, and he usually wins. Next spring he wants to come and see me in the city."""


def spoken(folder: Path, *command: str) -> np.ndarray:
    """Returns the sound of a synthesizer at 16 kHz. The command ends where it names its file."""
    subprocess.run([*command, folder / "spoken.wav"], check=True)
    samples, rate = soundfile.read(folder / "spoken.wav")
    return np.asarray(resample_poly(samples, 16000, rate))


def write_recordings(folder: Path) -> None:
    def write(name: str, samples: np.ndarray, rate: int = 16000, **options: Any) -> None:
        soundfile.write(folder / name, samples, rate, **options)

    english = spoken(folder, "flite", "-voice", "slt", "-t", ENGLISH, "-o")
    write("english.wav", english)
    write("story.wav", spoken(folder, "flite", "-voice", "slt", "-t", STORY, "-o"))
    write("german.wav", spoken(folder, "espeak-ng", "-v", "de", "-s", "140", GERMAN, "-w"))
    for name, rate in [("44100.mp3", 44100), ("48000.flac", 48000), ("11025.wav", 11025)]:
        right = resample_poly(english, rate, 16000)
        write(name, np.stack([np.zeros_like(right), right], axis=1), rate)

    noisy = english + np.random.RandomState(0).uniform(-0.01, 0.01, len(english))
    write("short.wav", noisy[4000:16000])
    write("long.wav", noisy)
    write("long.mp3", noisy)
    for subtype in ("PCM_U8", "ULAW", "ALAW"):
        write(f"{subtype}.wav", noisy, subtype=subtype)
    # These have exactly the samples of long.wav.
    exact = soundfile.read(folder / "long.wav", dtype="int32")[0]
    for name in ("PCM_24.wav", "PCM_32.wav", "PCM_16.flac", "PCM_24.flac"):
        write(name, exact, subtype=Path(name).stem)
    for subtype in ("FLOAT", "DOUBLE"):
        write(f"{subtype}.wav", exact / 2**31, subtype=subtype)
    write("channels.wav", np.stack([exact] * 8, axis=1), format="WAVEX")
    write("nan.wav", np.append(noisy, np.nan), subtype="FLOAT")
    write("silence.flac", np.zeros(16000 * 600, np.int16))


def save_anew(folder: Path) -> None:
    """Saves the tiny model as transformers does today, and a deeper one with a head of its own."""
    model = WhisperForConditionalGeneration.from_pretrained(folder / "tiny")
    processor = WhisperProcessor.from_pretrained(folder / "tiny")
    for part in (model, processor):
        part.save_pretrained(folder / "saved")
    torch.manual_seed(0)
    changes = {"encoder_layers": 2, "decoder_layers": 3, "tie_word_embeddings": False}
    model.config.update({**changes, "activation_function": "relu", "init_std": 0.7})
    untied = WhisperForConditionalGeneration(model.config).half()
    untied.generation_config = GenerationConfig.from_pretrained(folder / "tiny")
    untied.save_pretrained(folder / "untied", max_shard_size="20KB")
    processor.save_pretrained(folder / "untied")


def transcribe(folder: Path, recording: Path, arguments: dict[str, str]) -> dict[str, Any]:
    model = WhisperForConditionalGeneration.from_pretrained(folder, dtype=torch.float32)
    processor = WhisperProcessor.from_pretrained(folder)
    samples, rate = soundfile.read(recording, dtype="float32")
    is_long = len(samples) > processor.feature_extractor.n_samples
    whole = {"truncation": False, "padding": "longest"} if is_long else {}
    features = processor(samples, sampling_rate=rate, return_tensors="pt", **whole).input_features
    timestamps = {"return_timestamps": True} if is_long else {}
    result = model.generate(features, return_segments=True, **timestamps, **arguments)

    def text_of(tokens: torch.Tensor) -> str:
        return str(processor.decode(tokens.long(), skip_special_tokens=True)).strip()

    seconds = round(len(samples) / rate, 3)
    segments = [
        {name: min(round(float(segment[name]), 2), seconds) for name in ("start", "end")}
        | {"text": text_of(segment["tokens"])}
        for segment in result["segments"][0]
        if text_of(segment["tokens"])
    ]
    return {"text": text_of(result["sequences"][0]), "seconds": seconds, "segments": segments}


def main() -> None:
    folder, whisper, cases = Path(sys.argv[1]), Path(sys.argv[2]), json.loads(sys.argv[3])
    write_recordings(folder)
    save_anew(folder)
    results = {}
    for name, case in cases.items():
        model = whisper
        if case["model"] != "whisper":
            model = shutil.copytree(folder / case["model"], folder / "cases" / name)
        for file, changes in case["changes"].items():
            members = json.loads((model / file).read_text()) | changes
            kept = {member: value for member, value in members.items() if value is not None}
            (model / file).write_text(json.dumps(kept))
        expected = transcribe(model, folder / case["recording"], case["arguments"])
        results[name] = {"model": str(model), "expected": expected}
    print(json.dumps(results))


if __name__ == "__main__":
    main()

# SPDX-License-Identifier: Apache-2.0
"""Five minutes of speech, beside PyTorch."""

import subprocess
from pathlib import Path

import soundfile
import torch
from frame import Bench, Comparison, download
from transformers import WhisperForConditionalGeneration, WhisperProcessor

MODEL = "openai/whisper-tiny"
RATE = 16000
LICENCE = Path(__file__).resolve().parents[3] / "LICENSE"


def transcribe(bench: Bench) -> Comparison:
    torch.set_num_threads(1)
    folder, recording, seconds = download(MODEL), bench.work / "speech.wav", bench.count(300)
    # The synthesizer speaks fewer than four words in a second.
    text = " ".join(LICENCE.read_text().split()[: 4 * seconds])
    subprocess.run(["flite", "-voice", "slt", "-t", text, "-o", recording], check=True)
    soundfile.write(recording, soundfile.read(recording, frames=RATE * seconds)[0], RATE)

    def peer() -> object:
        model = WhisperForConditionalGeneration.from_pretrained(folder)
        processor = WhisperProcessor.from_pretrained(folder)
        samples, _ = soundfile.read(recording, dtype="float32")
        inputs = processor(samples, sampling_rate=RATE, truncation=False, return_tensors="pt")
        tokens = model.generate(inputs.input_features, return_timestamps=seconds > 30)
        return processor.decode(tokens[0], skip_special_tokens=True)

    return Comparison(
        f"{seconds} s of speech, whisper-tiny",
        folder,
        "PyTorch",
        peer,
        {
            "vcp": lambda: bench.vcp("models", "transcribe", recording, "--model", folder),
            "Python": lambda: bench.connect().models.transcribe([recording], model=folder),
        },
    )

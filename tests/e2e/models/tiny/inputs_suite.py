# SPDX-License-Identifier: Apache-2.0
"""Ordinary recordings, photos and texts give the results that their users expect."""

import json
import random
import re
from collections.abc import Callable
from pathlib import Path

import numpy as np
import pytest

from harness.tools.inference import Infer, Item, Outcome

from . import TinyJob, images, speech, texts, write_json
from .recordings import SAMPLES, SECONDS, WAV, encoded

Hear = Callable[..., list[Outcome]]
# These are FFmpeg's names for a container and a codec. "ipod" is M4A.
LOSSLESS = ["ipod/alac", "ogg/flac", "matroska/flac", "aiff/pcm_s16be", "caf/pcm_s16le"]
LOSSY = ["ipod/aac", "adts/aac", "ogg/vorbis", "webm/vorbis", "mp2/mp2", "wav/adpcm_ms"]


@pytest.fixture
def hear(infer: Infer, tmp_path: Path) -> Hear:
    speech.write_model(tmp_path)
    return lambda *files: infer.batch(tmp_path, "transcribe", items=list(files), memory_mb=200)


def test_lossless_formats_give_the_result_of_wav(hear: Hear) -> None:
    expected, *others = hear(WAV, *map(encoded, LOSSLESS), encoded("mp4/alac", video_seconds=1))
    assert expected.json()["text"] and others == [expected] * len(others)


@pytest.mark.parametrize("kind", LOSSY)
def test_a_lossy_format_is_decoded_to_its_end(hear: Hear, kind: str) -> None:
    [outcome] = hear(encoded(kind))
    assert outcome.json()["seconds"] == pytest.approx(SECONDS, abs=0.2)
    assert "audio" not in outcome.header.get("warning", "")


def test_joined_ogg_files_are_one_recording(hear: Hear) -> None:
    joined, expected = hear(encoded("ogg/flac") * 2, speech.wav_of(np.tile(SAMPLES, 2), 16000))
    assert joined == expected and joined.json()["seconds"] == 2 * SECONDS


def test_other_formats_get_a_command_that_converts_them(hear: Hear) -> None:
    for outcome in hear(*map(encoded, ["ogg/libopus", "webm/libopus", "au/pcm_s16be"])):
        assert "convert it with `ffmpeg -i" in outcome.header["error"]


@pytest.mark.parametrize("kind", LOSSLESS + LOSSY)
def test_a_file_that_is_cut_off_is_reported(hear: Hear, kind: str) -> None:
    file = encoded(kind)
    [outcome] = hear(file[: len(file) * 2 // 3 + 1])
    complaint = outcome.header.get("error") or outcome.header["warning"]
    assert re.match("the audio is (cut off|damaged)|cannot read the audio's header", complaint)


@pytest.mark.parametrize("kind", ["ogg/vorbis", "webm/vorbis", "ipod/aac", "adts/aac"])
def test_a_gap_is_reported(hear: Hear, kind: str) -> None:
    file = encoded(kind)
    middle = len(file) // 2
    [outcome] = hear(file[:middle] + b"\x55" * 2000 + file[middle + 2000 :])
    assert re.match("the audio is (cut off|damaged)", outcome.header["warning"])


@pytest.mark.parametrize("kind", LOSSLESS + LOSSY)
def test_no_mutation_of_a_recording_ends_the_task(hear: Hear, kind: str) -> None:
    chance, file = random.Random(0), encoded(kind, SAMPLES[:1100])
    mutants = [bytearray(file) for _ in range(100)]
    for mutant in mutants * 3:
        reach = min(len(file), chance.choice([64, 800]))
        mutant[chance.randrange(-reach, reach)] = chance.choice([0, 255, chance.randrange(256)])
    *outcomes, intact = hear(*map(bytes, mutants), file)
    assert intact.json()["seconds"] > 0 and any("error" in it.header for it in outcomes)


@pytest.mark.parametrize(("table", "first_entry"), [(b"stco", 12), (b"stsz", 16)])
def test_an_index_beyond_the_file_is_an_error(hear: Hear, table: bytes, first_entry: int) -> None:
    file = bytearray(encoded("ipod/aac"))
    file[file.rindex(table) + first_entry] = 0xF0
    [outcome] = hear(bytes(file))
    assert "audio" in outcome.header["error"]


def test_silence_is_reported_with_its_times(hear: Hear) -> None:
    zeros = np.zeros(3 * 16000, "<i2")
    recordings = [SAMPLES, zeros, np.concatenate([SAMPLES, zeros, SAMPLES])]
    outcomes = hear(*(speech.wav_of(samples, 16000) for samples in recordings))
    loud, silent, paused = (outcome.header.get("warning", "") for outcome in outcomes)
    assert "no speech" not in loud
    assert "no speech from 0 to 3 s" in silent and "--language" in silent
    assert "no speech from" in paused and "--language" not in paused


@pytest.mark.parametrize("job", images.JOBS, ids=lambda job: job.name)
def test_a_rotated_photo_of_48_megapixels_fits_the_planned_memory(
    infer: Infer, job: TinyJob, tmp_path: Path
) -> None:
    job.write_model(tmp_path)
    memory_mb = json.loads(infer.plan(tmp_path, "classify").stdout)["memory_mb"]
    # The left half is white, and becomes the top half. Phones append a short video to a photo.
    rotated = images.png(8064, 6048, (b"\0" + b"\xff" * 12096 + bytes(12096)) * 6048, orientation=6)
    upright = images.png(6048, 8064, (b"\0" + b"\xff" * 18144) * 4032 + bytes(18145 * 4032))
    items: list[Item] = [rotated + bytes(15 << 20), upright]
    found, expected = infer.batch(tmp_path, "classify", items=items, memory_mb=memory_mb)
    assert found.json() == expected.json()


def test_punctuation_ends_a_word_of_sentencepiece_as_it_does_for_bert(
    infer: Infer, tmp_path: Path
) -> None:
    texts.write_bert(texts.TOKENS, ["B-CAT", "B-DOG"], tmp_path)
    model = {"type": "Unigram", "unk_id": 1, "vocab": [[word, -1.0] for word in texts.WORDS]}
    steps = {"model": model, "pre_tokenizer": {"type": "WhitespaceSplit"}}
    write_json(tmp_path, "tokenizer.json", steps)
    found = json.loads(infer.output(tmp_path, "entities", input=".cat. catdog"))
    assert [entity["text"] for entity in found] == [".", "cat", ".", "catdog"]

# SPDX-License-Identifier: Apache-2.0
"""Recordings have the length and start that FFmpeg gives them, and only real flaws are named."""

import random
import re
from collections.abc import Callable
from pathlib import Path
from struct import pack, pack_into
from typing import Any

import numpy as np
import pytest

from harness.tools.inference import Infer, Outcome

from . import speech, write_json
from .recordings import SAMPLES, Edit, decoded, edited, encoded

Hear = Callable[..., list[Outcome]]
# The model's second window, from 1 to 2 s, is silent only if this is shifted by less than 0.2 s.
MARKED = np.concatenate([SAMPLES[:12800], np.zeros(22400, "<i2"), SAMPLES[35200:]])
LOSS = "the audio is (cut off|damaged)|cannot read the audio's header"

LITTLE, BIG = (
    [f"pcm_{width}{order}" for width in ("s16", "s24", "s32", "f32", "f64")]
    for order in ("le", "be")
)
CODECS = {
    "wav": [*LITTLE, "pcm_u8", "pcm_alaw", "pcm_mulaw", "adpcm_ms", "adpcm_ima_wav"],
    "aiff": [*BIG, "pcm_s8", "pcm_s16le", "pcm_alaw", "pcm_mulaw"],
    "caf": [*LITTLE, *BIG, "alac", "mp2", "mp3", "adpcm_ima_qt"],
    "flac": ["flac"],
    "mp2": ["mp2"],
    "mp3": ["mp3"],
    "adts": ["aac"],
    "ogg": ["flac", "vorbis"],
    "webm": ["vorbis"],
    "matroska": [*LITTLE, *BIG[:3], "aac", "alac", "flac", "mp2", "mp3", "vorbis"],
    "ipod": ["aac", "alac"],
    "mp4": ["aac", "alac", "flac", "mp3"],
    "mov": [*LITTLE, *BIG, "pcm_u8", "aac", "mp3"],
}
FRAGMENTS: dict[str, Any] = {"frag_duration": "1000000", "video_seconds": 7}
LAYOUTS: list[tuple[str, dict[str, Any]]] = [
    (" ".join(CODECS), {}),
    ("flac mp2 mp3 adts ogg webm ipod", {"rate": 44100}),
    ("wav flac mp3 ogg webm mp4", {"tagged": True}),
    ("adts", {"tagged": True, "write_id3v2": "1", "write_apetag": "1"}),
    ("mp3", {"tagged": True, "write_id3v1": "1", "write_xing": "0"}),
    ("mp3 ogg webm", {"piped": True}),
    ("matroska mp4 ogg", {"video_seconds": 7}),
    ("matroska", {"video_seconds": 7, "piped": True}),
    ("ogg webm", {"start": 50}),
    ("mp4", {"video_seconds": 7, "moov_size": "4000"}),
    *(("mp4", {**FRAGMENTS, "movflags": it}) for it in ("frag_keyframe", "delay_moov", "dash")),
]
each_layout = pytest.mark.parametrize(
    ("container", "options"),
    [(name, options) for names, options in LAYOUTS for name in names.split()],
    ids=str,
)


@pytest.fixture
def hear(infer: Infer, tmp_path: Path) -> Hear:
    speech.write_model(tmp_path)
    # With only the first timestamp, every window is one segment of a whole second.
    others = [speech.IDS[name] for name in speech.NAMES[1:-1] + speech.TIMES[1:]]
    write_json(tmp_path, "generation_config.json", {**speech.GENERATION, "suppress_tokens": others})
    return lambda *files: infer.batch(tmp_path, "transcribe", items=list(files), memory_mb=200)


def complaint(outcome: Outcome) -> str:
    """Returns what is said about the file, without the warnings about the model."""
    warnings = outcome.header.get("warning", "").split("; ")
    return str(outcome.header.get("error") or "; ".join(it for it in warnings if "audio" in it))


def wav(*parts: np.ndarray) -> bytes:
    return speech.wav_of(np.concatenate(parts), 16000)


def times(outcome: Outcome) -> list[tuple[float, float]]:
    return [(segment["start"], segment["end"]) for segment in outcome.json()["segments"]]


@each_layout
def test_a_file_is_heard_as_by_ffmpeg_and_reported_only_if_truncated(
    hear: Hear, container: str, options: dict[str, Any]
) -> None:
    files = [encoded(f"{container}/{codec}", MARKED, **options) for codec in CODECS[container]]
    triples = [(it, wav(decoded(it)[1]), it[: len(it) * 3 // 4 + 1]) for it in files]
    outcomes = hear(*(file for triple in triples for file in triple))
    for index, codec in enumerate(CODECS[container]):
        ours, ffmpegs, truncated = outcomes[3 * index : 3 * index + 3]
        assert complaint(ours) == "", codec
        assert ours.json()["seconds"] == pytest.approx(ffmpegs.json()["seconds"], abs=0.2), codec
        if codec.startswith("pcm"):
            assert ours == ffmpegs, codec
        else:
            assert "no speech from 1 to 2 s" in ours.header["warning"], codec
            assert "no speech from 1 to 2 s" in ffmpegs.header["warning"], codec
        assert re.match(LOSS, complaint(truncated)), codec


def assert_whole_or_named(hear: Hear, pairs: list[tuple[str, bytes, str, bytes]]) -> None:
    """Joins each pair of files, which last 1 s each and are given with their containers."""
    outcomes = hear(*(first + second for _, first, _, second in pairs))
    for (first, _, second, _), outcome in zip(pairs, outcomes, strict=True):
        if first == second and first in ("adts", "mp2", "mp3", "ogg"):
            assert outcome.json()["seconds"] == pytest.approx(2, abs=0.4), first
        elif {first, second} == {"mp2", "mp3"}:
            assert re.match(LOSS, complaint(outcome)), (first, second)
        else:
            assert "consists of files that were joined" in complaint(outcome), (first, second)


def one_second(container: str, **options: Any) -> tuple[str, bytes]:
    return container, encoded(f"{container}/{CODECS[container][0]}", SAMPLES[:16000], **options)


@each_layout
def test_files_that_were_joined_are_heard_whole_or_named(
    hear: Hear, container: str, options: dict[str, Any]
) -> None:
    own = one_second(container, **options)
    others = [one_second(other) for other in CODECS if other != container]
    pairs = [(own, own), *((own, it) for it in others), *((it, own) for it in others)]
    assert_whole_or_named(hear, [(*first, *second) for first, second in pairs])


@pytest.mark.parametrize("container", ["wav", "flac"])
def test_a_file_after_one_of_unknown_length_is_named(hear: Hear, container: str) -> None:
    first = one_second(container, piped=True)
    others = [one_second(other) for other in CODECS]
    for rate in (8000, 11025, 22050, 32000, 44100, 48000):
        others.append(one_second("mp3", rate=rate, id3v2_version="0", write_xing="0"))
    others.append(one_second("mp2", rate=44100))
    assert_whole_or_named(hear, [(*first, *second) for second in others])


def test_ogg_files_that_cannot_be_played_in_a_row_are_named(hear: Hear) -> None:
    seconds = [encoded("ogg/flac", rate=48000), encoded("ogg/libopus")]
    for outcome in hear(*(encoded("ogg/flac") + second for second in seconds)):
        assert "consists of files that were joined" in outcome.header["error"]


def test_an_unknown_length_or_a_final_tag_changes_nothing(hear: Hear) -> None:
    plain = wav(SAMPLES)
    sizes = (0x7FFFF000, 0x7FFFFFFF, 0x80000000)
    files = [plain[:40] + pack("<I", size) + plain[44:] for size in sizes]
    files += [encoded(kind, SAMPLES, piped=True) for kind in ("wav/pcm_s16le", "flac/flac")]
    expected, *others = hear(plain, *files, encoded("flac/flac", SAMPLES) + b"TAG" + bytes(125))
    assert others == [expected] * len(others)


@pytest.mark.parametrize("kind", ["mp4/aac", "mp4/alac", "mp4/mp3", "mov/aac", "mov/pcm_s16le"])
def test_a_clip_begins_where_it_was_cut(hear: Hear, kind: str) -> None:
    stored = np.concatenate([SAMPLES[:24000], MARKED])
    layouts: list[dict[str, Any]] = [
        {"video_seconds": 4},
        {"moov_size": "4000", "rate": 44100},
    ]
    # symphonia refuses the index that FFmpeg writes for fragments of PCM.
    if "pcm" not in kind:
        layouts.append({**FRAGMENTS, "movflags": "delay_moov"})
    files = [encoded(kind, stored, start=-1.5, **options) for options in layouts]
    for file, outcome in zip(files, hear(*files), strict=True):
        start, samples = decoded(file)
        assert outcome.json()["seconds"] == pytest.approx(start + len(samples) / 16000, abs=0.08)
        assert "no speech from 1 to 2 s" in outcome.header["warning"] and not complaint(outcome)
    for outcome in hear(*(file[:-2000] for file in files)):
        assert re.match(LOSS, complaint(outcome))


@pytest.mark.parametrize("kind", ["mp4/aac", "mp4/alac", "mov/pcm_s16le"])
def test_sound_that_starts_late_has_the_times_of_ffmpeg(hear: Hear, kind: str) -> None:
    files = [encoded(kind, SAMPLES, start=2, video_seconds=7), encoded(kind, SAMPLES, start=600)]
    video, piece = outcomes = hear(*files)
    for file, outcome in zip(files, outcomes, strict=True):
        start, samples = decoded(file)
        assert start > 1.9 and times(outcome)[0][0] == pytest.approx(start, abs=0.001)
        assert outcome.json()["seconds"] == pytest.approx(start + len(samples) / 16000, abs=0.08)
    assert not complaint(video) and "all times include that delay" in complaint(piece)


def test_pauses_without_an_edit_list_and_further_tracks_are_named(hear: Hear) -> None:
    cases: list[tuple[str, dict[str, Any], str]] = [
        ("matroska/flac", {"start": 2, "video_seconds": 7}, "the audio starts 2.00 s into"),
        ("ogg/flac", {"start": 2, "video_seconds": 7}, "the audio starts 2.00 s into"),
        ("ogg/flac", {"start": -0.5}, "the audio begins with 0.50 s that were cut away"),
        ("mp4/alac", {"start": 2, "movflags": "dash", **FRAGMENTS}, "the audio has a gap after"),
    ]
    for container in ("matroska", "mp4", "ogg"):
        cases.append((f"{container}/flac", {"second_track": True}, "the file has 2 audio tracks"))
    files = [encoded(kind, SAMPLES, **options) for kind, options, _ in cases]
    expected, *outcomes = hear(wav(SAMPLES), *files)
    for outcome, (_, _, message) in zip(outcomes, cases, strict=True):
        assert outcome.content == expected.content and complaint(outcome).startswith(message)


@pytest.mark.parametrize("wide", [False, True])
def test_several_edits_and_pauses_are_followed(hear: Hear, wide: bool) -> None:
    edits = [Edit(None, 5), Edit(0.5, 1), Edit(None, 3), Edit(2.25, 0.5), Edit(2.75, 0.5)]
    file = edited(SAMPLES, edits, wide=wide)
    ours, expected = hear(file, wav(SAMPLES[8000:24000], SAMPLES[36000:52000]))
    assert ours.json()["text"] == expected.json()["text"]
    assert times(ours) == [(5, 6), (9, 10)] and ours.json()["seconds"] == 10


def test_several_edits_give_the_samples_of_ffmpeg(hear: Hear) -> None:
    # FFmpeg ends an edit only between packets, which last 0.256 s here.
    file = edited(SAMPLES, [Edit(0.512, 1.024), Edit(2.56, 1.024)])
    ours, ffmpegs = hear(file, wav(decoded(file)[1]))
    assert ours == ffmpegs and ours.json()["seconds"] == 2.048


def test_only_changes_above_a_fifth_of_a_second_are_followed(hear: Hear) -> None:
    small = [[], [Edit(0, 0)], [Edit(0, 9)], [Edit(0.2, 3.6)], [Edit(None, 0.2), Edit(0, 4)]]
    expected, *others = hear(wav(SAMPLES), *(edited(SAMPLES, edits) for edits in small))
    assert others == [expected] * len(others)
    clips = [edited(SAMPLES, [edit]) for edit in (Edit(0.21, 3.79), Edit(0, 3.79))]
    assert hear(*clips) == hear(wav(SAMPLES[3360:]), wav(SAMPLES[:-3360]))


def test_a_list_that_cannot_be_followed_is_named(hear: Hear) -> None:
    cases = [
        ([Edit(0, 2, speed=2)], "changes the speed"),
        ([Edit(1, 2, speed=0)], "changes the speed"),
        ([Edit(2, 2), Edit(0, 2)], "repeats or reorders parts"),
        ([Edit(None, 4)], "plays nothing"),
        ([Edit(9, 4)], "plays nothing"),
        ([Edit(-1, 4)], "is damaged"),
        ([Edit(0, 1)] * 10001, "has more than 10000 entries"),
    ]
    expected, *outcomes = hear(wav(SAMPLES), *(edited(SAMPLES, edits) for edits, _ in cases))
    for outcome, (_, reason) in zip(outcomes, cases, strict=True):
        assert outcome.content == expected.content
        assert f"edit list was not followed because it {reason}" in complaint(outcome)


@pytest.mark.parametrize("rate", [16000, 44100])
def test_a_file_that_ends_inside_a_fragment_is_reported(hear: Hear, rate: int) -> None:
    file = encoded("mp4/aac", rate=rate, movflags="dash", frag_duration="1000000")
    ends = [file.rindex(name) + offset for name in (b"sidx", b"moof", b"mdat") for offset in (4, 9)]
    for outcome in hear(*(file[:end] for end in ends)):
        assert "the audio is cut off after" in outcome.header["warning"]


def test_a_truncated_video_is_heard_unless_its_index_is_lost(hear: Hear) -> None:
    file = encoded("mp4/aac", video_seconds=4, moov_size="4000")
    shares = (0.3, 0.6, 0.9)
    files = [file[: 4000 + int(share * (len(file) - 4000))] for share in shares]
    for share, outcome in zip(shares, hear(*files), strict=True):
        assert outcome.json()["seconds"] == pytest.approx(4 * share, abs=0.3)
        assert "the audio is cut off after" in outcome.header["warning"]
    [outcome] = hear(encoded("mp4/aac")[:8000])
    assert "the file is cut off" in outcome.header["error"]


def test_flac_without_its_first_frames_is_not_damaged(hear: Hear) -> None:
    file = encoded("flac/flac")
    first = file.index(b"\xff\xf8", 42)
    # A frame's number follows four bytes that these frames share.
    later = file.index(file[first : first + 4] + b"\5")
    clip, overwritten = (file[:first] + bytes(size) + file[later:] for size in (0, later - first))
    ours, ffmpegs, truncated, damaged = hear(clip, wav(decoded(clip)[1]), clip[:-99], overwritten)
    assert ours == ffmpegs
    assert "is cut off" in complaint(truncated) and "is damaged" in complaint(damaged)


def test_samples_beyond_the_length_in_a_wav_header_are_named(hear: Hear) -> None:
    file = wav(SAMPLES[:16000])
    [outcome] = hear(file + SAMPLES[16000:].tobytes())
    assert "ends after 1.00 s according to its header" in complaint(outcome)
    tails = [b"LIST" + pack("<I", 5000) + b"a" * 5000, b"ID3" + b"a" * 5000, bytes(5000), b"\r\n"]
    assert hear(*(file + tail for tail in tails)) == hear(file) * len(tails)


def test_what_the_decoder_misreads_gets_a_command_that_converts_it(hear: Hear) -> None:
    file = bytearray(encoded("mp4/aac", movflags="empty_moov"))
    # This run has one sample, whose priority is 4.
    pack_into(">4I", file, file.index(b"trun") + 4, 5, 1, 0, 4)
    for outcome in hear(bytes(file), encoded("mp4/mp2")):
        assert "convert it with `ffmpeg -i" in outcome.header["error"]


def test_no_mutation_of_times_or_offsets_ends_the_task(hear: Hear) -> None:
    clip = edited(SAMPLES[:8000], [Edit(None, 1), Edit(0.3, 0.1)], wide=True)
    fragment = encoded("mp4/alac", SAMPLES[:8000], start=-0.3, movflags="delay_moov")
    chance, mutants = random.Random(0), []
    for file in (clip, fragment):
        for name in list(re.finditer(b"elst|mvhd|mdhd|stts|co64|tfhd|tfdt|trun", file)) * 30:
            place, byte = name.start() + chance.randrange(-4, 28), chance.choice([0, 1, 128, 255])
            mutants.append(file[:place] + bytes([byte]) + file[place + 1 :])
    *outcomes, intact = hear(*mutants, clip)
    assert intact.json()["seconds"] == 1.1
    assert any("points beyond its end" in complaint(outcome) for outcome in outcomes)

# SPDX-License-Identifier: Apache-2.0
"""`transcribe` gives exactly the text and the segments of transformers' greedy `generate`."""

import json
import random
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from tiny import numbers, speech
from tiny.speech import IDS

from harness.tools.inference import Infer, Item, Outcome

GENERATION = "generation_config.json"
EXTRACTOR = "preprocessor_config.json"


def case(
    model: str = "saved",
    recording: str = "long.wav",
    arguments: dict[str, str] | None = None,
    config: dict[str, Any] | None = None,
    **generation: Any,
) -> dict[str, Any]:
    """Describes a comparison. A member that is None is removed from its file."""
    changes = {"config.json": config, GENERATION: generation}
    changes = {name: members for name, members in changes.items() if members}
    return dict(model=model, recording=recording, arguments=arguments or {}, changes=changes)


TRANSLATED = [[1, IDS["de"]], [2, IDS["translate"]], [3, IDS["notimestamps"]]]
CASES = {
    "english": case("whisper", "english.wav"),
    "german": case("whisper", "german.wav"),
    "translated": case("whisper", "german.wav", {"language": "de", "task": "translate"}),
    "story": case("whisper", "story.wav"),
    "tiny_job": case("tiny", "tiny.wav"),
    "short": case(recording="short.wav"),
    "long": case(),
    "untied_halves_in_shards": case("untied"),
    **{name: case(recording=f"{name}.wav") for name in ("PCM_U8", "ULAW", "ALAW")},
    "mp3": case(recording="long.mp3"),
    "language": case(arguments={"language": "de"}),
    "task": case(arguments={"task": "translate"}),
    "language_and_task_in_settings": case(language="German", task="translate"),
    "language_overruled": case(arguments={"language": "en"}, language="<|de|>"),
    "forced": case(forced_decoder_ids=TRANSLATED),
    "forced_in_config": case(config={"forced_decoder_ids": TRANSLATED}, forced_decoder_ids=None),
    "nothing_forced": case(forced_decoder_ids=None),
    "english_only": case(
        is_multilingual=False,
        lang_to_id=None,
        task_to_id=None,
        forced_decoder_ids=[[1, IDS["notimestamps"]]],
    ),
    "from_model_config": case(recording="short.wav", _from_model_config=True),
    "return_timestamps": case(recording="short.wav", return_timestamps=True),
    "any_first_timestamp": case(max_initial_timestamp_index=None),
    "previous_text": case(condition_on_prev_tokens=True),
    "suppressed": case(recording="short.wav", suppress_tokens=list(range(0, 86, 2))),
    "suppressed_at_first": case(recording="short.wav", begin_suppress_tokens=list(range(1, 86))),
    "penalties": case(repetition_penalty=1.5, no_repeat_ngram_size=2),
    "max_length": case(max_length=3),
    "no_max_length": case(recording="short.wav", max_length=None),
    "max_new_tokens": case(max_new_tokens=5),
    "draws": case(do_sample=True, temperature=2.0, compression_ratio_threshold=0.1),
}


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    made = tmp_path_factory.mktemp("speech")
    (made / "tiny").mkdir()
    speech.write_model(made / "tiny")
    (made / "tiny.wav").write_bytes(speech.JOBS[0].input)
    return made


@pytest.fixture(scope="module")
def whisper(downloaded: Callable[..., Path]) -> Path:
    return downloaded("openai/whisper-tiny")


@pytest.fixture(scope="module", autouse=True)
def references(reference: Callable[..., Any], folder: Path, whisper: Path) -> Any:
    return reference("speech_reference.py", folder, whisper, json.dumps(CASES))


@pytest.fixture
def hear(infer: Infer, folder: Path) -> Callable[..., list[Outcome]]:
    """Runs the tiny model on a batch. A string is the name of a recording."""

    def run(*items: Item) -> list[Outcome]:
        files = [(folder / it).read_bytes() if isinstance(it, str) else it for it in items]
        return infer.batch(folder / "saved", "transcribe", items=list(files))

    return run


@pytest.mark.parametrize("name", CASES)
def test_the_result_is_that_of_transformers(
    infer: Infer, folder: Path, references: Any, name: str
) -> None:
    arguments, recording = CASES[name]["arguments"], folder / CASES[name]["recording"]
    argv = [f"--language={arguments['language']}"] if "language" in arguments else []
    argv += ["--translate"] if "task" in arguments else []
    model, expected = Path(references[name]["model"]), references[name]["expected"]
    result = json.loads(infer.output(model, "transcribe", *argv, input=recording.read_bytes()))
    languages = {"english": "en", "german": "de", "english_only": "en", "from_model_config": None}
    language = result.pop("language")
    assert result == expected and result["text"]
    assert language == languages.get(name, arguments.get("language", language))


def test_other_rates_give_the_same_words_within_the_planned_memory(
    infer: Infer, folder: Path, whisper: Path, references: Any
) -> None:
    memory_mb = json.loads(infer.plan(whisper, "transcribe").stdout)["memory_mb"]
    assert memory_mb <= 2 * ((whisper / "model.safetensors").stat().st_size >> 20) + 300
    items: list[Item] = [
        (folder / it).read_bytes() for it in ("44100.mp3", "48000.flac", "11025.wav")
    ]
    expected = references["english"]["expected"]
    assert "weather" in expected["text"]
    for outcome in infer.batch(whisper, "transcribe", items=items, memory_mb=memory_mb):
        # These samples are not those of the reference, and the model is in doubt about the comma.
        assert outcome.json()["text"].replace(",", "") == expected["text"].replace(",", "")
        assert outcome.json()["seconds"] == expected["seconds"] and "warning" not in outcome.header


def test_noise_before_the_speech_is_reported(infer: Infer, folder: Path, whisper: Path) -> None:
    noise = numbers("noise", 30 * 16000, scale=100).astype("<i2")
    words = np.frombuffer((folder / "german.wav").read_bytes()[44:], "<i2")
    late = speech.wav_of(np.concatenate([noise, words]), 16000)
    [outcome] = infer.batch(whisper, "transcribe", items=[late])
    assert "no speech from 0 to" in outcome.header["warning"]
    assert "the language may be wrong" in outcome.header["warning"]


def test_a_sound_gives_the_same_result_at_any_rate(hear: Callable[..., list[Outcome]]) -> None:
    def sampled(rate: int, delay: float = 0) -> bytes:
        time = np.arange(2 * rate) / rate - delay
        # The model must not hear the last tone, which lies above 8 kHz.
        tones = [*(1800 + numbers("tones", 40, scale=1700)), *([9000] if rate > 18000 else [])]
        chord = sum(np.sin(2 * np.pi * float(hertz) * time) for hertz in tones)
        return speech.wav_of((chord * np.sin(np.pi * time) ** 2 * 2**25).astype("<i4"), rate)

    rates = (8000, 11025, 22050, 44100, 48000, 192000)
    late, exact, *others = hear(sampled(16000, 0.005), sampled(16000), *map(sampled, rates))
    assert late.json() != exact.json()
    assert [other.json() for other in others] == [exact.json()] * len(rates)


def test_equal_samples_give_equal_bits_in_any_format(
    hear: Callable[..., list[Outcome]], infer: Infer, folder: Path
) -> None:
    wav = (folder / "long.wav").read_bytes()
    piped = wav[:4] + b"\xff" * 4 + wav[8:40] + b"\xff" * 4 + wav[44:]
    depths = [f"{depth}.wav" for depth in ("PCM_24", "PCM_32", "FLOAT", "DOUBLE")]
    outcomes = hear(*depths, "PCM_16.flac", "PCM_24.flac", "channels.wav", piped)
    alone = infer.output(folder / "saved", "transcribe", input=wav)
    assert [outcome.content for outcome in outcomes] == [alone] * len(outcomes)


def complaint(outcome: Outcome) -> str:
    """Returns what is said about the file. The tiny model often runs out of tokens too."""
    warnings = outcome.header.get("warning", "").split("; ")
    return str(outcome.header.get("error") or "".join(it for it in warnings if "audio" in it))


def test_mp3_may_have_tags_or_no_header_or_be_joined(
    hear: Callable[..., list[Outcome]], folder: Path
) -> None:
    mp3 = (folder / "long.mp3").read_bytes()
    tagged = b"ID3\4\0\0\0\0\1\0" + b"\xff" * 128 + mp3 + b"TAG" + b"x" * 125
    headless = mp3[mp3.index(b"\xff\xf3", 200) :]
    plain, *others = outcomes = hear(mp3, tagged, headless, mp3 + mp3)
    assert [complaint(outcome) for outcome in outcomes] == [""] * 4
    assert others[0].content == plain.content
    seconds = plain.json()["seconds"]
    assert seconds < others[1].json()["seconds"] < seconds + 0.2
    assert 2 * seconds < others[2].json()["seconds"] < 2 * seconds + 0.2


def test_a_flaw_is_named(hear: Callable[..., list[Outcome]], folder: Path) -> None:
    files = [(folder / name).read_bytes() for name in ("long.wav", "PCM_16.flac", "long.mp3")]
    wav, flac, mp3 = files
    flaws: list[tuple[Item, str]] = [
        *((file[: len(file) // 2 + 1], "is cut off after 1.") for file in files),
        (mp3[mp3.index(b"\xff\xf3", 200) : -7], "is cut off after"),
        *((file[:6000] + b"\1" * 900 + file[6900:], "is damaged after") for file in (flac, mp3)),
        (wav[:30], "cannot read the audio's header"),
        (wav[:40] + bytes(4), "has no samples"),
        (wav[:24] + bytes(4) + wav[28:], "the sample rate is 0 Hz"),
        (flac[:22] + b"\xff" + flac[23:], "longer than 6 hours"),
        ("nan.wav", "NaN"),
        (b"", "not audio in a known format"),
        ((wav, {"speed": 2}), "unknown field `speed`"),
    ]
    outcomes = hear(*(item for item, _ in flaws))
    for outcome, (_, message) in zip(outcomes, flaws, strict=True):
        assert message in complaint(outcome)


def test_no_damage_ends_the_task(hear: Callable[..., list[Outcome]], folder: Path) -> None:
    chance = random.Random(0)
    items = []
    for name in ("channels.wav", "ULAW.wav", "48000.flac", "long.mp3", "44100.mp3"):
        for _ in range(60):
            file = bytearray((folder / name).read_bytes()[:4000])
            for _ in range(chance.randint(1, 6)):
                file[chance.randrange(chance.choice([64, 4000]))] = chance.randrange(256)
            items.append(bytes(file))
    assert all(complaint(outcome) or outcome.json() for outcome in hear(*items))


def test_long_audio_needs_no_more_memory(infer: Infer, folder: Path) -> None:
    # The samples alone would take 37 MiB.
    file = (folder / "silence.flac").read_bytes()
    output = infer.output(folder / "saved", "transcribe", input=file, memory_mb=16)
    assert json.loads(output)["seconds"] == 600


def test_running_out_of_tokens_is_reported(infer: Infer, folder: Path, references: Any) -> None:
    model, file = Path(references["max_new_tokens"]["model"]), (folder / "short.wav").read_bytes()
    assert b"ran out of tokens" in infer.run(model, "transcribe", input=file).stderr


def test_the_older_files_of_a_tokenizer_are_enough(
    infer: Infer, folder: Path, whisper: Path, references: Any, with_settings: Callable[..., Path]
) -> None:
    model = with_settings(whisper, {"tokenizer.json": None})
    output = infer.output(model, "transcribe", input=(folder / "english.wav").read_bytes())
    assert json.loads(output)["text"] == references["english"]["expected"]["text"]


@pytest.mark.parametrize(
    ("changes", "argv", "message"),
    [
        ({"config.json": {"model_type": "wav2vec2"}}, [], "wav2vec2, but transcribe needs whisper"),
        ({"config.json": {"architectures": ["WhisperForAudioClassification"]}}, [], "only half"),
        ({"config.json": {"new_idea": 1}}, [], "new_idea"),
        ({"model.safetensors": None, "onnx/encoder_model.onnx": b""}, [], "name the original"),
        ({EXTRACTOR: {"dither": 0.1}}, [], "dither"),
        ({EXTRACTOR: {"hop_length": 200}}, [], "hop_length"),
        ({EXTRACTOR: {"feature_size": 128}}, [], "feature_size"),
        ({EXTRACTOR: {"new_idea": 1}}, [], "new_idea"),
        ({"processor_config.json": {"feature_extractor": {"n_fft": 512}}}, [], "n_fft"),
        ({GENERATION: {"num_beams": 5}}, [], "num_beams"),
        ({GENERATION: {"no_speech_threshold": 0.6}}, [], "no_speech_threshold"),
        ({GENERATION: {"forced_decoder_ids": [[1, 1], [3, 1]]}}, [], "forced_decoder_ids"),
        ({GENERATION: {"no_timestamps_token_id": 999}}, [], "the token 999"),
        ({GENERATION: {"new_idea": 1}}, [], "new_idea"),
        ({GENERATION: {"is_multilingual": False}}, ["--translate"], "only English"),
        ({GENERATION: {"is_multilingual": False}}, ["--language=de"], "only English"),
        ({}, ["--language=fr"], "no language 'fr'; it has de, en"),
    ],
)
def test_a_plan_refuses_by_name(
    infer: Infer,
    folder: Path,
    with_settings: Callable[..., Path],
    changes: dict[str, Any],
    argv: list[str],
    message: str,
) -> None:
    assert message in infer.refusal(with_settings(folder / "tiny", changes), "transcribe", *argv)

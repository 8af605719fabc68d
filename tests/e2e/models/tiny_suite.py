# SPDX-License-Identifier: Apache-2.0
"""Every job runs a tiny model, and gives the same bits in a batch and in a browser's tab.

This is the step `inference` of `scripts/test`. It builds the program, but downloads no model.
"""

import json
from pathlib import Path
from typing import Any

import pytest
from tiny import TinyJob, generation, images, speech, tensors, texts, write_json

from harness.tools.inference import Infer, files_of
from harness.tools.pair import file
from harness.tools.tab import Tab

JOBS = [job for part in (texts, images, speech, generation, tensors) for job in part.JOBS]


@pytest.fixture(params=JOBS, ids=lambda job: job.name)
def job(request: pytest.FixtureRequest, tmp_path: Path) -> TinyJob:
    chosen: TinyJob = request.param
    chosen.write_model(tmp_path)
    return chosen


def test_the_result_is_that_of_the_reference(infer: Infer, job: TinyJob, tmp_path: Path) -> None:
    job.check(infer.output(tmp_path, *job.argv, input=job.input))


def test_a_bad_item_changes_nothing_in_its_batch(
    infer: Infer, job: TinyJob, tmp_path: Path
) -> None:
    first, bad, last = infer.batch(tmp_path, *job.argv, items=[job.input, b"\xff", job.input])
    assert bad.header["error"]
    assert first.content == last.content == infer.output(tmp_path, *job.argv, input=job.input)


def test_a_tab_gives_the_same_bits(infer: Infer, job: TinyJob, tab: Tab, tmp_path: Path) -> None:
    files = [file(name, path.read_bytes()) for name, path in files_of(tmp_path).items()]
    binary, limits = infer.program.read_bytes(), {"gas": 10**12}
    outcome = tab.run(binary, argv=job.argv, input=job.input, files=files, limits=limits)
    assert outcome["status"] == "ok", outcome
    assert outcome["output"] == infer.output(tmp_path, *job.argv, input=job.input)


def change(folder: Path, name: str, **members: Any) -> None:
    write_json(folder, name, json.loads((folder / name).read_text()) | members)


BYTE_LEVEL = {"type": "ByteLevel", "add_prefix_space": False, "trim_offsets": True}


@pytest.mark.parametrize(
    ("model_type", "pre_tokenizer", "tokens"),
    [("llama", None, 4), ("llama", BYTE_LEVEL, 3), ("mistral", None, 3)],
)
def test_llamas_tokenizer_adds_its_space_only_where_transformers_uses_that_class(
    infer: Infer, tmp_path: Path, model_type: str, pre_tokenizer: Any, tokens: int
) -> None:
    generation.write_llama(tmp_path)
    model = json.loads((tmp_path / "tokenizer.json").read_text())["model"] | {"byte_fallback": True}
    change(tmp_path, "tokenizer.json", model=model, pre_tokenizer=pre_tokenizer)
    change(tmp_path, "tokenizer_config.json", tokenizer_class="LlamaTokenizer")
    change(tmp_path, "config.json", model_type=model_type)
    [outcome] = infer.batch(tmp_path, "generate", "--raw", "--max-tokens=1", items=["cat"])
    assert outcome.header["prompt_tokens"] == tokens


def test_equal_prompts_in_a_batch_can_draw_different_texts(infer: Infer, tmp_path: Path) -> None:
    def texts_with(*more: str) -> set[bytes]:
        argv = ("generate", "--raw", "--max-tokens=8", "--temperature=50", *more)
        return {outcome.content for outcome in infer.batch(tmp_path, *argv, items=["cat"] * 4)}

    generation.write_llama(tmp_path)
    assert len(texts_with()) == 1 < len(texts_with("--own-seeds"))


def test_berts_settings_leave_a_tokenizer_of_sentencepiece_as_it_is(
    infer: Infer, tmp_path: Path
) -> None:
    texts.write_bert("BertModel", ["unused"], tmp_path)
    model = {"type": "Unigram", "unk_id": 1, "vocab": [[word, -1.0] for word in texts.WORDS]}
    steps = {"model": model, "pre_tokenizer": {"type": "WhitespaceSplit"}}
    write_json(tmp_path, "tokenizer.json", steps)
    plain = infer.output(tmp_path, "embed", input="The cat")
    settings = {"tokenizer_class": "BertTokenizer", "do_lower_case": True}
    write_json(tmp_path, "tokenizer_config.json", settings)
    assert infer.output(tmp_path, "embed", input="The cat") == plain


def test_a_template_gets_the_empty_parts_of_a_message_as_in_vllm(
    infer: Infer, tmp_path: Path
) -> None:
    generation.write_llama(tmp_path)
    template = (
        "{% for it in messages %}{{ it.content + '.' }}{% if 'tool_calls' in it %}"
        "{{ it.tool_calls[0].function.arguments | tojson }}{% endif %}{% endfor %}"
    )
    change(tmp_path, "tokenizer_config.json", chat_template=template)
    call = {"function": {"name": "now", "arguments": ""}}
    messages = [
        {"role": "assistant", "content": "a", "tool_calls": []},
        {"role": "assistant", "content": None, "tool_calls": [call]},
    ]
    request = {"messages": messages, "max_tokens": 1}
    [outcome] = infer.batch(tmp_path, "generate", items=[("", request)])
    assert outcome.header["prompt_tokens"] == len("a..{}")

# SPDX-License-Identifier: Apache-2.0
"""Writes tiny language models into FOLDER, and prints as JSON what transformers makes of them.

generation_reference.py FOLDER SMOLLM_FOLDER
"""

import copy
import json
import shutil
import sys
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any
from unittest import mock

import generation_cases as cases
import torch
from jinja2 import TemplateError
from tiny import generation as tiny
from transformers import AutoConfig, AutoModelForCausalLM, AutoTokenizer, PreTrainedTokenizerFast

SIZES = {
    "vocab_size": len(tiny.TOKENS),
    "hidden_size": 32,
    "intermediate_size": 48,
    "num_hidden_layers": 2,
    "num_attention_heads": 4,
    "num_key_value_heads": 2,
    "max_position_embeddings": 512,
    "eos_token_id": None,
}


def load(folder: Path) -> tuple[Any, Any]:
    model = AutoModelForCausalLM.from_pretrained(folder, dtype=torch.float32)
    return model, PreTrainedTokenizerFast.from_pretrained(folder)


def answer(model: Any, tokenizer: Any, prompt: str) -> list[int]:
    ids = tokenizer(prompt, return_tensors="pt")["input_ids"]
    options = {"do_sample": False, "max_new_tokens": cases.NEW_TOKENS, "tokenizer": tokenizer}
    whole = model.generate(ids, attention_mask=torch.ones_like(ids), **options)
    return list(whole[0, ids.shape[1] :].tolist())


def answers(folder: Path) -> list[str]:
    model, tokenizer = load(folder)
    texts = []
    for prompt in cases.PROMPTS:
        tokens = answer(model, tokenizer, prompt)
        ends = model.generation_config.eos_token_id or []
        if tokens[-1] in ([ends] if isinstance(ends, int) else ends):
            tokens.pop()
        texts.append(tokenizer.decode(tokens, skip_special_tokens=True))
    return texts


def changed(source: Path, target: Path, file: str, members: dict[str, Any]) -> Path:
    shutil.copytree(source, target)
    settings = json.loads((source / file).read_text()) | members
    kept = {name: value for name, value in settings.items() if members.get(name, 0) is not None}
    (target / file).write_text(json.dumps(kept))
    return target


def networks(folder: Path) -> Iterator[Path]:
    for name, (kind, settings) in cases.NETWORKS.items():
        torch.manual_seed(1)
        config = AutoConfig.for_model(kind, **SIZES, **copy.deepcopy(settings))
        model = AutoModelForCausalLM.from_config(config)
        # The usual initial values would hide biases and norms, and would let attention be uniform.
        for parameter_name, parameter in model.named_parameters():
            parameter.normal_(float("norm" in parameter_name and kind != "gemma3_text"), 0.3)
        model.save_pretrained(folder / name)
        tiny.write_tokenizer(folder / name)
        yield folder / name
    for name, members in cases.OLDER_NETWORKS.items():
        yield changed(folder / name, folder / f"older-{name}", "config.json", members)


def rules(folder: Path) -> Iterator[Path]:
    """Yields a model for each setting, with values that change the plain model's answer."""
    plain = answer(*load(folder / "llama"), cases.PROMPTS[1])
    end = {"eos_token_id": [plain[2], 99999]}
    settings: dict[str, dict[str, Any]] = {
        "end": end,
        "repetition_penalty": {"repetition_penalty": 1.5},
        "no_repeat_ngram_size": {"no_repeat_ngram_size": 2},
        "no_repeated_token": {"no_repeat_ngram_size": 1},
        "bad_words_ids": {"bad_words_ids": [plain[1:3], plain[5:6]]},
        "sequence_bias": {"sequence_bias": [[[plain[0], 40], 9.0], [[41], 2.5]]},
        "suppress_tokens": {"suppress_tokens": [plain[3], 99999]},
        "begin_suppress_tokens": {"begin_suppress_tokens": plain[:1]},
        "min_new_tokens": end | {"min_new_tokens": 5, "min_length": 400},
        "min_length": end | {"min_length": len(cases.PROMPTS[1]) + 3},
        "forced_bos_token_id": {"forced_bos_token_id": 40},
        "forced_eos_token_id": {"forced_eos_token_id": 40},
        "decay": {"eos_token_id": 40, "exponential_decay_length_penalty": [3, 1.5]},
        "stop_strings": {"stop_strings": ["".join(tiny.TOKENS[i] for i in plain[4:6])]},
    }
    for name, members in settings.items():
        yield changed(folder / "llama", folder / name, "generation_config.json", members)
    legacy = {"repetition_penalty": 1.5, "do_sample": True, "max_length": 5}
    yield changed(folder / "llama", folder / "overridden", "config.json", legacy)
    changed(folder / "llama", folder / "legacy", "config.json", legacy)
    (folder / "legacy/generation_config.json").unlink()
    yield folder / "legacy"


def drawn_tokens(folder: Path, **cutoffs: float) -> list[str]:
    """Returns the tokens that can be drawn first."""
    model, tokenizer = load(folder)
    options = {"top_k": 0, "output_scores": True, "return_dict_in_generate": True} | cutoffs
    ids = tokenizer(cases.PROMPTS[1], return_tensors="pt")["input_ids"]
    drawn = model.generate(ids, do_sample=True, temperature=1.5, max_new_tokens=1, **options)
    kept = drawn.scores[0][0].isfinite().nonzero().tolist()
    return [tokenizer.decode(token, skip_special_tokens=True) for token in kept]


def prompt_of(tokenizer: Any, template: str | None, chat: dict[str, Any]) -> str | None:
    try:
        return str(
            tokenizer.apply_chat_template(
                chat["messages"],
                tools=chat.get("tools"),
                chat_template=template,
                add_generation_prompt=True,
                tokenize=False,
            )
        )
    except TemplateError:
        return None


def chat_answers(folder: Path, questions: list[str]) -> Iterator[str]:
    model = AutoModelForCausalLM.from_pretrained(folder, dtype=torch.float32)
    tokenizer = AutoTokenizer.from_pretrained(folder)
    for question in questions:
        prompt = prompt_of(tokenizer, None, {"messages": [{"role": "user", "content": question}]})
        yield tokenizer.decode(answer(model, tokenizer, str(prompt)), skip_special_tokens=True)


def main(folder: Path, smollm: Path) -> None:
    expected: dict[str, Any] = {
        "networks": {model.name: answers(model) for model in networks(folder)},
        "rules": {model.name: answers(model) for model in rules(folder)},
    }
    cutoffs: list[dict[str, float]]
    cutoffs = [{"top_k": 3}, {"top_p": 0.3}, {"min_p": 0.4}, {"top_k": 6, "top_p": 0.6}]
    expected["cutoffs"] = [[it, drawn_tokens(folder / "llama", **it)] for it in cutoffs]
    tokenizer = load(folder / "llama")[1]
    expected["prompts"] = {
        name: [prompt_of(tokenizer, template, chat) for chat in cases.CHATS]
        for name, template in cases.TEMPLATES.items()
    }
    expected["expressions"] = [
        prompt_of(tokenizer, f"{{{{ {it} }}}}", cases.CHATS[0]) for it in cases.EXPRESSIONS
    ]
    (job,) = tiny.JOBS
    job.write_model(folder / "tiny")
    (expected["tiny"],) = chat_answers(folder / "tiny", [job.input.decode()])
    expected["smollm"] = list(chat_answers(smollm, cases.QUESTIONS))
    json.dump(expected, sys.stdout)


if __name__ == "__main__":
    clock = mock.Mock(now=lambda: datetime.fromisoformat(cases.DATE))
    with torch.no_grad(), mock.patch("transformers.utils.chat_template_utils.datetime", clock):
        main(Path(sys.argv[1]), Path(sys.argv[2]))

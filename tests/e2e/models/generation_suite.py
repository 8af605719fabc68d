# SPDX-License-Identifier: Apache-2.0
"""`infer generate` gives the prompts and the greedy tokens of transformers, alone or in a batch.

This is part of the step `models` of `scripts/test`.
"""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import generation_cases as cases
import pytest
from tiny import generation as tiny

from harness.tools.inference import Infer, Item, Outcome

WithSettings = Callable[..., Path]
RAW = ("generate", "--raw", f"--max-tokens={cases.NEW_TOKENS}")
CHAT = ("generate", f"--max-tokens={cases.NEW_TOKENS}")
HELLO = [{"role": "user", "content": "Hello"}]
CONFIG, GENERATION, TOKENIZER = "config.json", "generation_config.json", "tokenizer_config.json"


@pytest.fixture(scope="module")
def smollm(downloaded: Callable[..., Path]) -> Path:
    return downloaded(cases.SMOLLM)


@pytest.fixture(scope="module")
def models(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("models")


@pytest.fixture(scope="module")
def expected(reference: Callable[..., Any], models: Path, smollm: Path) -> Any:
    return reference("generation_reference.py", models, smollm)


@pytest.fixture(scope="module")
def llama(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("llama")
    tiny.write_llama(folder)
    return folder


@pytest.fixture(scope="module")
def sensitive(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("sensitive")
    tiny.write_llama(folder, shows_bits=True)
    return folder


def texts(outcomes: list[Outcome]) -> list[str]:
    assert not [it.header["error"] for it in outcomes if "error" in it.header]
    return [it.content.decode().removesuffix("\n") for it in outcomes]


def requests(*bodies: dict[str, Any]) -> list[Item]:
    return [("", {"messages": HELLO} | body) for body in bodies]


# --- Networks


def test_smollm_answers_as_in_transformers(infer: Infer, smollm: Path, expected: Any) -> None:
    plan = json.loads(infer.plan(smollm, *CHAT).stdout)
    assert plan["warnings"] == []
    outcomes = infer.batch(smollm, *CHAT, items=list(cases.QUESTIONS), memory_mb=514 + 320)
    assert texts(outcomes) == expected["smollm"]
    assert [it.header["finish_reason"] for it in outcomes] == ["stop", "length"]


@pytest.mark.parametrize("name", [*cases.NETWORKS, *(f"older-{it}" for it in cases.OLDER_NETWORKS)])
def test_an_architecture_gives_the_tokens_of_transformers(
    infer: Infer, models: Path, expected: Any, name: str
) -> None:
    outcomes = infer.batch(models / name, *RAW, items=list(cases.PROMPTS))
    assert texts(outcomes) == expected["networks"][name]


def test_the_tiny_job_expects_what_transformers_gives(expected: Any) -> None:
    tiny.check(f"{expected['tiny']}\n".encode())


def test_the_bits_and_draws_are_those_of_release_0_3_0(
    infer: Infer, sensitive: Path, llama: Path
) -> None:
    found = [infer.output(sensitive, *RAW, input=cases.LICENSE[:size]) for size in (5, 43, 300)]
    assert found == [
        b"5I]hBAIj5dhk{(I2}ws%d\n",
        b"Gi*Qbn\nGaDst-fB}GfU)\n",
        b"@b9yZ7!Zk]n5dIwIpskhl7~\n",
    ]
    assert (
        infer.output(llama, *RAW, "--temperature=0.8", input="Once")
        == b"Oq]z[^<OXdA\nu2&wa1Rj5%V.\n"
    )


@pytest.mark.parametrize("shared", [0, 40, 290])
def test_no_bit_depends_on_the_batch(infer: Infer, sensitive: Path, shared: int) -> None:
    """There are more prompts than run at once, and they begin alike."""
    prompts = [cases.LICENSE[:shared] + cases.LICENSE[i : i + 1 + i * 37 % 150] for i in range(70)]
    together = texts(infer.batch(sensitive, *RAW, items=list(prompts)))
    assert len(set(together)) > 60
    assert together == texts(infer.batch(sensitive, *RAW, items=["?", *prompts[::-1]]))[:0:-1]
    for i in (0, 69):
        assert infer.output(sensitive, *RAW, input=prompts[i]).decode() == together[i] + "\n"


def test_a_cache_takes_memory_only_as_it_grows(
    infer: Infer, llama: Path, with_settings: WithSettings
) -> None:
    model = with_settings(llama, {CONFIG: {"max_position_embeddings": 10**9}})
    stops = {"stop": list(tiny.TOKENS[4:68])}
    items = requests(stops | {"max_tokens": 10**8}, stops | {"max_tokens": 800_000}, stops, stops)
    outcomes = infer.batch(model, *CHAT, items=[*items, "a" * 500_000], memory_mb=100)
    assert len(set(texts(outcomes[:-1]))) == 1
    assert "too little memory for 500026 tokens" in outcomes[-1].header["error"]


def test_a_growing_cache_keeps_its_bits(
    infer: Infer, sensitive: Path, with_settings: WithSettings
) -> None:
    model = with_settings(sensitive, {CONFIG: {"max_position_embeddings": 10**9}})
    whole = infer.output(model, "generate", "--max-tokens=700", input="Hello").decode()
    (grown,) = infer.batch(
        model, *CHAT, items=requests({"max_tokens": 10**8, "stop": whole[-9:-1]})
    )
    assert texts([grown]) == [whole[:-9]]


# --- Settings


def test_each_generation_setting_is_followed(infer: Infer, models: Path, expected: Any) -> None:
    for name, wanted in expected["rules"].items():
        assert (wanted == expected["networks"]["llama"]) == (name == "overridden"), name
        assert texts(infer.batch(models / name, *RAW, items=list(cases.PROMPTS))) == wanted, name


def test_the_default_stays_greedy_with_256_tokens(
    infer: Infer, llama: Path, with_settings: WithSettings
) -> None:
    wishes = {"do_sample": True, "temperature": 2, "typical_p": 0.5, "max_new_tokens": 3}
    ran = infer.run(with_settings(llama, {GENERATION: wishes}), "generate", input="A")
    assert ran.stdout == infer.output(llama, "generate", input="A")
    assert ran.stderr.startswith(b"infer: the text was cut off after 256 tokens\n")


def test_draws_leave_out_what_transformers_does(
    infer: Infer, models: Path, expected: Any, with_settings: WithSettings
) -> None:
    argv = ("generate", "--raw", "--max-tokens=1", "--temperature=1.5")
    for cutoffs, tokens in expected["cutoffs"]:
        model = with_settings(models / "llama", {GENERATION: cutoffs})
        for folder, own in ((model, {}), (models / "llama", cutoffs)):
            items: list[Item] = [(cases.PROMPTS[1], {"seed": i} | own) for i in range(200)]
            assert set(texts(infer.batch(folder, *argv, items=items))) == set(tokens), cutoffs


@pytest.mark.parametrize(
    ("file", "members", "message"),
    [
        (CONFIG, {"model_type": "gpt2"}, "is gpt2, but generate needs llama, mistral, qwen2"),
        (CONFIG, {"attention_bias": True}, "unsupported operator: config.json sets attention_bias"),
        (CONFIG, {"rope_scaling": {"type": "yarn"}}, 'sets rope_scaling/type to "yarn"'),
        (CONFIG, {"num_key_value_heads": 0}, "4 attention heads cannot share 0"),
        (CONFIG, {"head_dim": 0}, "a size that is 0"),
        (CONFIG, {"model_type": "qwen2", "novelty": 1}, "unknown settings: novelty"),
        (CONFIG, {"num_beams": 4}, "config.json sets num_beams to 4"),
        (GENERATION, {"num_beams": 4}, "generation_config.json sets num_beams to 4"),
        (GENERATION, {"typical_p": 0.5}, "sets typical_p to 0.5"),
        (GENERATION, {"repetition_penalty": "1"}, "generation_config.json/repetition_penalty"),
        (GENERATION, {"bad_words_ids": [[5000]]}, "bad_words_ids"),
        (TOKENIZER, {"chat_template": "{% if %}"}, "chat template fails"),
        (TOKENIZER, {"chat_template": "{{ 'a'.novelty() }}"}, "no method named novelty"),
    ],
)
def test_a_plan_refuses_by_name(
    infer: Infer, llama: Path, with_settings: WithSettings, file: str, members: Any, message: str
) -> None:
    assert message in infer.refusal(with_settings(llama, {file: members}), *CHAT, "--temperature=1")


def test_an_unknown_setting_of_llama_only_warns(
    infer: Infer, llama: Path, with_settings: WithSettings
) -> None:
    ran = infer.run(with_settings(llama, {GENERATION: {"novelty": 1}}), *CHAT, input="A")
    assert ran.stdout == infer.output(llama, *CHAT, input="A")
    assert b"generation_config.json has unknown settings: novelty" in ran.stderr


# --- Chat templates


@pytest.mark.parametrize("name", cases.TEMPLATES)
def test_a_template_gives_the_prompt_of_transformers(
    infer: Infer, sensitive: Path, with_settings: WithSettings, expected: Any, name: str
) -> None:
    model = with_settings(sensitive, {TOKENIZER: {"chat_template": cases.TEMPLATES[name]}})
    outcomes = infer.batch(model, *CHAT, f"--date={cases.DATE}", items=requests(*cases.CHATS))
    prompts = expected["prompts"][name]
    continued = infer.batch(model, *RAW, items=[prompt or "" for prompt in prompts])
    for outcome, wanted, prompt in zip(outcomes, continued, prompts, strict=True):
        if prompt is None:
            assert "The roles must take turns" in outcome.header["error"]
        else:
            assert texts([outcome]) == texts([wanted]), prompt
            assert outcome.header["prompt_tokens"] == wanted.header["prompt_tokens"]


def test_expressions_have_their_values_in_python(
    infer: Infer, llama: Path, with_settings: WithSettings, expected: Any
) -> None:
    """An exception is the only way for a template to show a text."""
    branches = "".join(
        f"{{% if case == {i} %}}{{{{ {it} }}}}{{% endif %}}"
        for i, it in enumerate(cases.EXPRESSIONS)
    )
    template = f"{{% set text %}}@@{branches}@@{{% endset %}}{{{{ raise_exception(text) }}}}"
    model = with_settings(llama, {TOKENIZER: {"chat_template": template}})
    bodies = [{"chat_template_kwargs": {"case": i}} for i in range(len(cases.EXPRESSIONS))]
    outcomes = infer.batch(model, *CHAT, f"--date={cases.DATE}", items=requests(*bodies))
    assert [it.header["error"].split("@@")[1:2] for it in outcomes] == [
        [value] for value in expected["expressions"]
    ]


NAMED = [{"name": "tool_use", "template": "{{ tools | length }}"}]
NAMED += [{"name": "default", "template": "abc"}]
FILES = {"chat_template.jinja": b"abc\n", "additional_chat_templates/tool_use.jinja": b"tools"}
NO_TEMPLATE = {TOKENIZER: {"chat_template": None}}


@pytest.mark.parametrize(
    ("changes", "lengths"),
    [
        ({TOKENIZER: {"chat_template": NAMED}}, [3, 1]),
        (FILES, [3, 5]),
        (NO_TEMPLATE | {"chat_template.json": {"chat_template": "ab"}}, [2, None]),
        (NO_TEMPLATE, [None, None]),
        (
            {
                TOKENIZER: {"chat_template": "{{ bos_token }}{{ mask_token }}", "bos_token": None},
                "special_tokens_map.json": {"mask_token": {"content": "<pad>"}},
            },
            [1, None],
        ),
    ],
)
def test_templates_and_their_tokens_are_found(
    infer: Infer, llama: Path, with_settings: WithSettings, changes: Any, lengths: list[int | None]
) -> None:
    items = requests({}, {"tools": [cases.TOOL]})
    outcomes = infer.batch(with_settings(llama, changes), *CHAT, items=items)
    assert [it.header.get("prompt_tokens") for it in outcomes] == lengths


def test_a_template_that_asks_for_the_day_gets_a_fixed_one_with_a_warning(
    infer: Infer, sensitive: Path, with_settings: WithSettings
) -> None:
    model = with_settings(sensitive, {TOKENIZER: {"chat_template": "{{ strftime_now('%F') }}"}})
    ran = infer.run(model, *CHAT, input="A")
    assert ran.stdout == infer.output(model, *RAW, input="2000-01-01")
    assert b"took 2000-01-01 for today; --date" in ran.stderr
    assert b"today" not in infer.run(model, *CHAT, "--date=2030-01-01", input="A").stderr


# --- Requests


def test_equal_chats_give_equal_answers(infer: Infer, sensitive: Path) -> None:
    parts = [{"type": "text", "text": text} for text in ("Hel", "lo")]
    neutral = {"model": "any", "user": "a", "n": 1, "stream": False, "stop": None, "top_p": 1}
    items = requests(neutral, {"messages": [{"role": "user", "content": parts}]})
    outcomes = infer.batch(sensitive, *CHAT, items=[*items, "Hello", "Hel\nlo"])
    assert texts(outcomes[:2]) == texts(outcomes[2:])
    details = {"prompt_tokens": 7, "completion_tokens": 24, "finish_reason": "length"}
    assert details.items() <= outcomes[0].header.items()


def test_a_request_can_end_and_steer_its_answer(infer: Infer, llama: Path) -> None:
    (plain,) = texts(infer.batch(llama, *CHAT, items=requests({})))
    a, b = (str(tiny.TOKENS.index(letter)) for letter in "ab")
    items = requests(
        {"stop": ["never", plain[4:7]]},
        {"max_tokens": 9, "max_completion_tokens": 2, "logit_bias": {a: 100}},
        {"logit_bias": {a: 100, b: 100}, "frequency_penalty": 2},
        {"logit_bias": {a: 100, b: 100}, "frequency_penalty": -2},
    )
    outcomes = infer.batch(llama, *CHAT, items=items)
    stopped, short, mixed, repeated = texts(outcomes)
    assert stopped == plain.partition(plain[4:7])[0]
    assert [it.header["finish_reason"] for it in outcomes[:2]] == ["stop", "length"]
    assert short == "aa"
    assert abs(mixed.count("a") - mixed.count("b")) < abs(repeated.count("a") - repeated.count("b"))


def test_draws_depend_only_on_the_seed(infer: Infer, llama: Path) -> None:
    argv = (*CHAT, "--temperature=1")
    items = requests({"seed": 1}, {}, {"seed": -2}, {"seed": 1}, {})
    first, unseeded, other, again, unseeded_again = texts(infer.batch(llama, *argv, items=items))
    assert first == again != other
    assert unseeded == unseeded_again == infer.output(llama, *argv, input="Hello").decode()[:-1]


def test_a_bad_item_gets_its_own_error(infer: Infer, llama: Path) -> None:
    image = {"type": "image_url", "image_url": {"url": "data:,"}}
    bodies: dict[str, dict[str, Any]] = {
        "cannot be followed: novelty": {"novelty": 1},
        "n can only be 1": {"n": 2},
        "response_format": {"response_format": {"type": "json_object"}},
        "tool_choice": {"tool_choice": "required"},
        "no place for tools": {"tools": [cases.TOOL]},
        "max_tokens is invalid": {"max_tokens": 0},
        "top_p must be from 0 to 1": {"top_p": 2},
        "logit_bias names a token": {"logit_bias": {"5000": 1}},
        "messages is empty": {"messages": []},
        "messages[0]: role": {"messages": [{"role": "cat", "content": ""}]},
        "image_url": {"messages": [{"role": "user", "content": [image]}]},
        "chat_template_kwargs has novelty": {"chat_template_kwargs": {"novelty": 1}},
        "exceed the model's limit of 2048": {"max_tokens": 2048},
    }
    prompts = {"not UTF-8": b"\xff", "the prompt is empty": b"", "bytes exceed": b"a " * (4 << 20)}
    items = ["Hello", *requests(*bodies.values()), *prompts.values(), "Hello"]
    first, *bad, last = infer.batch(llama, *CHAT, items=items, memory_mb=321)
    assert first.content == last.content == infer.output(llama, *CHAT, input="Hello")
    for outcome, message in zip(bad, [*bodies, *prompts], strict=True):
        assert message in outcome.header["error"]

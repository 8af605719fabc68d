# SPDX-License-Identifier: Apache-2.0
"""`embed`, `rerank`, `classify` and `entities` agree with sentence-transformers and transformers.

This belongs to the step `models` of `scripts/test`.
"""

import json
import shlex
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from text_cases import (
    CASES,
    CONFIG,
    MINILM,
    MODEL,
    MPNET,
    MS_MARCO,
    NAMES,
    NER,
    NETWORK,
    POOLING,
    SST2,
    TEXTS,
    TOKENIZER,
)

from harness.tools.inference import SECONDS, Infer, Item
from harness.tools.packages import succeed

# The tolerances that the manual states.
VECTOR_TOLERANCE = 1e-5
SCORE_TOLERANCE = 1e-4

Folders = Callable[..., Path]


@pytest.fixture(scope="module")
def expected(
    reference: Callable[..., Any], downloaded: Folders, tmp_path_factory: pytest.TempPathFactory
) -> Any:
    published = [f"{name}={downloaded(name)}" for name in CASES if "/" in name]
    return reference("text_reference.py", tmp_path_factory.mktemp("texts"), *published)


@pytest.fixture(scope="module")
def model(expected: Any) -> Folders:
    return lambda name: Path(expected[name]["folder"])


def compare(command: str, ours: Any, theirs: Any) -> None:
    if command == "embed":
        assert ours["vector"] == pytest.approx(theirs, rel=VECTOR_TOLERANCE, abs=VECTOR_TOLERANCE)
    elif command == "rerank":
        assert ours["score"] == pytest.approx(theirs, abs=SCORE_TOLERANCE)
    else:
        places = ["start", "end"] if command == "entities" else []
        assert [[each[key] for key in ("label", *places)] for each in ours] == [
            [each.get("label") or each["entity_group"], *(each[key] for key in places)]
            for each in theirs
        ]
        scores = pytest.approx([each["score"] for each in theirs], abs=SCORE_TOLERANCE)
        assert [each["probability"] for each in ours] == scores


def check_case(infer: Infer, folder: Path, name: str, expected: Any) -> None:
    """Compares a batch with the reference, and its first item with a task of its own."""
    command, items = CASES[name].command, CASES[name].items()
    outcomes = infer.batch(folder, command, items=[*items])
    for outcome, theirs in zip(outcomes, expected[name]["results"], strict=True):
        compare(command, outcome.json(), theirs)
    if not CASES[name].changes:
        assert infer.output(folder, command, input=items[0]) == outcomes[0].content


def vector_of(infer: Infer, folder: Path, text: str, *argv: object) -> list[float]:
    return list(json.loads(infer.output(folder, "embed", *argv, input=text))["vector"])


# --- Results


@pytest.mark.parametrize("name", [name for name in CASES if name != MPNET])
def test_safetensors_agree_with_the_reference(
    infer: Infer, model: Folders, expected: Any, name: str
) -> None:
    check_case(infer, model(name), name, expected)


@pytest.mark.parametrize(
    ("name", "task"),
    [
        (MS_MARCO, "text-classification"),
        (SST2, "text-classification"),
        (NER, "token-classification"),
    ],
)
def test_an_export_agrees_with_the_reference(
    infer: Infer, exported: Folders, expected: Any, name: str, task: str
) -> None:
    check_case(infer, exported(name, task), name, expected)


def test_an_export_without_modules_is_pooled_by_its_graph(
    infer: Infer, exported: Folders, with_settings: Folders, expected: Any
) -> None:
    folder = with_settings(
        exported(MPNET, "feature-extraction"), {NETWORK: {"max_seq_length": 384}}
    )
    check_case(infer, folder, MPNET, expected)


def test_the_advice_for_an_export_keeps_all_settings(
    infer: Infer, exported: Folders, model: Folders, tools: Path, expected: Any, tmp_path: Path
) -> None:
    export, saving = infer.refusal(model(MPNET), "embed").split("`")[1].split(" && ")
    assert export == "optimum-cli export onnx --model MODEL --task feature-extraction FOLDER"
    folder = shutil.copytree(exported(MPNET, "feature-extraction"), tmp_path / "model")
    saving = saving.replace("MODEL", str(model(MPNET))).replace("FOLDER", str(folder))
    python, *arguments = shlex.split(saving)
    succeed(tools / python, *arguments, timeout=SECONDS)
    check_case(infer, folder, MPNET, expected)


def test_a_graph_without_modules_gives_the_mean(
    infer: Infer, downloaded: Folders, expected: Any
) -> None:
    folder = downloaded("Xenova/all-MiniLM-L6-v2", "onnx/model.onnx")
    outcomes = infer.batch(folder, "embed", items=[*TEXTS[:-1]])
    for outcome, theirs in zip(outcomes, expected[MINILM]["results"], strict=False):
        mean = np.array(outcome.json()["vector"])
        assert np.linalg.norm(mean) > 2
        assert mean / np.linalg.norm(mean) == pytest.approx(theirs, abs=VECTOR_TOLERANCE)


def test_a_quantised_graph_does_not_mix_a_batch(infer: Infer, downloaded: Folders) -> None:
    folder = downloaded("Xenova/all-MiniLM-L6-v2", "onnx/model_quantized.onnx")
    argv = ("--weights", "onnx/model_quantized.onnx", "embed")
    together = infer.batch(folder, *argv, items=[*TEXTS[:2]])
    assert [each.content for each in together] == [
        infer.output(folder, *argv, input=text) for text in TEXTS[:2]
    ]


def test_older_flags_name_the_same_modes(
    infer: Infer, model: Folders, with_settings: Folders
) -> None:
    folder = model("embed-bert")
    flags = {"pooling_mode": None, "pooling_mode_max_tokens": True, "pooling_mode_cls_token": True}
    older, newer = (
        with_settings(folder, {POOLING: it}) for it in (flags, {"pooling_mode": ["cls", "max"]})
    )
    assert vector_of(infer, older, TEXTS[0]) == vector_of(infer, newer, TEXTS[0])


def test_older_names_of_weights_are_read(
    infer: Infer, model: Folders, with_settings: Folders
) -> None:
    folder = model("embed-bert")
    newer = (folder / "model.safetensors").read_bytes()
    older = newer.replace(b'Norm.weight"', b'Norm.gamma" ').replace(b'Norm.bias"', b'Norm.beta"')
    assert older != newer
    renamed = with_settings(folder, {"model.safetensors": older})
    assert vector_of(infer, renamed, TEXTS[0]) == vector_of(infer, folder, TEXTS[0])


def test_a_prefix_replaces_the_default_prompt(infer: Infer, model: Folders) -> None:
    plain = vector_of(infer, model("embed-bert"), "A work")
    assert vector_of(infer, model("prompt"), "work", "--prefix=A ") == plain
    assert vector_of(infer, model("prompt"), "A work", "--prefix=") == plain


def test_dimensions_shorten_a_vector_and_keep_its_length(infer: Infer, model: Folders) -> None:
    start = np.array(vector_of(infer, model("modules"), "A work")[:7])
    items: list[Item] = ["A work", ("A work", {"dimensions": 3}), ("A work", {"dimensions": 13})]
    seven, three, many = infer.batch(model("truncate_dim"), "embed", "--dimensions=7", items=items)
    assert seven.json()["vector"] == pytest.approx(start / np.linalg.norm(start), abs=1e-6)
    assert len(three.json()["vector"]) == 3
    assert three.header["prompt_tokens"] == three.json()["tokens"]
    assert "have only 12" in many.header["error"]
    assert "have only 12" in infer.refusal(model("modules"), "embed", "--dimensions=13")


def test_lines_give_the_results_of_single_texts(infer: Infer, model: Folders) -> None:
    lines = "".join(json.dumps(text) + "\n" for text in TEXTS)
    outcomes = infer.batch(model("embed-bert"), "embed", items=[*TEXTS])
    output = infer.output(model("embed-bert"), "embed", "--lines", input=lines)
    assert output == b"".join(each.content for each in outcomes)
    assert [each.json()["truncated"] for each in outcomes[::5]] == [False, True]


# --- Long texts


@pytest.mark.parametrize(
    "name",
    [
        "embed-bert",
        "embed-roberta",
        "embed-xlm-roberta",
        "cut-at-the-start",
        "roberta-cut-at-the-start",
    ],
)
def test_a_text_of_8_mb_is_cut_as_a_shorter_one(infer: Infer, model: Folders, name: str) -> None:
    memory_mb = json.loads(infer.plan(model(name), "embed").stdout)["memory_mb"]
    assert memory_mb <= 300
    items: list[Item] = [TEXTS[-1] * 750, TEXTS[-1], "東京。" * 900_000, "東京。" * 900]
    long, short, long_word, short_word = infer.batch(
        model(name), "embed", items=items, memory_mb=memory_mb
    )
    assert long.json() == short.json()
    assert long_word.json() == short_word.json()


def test_words_count_however_far_into_a_text_they_are(infer: Infer, model: Folders) -> None:
    items: list[Item] = ["The" + " " * 300_000 + "x" * 300_000 + " work", "The [UNK] work"]
    long, short = infer.batch(model("embed-bert"), "embed", items=items)
    assert long.json() == short.json()


def test_a_class_of_a_cut_text_has_a_warning(infer: Infer, model: Folders) -> None:
    short, long = infer.batch(model("classify-bert"), "classify", items=[TEXTS[0], TEXTS[-1]])
    assert "warning" not in short.header
    assert "only its first 64 tokens" in long.header["warning"]


def test_entities_are_found_in_all_of_a_long_text(
    infer: Infer, model: Folders, with_settings: Folders
) -> None:
    folder = with_settings(model(NER), {TOKENIZER: {"model_max_length": 64}})
    text = "Grüße! Angela Merkel came to New York. " * 20
    found = json.loads(infer.output(folder, "entities", input=text))
    assert all(text[each["start"] : each["end"]] == each["text"] for each in found)
    names = [each["text"] for each in found if each["text"] != "Grüße"]
    assert names == ["Angela Merkel", "New York"] * 20


# --- Errors


@pytest.mark.parametrize("command", ["embed", "rerank", "classify", "entities"])
def test_a_bad_item_loses_nothing_else(
    infer: Infer, model: Folders, with_settings: Folders, command: str
) -> None:
    # The model has a spare row for only the first of these tokens.
    tokens = {TOKENIZER: {"extra_special_tokens": ["<first>", "<second>"]}}
    folder = with_settings(model(f"{command}-bert"), tokens)
    good, unknown = NAMES[0], "<second>"
    if command == "rerank":
        good, unknown = (json.dumps({"query": "Who?", "text": text}) for text in (good, unknown))
    items: list[Item] = [b"\xff", (good, {"colour": 1}), unknown, good]
    *bad, last = infer.batch(folder, command, items=items)
    for outcome, cause in zip(bad, ["not UTF-8", "colour", "knows only"], strict=True):
        assert cause in outcome.header["error"]
    assert last.content == infer.output(folder, command, input=good)


@pytest.mark.parametrize(
    ("name", "command", "changes", "message"),
    [
        ("embed-bert", "rerank", {}, "it is a BertModel"),
        ("classify-bert", "entities", {}, "ForTokenClassification"),
        ("classify-bert", "rerank", {}, "it has 3 classes"),
        ("classify-bert", "embed", {}, "it scores texts"),
        ("classify-bert", "classify", {CONFIG: {"novelty": 1}}, "novelty"),
        ("embed-roberta", "embed", {TOKENIZER: {"novelty": 1}}, "novelty"),
        ("embed-bert", "embed", {CONFIG: {"is_decoder": True}}, "is_decoder"),
        ("embed-bert", "embed", {CONFIG: {"hidden_act": "mish"}}, 'hidden_act to "mish"'),
        ("embed-bert", "embed", {CONFIG: {"num_attention_heads": 0}}, "0 attention heads"),
        ("embed-bert", "embed", {POOLING: {"pooling_mode": "median"}}, "median"),
        ("embed-bert", "embed", {MODEL: {"default_prompt_name": "x"}}, "default_prompt_name"),
        ("embed-bert", "embed", {NETWORK: {"max_seq_length": 1}}, "no room"),
        ("embed-bert", "embed", {NETWORK: {"config_args": {"is_decoder": True}}}, "is_decoder"),
        ("embed-bert", "embed", {TOKENIZER: {"truncation_side": "up"}}, "truncation_side"),
        (
            "embed-bert",
            "embed",
            {TOKENIZER: {"tokenizer_class": "AlbertTokenizer", "do_lower_case": False}},
            "do_lower_case",
        ),
        ("embed-bert", "embed", {"tokenizer.json": b"{"}, "tokenizer.json is damaged"),
        ("embed-bert", "embed", {"modules.json": b'[{"type": "CNN", "path": "1"}]'}, "lists CNN"),
        (
            "embed-bert",
            "embed",
            {"modules.json": b'[{"type": "Pooling", "path": "pool"}]'},
            "rename the folder",
        ),
        ("embed-xlm-roberta", "embed", {"tokenizer.json": None}, "no tokenizer.json"),
        ("modules", "embed", {"2_Dense/model.safetensors": None}, "no 2_Dense/model.safetensors"),
        ("rerank-bert", "rerank", {MODEL: {"activation_fn": "torch.nn.ELU"}}, "activation_fn"),
    ],
)
def test_a_plan_refuses_by_name(
    infer: Infer,
    model: Folders,
    with_settings: Folders,
    name: str,
    command: str,
    changes: dict[str, Any],
    message: str,
) -> None:
    assert message in infer.refusal(with_settings(model(name), changes), command)


def test_an_unknown_setting_of_bert_embeddings_only_warns(
    infer: Infer, model: Folders, with_settings: Folders
) -> None:
    folder = with_settings(model("embed-bert"), {POOLING: {"novelty": 1}})
    [warning] = json.loads(infer.plan(folder, "embed").stdout)["warnings"]
    assert "novelty" in warning


def test_a_plan_names_the_weights_of_modules(infer: Infer, model: Folders) -> None:
    folders = ["", "2_Dense/", "3_LayerNorm/", "5_Dense/"]
    plan = json.loads(infer.plan(model("modules"), "embed").stdout)
    assert plan["weights"] == [f"{folder}model.safetensors" for folder in folders]

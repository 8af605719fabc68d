# SPDX-License-Identifier: Apache-2.0
"""The models and inputs on which text_suite.py and text_reference.py meet."""

import json
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

LICENSE = (Path(__file__).resolve().parents[3] / "LICENSE").read_text()
TEXTS = [
    "The cat sleeps on the sofa.",
    "The dog sleeps on the sofa.",
    "",
    " Grüße aus 東京, Café CRÈME!\t¿Qué tal? 🙂\n",
    "A [MASK] or <mask>, a [SEP] or <pad>, and a newword.",
    LICENSE,
]
# transformers ends the words of RoBERTa only at spaces. tiny/inputs_suite.py tests punctuation.
NAMES = [
    "Angela Merkel met Wolfgang Schäuble of Siemens in São Paulo .",
    "",
    "🙂 Zürich is far from the Mississippi , said the Licensor .",
]
QUERY = "Where does the cat sleep?"
# If both texts are too long, their lengths decide which keeps one token more.
PAIRS = [*((QUERY, text) for text in TEXTS), (LICENSE, LICENSE[900:]), (LICENSE[:150], LICENSE)]

MINILM = "sentence-transformers/all-MiniLM-L6-v2"
MPNET = "sentence-transformers/all-mpnet-base-v2"
MS_MARCO = "cross-encoder/ms-marco-MiniLM-L6-v2"
SST2 = "distilbert/distilbert-base-uncased-finetuned-sst-2-english"
NER = "dslim/bert-base-NER"

CONFIG = "config.json"
MODEL = "config_sentence_transformers.json"
NETWORK = "sentence_bert_config.json"
POOLING = "1_Pooling/config.json"
TOKENIZER = "tokenizer_config.json"
PROMPTS = {"prompts": {"query": "Find the work: "}, "default_prompt_name": "query"}
MODES = ["cls", "max", "mean", "mean_sqrt_len_tokens", "weightedmean", "lasttoken"]
FAMILIES = ["bert", "distilbert", "electra", "roberta", "xlm-roberta"]


@dataclass(frozen=True)
class Case:
    command: str
    model: str  # a name on the hub, or the family of a tiny model, which may end in "+modules"
    # New members for JSON files, and None for files to leave out.
    changes: dict[str, dict[str, Any] | None] = field(default_factory=dict)

    def items(self) -> list[str]:
        if self.command == "rerank":
            return [json.dumps({"query": query, "text": text}) for query, text in PAIRS]
        return NAMES if self.command == "entities" else TEXTS


def tokenizing(family: str, **settings: Any) -> Case:
    return Case("embed", family, {TOKENIZER: settings})


CASES = {
    MINILM: Case("embed", MINILM),
    MPNET: Case("embed", MPNET),
    MS_MARCO: Case("rerank", MS_MARCO),
    SST2: Case("classify", SST2),
    NER: Case("entities", NER),
    **{
        f"{command}-{family}": Case(command, family)
        for command in ("embed", "rerank", "classify", "entities")
        for family in FAMILIES
    },
    "cased": tokenizing("bert", do_lower_case=False),
    "accents-kept": tokenizing("bert", strip_accents=False),
    "accents-stripped": tokenizing("bert", do_lower_case=False, strip_accents=True),
    "chinese-words": tokenizing("bert", tokenize_chinese_chars=False),
    "cut-at-the-start": tokenizing("bert", truncation_side="left"),
    "roberta-cut-at-the-start": tokenizing("roberta", truncation_side="left"),
    "special-tokens-split": tokenizing("bert", split_special_tokens=True),
    "extra-token": tokenizing("bert", extra_special_tokens=["newword"]),
    "generic": tokenizing("bert", tokenizer_class="TokenizersBackend", do_lower_case=False),
    "prefix-space": tokenizing("roberta", add_prefix_space=True),
    "no-prefix-space": tokenizing("xlm-roberta", add_prefix_space=False),
    "vocab.txt": Case("embed", "bert", {"tokenizer.json": None}),
    "merges.txt": Case("embed", "roberta", {"tokenizer.json": None}),
    "lowered-text": Case("embed", "roberta", {NETWORK: {"do_lower_case": True}}),
    "max_seq_length": Case("embed", "bert", {NETWORK: {"max_seq_length": 9}}),
    "call-limit": Case(
        "embed", "bert", {NETWORK: {"processing_kwargs": {"text": {"max_length": 9}}}}
    ),
    "prompt": Case("embed", "bert", {MODEL: PROMPTS}),
    "all-modes": Case("embed", "bert", {POOLING: {"pooling_mode": MODES[::-1]}}),
    "prompt-left-out": Case(
        "embed", "bert", {MODEL: PROMPTS, POOLING: {"pooling_mode": MODES, "include_prompt": False}}
    ),
    "modules": Case("embed", "bert+modules"),
    "truncate_dim": Case("embed", "bert+modules", {MODEL: {"truncate_dim": 5}}),
    **{
        name: Case("embed", "bert", {CONFIG: {"hidden_act": name}})
        for name in ("gelu_new", "quick_gelu", "relu", "silu")
    },
    "tanh-score": Case("rerank", "bert", {MODEL: {"activation_fn": "torch.nn.Tanh"}}),
    "query-prompt": Case("rerank", "bert", {MODEL: PROMPTS}),
    "pair-cut-at-the-start": Case("rerank", "bert", {TOKENIZER: {"truncation_side": "left"}}),
    "pair-without-types": Case(
        "rerank", "bert", {TOKENIZER: {"model_input_names": ["input_ids", "attention_mask"]}}
    ),
    **{
        problem: Case("classify", "bert", {CONFIG: {"problem_type": problem}})
        for problem in ("multi_label_classification", "regression")
    },
}

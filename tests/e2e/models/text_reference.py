# SPDX-License-Identifier: Apache-2.0
"""Saves the tiny models of text_cases.py in FOLDER, and prints as JSON where each case's model is
and what sentence-transformers or transformers makes of its inputs.

    text_reference.py FOLDER NAME=FOLDER...

The further arguments say where the published models are.
"""

import json
import shutil
import sys
from functools import cache
from pathlib import Path
from typing import Any

import tokenizers
import torch
import transformers
from sentence_transformers import CrossEncoder, SentenceTransformer
from sentence_transformers.sentence_transformer import modules
from text_cases import CASES, LICENSE, PAIRS, TEXTS, Case

SIZE = 16
LIMIT = 64
TAGS = ["O", "B-PER", "I-PER", "B-LOC", "I-LOC"]
HEADS = {
    "embed": (transformers.AutoModel, {}),
    "rerank": (transformers.AutoModelForSequenceClassification, {"num_labels": 1}),
    "classify": (transformers.AutoModelForSequenceClassification, {"num_labels": 3}),
    "entities": (transformers.AutoModelForTokenClassification, {"id2label": dict(enumerate(TAGS))}),
}


@cache
def tokenizer_for(family: str) -> Any:
    options = {"vocab_size": 500, "show_progress": False}
    marks = ["<s>", "<pad>", "</s>", "<unk>", "<mask>"]
    corpus = [*TEXTS[:4], LICENSE]
    if family == "roberta":
        trained = tokenizers.ByteLevelBPETokenizer()
        trained.train_from_iterator(corpus, special_tokens=marks, **options)
        merges = [tuple(pair) for pair in json.loads(trained.to_str())["model"]["merges"]]
        return transformers.RobertaTokenizer(vocab=trained.get_vocab(), merges=merges)
    if family == "xlm-roberta":
        trained = tokenizers.SentencePieceUnigramTokenizer()
        trained.train_from_iterator(corpus, special_tokens=marks, unk_token="<unk>", **options)
        pieces = [tuple(piece) for piece in json.loads(trained.to_str())["model"]["vocab"]]
        return transformers.XLMRobertaTokenizer(vocab=pieces)
    trained = tokenizers.BertWordPieceTokenizer(lowercase=False, strip_accents=False)
    trained.train_from_iterator(corpus, **options)
    kind = (
        transformers.DistilBertTokenizer if family == "distilbert" else transformers.BertTokenizer
    )
    return kind(vocab=trained.get_vocab())


def randomize(model: torch.nn.Module) -> None:
    """Gives biases and norms values too, which a new model lacks."""
    for name, values in model.named_parameters():
        values.normal_(1 if name.lower().endswith("norm.weight") else 0, 0.3)


@cache
def tiny_model(command: str, name: str, parent: Path) -> Path:
    family = name.removesuffix("+modules")
    folder, plain = parent / f"{command}-{name}", parent / f"plain-{command}-{name}"
    tokenizer = tokenizer_for(family)
    tokenizer.model_max_length = LIMIT
    sizes = {"hidden_size": SIZE, "num_hidden_layers": 2, "num_attention_heads": 2}
    sizes["hidden_dim" if family == "distilbert" else "intermediate_size"] = 24
    kind, labels = HEADS[command]
    config = transformers.AutoConfig.for_model(
        family, vocab_size=len(tokenizer) + 1, max_position_embeddings=LIMIT + 2, **sizes, **labels
    )
    torch.manual_seed(1)
    model = kind.from_config(config)
    randomize(model)
    model.save_pretrained(plain)
    tokenizer.save_pretrained(plain)
    if command in ("classify", "entities"):
        return plain
    whole = (CrossEncoder if command == "rerank" else SentenceTransformer)(str(plain))
    if name != family:
        for module in (
            modules.Dense(SIZE, 12, use_residual=True),
            modules.LayerNorm(12),
            modules.Dropout(),
            modules.Dense(12, 12, bias=False, activation_function=None, use_residual=True),
            modules.Normalize(),
        ):
            randomize(module)
            whole.append(module)
    whole.save(str(folder), create_model_card=False)
    tokenizer.backend_tokenizer.model.save(str(folder))
    return folder


def folder_of(name: str, case: Case, parent: Path) -> Path:
    source = tiny_model(case.command, case.model, parent)
    folder = Path(shutil.copytree(source, parent / "cases" / name))
    for file, members in case.changes.items():
        if members is None:
            (folder / file).unlink()
        else:
            (folder / file).write_text(
                json.dumps(json.loads((folder / file).read_text()) | members)
            )
    return folder


def results_of(case: Case, folder: str) -> Any:
    if case.command == "embed":
        return SentenceTransformer(folder).encode(case.items(), batch_size=1).tolist()
    if case.command == "rerank":
        return CrossEncoder(folder).predict(PAIRS, batch_size=1).tolist()
    if case.command == "classify":
        classify = transformers.pipeline("text-classification", folder, top_k=None, truncation=True)
        return classify(case.items())
    find = transformers.pipeline("token-classification", folder, aggregation_strategy="first")
    return find(case.items())


def main(parent: Path, published: dict[str, str]) -> None:
    found = {}
    for name, case in CASES.items():
        folder = published.get(case.model) or str(folder_of(name, case, parent))
        found[name] = {"folder": folder, "results": results_of(case, folder)}
    json.dump(found, sys.stdout, default=float)


if __name__ == "__main__":
    with torch.no_grad():
        main(Path(sys.argv[1]), dict(each.split("=", 1) for each in sys.argv[2:]))

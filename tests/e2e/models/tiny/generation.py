# SPDX-License-Identifier: Apache-2.0
"""A tiny Llama whose tokens are characters."""

import string
from pathlib import Path

from tiny import TinyJob, numbers, write_json, write_weights

SPECIAL = {"unk_token": "<unk>", "bos_token": "<s>", "eos_token": "</s>", "pad_token": "<pad>"}
TOKENS = [*SPECIAL.values(), *string.ascii_letters, *string.digits, *string.punctuation, " ", "\n"]
SIZE, KEYS, WIDE, LAYERS = 32, 16, 48, 2
TEMPLATE = "{% for it in messages %}{{ bos_token + it.content.strip() + pad_token }}{% endfor %}"


def write_tokenizer(folder: Path) -> None:
    flags = dict.fromkeys(["single_word", "lstrip", "rstrip", "normalized"], False)
    added = [
        {"id": i, "content": token, "special": True, **flags}
        for i, token in enumerate(SPECIAL.values())
    ]
    vocabulary = {token: i for i, token in enumerate(TOKENS)}
    model = {"type": "BPE", "unk_token": "<unk>", "vocab": vocabulary, "merges": []}
    steps = {"added_tokens": added, "model": model, "decoder": {"type": "Fuse"}}
    write_json(folder, "tokenizer.json", {"version": "1.0", **steps})
    settings = {"tokenizer_class": "PreTrainedTokenizerFast", "chat_template": TEMPLATE}
    write_json(folder, "tokenizer_config.json", settings | SPECIAL)


def write_llama(folder: Path, *, shows_bits: bool = False) -> None:
    """With `shows_bits`, the scores of all tokens differ only by rounding, and no token ends the
    text. Any change in the arithmetic or in the prompt then gives another text."""
    config = {
        "model_type": "llama",
        "vocab_size": len(TOKENS),
        "hidden_size": SIZE,
        "intermediate_size": WIDE,
        "num_hidden_layers": LAYERS,
        "num_attention_heads": 4,
        "num_key_value_heads": 2,
        "max_position_embeddings": 2048,
        "rms_norm_eps": 1e-5,
    }
    write_json(folder, "config.json", config)
    write_tokenizer(folder)
    layer = {
        "input_layernorm": (SIZE,),
        "self_attn.q_proj": (SIZE, SIZE),
        "self_attn.k_proj": (KEYS, SIZE),
        "self_attn.v_proj": (KEYS, SIZE),
        "self_attn.o_proj": (SIZE, SIZE),
        "post_attention_layernorm": (SIZE,),
        "mlp.gate_proj": (WIDE, SIZE),
        "mlp.up_proj": (WIDE, SIZE),
        "mlp.down_proj": (SIZE, WIDE),
    }
    shapes = {f"model.layers.{i}.{name}": layer[name] for i in range(LAYERS) for name in layer}
    table = (len(TOKENS), SIZE)
    shapes |= {"model.embed_tokens": table, "model.norm": (SIZE,), "lm_head": table}
    weights = {name: numbers(name, *shape) + ("norm" in name) for name, shape in shapes.items()}
    if shows_bits:
        weights["lm_head"] = weights["lm_head"][0] * (1 + 3e-7 * weights["lm_head"])
    write_weights(folder, {f"{name}.weight": values for name, values in weights.items()})


def write_penalised_llama(folder: Path) -> None:
    write_llama(folder)
    write_json(folder, "generation_config.json", {"repetition_penalty": 1.3})


def check(output: bytes) -> None:
    assert output == b"5`5>pEu^g7;|elS\nP<NV[z)M\n"


JOBS = [
    TinyJob("generate", write_penalised_llama, ["generate", "--max-tokens=24"], b" A cat. ", check)
]

# SPDX-License-Identifier: Apache-2.0
"""Continues short prompts with SmolLM2, with 32 bits for the weights and the caches.

The peer is the `llama-batched-bench` on the PATH, or else conda-forge's. That one has no AVX in its
own loops, but gives products with 32 rows or more to MKL, which uses what the processor has.
"""

import json
import shutil
import struct
import subprocess
from pathlib import Path

import torch
from frame import Bench, Comparison, download
from safetensors.torch import load_file
from tokenizers import Tokenizer

from harness.tools.packages import from_conda_forge

SMOLLM = "HuggingFaceTB/SmolLM2-135M-Instruct"
PEER = "llama-batched-bench"
NEW_TOKENS = 32

# The names that GGUF has for the settings, and for the parts of a tensor's name.
SETTINGS = {
    "vocab_size": "vocab_size",
    "max_position_embeddings": "context_length",
    "hidden_size": "embedding_length",
    "intermediate_size": "feed_forward_length",
    "num_hidden_layers": "block_count",
    "num_attention_heads": "attention.head_count",
    "num_key_value_heads": "attention.head_count_kv",
    "rms_norm_eps": "attention.layer_norm_rms_epsilon",
}
PARTS = {
    "model.embed_tokens": "token_embd",
    "model.norm": "output_norm",
    "model.layers": "blk",
    "input_layernorm": "attn_norm",
    "post_attention_layernorm": "ffn_norm",
    "self_attn.o_proj": "attn_output",
    "self_attn.": "attn_",
    "mlp.": "ffn_",
    "_proj": "",
}


def write_gguf(folder: Path, path: Path) -> None:
    """Converts SmolLM2 to llama.cpp's format in F32. It omits the vocabulary and the reordering of
    rows for RoPE, which do not affect the speed."""

    def text(value: str) -> bytes:
        return struct.pack("<Q", len(value)) + value.encode()

    config = json.loads((folder / "config.json").read_text())
    settings = {"general.architecture": "llama", "tokenizer.ggml.model": "no_vocab"}
    settings |= {f"llama.{theirs}": config[ours] for ours, theirs in SETTINGS.items()}
    tensors = load_file(folder / "model.safetensors")
    header = b"GGUF" + struct.pack("<IQQ", 3, len(tensors), len(settings))
    for name, value in settings.items():
        header += text(name)
        if isinstance(value, str):
            header += struct.pack("<I", 8) + text(value)
        elif isinstance(value, int):
            header += struct.pack("<II", 4, value)
        else:
            header += struct.pack("<If", 6, value)
    offset = 0
    for name, tensor in tensors.items():
        renamed = name
        for ours, theirs in PARTS.items():
            renamed = renamed.replace(ours, theirs)
        rank = tensor.dim()
        header += text(renamed) + struct.pack(f"<I{rank}QIQ", rank, *tensor.shape[::-1], 0, offset)
        offset += 4 * tensor.numel()
    with path.open("wb") as file:
        file.write(header + bytes(-len(header) % 32))
        for tensor in tensors.values():
            file.write(tensor.to(torch.float32).numpy().tobytes())


def generate(bench: Bench) -> Comparison:
    count, model, converted = bench.count(64), download(SMOLLM), bench.work / "smollm.gguf"
    write_gguf(model, converted)
    program = shutil.which(PEER) or from_conda_forge("llama.cpp", "llama.cpp=9222") / PEER

    # The model keeps counting, so no text ends early. The prompts have equal numbers of tokens, and
    # no common beginning that only one side would compute once.
    prompts = [" ".join(f"{100 + 13 * i + step}," for step in range(6)) for i in range(count)]
    tokenizer = Tokenizer.from_file(str(model / "tokenizer.json"))
    (length,) = {len(tokenizer.encode(prompt)) for prompt in prompts}
    lines = bench.work / "prompts.jsonl"
    lines.write_text("".join(f"{json.dumps(prompt)}\n" for prompt in prompts))

    def peer() -> None:
        options = f"-t 1 -tb 1 -ctk f32 -ctv f32 -fa off -c {256 * count} --output-format jsonl"
        sizes = f"-npp {length} -ntg {NEW_TOKENS - 1} -npl {count}"
        command = [program, "-m", converted, *options.split(), *sizes.split()]
        ran = subprocess.run(command, capture_output=True, text=True, check=True)
        if "speed_tg" not in ran.stdout:
            raise RuntimeError(ran.stderr)

    def with_vcp() -> None:
        options = ["--raw", "--max-tokens", NEW_TOKENS, "--model", model]
        bench.vcp("models", "generate", "--prompts", lines, *options)

    def with_python() -> None:
        bench.connect().models.generate_many(prompts, model=model, raw=True, max_tokens=NEW_TOKENS)

    work = f"{count} prompts of {length} tokens and {NEW_TOKENS} new ones, SmolLM2"
    return Comparison(work, model, "llama.cpp", peer, {"vcp": with_vcp, "Python": with_python})

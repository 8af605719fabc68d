#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares the inference program in the sandbox with native engines on one thread, in 32 bits.

    pip install gguf huggingface_hub numpy onnxruntime
    clients/inference/build
    bench/peers/inference.py    # llama-bench must be on the PATH

Build llama.cpp for this processor: some packages, such as conda-forge's, do not use AVX2.

Each figure is processor time: the difference between a long and a short run, which leaves out
loading the model. The engines take turns, and the ratios are taken within a round.
"""

import argparse
import json
import resource
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import gguf
import numpy as np
import onnxruntime
from huggingface_hub import hf_hub_download, snapshot_download

ROOT = Path(__file__).resolve().parents[2]
TEXT_TOKENS = 128
FEW, MANY = 2, 66  # texts, or generated tokens
PROMPT = "1, 2, 3, 4,"  # The model keeps counting, so the text never ends early.

Engine = Callable[[int], float]  # returns the seconds for this many texts or tokens


def seconds_of(command: list[str], stdin: str = "", expected_log: str = "") -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run(command, input=stdin, capture_output=True, text=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    if done.returncode != 0 or expected_log not in done.stderr:
        sys.exit(f"{' '.join(command)} did not run as expected:\n{done.stderr}")
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def download(name: str) -> Path:
    patterns = ["*.json", "model.safetensors"]
    return Path(snapshot_download(name, allow_patterns=patterns, ignore_patterns=["onnx/*"]))


def minilm(run: list[str]) -> tuple[Engine, Engine]:
    folder = download("sentence-transformers/all-MiniLM-L6-v2")
    vocabulary = json.loads((folder / "tokenizer.json").read_text())["model"]["vocab"]
    words = [word for word in vocabulary if len(word) > 3 and word.isalpha()][: TEXT_TOKENS - 2]
    text = " ".join(words)
    ids = np.array([[vocabulary[token] for token in ("[CLS]", *words, "[SEP]")]])
    mask, types = np.ones_like(ids), np.zeros_like(ids)
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = options.inter_op_num_threads = 1
    model = hf_hub_download("Xenova/all-MiniLM-L6-v2", "onnx/model.onnx")
    session = onnxruntime.InferenceSession(model, options)

    def ours(count: int) -> float:
        command = [*run, f"--file=model={folder}", "--", "embed", "--lines"]
        return seconds_of(command, f"{json.dumps(text)}\n" * count)

    def theirs(count: int) -> float:
        start = time.process_time()
        for _ in range(count):
            session.run(None, {"input_ids": ids, "attention_mask": mask, "token_type_ids": types})
        return time.process_time() - start

    return ours, theirs


def write_gguf(folder: Path, path: Path) -> None:
    """Converts a Llama model from BF16 to llama.cpp's format in F32. It omits the vocabulary and
    the reordering of rows for RoPE, which do not affect the speed."""
    config = json.loads((folder / "config.json").read_text())
    writer = gguf.GGUFWriter(path, "llama")
    writer.add_tokenizer_model("no_vocab")
    writer.add_vocab_size(config["vocab_size"])
    writer.add_context_length(config["max_position_embeddings"])
    writer.add_embedding_length(config["hidden_size"])
    writer.add_feed_forward_length(config["intermediate_size"])
    writer.add_block_count(config["num_hidden_layers"])
    writer.add_head_count(config["num_attention_heads"])
    writer.add_head_count_kv(config["num_key_value_heads"])
    writer.add_layer_norm_rms_eps(config["rms_norm_eps"])
    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.LLAMA, config["num_hidden_layers"])
    # The safetensors package cannot give BF16 to numpy.
    content = (folder / "model.safetensors").read_bytes()
    start = 8 + struct.unpack_from("<Q", content)[0]
    for name, info in json.loads(content[8:start]).items():
        if name != "__metadata__":
            begin, end = info["data_offsets"]
            halves = np.frombuffer(content, np.uint16, (end - begin) // 2, start + begin)
            values = (halves.astype(np.uint32) << 16).view(np.float32).reshape(info["shape"])
            writer.add_tensor(names.get_name(name, try_suffixes=[".weight"]), values)
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


def smollm(run: list[str], converted: Path) -> tuple[Engine, Engine]:
    folder = download("HuggingFaceTB/SmolLM2-135M-Instruct")
    write_gguf(folder, converted)

    def ours(count: int) -> float:
        arguments = ["generate", "--raw", f"--max-tokens={count}"]
        command = [*run, f"--file=model={folder}", "--", *arguments]
        return seconds_of(command, PROMPT, expected_log=f"after {count} tokens")

    def theirs(count: int) -> float:
        options = f"--threads 1 --n-prompt 0 --n-gen {count} --repetitions 1".split()
        return seconds_of(["llama-bench", "--model", str(converted), *options])

    return ours, theirs


def compare(title: str, peer: str, engines: tuple[Engine, Engine], rounds: int) -> None:
    for engine in engines:
        engine(1)  # Compiles the module, and fills the caches.
    times = [[(run(MANY) - run(FEW)) / (MANY - FEW) for run in engines] for _ in range(rounds)]
    ours, theirs = (1000 * statistics.median(column) for column in zip(*times, strict=True))
    ratios = sorted(a / b for a, b in times)
    print(
        f"{title}: {ours:.1f} ms, {peer} {theirs:.1f} ms, ratio {statistics.median(ratios):.2f} "
        f"({ratios[0]:.2f} to {ratios[-1]:.2f})"
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", type=Path, default=ROOT / "build/release/bin")
    parser.add_argument("--module", type=Path, default=ROOT / "build/inference/infer.wasm")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", choices=["minilm", "smollm"])
    options = parser.parse_args()
    run = [str(options.bin_dir / "vcp"), "run", str(options.module), "--memory-mb=1024"]
    if options.only != "smollm":
        compare(f"MiniLM, {TEXT_TOKENS} tokens", "onnxruntime", minilm(run), options.rounds)
    if options.only != "minilm":
        with tempfile.TemporaryDirectory() as work:
            engines = smollm(run, Path(work, "model.gguf"))
            compare("SmolLM2, per token", "llama.cpp", engines, options.rounds)


if __name__ == "__main__":
    main()

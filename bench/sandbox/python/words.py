# SPDX-License-Identifier: Apache-2.0
"""Strings and dictionaries: counts the pairs of adjacent words in a text."""

import sys

SYLLABLES = ["ta", "ko", "mi", "ren", "sul", "o", "Ve", "dan"]


def text(seed: int) -> str:
    words = []
    for _ in range(3000):
        seed = (seed * 75 + 74) % 65537
        words.append(SYLLABLES[seed % 8] + SYLLABLES[seed // 8 % 8] + ("," if seed < 5000 else ""))
    return " ".join(words)


def commonest_pairs(content: str) -> list[tuple[str, int]]:
    counts: dict[str, int] = {}
    previous = ""
    for word in content.split():
        word = word.strip(",").lower()
        pair = f"{previous} {word}"
        counts[pair] = counts.get(pair, 0) + 1
        previous = word
    return sorted(counts.items(), key=lambda item: (-item[1], item[0]))[:20]


pairs = [pair for seed in range(int(sys.argv[1])) for pair in commonest_pairs(text(seed))]
print(sum(len(pair) * count for pair, count in pairs))

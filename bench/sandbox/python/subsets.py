# SPDX-License-Identifier: Apache-2.0
"""Integers and recursion: counts the subsets of a list that have a given sum."""

import sys


def count(numbers: list[int], start: int, target: int) -> int:
    if target == 0:
        return 1
    if target < 0 or start == len(numbers):
        return 0
    return count(numbers, start + 1, target - numbers[start]) + count(numbers, start + 1, target)


def halves(seed: int) -> int:
    numbers = [1 + (seed + index * index) % 41 for index in range(14)]
    return count(numbers, 0, sum(numbers) // 2)


print(sum(halves(seed) for seed in range(int(sys.argv[1]))))

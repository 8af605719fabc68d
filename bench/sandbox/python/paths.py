# SPDX-License-Identifier: Apache-2.0
"""Tuples, generators and a heap: finds the cheapest path across a grid (Dijkstra)."""

import heapq
import sys
from collections.abc import Iterator

SIDE = 40
Cell = tuple[int, int]


def neighbours(x: int, y: int) -> Iterator[Cell]:
    for dx, dy in ((1, 0), (0, 1), (-1, 0), (0, -1)):
        if 0 <= x + dx < SIDE and 0 <= y + dy < SIDE:
            yield x + dx, y + dy


def cheapest(seed: int) -> int:
    costs = {(0, 0): 0}
    frontier = [(0, (0, 0))]
    while frontier:
        cost, cell = heapq.heappop(frontier)
        for x, y in neighbours(*cell):
            total = cost + 1 + (x * x + 3 * x * y + seed * y) % 9
            if total < costs.get((x, y), total + 1):
                costs[x, y] = total
                heapq.heappush(frontier, (total, (x, y)))
    return costs[SIDE - 1, SIDE - 1]


print(sum(cheapest(seed) for seed in range(int(sys.argv[1]))))

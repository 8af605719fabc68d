# SPDX-License-Identifier: Apache-2.0
"""Floats and attributes: simulates a chain of weights that hang from springs."""

import sys

STEP = 0.001


class Weight:
    def __init__(self, x: float) -> None:
        self.x, self.y = x, 0.0
        self.vx = self.vy = 0.0

    def pull(self, other: "Weight") -> None:
        dx, dy = other.x - self.x, other.y - self.y
        force = 500 * STEP * (1 - (dx * dx + dy * dy) ** -0.5)
        self.vx += force * dx
        self.vy += force * dy
        other.vx -= force * dx
        other.vy -= force * dy

    def move(self) -> None:
        self.vy -= 9.81 * STEP
        self.x += self.vx * STEP
        self.y += self.vy * STEP


def drop(length: int) -> float:
    chain = [Weight(float(x)) for x in range(length)]
    for _ in range(200):
        for index in range(1, length):
            chain[index - 1].pull(chain[index])
        for weight in chain[1:]:
            weight.move()
    return sum(weight.y for weight in chain)


print(f"{sum(drop(20 + turn % 5) for turn in range(int(sys.argv[1]))):.8g}")

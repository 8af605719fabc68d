#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares SciPy and scikit-learn in the sandbox with their native wheels on one thread.

    bench/peers/scipy_speed.py --bin-dir build/release/bin

numpy_speed.py describes the method.
"""

import argparse
from collections.abc import Sequence
from pathlib import Path
from statistics import geometric_mean

import numpy_speed

# isort: split
from ambient_vcp.interpreter import SKLEARN
from harness.tools.interpreters import native_science, sklearn_interpreter

SETUP = """
import numpy as np
from scipy.integrate import solve_ivp
from scipy.optimize import curve_fit
from sklearn.datasets import make_classification
from sklearn.ensemble import RandomForestClassifier

def damped(t, height, rate, frequency, phase):
    return height * np.exp(-rate * t) * np.cos(frequency * t + phase)

def lorenz(t, state):
    x, y, z = state
    return [10 * (y - x), x * (28 - z) - y, x * y - 8 / 3 * z]

times = np.linspace(0, 10, 500)
signal = damped(times, 2, 0.3, 3, 0.5) + np.random.default_rng(0).normal(0, 0.05, times.size)
features, labels = make_classification(2000, 20, random_state=0)
"""

WORK: numpy_speed.Work = {
    "curve_fit, 500 points": ("curve_fit(damped, times, signal, [1, 0.1, 2.8, 0])", 1500),
    "solve_ivp, Lorenz": ("solve_ivp(lorenz, (0, 10), [1, 1, 1], rtol=1e-8)", 30),
    "forest, 2,000 x 20": ("RandomForestClassifier(random_state=0).fit(features, labels)", 3),
}
IMPORT = "import scipy.stats"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", type=Path, required=True)
    parser.add_argument("--interpreter", type=Path, help="use this file, and build nothing")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    interpreter = options.interpreter or sklearn_interpreter()
    assert SKLEARN.memory_mb is not None
    memory = f"--memory-mb={SKLEARN.memory_mb}"
    sandbox = [options.bin_dir / "vcp", "run", interpreter, memory, "--"]
    pythons: list[Sequence[str | Path]] = [[native_science()], sandbox]

    ratios = numpy_speed.compare(pythons, SETUP, WORK, options.rounds)
    print(f"{'geometric mean':46}{geometric_mean(ratios):8.2f}", flush=True)
    [native] = numpy_speed.least_seconds(pythons[:1], IMPORT, options.rounds)
    on_node = numpy_speed.start_seconds(options.bin_dir, interpreter, IMPORT, SKLEARN.memory_mb)
    numpy_speed.print_row(IMPORT, native, on_node)


if __name__ == "__main__":
    main()

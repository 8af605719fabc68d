# SPDX-License-Identifier: Apache-2.0
"""The guide to SciPy and scikit-learn. It needs long builds, so the step `scipy` runs it."""

from harness.tools.interpreters import science_client, scipy_interpreter, sklearn_interpreter
from manual.reader import Reader


def test_the_guide_to_scipy(programs, start_daemon, start_node, tmp_path):
    reader = Reader(programs, start_daemon(), start_node, tmp_path)
    reader.has_python_package()
    reader.add_to_path(science_client().parent)
    for built in (scipy_interpreter(), sklearn_interpreter()):
        reader.has(f"clients/python/src/ambient_vcp/{built.name}", built)
    reader.compares_calls()
    # The calls wait while the node compiles both interpreters, which takes minutes for each.
    reader.follow("docs/guides/scipy.md", timeout=1800)

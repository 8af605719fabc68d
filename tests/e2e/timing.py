# SPDX-License-Identifier: Apache-2.0
"""A pytest plugin that appends each test's times to the file that VCP_TIMES names.

A line has the elapsed seconds, the processor's seconds and the test. The processor time of a
program counts for the test during which it ends, so that of a shared server goes to the last one.
"""

import os
import time
from collections.abc import Iterator

import pytest


def processor_seconds() -> float:
    used = os.times()
    return used.user + used.system + used.children_user + used.children_system


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Iterator[None]:
    path = os.environ.get("VCP_TIMES")
    began, used = time.monotonic(), processor_seconds()
    yield
    if path:
        elapsed, processor = time.monotonic() - began, processor_seconds() - used
        with open(path, "a", encoding="utf-8") as times:
            times.write(f"{elapsed:.2f} {processor:.2f} {item.nodeid[:200]}\n")

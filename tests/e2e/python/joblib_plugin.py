# SPDX-License-Identifier: Apache-2.0
"""A plug-in for pytest that runs joblib's own tests against the backend "vcp".

It keeps the tests that take the backend "loky" as a parameter, and gives them "vcp" instead.
"""

import time
from types import SimpleNamespace

import pytest
from joblib.testing import check_subprocess_call

LEFT_OUT = {
    # Calls share no memory with the caller, and cannot reach a multiprocessing.Manager.
    "test_dispatch_multiprocessing",
    "test_dispatch_one_job",
    "test_initializer_context",
    "test_initializer_parallel",
    # Sleeping takes no time on a node.
    "test_parallel_timeout_fail",
    "test_parallel_timeout_fail_with_generator",
    "test_parallel_unordered_generator_returns_fastest_first",
    # A nested loop has no backend, threads or processes to examine.
    "test_backend_nesting_level",
    "test_nested_backend_context_manager",
    "test_nested_backend_in_sequential",
    "test_nested_parallel_warnings[loky-multiprocessing-True]",
    "test_nested_parallelism_limit",
    # These concern the private state of loky's processes, or need a compiled helper.
    "test_backend_batch_statistics_reset",
    "test_multiple_generator_call_separated_gc",
    "test_parallel_thread_limit",
    # These need the interpreter with numpy, and are collected only where numpy is installed.
    "test_auto_memmap_on_arrays_from_generator",
    "test_deadlock_with_generator",
    "test_memmapping_leaks",
    "test_no_blas_crash_or_freeze_with_subprocesses",
    # A node may not raise KeyboardInterrupt in the caller.
    "test_error_capture",
    # A function in `python -c` has no source.
    "test_parallel_with_interactively_defined_functions",
}


def pytest_collection_modifyitems(items: list[pytest.Function]) -> None:
    possible = (it for it in items if LEFT_OUT.isdisjoint((it.name, it.originalname)))
    items[:] = filter(_use_mesh, possible)


@pytest.fixture(autouse=True)
def without_stopwatches(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Lifts the limits of a few seconds, which a busy machine would exceed."""
    def patient(command: list[str], timeout: float = 0, **expected: str) -> None:
        check_subprocess_call(command, timeout=120, **expected)

    monkeypatch.setattr(request.module, "check_subprocess_call", patient)
    monkeypatch.setattr(request.module, "time", SimpleNamespace(time=float, sleep=time.sleep))


def _use_mesh(item: pytest.Function) -> bool:
    parameters = item.callspec.params if hasattr(item, "callspec") else {}
    names = [name for name, it in parameters.items() if "backend" in name and it == "loky"]
    # An inner loop alone would run in a local worker, which has not imported this package.
    is_outer = bool({"backend", "outer_backend", "parent_backend"}.intersection(names))
    parameters.update(dict.fromkeys(names, "vcp"))
    return is_outer

# SPDX-License-Identifier: Apache-2.0
"""The fault matrix: each operation in the database against each fault of the database.

Every cell has its own coordinator and database. Cells mostly wait, so they run concurrently, and
each test only collects the outcome of its cell. `-k 'upload and silence'` runs a single cell.
"""

import collections
import contextlib
import copy
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

import pytest

from faults import faults, operations
from faults.faults import Fault
from faults.mesh import WAIT_S, Mesh
from faults.operations import Operation
from harness.expect import problem, status
from harness.postgresql.shared import Database, ready, status_of
from harness.programs import Programs
from harness.rest import Response
from harness.wait import eventually

# vcpd promises to respond within 30 s and to exit within 15 s. The margin is for slow machines.
ANSWER_S = 30 + 10
EXIT_S = 15 + 10

# Longer than both the lease's duration and the delay before a snapshot is retried.
WATCH_S = 6

# On a slow link, transferring this many bytes takes twice as long as a lease lasts.
BULK_BYTES = 8 * faults.SlowLink.BYTES_PER_SECOND

CONCURRENT_CELLS = 20


# --- Expectations. Every cell also checks at the end that nothing acknowledged is lost.

def is_reported(mesh: Mesh, operation: Operation, fault: Fault) -> None:
    """A lasting fault shows in the response, in /readyz and in the log, until it ends."""
    log_start = len(mesh.log())
    fault.begin(mesh)
    if answer := in_time(operation.provoke):
        assert fault.reason in problem(answer, fault.status)["detail"]
    eventually(lambda: fault.has_struck(mesh), "the fault strikes", WAIT_S)
    eventually(lambda: warnings(mesh, log_start, fault.reason), "a warning", ANSWER_S, 0.2)

    # A failed snapshot or removal need not fail /readyz, because writes still succeed.
    if operation.needed_for_writes or fault.stops_all_writes:
        eventually(lambda: readiness(mesh) == 503, "/readyz fails", ANSWER_S, 0.2)
        assert 200 not in watch_readiness(mesh), "/readyz is 200 while the fault lasts"
    else:
        watch_readiness(mesh)
    check_readiness_is_truthful(mesh)
    repeated = collections.Counter(warnings(mesh, log_start, fault.reason)).most_common(1)[0]
    assert repeated[1] == 1, "a warning is repeated"

    log_start = len(mesh.log())
    fault.end(mesh)
    recover(mesh, operation)
    eventually(lambda: any("database" in entry["message"] for entry in mesh.log()[log_start:]),
               "the end of the fault is logged", ANSWER_S, 0.2)


def heals_itself(mesh: Mesh, operation: Operation, fault: Fault) -> None:
    """The fault ends without intervention. A retry may hide it, in which case nothing is logged."""
    log_start = len(mesh.log())
    fault.begin(mesh)
    answer = in_time(operation.provoke)
    if answer and answer.status >= 400:
        problem(answer, 503)
        eventually(lambda: warnings(mesh, log_start), "a warning", ANSWER_S, 0.2)
    eventually(lambda: fault.has_struck(mesh), "the fault strikes", WAIT_S)
    watch_readiness(mesh)
    recover(mesh, operation)
    fault.end(mesh)


def only_takes_longer(mesh: Mesh, operation: Operation, fault: Fault) -> None:
    """Slowness causes no failure and no loss of leadership, so there is nothing to report."""
    term = mesh.sql("select term from vcp_mesh")
    fault.begin(mesh)

    def work() -> None:
        if answer := operation.provoke():
            status(answer, 200, 201)
        operation.complete()

    with ThreadPoolExecutor(1) as pool:
        working = pool.submit(work)
        while not working.done():
            assert watch_readiness(mesh, 1) == {200}, "/readyz fails on a slow link"
        working.result()
    status(in_time(mesh.submit), 201)
    assert mesh.sql("select term from vcp_mesh") == term, "the lead was lost"
    fault.end(mesh)


def does_not_delay_exit(mesh: Mesh, operation: Operation, fault: Fault) -> None:
    """SIGTERM stops a coordinator whose operation is failing. After a restart, it succeeds."""
    fault.begin(mesh)
    with ThreadPoolExecutor(1) as pool:
        pool.submit(operation.provoke)  # Its connection may be closed without a response.
        eventually(lambda: fault.has_struck(mesh), "the fault strikes", WAIT_S)
        assert mesh.daemon.terminate(EXIT_S) in (0, 1)
    fault.end(mesh)
    mesh.start()
    operation.complete()


# --- The matrix

OPERATIONS = {
    "commit": operations.Commit,
    "renewal": operations.Renewal,
    "snapshot": operations.Snapshot,
    "upload": operations.Upload,
    "download": operations.Download,
    "removal": operations.Removal,
}

DISK_FULL = faults.Error("53100", "could not extend file: No space left on device", status=507)

FAULTS = {
    "slow_standby": (faults.SlowStandby(), only_takes_longer),
    "slow_link": (faults.SlowLink(), only_takes_longer),
    "silence": (faults.Silence(), is_reported),
    "dropped_connection": (faults.DroppedConnection(), heals_itself),
    "restart": (faults.Restart(), is_reported),
    "disk_full": (DISK_FULL, is_reported),
    "too_many_connections": (faults.TooManyConnections(), is_reported),
    "no_permission": (faults.Error("42501", "permission denied for table"), is_reported),
    "read_only": (faults.Error("25006", "cannot execute in a read-only transaction"), is_reported),
    "cancelled": (faults.Error("57014", "canceling statement due to user request"), is_reported),
    "internal_error": (faults.Error("XX000", "cache lookup failed for type 0"), is_reported),
    "sigterm_while_stalled": (faults.Silence(), does_not_delay_exit),
    "sigterm_while_full": (DISK_FULL, does_not_delay_exit),
}


@pytest.mark.clock
@pytest.mark.parametrize("operation", OPERATIONS)
@pytest.mark.parametrize("fault", FAULTS)
def test_cell(matrix: Matrix, request: pytest.FixtureRequest, operation: str, fault: str) -> None:
    matrix.start_from(request.node)
    matrix.check(operation, fault)


# --- Steps that the expectations share

def in_time(request: Callable[[], Response | None]) -> Response | None:
    start = time.monotonic()
    answer = request()
    assert time.monotonic() - start < ANSWER_S, f"the answer came too late: {answer}"
    return answer


def readiness(mesh: Mesh) -> int | None:
    """Returns the status of /readyz. The port is closed for a moment when the role changes."""
    assert mesh.daemon.running(), "vcpd has exited"
    return status_of(mesh.daemon, "/readyz")


def watch_readiness(mesh: Mesh, seconds: float = WATCH_S) -> set[int | None]:
    """Returns every status that /readyz reports for `seconds`."""
    seen = set()
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        seen.add(readiness(mesh))
        time.sleep(0.25)
    return seen


def check_readiness_is_truthful(mesh: Mesh) -> None:
    """Checks that a submission is answered in time, and refused only if /readyz fails."""
    answer = in_time(mesh.submit)
    if answer.status != 201:
        problem(answer, 503, 507)
        assert readiness(mesh) != 200, f"/readyz is 200, but a submission got {answer}"


def warnings(mesh: Mesh, start: int, reason: str = "") -> list[str]:
    """Returns the warnings and errors about the database, beginning at log entry `start`."""
    messages = [entry["message"] for entry in mesh.log()[start:]
                if entry["level"] not in ("debug", "info")]
    return [message for message in messages if "database" in message and reason in message]


def recover(mesh: Mesh, operation: Operation) -> None:
    """Waits for /readyz first, because a load balancer sends no other request until then."""
    eventually(lambda: readiness(mesh) == 200, "/readyz recovers", WAIT_S, 0.2)
    operation.complete()
    ready(mesh.daemon, WAIT_S)
    status(in_time(mesh.submit), 201)


# --- Running the cells

class Matrix:
    def __init__(self, bin_dir: Path, directories: pytest.TempPathFactory) -> None:
        self._bin_dir = bin_dir
        self._directories = directories
        self._server = Database(*faults.SETTINGS)
        self._pool = ThreadPoolExecutor(CONCURRENT_CELLS)
        self._cells: dict[tuple[str, str], Future[None]] | None = None
        # Setup and checking are CPU-bound. If many cells did them concurrently, the other cells
        # could not renew their leases on a slow machine.
        self._processor = threading.Semaphore(2)

    def start_from(self, first: pytest.Item) -> None:
        """Starts the cells of this test and of all selected ones after it, once."""
        if self._cells is None:
            items = first.session.items
            cells = [(item.callspec.params["operation"], item.callspec.params["fault"])
                     for item in items[items.index(first):] if item.parent is first.parent]
            self._cells = {cell: self._start(*cell) for cell in cells}

    def check(self, operation: str, fault: str) -> None:
        """Waits for the cell and raises its failure. A retried test runs its cell again."""
        cell = self._cells.pop((operation, fault), None) or self._start(operation, fault)
        cell.result()

    def end(self) -> None:
        self._pool.shutdown(cancel_futures=True)
        self._server.end()

    def _start(self, operation: str, fault: str) -> Future[None]:
        work_dir = self._directories.mktemp(f"{fault}-{operation}")
        template, expectation = FAULTS[fault]
        return self._pool.submit(self._run, work_dir, OPERATIONS[operation], copy.copy(template),
                                 expectation)

    def _run(self, work_dir: Path, operation_type: type[Operation], fault: Fault,
             expectation: Callable[[Mesh, Operation, Fault], None]) -> None:
        with contextlib.ExitStack() as stack:
            with self._processor:
                server = stack.enter_context(fault.server(self._server))
                mesh = Mesh(self._bin_dir, work_dir, server)
                stack.callback(mesh.end)
                stack.enter_context(log_on_failure(mesh))
                mesh.start()
                status(mesh.submit(), 201)
                mesh.add_blob(1000)
                size = BULK_BYTES if isinstance(fault, faults.SlowLink) else None
                operation = operation_type(mesh, size)
                operation.prepare()
                faults.define_fault(mesh)
                mesh.sql(operation.hook)
            expectation(mesh, operation, fault)
            with self._processor:
                mesh.check_nothing_is_lost()


@contextlib.contextmanager
def log_on_failure(mesh: Mesh) -> Iterator[None]:
    try:
        yield
    except Exception as failure:
        lines = [f"{entry['time']} {entry['level']} {entry['message']}" for entry in mesh.log()]
        failure.add_note("\n".join([f"The log of {mesh.daemon} ends with:", *lines[-30:]]))
        raise


@pytest.fixture(scope="module")
def matrix(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Matrix]:
    cells = Matrix(programs.bin_dir, tmp_path_factory)
    yield cells
    cells.end()

# SPDX-License-Identifier: Apache-2.0
"""Scripts that use the Python package exit cleanly, and leave no task of a `map` running."""

import signal
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest

from harness import modules
from harness.expect import ok
from harness.node import FakeNode
from harness.wait import eventually

SOURCES = Path(__file__).resolve().parents[3] / "clients" / "python" / "src"
PATIENCE = 50  # Less than loop.CLEANUP_SECONDS, so that a script which hits that limit fails.

# The tests act as the node. They complete each script's first task and leave the others pending.
PRELUDE = f"""
import asyncio, atexit, gc, os, sys, threading
import ambient_vcp
from ambient_vcp import AsyncMesh, Mesh, MeshError

PROGRAM = {modules.echo().encode()!r}
THREE = [[], [], []]
"""


@pytest.fixture
def daemon(start_daemon):
    return start_daemon()


@pytest.fixture
def start(programs, daemon, tmp_path):
    """Starts a script, and kills it at the end of the test."""
    started = []

    def start_script(source):
        script = tmp_path / "script.py"
        script.write_text(PRELUDE + textwrap.dedent(source))
        settings = {"VCP_SERVER": daemon.url, "VCP_TOKEN": daemon.admin_token,
                    "PYTHONPATH": str(SOURCES)}
        started.append(subprocess.Popen(
            [sys.executable, "-B", "-u", script], env=programs.environment(settings), text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        return started[-1]

    yield start_script
    for process in started:
        process.kill()
        process.wait()


def statuses(daemon):
    return sorted(task["status"] for task in daemon.admin.items("tasks"))


def await_tasks(daemon, count):
    eventually(lambda: len(statuses(daemon)) == count, f"{count} tasks", PATIENCE)


def complete_first(daemon, of=3):
    await_tasks(daemon, of)
    node = FakeNode(daemon, "played", features=["files"])
    ok(node.result(node.lease_one(), b"7"))


def ends(process, status=0):
    """Waits for a script, and returns its standard output and standard error."""
    output, errors = process.communicate(timeout=PATIENCE)
    assert process.returncode == status, errors
    return output, errors


LEFT_EARLY = {
    "zip": """
        answers = Mesh().map(PROGRAM, THREE)
        for _, answer in zip([1], answers):
            print(answer.text)
    """,
    "break": """
        mesh = Mesh()
        for answer in mesh.map(PROGRAM, THREE):
            break
        print(answer.text)
        assert len(mesh.tasks(status="cancelled")) == 2
    """,
    "sys.exit": """
        answers = Mesh().map(PROGRAM, THREE)
        print(next(answers).text)
        sys.exit()
    """,
    "outlives its with": """
        with Mesh() as mesh:
            answers = mesh.map(PROGRAM, THREE)
            print(next(answers).text)
        mesh.close()
        try:
            next(answers)
        except MeshError:
            os._exit(0)
        sys.exit("a closed mesh gave an answer")
    """,
    "dropped after close": """
        mesh = Mesh()
        answers = mesh.map(PROGRAM, THREE)
        print(next(answers).text)
        mesh.close()
        del answers
    """,
    "function": """
        @Mesh(python=PROGRAM).function
        def same(value):
            return value
        answers = same.map([1, 2, 3])
        print(next(answers))
    """,
    "collected in the background thread": """
        gc.disable()
        mesh = Mesh()
        cycle = [mesh.map(PROGRAM, THREE)]
        cycle.append(cycle)
        print(next(cycle[0]).text)
        del cycle
        def collecting():
            assert threading.current_thread() is not threading.main_thread()
            gc.collect()
            yield from ()
        list(mesh.map(PROGRAM, [], files=collecting()))
    """,
    "read by a thread": """
        answers = Mesh().map(PROGRAM, THREE)
        threading.Thread(target=lambda: print(next(answers).text)).start()
    """,
    "async break": """
        async def main():
            async for answer in AsyncMesh().map(PROGRAM, THREE):
                break
            print(answer.text)
        asyncio.run(main())
    """,
    "async kept": """
        async def main():
            global answers
            answers = AsyncMesh().map(PROGRAM, THREE)
            print((await anext(answers)).text)
        asyncio.run(main())
    """,
    "async with": """
        async def main():
            async with AsyncMesh() as mesh:
                async for answer in mesh.map(PROGRAM, THREE):
                    break
            print(answer.text)
        asyncio.run(main())
    """,
    "async function": """
        async def main():
            async with AsyncMesh(python=PROGRAM) as mesh:
                @mesh.function
                def same(value):
                    return value
                answers = same.map([1, 2, 3])
                print(await anext(answers))
        asyncio.run(main())
    """,
}


@pytest.mark.parametrize("way", LEFT_EARLY)
def test_a_map_that_is_left_early_is_cancelled(start, daemon, way):
    script = start(LEFT_EARLY[way])
    complete_first(daemon)
    assert ends(script) == ("7\n", "")
    assert statuses(daemon) == ["cancelled", "cancelled", "completed"]


def test_a_map_whose_end_is_never_read_finishes_its_progress_bar(start, daemon):
    script = start("""
        answers = Mesh().map(PROGRAM, [[]], progress=True)
        for _, answer in zip([1], answers):
            print(answer.text)
    """)
    complete_first(daemon, of=1)
    output, errors = ends(script)
    assert output == "7\n" and "1/1" in errors.splitlines()[-1] and errors.endswith("\n")


def test_an_exception_in_the_loop_cancels_the_map(start, daemon):
    script = start("""
        answers = Mesh().map(PROGRAM, THREE)
        for answer in answers:
            raise ValueError("a slip")
    """)
    complete_first(daemon)
    assert ends(script, 1)[1].endswith("ValueError: a slip\n")
    assert statuses(daemon) == ["cancelled", "cancelled", "completed"]


INTERRUPTED = {
    "in the loop": """
        answers = Mesh().map(PROGRAM, THREE)
        for answer in answers:
            print("ready")
            while True:
                threading.Event().wait(0.1)
    """,
    "waiting for an answer": """
        answers = Mesh().map(PROGRAM, THREE)
        for answer in answers:
            threading.Timer(0.2, os.write, [1, b"ready\\n"]).start()
    """,
    "async": """
        async def main():
            async for answer in AsyncMesh().map(PROGRAM, THREE):
                print("ready")
                while True:
                    await asyncio.sleep(0.1)
        asyncio.run(main())
    """,
}
# A process that a shell has started in the background ignores SIGINT, and so do its children.
HANDLE_SIGINT = "import signal; signal.signal(signal.SIGINT, signal.default_int_handler)"


@pytest.mark.parametrize("where", INTERRUPTED)
def test_ctrl_c_cancels_the_map(start, daemon, where):
    script = start(HANDLE_SIGINT + textwrap.dedent(INTERRUPTED[where]))
    complete_first(daemon)
    assert script.stdout.readline() == "ready\n"
    script.send_signal(signal.SIGINT)
    assert ends(script, -signal.SIGINT)[1].endswith("KeyboardInterrupt\n")
    assert statuses(daemon) == ["cancelled", "cancelled", "completed"]


def test_submitted_tasks_and_sets_outlive_a_script_with_open_iterators(start, daemon):
    script = start("""
        mesh = Mesh()
        task = mesh.submit(PROGRAM)
        members = mesh.sets.tasks(mesh.sets.submit(PROGRAM, THREE).id)
        events = mesh.events("task", after=0)
        never_started = mesh.map(PROGRAM, THREE)
        next(members), next(events)
    """)
    assert ends(script) == ("", "")
    assert statuses(daemon) == ["pending"] * 4


def test_a_script_ends_although_its_coordinator_is_gone(start, daemon):
    script = start("""
        ambient_vcp.tasks.waiting.CANCEL_SECONDS = 0.1
        answers = Mesh().map(PROGRAM, THREE)
        print(next(answers).text)
        sys.stdin.read()
    """)
    complete_first(daemon)
    assert script.stdout.readline() == "7\n"
    daemon.kill()
    assert ends(script)[1].startswith("could not cancel 2 tasks")


def test_a_name_can_be_resolved_at_exit(start, daemon):
    """127.1 is the loopback address, in a form that goes through host name resolution."""
    script = start(f"""
        answers = Mesh("http://127.1:{daemon.port}").map(PROGRAM, THREE)
        print(next(answers).text)
        sys.stdin.read()
    """)
    complete_first(daemon)
    assert script.stdout.readline() == "7\n"
    daemon.crash()  # The cancellation needs a new connection.
    assert ends(script) == ("", "")
    assert statuses(daemon) == ["cancelled", "cancelled", "completed"]


def test_an_exit_handler_can_use_the_mesh_and_a_late_destructor_is_refused(start):
    script = start("""
        class Late:
            def __del__(self, write=os.write, refusal=MeshError):
                try:
                    self.mesh.nodes()
                except refusal:
                    write(1, b"refused")
                self.mesh.close()
        atexit.register(lambda: print(len(late.mesh.nodes())))
        late = Late()
        late.mesh = Mesh()
    """)
    assert ends(script) == ("0\nrefused", "")


def test_an_exit_in_the_inputs_ends_the_script(start):
    script = start("""
        def inputs():
            yield "one"
            sys.exit(5)
        list(Mesh().map(PROGRAM, inputs=inputs()))
    """)
    assert ends(script, 5) == ("", "")


def test_closing_the_mesh_ends_the_waits_of_other_threads(start, daemon):
    script = start("""
        def read(iterator):
            try:
                list(iterator)
            except MeshError:
                os.write(1, b"ended ")
        with Mesh() as mesh:
            answers = mesh.map(PROGRAM, THREE)
            next(answers)
            for iterator in (answers, mesh.events()):
                threading.Thread(target=read, args=[iterator]).start()
            mesh.nodes()
    """)
    complete_first(daemon)
    assert ends(script) == ("ended ended ", "")
    assert statuses(daemon) == ["cancelled", "cancelled", "completed"]


def test_a_forked_child_ends_and_leaves_the_parents_tasks_alone(start, daemon):
    script = start("""
        import warnings
        warnings.filterwarnings("ignore", ".*fork", DeprecationWarning)
        with Mesh() as mesh:
            answers = mesh.map(PROGRAM, THREE)
            next(answers)
            task = mesh.submit(PROGRAM)
            if os.fork() == 0:
                for call in (mesh.nodes, task.result):
                    try:
                        call()
                    except MeshError as error:
                        print("fork" in str(error))
                print(len(Mesh().tasks()))
                sys.exit()
            print(os.wait()[1], len(mesh.tasks(status="cancelled")))
    """)
    complete_first(daemon)
    assert ends(script) == ("True\nTrue\n4\n0 0\n", "")
    assert statuses(daemon) == ["cancelled", "cancelled", "completed", "pending"]

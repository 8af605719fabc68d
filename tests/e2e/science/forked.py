# SPDX-License-Identifier: Apache-2.0
"""Runs the node's half of a call in a fork of this process, which has imported the packages."""

import io
import os
import signal
import sys
import tempfile
import traceback

from ambient_vcp import guest
from ambient_vcp.calls.rebuilding import Rebuilder
from ambient_vcp.functions.definition import Definition


class NodeError(Exception):
    pass


def in_fork(work):
    """Calls `work` with a file in a child process. Returns how that ended, and what it wrote."""
    with tempfile.TemporaryFile(buffering=0) as file:
        if (child := os.fork()) == 0:
            status = 1
            try:
                signal.alarm(600)
                work(file)
                status = 0
            except BaseException:
                file.write(traceback.format_exc().encode())
            finally:
                os._exit(status)
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        file.seek(0)
        return status, file.read()


def output_of(definition, call):
    """Returns the output of a call, and the notes on how its result will differ."""

    def run(file):
        sys.stdin = io.TextIOWrapper(io.BytesIO(call.input))
        content, changes = guest._run(Rebuilder(), definition.files.__getitem__)
        file.write(", ".join(changes).encode() + b"\n" + content)

    status, written = in_fork(run)
    if status:
        raise NodeError(written.decode())
    changes, _, content = written.partition(b"\n")
    return content, changes.decode()


def same(value):
    import scipy  # noqa: F401

    return value


def made_on_node(name):
    """Makes one of the cases in the fork, where this module's namespace is a fresh one."""
    import scipy  # noqa: F401

    return sys.modules["science.cases"].SCIPY[name][0]()


def encoded(value, function=same):
    """Sends a value to a function. Returns the output, its notes, and the definition."""
    definition = Definition(function, False, (), ())
    definition.bind({}, is_shared=False)
    return *output_of(definition, definition.call([value])), definition


def returned(value, function=same):
    content, changes, definition = encoded(value, function)
    assert not changes, changes
    return definition.result(content)

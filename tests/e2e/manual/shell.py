# SPDX-License-Identifier: Apache-2.0
"""One bash that runs the shell blocks of a page in order, as a reader's terminal would.

Variables and the current directory carry over from block to block. Unlike a terminal, it stops a
block at the first command that fails, also inside a pipeline or `$(…)`, and curl fails on an HTTP
error. It is driven only through its standard input and output, so it can run anywhere that a
command prefix, such as `nsenter …`, leads to.
"""

import contextlib
import os
import re
import select
import shlex
import signal
import subprocess
import time

from harness.wait import Deadline, eventually

from . import pages

# Reports go to descriptor 9, so that they arrive even from a command whose output is redirected.
PRELUDE = r"""
exec 9>&1
set -o pipefail -o errtrace
manual_jobs=()
manual_logs=$(mktemp -d)
trap 'for job in "${manual_jobs[@]}"; do kill -- "-$job"; done; wait; rm -r "$manual_logs"' EXIT
manual_run() {
  trap 'printf "\0failed %s\0" $? >&9; return 0' ERR
  eval "$1"
}
curl() {
  local fail=--fail-with-body argument
  for argument; do
    if [[ $argument =~ ^(--fail|-[a-zA-Z]*f[a-zA-Z]*)$ ]]; then fail=--fail; fi
  done
  env curl "$fail" --silent --show-error "$@" || return
}
"""
END = b"\0end\0"
FAILED = re.compile(r"\0failed (\d+)\0")
AND_LIST = re.compile(r"^.* && .*[^\\&|\n]\n", re.MULTILINE)


class Shell:
    """A running bash; use it in a `with` statement.

    `replacements` maps text of the page, such as a server's address, to what it is in the test.
    `timeout` is the time in seconds within which each block must end.
    """

    def __init__(self, prefix=(), *, cwd=None, env=None, replacements=None, timeout=300):
        self.replacements = dict(replacements or {})
        self.timeout = timeout
        self._background = []
        self._process = subprocess.Popen([*map(str, prefix), "bash", "--noprofile", "--norc"],
                                         cwd=cwd, env=env, stdin=subprocess.PIPE,
                                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                         start_new_session=True)
        self._exchange(PRELUDE, "the shell's start")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def run_block(self, block):
        """Does what a block and its marker say, and fails unless the result is as shown."""
        if block.marker == "not run":
            return
        if block.marker == "file":
            self.write(block.argument, self.adapt(block.text))
        elif block.language == "console":
            for command in pages.commands(block):
                self.run_block(command)
        elif block.language != "sh":
            raise AssertionError(f"{block}: a `{block.language}` block is neither run nor marked")
        elif block.marker == "keeps running":
            self._start(block)
        else:
            fails = block.marker == "fails"
            if fails and block.output is None:
                raise AssertionError(f"{block}: the page must show the error")
            # bash does not trap the failure of `a` in `a && b`, so the status is raised again.
            script = AND_LIST.sub(r"\g<0>(exit $?)\n", self.adapt(block.text))
            pages.check_output(block, self.run(script, block, fails=fails))

    def run(self, script, where="the test", *, fails=False):
        """Runs commands to their end and returns what they printed."""
        printed = self._exchange(f"manual_run {shlex.quote(script)} </dev/null; trap - ERR",
                                 f"{where}:\n{script}")
        failure = FAILED.search(printed)
        printed = FAILED.sub("", printed)
        if failure and not fails:
            raise AssertionError(f"{where}: a command exited with {failure[1]} in\n{script}\n"
                                 f"which printed\n{printed}")
        if fails and not failure:
            raise AssertionError(f"{where}: no command failed in\n{script}\n"
                                 f"which printed\n{printed}")
        return re.sub(r"curl: \(22\) .*\n", "", printed)  # A reader's curl does not print this.

    def write(self, name, text):
        """Writes a file; `name` may be relative to the shell's current directory."""
        path = shlex.quote(name)
        self.run(f'mkdir -p "$(dirname {path})"; printf %s {shlex.quote(text)} >{path}')

    def adapt(self, text):
        """Returns the text of a page with the replacements made."""
        for shown, real in self.replacements.items():
            text = text.replace(shown, str(real))
        return text

    def check_background(self):
        """Fails unless each block that keeps running still runs, and prints what is shown."""
        for index, block in enumerate(self._background):
            self._check_job(index, block)

    def interrupt(self):
        """Checks the blocks that keep running, then stops them and waits until they have ended."""
        self.check_background()
        self.run('for job in "${manual_jobs[@]}"; do kill -- "-$job"; wait "$job" || true; '
                 'while kill -0 -- "-$job" 2>/dev/null; do sleep 0.05; done; done; manual_jobs=()')
        self._background.clear()

    def close(self):
        """Ends the shell and everything that it started."""
        self._process.stdin.close()
        for number in (signal.SIGTERM, signal.SIGKILL):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self._process.pid, number)
            with contextlib.suppress(subprocess.TimeoutExpired):
                self._process.wait(30)
        self._process.stdout.close()

    def _start(self, block):
        # The log is created first, because it may be read before the job has begun to run.
        log = f'"$manual_logs/{len(self._background)}"'
        # Job control gives the block a process group, through which all of it can be stopped.
        self.run(f": >{log}; set -m; "
                 f"(trap - ERR; set -e; eval {shlex.quote(self.adapt(block.text))}) "
                 f">{log} 2>&1 9>&- & set +m; manual_jobs+=($!)", block)
        self._background.append(block)

    def _check_job(self, index, block):
        def printed():
            return self.run(f'cat "$manual_logs/{index}"; kill -0 "${{manual_jobs[{index}]}}"',
                            f"{block} should keep running")

        if block.output:
            with contextlib.suppress(Deadline):  # The check below has the better message.
                eventually(lambda: pages.matches(block.output.text, printed(),
                                                 block.output.language), "the output", 60)
        pages.check_output(block, printed())

    def _exchange(self, script, what):
        self._process.stdin.write(f"{script}\nprintf '\\0end\\0'\n".encode())
        self._process.stdin.flush()
        deadline = time.monotonic() + self.timeout
        received = b""
        while not received.endswith(END):
            left = deadline - time.monotonic()
            if left <= 0 or not select.select([self._process.stdout], [], [], left)[0]:
                problem = f"did not end within {self.timeout} s"
            elif chunk := os.read(self._process.stdout.fileno(), 1 << 16):
                received += chunk
                continue
            else:
                problem = "ended the shell"
            raise AssertionError(f"{what}\n{problem}; it printed\n"
                                 f"{received.decode(errors='replace')}")
        return received.removesuffix(END).decode(errors="replace")

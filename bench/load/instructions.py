#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What a request costs the server, counted and not timed, so that machines and their moods compare.

    ninja -C build/release vcpd vcp-load
    bench/load/instructions.py [submit batch health]     # needs the packages valgrind and strace

Each server has one I/O thread and runs three times: at full speed for the synced writes, under
strace for the system calls, and under callgrind for the instructions and allocations.
"""

import argparse
import collections
import http.client
import json
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "api"))

from harness.programs import Daemon, Programs  # noqa: E402

# Name: what is counted, the arguments of vcp-load, and how many of it.
SUBJECTS = {
    "submit": ("POST /tasks, 64 connections", ["submit", "--connections", 64], 6_400),
    "batch": ("POST /tasks/batch, a line", ["batch"], 50_000),
    "health": ("GET /health, 64 connections", ["health", "--connections", 64], 19_200),
}
COLUMNS = ["instructions", "allocations", "system calls", "synced writes"]

ALLOCATES = re.compile(r"(operator new|(tc_)?(malloc|calloc|realloc|memalign|aligned_alloc))\b")


class Counted(Daemon):
    """A server that runs below another program."""

    under = ()

    def launch(self, arguments):
        program = self.programs.path(self.name)
        with (self.work_dir / "log").open("wb") as log:
            self.process = subprocess.Popen([*self.under, program, *map(str, arguments)],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stdout(self):
        return (self.work_dir / "log").read_bytes()

    def log(self):
        return self.stdout().decode(errors="replace")


def load(daemon, subject, count=None):
    _, arguments, usual = SUBJECTS[subject]
    daemon.load(*arguments, "--count", count or usual)


def synced_writes(daemon, subject):
    load(daemon, subject, 500)  # what the first ones take once

    def count():
        metrics = daemon.admin.get("/metrics").body
        return int(re.search(rb"^vcp_commit_seconds_count\S* (\d+)", metrics, re.MULTILINE)[1])

    before = count()
    load(daemon, subject)
    return {"synced writes": count() - before}


def system_calls(daemon, subject):
    load(daemon, subject, 500)
    table = daemon.work_dir / "calls"
    with subprocess.Popen(["strace", "-f", "-c", "-o", table, "-p", str(daemon.process.pid)],
                          stderr=subprocess.PIPE, text=True) as strace:
        strace.stderr.readline()  # it has attached
        load(daemon, subject)
        strace.send_signal(signal.SIGINT)
    total = table.read_text().splitlines()[-1].split()  # share, seconds, each, calls, errors
    return {"system calls": int(total[3])}


def send(daemon, subject, count):
    """What vcp-load sends. That uploads a module first, which takes a compiler, and below valgrind,
    which has no pidfd_open, a server cannot wait for one."""
    headers = {"Authorization": f"Bearer {daemon.admin_token}", "Content-Type": "application/json"}
    modules = daemon.admin.items("modules")
    module = modules[0]["module_id"] if modules else None
    task = json.dumps({"task_type": "wasm_execution", "module_id": module,
                       "inputs": {"number": "0" * 16, "words": ["alpha", "beta", "gamma"]},
                       "requirements": {"min_nodes": 1, "max_execution_time_sec": 30,
                                        "require_gpu": False, "require_proof": False},
                       "priority": 5}, separators=(",", ":"))
    connections, method, path, body = {
        "submit": (64, "POST", "tasks", task),
        "batch": (1, "POST", "tasks/batch", f"{task}\n" * count),
        "health": (64, "GET", "health", None),
    }[subject]
    if subject == "batch":
        headers["Content-Type"], count = "application/x-ndjson", 1

    def use_connection():
        connection = http.client.HTTPConnection(daemon.host, daemon.port, timeout=600)
        for _ in range(count // connections):
            connection.request(method, f"/api/v1/{path}", body, headers)
            answer = connection.getresponse()
            answer.read()
            statuses.append(answer.status)
        connection.close()

    statuses = []
    threads = [threading.Thread(target=use_connection) for _ in range(connections)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if len(statuses) != count // connections * connections or max(statuses) > 201:
        raise SystemExit(f"unexpected answers: {collections.Counter(statuses)}")


def instructions(daemon, subject):
    def control(option):
        subprocess.run(["callgrind_control", option, str(daemon.process.pid)], check=True,
                       capture_output=True)

    send(daemon, subject, 640)  # what the first ones take once
    control("--zero")
    send(daemon, subject, SUBJECTS[subject][2])
    control("--dump")
    daemon.terminate(timeout=600)  # so that all of it is written
    return read_profile(daemon.work_dir / "profile.1")


def read_profile(path):
    """The totals of callgrind's format, where a function has its name once and then a number."""
    names, calls, called, total = {}, collections.Counter(), None, 0
    with path.open(errors="replace") as lines:
        for line in lines:
            if line.startswith(("fn=", "cfn=")):
                number, _, name = line.split("=", 1)[1].rstrip("\n").partition(" ")
                if name:
                    names[number] = name
                called = number
            elif line.startswith("calls="):
                calls[called] += int(line[6:].split()[0])
            elif line.startswith("totals:"):
                total = int(line.split()[1])
    allocations = sum(count for number, count in calls.items() if ALLOCATES.match(names[number]))
    return {"instructions": total, "allocations": allocations}


def count(programs, subject, directory):
    """All figures of a subject, a request."""
    figures = {}
    callgrind = ["valgrind", "--tool=callgrind",
                 f"--callgrind-out-file={directory}/instructions/profile"]
    for measure, under in ((synced_writes, []), (system_calls, []), (instructions, callgrind)):
        daemon = Counted(programs, directory / measure.__name__, data_dir=directory / "data",
                         args=["--io-threads", "1", "--log-level", "warn"])
        daemon.under = under
        try:
            daemon.start(timeout=600)
            figures |= measure(daemon, subject)
            if daemon.running():
                daemon.terminate(timeout=60)
        finally:
            programs.end(daemon)
    return {name: figure / SUBJECTS[subject][2] for name, figure in figures.items()}


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("subject", nargs="*",
                        help=f"of {', '.join(SUBJECTS)}; all if none is named")
    parser.add_argument("--bin-dir", default="build/release/bin", help="where the programs are")
    parser.add_argument("--profiles", type=pathlib.Path, metavar="DIRECTORY",
                        help="keep callgrind's profiles there, for callgrind_annotate")
    options = parser.parse_args()
    for name in options.subject:
        if name not in SUBJECTS:
            parser.error(f"no such subject: {name}")
    programs = Programs(options.bin_dir)
    print(f"{'a request':30}", *(f"{column:>14}" for column in COLUMNS))
    for subject in options.subject or SUBJECTS:
        with tempfile.TemporaryDirectory(prefix="vcp-count-") as directory:
            figures = count(programs, subject, pathlib.Path(directory))
            if options.profiles:
                options.profiles.mkdir(parents=True, exist_ok=True)
                shutil.copy(f"{directory}/instructions/profile.1", options.profiles / subject)
        row = [figures[column] for column in COLUMNS]
        print(f"{SUBJECTS[subject][0]:30}",
              *(f"{figure:14,.{0 if figure > 100 else 4}f}" for figure in row), flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Counts what a request costs the server. Unlike times, counts can be compared between machines.

    ninja -C build/release vcpd vcp-load
    bench/load/instructions.py [submit batch health]     # needs the packages valgrind and strace

Each server has one I/O thread and runs three times: at full speed for the synced writes, under
strace for the system calls, and under callgrind for the instructions and allocations.

instructions.json records the instructions for each compiler and build. --check fails if a request
costs a tenth more; --record replaces the figures, and the commit then has to say why.
"""

import argparse
import collections
import http.client
import json
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness.programs import Daemon, Programs  # noqa: E402

# Maps each name to its description, its vcp-load arguments, and the count.
SUBJECTS: dict[str, tuple[str, list[str | int], int]] = {
    "submit": ("POST /tasks, 64 connections", ["submit", "--connections", 64], 6_400),
    "batch": ("POST /tasks/batch, a line", ["batch"], 50_000),
    "health": ("GET /health, 64 connections", ["health", "--connections", 64], 19_200),
}
COLUMNS = ["instructions", "allocations", "system calls", "synced writes"]

RECORD = pathlib.Path(__file__).with_suffix(".json")
ALLOWED_GROWTH = 0.1

ALLOCATES = re.compile(r"(operator new|(tc_)?(malloc|calloc|realloc|memalign|aligned_alloc))\b")


def under_callgrind(programs: Programs, directory: pathlib.Path) -> Programs:
    """Returns programs whose vcpd runs under callgrind and writes its profile to the directory."""
    command = ["valgrind", "--tool=callgrind", f"--callgrind-out-file={directory}/profile",
               programs.path("vcpd")]
    directory.mkdir()
    wrapper = directory / "vcpd"
    wrapper.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
    wrapper.chmod(0o755)
    return Programs(directory)


def pid_of(daemon: Daemon) -> str:
    assert daemon.process is not None
    return str(daemon.process.pid)


def load(daemon: Daemon, subject: str, count: int | None = None) -> None:
    _, arguments, usual = SUBJECTS[subject]
    daemon.load(*arguments, "--count", count or usual)


def synced_writes(daemon: Daemon, subject: str) -> dict[str, int]:
    load(daemon, subject, 500)  # warm-up, to exclude one-time costs

    def count() -> int:
        metrics = daemon.admin.get("/metrics").body
        return int(re.findall(rb"^vcp_commit_seconds_count\S* (\d+)", metrics, re.MULTILINE)[0])

    before = count()
    load(daemon, subject)
    return {"synced writes": count() - before}


def system_calls(daemon: Daemon, subject: str) -> dict[str, int]:
    load(daemon, subject, 500)
    table = daemon.work_dir / "calls"
    with subprocess.Popen(["strace", "-f", "-c", "-o", table, "-p", pid_of(daemon)],
                          stderr=subprocess.PIPE, text=True) as strace:
        assert strace.stderr is not None
        strace.stderr.readline()  # waits until strace has attached
        load(daemon, subject)
        strace.send_signal(signal.SIGINT)
    total = table.read_text().splitlines()[-1].split()  # share, seconds, each, calls, errors
    return {"system calls": int(total[3])}


def send(daemon: Daemon, subject: str, count: int) -> None:
    """Sends the requests of vcp-load. vcp-load itself would upload a module first, and a server
    under valgrind cannot wait for its compiler, because valgrind has no pidfd_open."""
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

    def use_connection() -> None:
        connection = http.client.HTTPConnection(daemon.host, daemon.port, timeout=600)
        for _ in range(count // connections):
            connection.request(method, f"/api/v1/{path}", body, headers)
            answer = connection.getresponse()
            answer.read()
            statuses.append(answer.status)
        connection.close()

    statuses: list[int] = []
    threads = [threading.Thread(target=use_connection) for _ in range(connections)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if len(statuses) != count // connections * connections or max(statuses) > 201:
        raise SystemExit(f"unexpected answers: {collections.Counter(statuses)}")


def instructions(daemon: Daemon, subject: str) -> dict[str, int]:
    def control(option: str) -> None:
        subprocess.run(["callgrind_control", option, pid_of(daemon)], check=True,
                       capture_output=True)

    send(daemon, subject, 640)  # warm-up, to exclude one-time costs
    control("--zero")
    send(daemon, subject, SUBJECTS[subject][2])
    control("--dump")
    daemon.terminate(timeout=600)  # flushes the profile
    return read_profile(daemon.work_dir / "profile.1")


def read_profile(path: pathlib.Path) -> dict[str, int]:
    """Sums a callgrind profile, which names each function once and then uses its number."""
    names: dict[str, str] = {}
    calls: collections.Counter[str] = collections.Counter()
    called, total = "", 0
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


def count(programs: Programs, subject: str, directory: pathlib.Path) -> dict[str, float]:
    """Returns all figures of a subject, per request."""
    figures: dict[str, int] = {}
    callgrind = under_callgrind(programs, directory / "instructions")
    for measure, source in ((synced_writes, programs), (system_calls, programs),
                            (instructions, callgrind)):
        daemon = Daemon(source, directory / measure.__name__, data_dir=directory / "data",
                        args=["--io-threads", "1", "--log-level", "warn"])
        try:
            daemon.start(timeout=600)
            figures |= measure(daemon, subject)
            if daemon.running():
                daemon.terminate(timeout=60)
        finally:
            source.end(daemon)
    return {name: figure / SUBJECTS[subject][2] for name, figure in figures.items()}


def exceeds_record(build: str, counted: dict[str, int]) -> bool:
    """Compares the instructions with the recorded ones, and prints the verdicts."""
    recorded = json.loads(RECORD.read_text()).get(build, {})
    exceeded = False
    for subject, figure in counted.items():
        name = SUBJECTS[subject][0]
        if subject not in recorded:
            print(f"FAILED: {name}: {RECORD.name} has no figure for '{build}'; use --record")
            exceeded = True
            continue
        growth = figure / recorded[subject] - 1
        exceeded |= growth > ALLOWED_GROWTH
        print(f"{'FAILED: ' if growth > ALLOWED_GROWTH else ''}{name}: {figure:,} instructions, "
              f"{growth:+.1%} against the {recorded[subject]:,} recorded for '{build}'")
    return exceeded


def record(build: str, counted: dict[str, int]) -> None:
    builds = json.loads(RECORD.read_text())
    builds.setdefault(build, {}).update(counted)
    RECORD.write_text(json.dumps(builds, indent=2, sort_keys=True) + "\n")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("subject", nargs="*",
                        help=f"of {', '.join(SUBJECTS)}; all if none is named")
    parser.add_argument("--bin-dir", default="build/release/bin", help="where the programs are")
    parser.add_argument("--profiles", type=pathlib.Path, metavar="DIRECTORY",
                        help="keep callgrind's profiles there, for callgrind_annotate")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--check", action="store_true",
                      help=f"fail if a request costs a tenth more than {RECORD.name} says")
    mode.add_argument("--record", action="store_true", help=f"write the figures to {RECORD.name}")
    options = parser.parse_args()
    for name in options.subject:
        if name not in SUBJECTS:
            parser.error(f"no such subject: {name}")
    programs = Programs(options.bin_dir)
    counted = {}
    print(f"{'a request':30}", *(f"{column:>14}" for column in COLUMNS))
    for subject in options.subject or SUBJECTS:
        with tempfile.TemporaryDirectory(prefix="vcp-count-") as directory:
            figures = count(programs, subject, pathlib.Path(directory))
            if options.profiles:
                options.profiles.mkdir(parents=True, exist_ok=True)
                shutil.copy(f"{directory}/instructions/profile.1", options.profiles / subject)
        counted[subject] = round(figures["instructions"])
        row = [figures[column] for column in COLUMNS]
        print(f"{SUBJECTS[subject][0]:30}",
              *(f"{figure:14,.{0 if figure > 100 else 4}f}" for figure in row), flush=True)
    if options.check or options.record:
        build = (programs.bin_dir.parent / "build-name.txt").read_text().strip()
        if options.record:
            record(build, counted)
        elif exceeds_record(build, counted):
            sys.exit(1)


if __name__ == "__main__":
    main()

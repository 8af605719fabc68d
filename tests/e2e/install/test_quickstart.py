# SPDX-License-Identifier: Apache-2.0
"""What a new user runs first: the quickstart, with stand-ins for its build tools, and the liar."""

import os
import shlex
import shutil
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from harness.programs import Programs
from harness.tools.packages import run, succeed

ROOT = Path(__file__).resolve().parents[3]
Quickstart = Callable[..., subprocess.CompletedProcess[str]]

# A system that offers all of Debian's packages but one.
WITHOUT_CCACHE = {
    "dpkg-query": "true",
    "apt-cache": r"""shift; for name; do
                       case $name in ccache) ;; *) printf '%s:\n  Candidate: 1\n' $name; esac
                     done""",
    "apt-get": 'echo "$@" >>~/apt.log',
}
WITHOUT_BUILD_TOOLS = dict.fromkeys(["apt-get", "c++", "cmake", "ninja", "sudo"], "exit 1")
RELEASED = ["vcp-linux-amd64", "vcp-node-linux-amd64", "vcpd-linux-amd64", "vcp-node-linux-arm64",
            "vcp-machine-code-amd64.tar.gz", "vcp-examples.tar.gz"]


@pytest.fixture
def quickstart(programs: Programs, tmp_path: Path) -> Quickstart:
    """Runs the script in a checkout that is built already. Each keyword replaces a tool."""
    checkout, tools = tmp_path / "a checkout", tmp_path / "tools"
    shutil.copytree(ROOT / "scripts", checkout / "scripts")
    for name in ("LICENSE", ".python-version"):
        shutil.copy(ROOT / name, checkout)
    (checkout / "build/release").mkdir(parents=True)
    for name in ("bin", "examples"):
        (checkout / "build/release" / name).symlink_to(programs.bin_dir.parent / name)
    tools.mkdir()
    usual = {"cmake": "echo cmake version 4.4", "ninja": "echo a compiler speaks", "id": "echo 0"}
    variables = {"PATH": f"{tools}:{os.environ['PATH']}", "HOME": str(tmp_path),
                 "XDG_DATA_HOME": str(tmp_path),
                 "VCP_TOKEN": "of-another-mesh", "http_proxy": "http://127.0.0.1:1"}

    def start(*options: str | Path, **scripts: str) -> subprocess.CompletedProcess[str]:
        for name, script in (usual | WITHOUT_CCACHE | scripts).items():
            (tools / name).write_text(f"#!/bin/sh\n{script}\n")
            (tools / name).chmod(0o755)
        direct = {"no_proxy": "127.0.0.1"} if "--from" in options else {}
        return run(checkout / "scripts/quickstart", "--once", *options, cwd=tmp_path,
                   env=programs.environment(variables | direct))

    return start


@pytest.fixture
def quickstart_from(quickstart: Quickstart, tmp_path: Path) -> Quickstart:
    """Runs the script with --from, where nothing is built and nothing can be."""
    shutil.rmtree(tmp_path / "a checkout/build")
    return partial(quickstart, "--from", uname="echo Linux x86_64", **WITHOUT_BUILD_TOOLS)


@pytest.fixture
def release(programs: Programs, tmp_path: Path) -> Path:
    """A release whose programs start those under test. Like downloads, they are not executable."""
    folder = tmp_path / "a release"
    folder.mkdir()
    for name in ("vcp", "vcp-node", "vcpd"):
        script = f'#!/bin/sh\ntouch ~/started\nexec {shlex.quote(str(programs.path(name)))} "$@"\n'
        (folder / f"{name}-linux-amd64").write_text(script)
    (folder / "vcp-node-linux-arm64").write_text("a program")
    (folder / "vcp-machine-code").mkdir()
    succeed("tar", "-czf", "vcp-machine-code-amd64.tar.gz", "vcp-machine-code", cwd=folder)
    succeed("tar", "-czf", folder / "vcp-examples.tar.gz", "wordcount.wasm",
            cwd=programs.bin_dir.parent / "examples")
    write_checksums(folder, RELEASED)
    return folder


def write_checksums(folder: Path, names: list[str]) -> None:
    (folder / "SHA256SUMS").write_text(succeed("sha256sum", *names, cwd=folder))


@pytest.fixture
def url(release: Path) -> Iterator[str]:
    """The address of the release. Like GitHub, its server redirects each download."""

    class Handler(SimpleHTTPRequestHandler):
        def do_GET(self) -> None:
            if self.path.startswith("/tag/"):
                self.send_response(302)
                self.send_header("Location", self.path.removeprefix("/tag"))
                self.end_headers()
            else:
                super().do_GET()

    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Handler, directory=release)) as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield f"http://127.0.0.1:{server.server_port}/tag/"
        server.shutdown()


def test_it_ends_with_a_verified_result_on_one_screen(quickstart: Quickstart) -> None:
    done = quickstart()
    assert done.returncode == 0, done.stdout + done.stderr
    lines = [line.strip() for line in done.stdout.splitlines()]
    assert len(lines) <= 24 and "100 the" in lines and "a compiler speaks" not in lines
    matches = done.stdout.partition("matches: ")[2].partition("not compared")[0]
    assert {"module_id,", "argv,", "input,", "output,"} <= set(matches.split())
    assert "weakest link: rechecked" in done.stdout


def test_it_installs_what_another_system_offers(quickstart: Quickstart, tmp_path: Path) -> None:
    assert "lack these packages of Debian: ccache\n" in quickstart().stdout
    asked = (tmp_path / "apt.log").read_text().split()
    assert "librocksdb-dev" in asked and "ccache" not in asked


def test_it_replaces_a_tool_that_is_too_old(quickstart: Quickstart, tmp_path: Path) -> None:
    done = quickstart(cmake="echo cmake version 3.25.1", micromamba="echo no network >&2; exit 1")
    assert done.returncode == 1 and "no network\n" in done.stderr
    assert "could not install cmake=4.4" in done.stderr and "GCC" not in done.stdout
    assert not (tmp_path / "apt.log").exists()


def test_a_failed_build_shows_the_error_and_names_its_log(quickstart: Quickstart) -> None:
    done = quickstart(ninja="echo 'a.cpp: error: no space left'; exit 1")
    assert done.returncode == 1
    assert "error: no space left" in done.stderr and "build/quickstart.log" in done.stderr


@pytest.mark.parametrize("source", ["folder", "server"])
def test_a_release_gives_the_same_result(
    quickstart_from: Quickstart, release: Path, url: str, source: str, tmp_path: Path
) -> None:
    done = quickstart_from(release.name if source == "folder" else url)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "100 the" in done.stdout and "weakest link: rechecked" in done.stdout
    assert "stay in build/download/bin" in done.stdout and (tmp_path / "started").exists()
    assert sorted(os.listdir(tmp_path / "a checkout/build/download")) == ["bin", "examples"]
    for_nodes = {"vcp-machine-code", "vcp-machine-code-amd64.tar.gz", "vcp-node-linux-arm64"}
    assert for_nodes < set(os.listdir(tmp_path / "a checkout/build/download/bin"))


@pytest.mark.parametrize("name", RELEASED)
def test_nothing_is_run_or_kept_if_a_file_has_changed(
    quickstart_from: Quickstart, release: Path, url: str, name: str, tmp_path: Path
) -> None:
    (release / name).write_bytes((release / name).read_bytes()[:-1])
    done = quickstart_from(url)
    assert done.returncode == 1 and f"{name} from {url} differs from its hash" in done.stderr
    assert not (tmp_path / "started").exists()
    assert not any(it.is_file() for it in (tmp_path / "a checkout/build").rglob("*"))


def test_it_says_why_a_release_is_unusable(
    quickstart_from: Quickstart, release: Path, url: str
) -> None:
    def refusal(source: str | Path, **tools: str) -> str:
        done = quickstart_from(source, **tools)
        assert done.returncode == 1, done.stdout + done.stderr
        return done.stderr

    assert quickstart_from().returncode == 2
    assert "is neither a folder nor" in refusal("nowhere")
    assert "not for Linux aarch64" in refusal(release, uname="echo Linux aarch64")
    assert "404\nquickstart: cannot get SHA256SUMS" in refusal(url + "other")
    (release / "vcpd-linux-amd64").write_text("#!/bin/sh\necho old glibc >&2; exit 1")
    write_checksums(release, RELEASED)
    assert "old glibc\nquickstart: the released vcpd cannot start" in refusal(release)
    (release / "vcp-examples.tar.gz").unlink()
    assert "cannot get vcp-examples.tar.gz" in refusal(release)
    write_checksums(release, RELEASED[:-1])
    assert "does not list vcp-examples.tar.gz" in refusal(release)
    (release / "SHA256SUMS").write_text("<html>Sign in</html>")
    assert "needs a login" in refusal(url)


def test_the_liar_is_caught_and_leaves_nothing(programs: Programs, tmp_path: Path) -> None:
    printed = succeed(sys.executable, ROOT / "examples/liar/liar.py", "--bin-dir", programs.bin_dir,
                      env=programs.environment({"TMPDIR": str(tmp_path)}))
    caught = [line.split()[:4] for line in printed.splitlines() if "disputed" in line]
    assert caught == [["7!", "accepted", "disputed", "5040"],
                      ["9!", "accepted", "disputed", "362880"]]
    assert "All 6 results are right" in printed
    assert not list(tmp_path.iterdir())

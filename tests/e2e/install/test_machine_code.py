# SPDX-License-Identifier: Apache-2.0
"""Every program loads the machine code that `vcp modules compile` has installed for it."""

import io
import os
import shutil
import tarfile
from concurrent.futures import ThreadPoolExecutor
from hashlib import sha256
from pathlib import Path
from typing import Any

import pytest

from harness import modules, tasks
from harness.programs import Programs
from harness.wait import eventually

HELLO = modules.printing("hello")
LOADED = "loaded the installed machine code"


@pytest.fixture
def code(programs: Programs, wat: Any, tmp_path: Path) -> Path:
    """The file with the code of HELLO."""
    done = programs.run("vcp", "modules", "compile", wat(HELLO), "--out", tmp_path / "code")
    assert done.returncode == 0, done.stderr
    return Path(done.stdout.decode().strip())


def run(programs: Programs, folder: Path, setting: Path | str = "") -> tuple[bool, str]:
    """Runs HELLO with an empty cache. Returns whether it was compiled, and the warnings."""
    env = {"XDG_CACHE_HOME": str(folder / "cache"), "VCP_MACHINE_CODE_DIR": str(setting)}
    done = programs.run("vcp", "run", "module.wat", env=env, cwd=folder)
    assert (done.returncode, done.stdout) == (0, b"hello"), done
    return os.listdir(folder / "cache/ambient-vcp/compiled") != ["key"], done.stderr.decode()


@pytest.mark.parametrize(
    "place", ["bin/vcp-machine-code", "lib/vcp/machine-code", "lib/vcp-node/machine-code"]
)
def test_a_program_finds_the_code_from_its_own_location(
    programs: Programs, code: Path, tmp_path: Path, place: str
) -> None:
    for folder in ["bin", "lib", "lib/vcp", "lib/vcp-node"]:
        (tmp_path / folder).mkdir(0o755)
    code.parent.rename(tmp_path / place)
    program = Path(shutil.copy(programs.path("vcp"), tmp_path / "bin"))
    assert run(Programs(program.parent), tmp_path) == (False, "")
    program.unlink()


@pytest.mark.parametrize(
    ("program_mode", "folder_mode", "code_mode", "is_used"),
    [
        (0o775, 0o775, 0o664, True),
        (0o755, 0o775, 0o644, False),
        (0o755, 0o755, 0o664, False),
        (0o775, 0o777, 0o664, False),
        (0o775, 0o775, 0o666, False),
    ],
)
def test_a_group_may_write_the_code_if_it_can_write_the_program(
    programs: Programs,
    code: Path,
    tmp_path: Path,
    program_mode: int,
    folder_mode: int,
    code_mode: int,
    is_used: bool,
) -> None:
    program = Path(shutil.copy(programs.path("vcp"), tmp_path))
    program.chmod(program_mode)
    code.parent.chmod(folder_mode)
    code.chmod(code_mode)
    compiled, warnings = run(Programs(tmp_path), tmp_path, code.parent)
    assert compiled == ("can be written by other users" in warnings) == (not is_used)
    program.unlink()


@pytest.mark.skipif(os.geteuid() != 0, reason="no root")
def test_another_group_may_not_write_the_code(
    programs: Programs, code: Path, tmp_path: Path
) -> None:
    program = Path(shutil.copy(programs.path("vcp"), tmp_path))
    program.chmod(0o775)
    code.chmod(0o664)
    os.chown(code, -1, program.stat().st_gid + 1)
    compiled, warnings = run(Programs(tmp_path), tmp_path, code.parent)
    assert compiled and "can be written by other users" in warnings
    program.unlink()


def test_the_working_directory_supplies_no_code(
    programs: Programs, code: Path, tmp_path: Path
) -> None:
    code.parent.rename(tmp_path / "vcp-machine-code")
    compiled, warnings = run(programs, tmp_path, "vcp-machine-code")
    assert compiled and "not the absolute path of a folder" in warnings


def test_damaged_code_is_passed_over_with_a_warning(
    programs: Programs, code: Path, tmp_path: Path
) -> None:
    code.write_bytes(code.read_bytes()[:-1])
    compiled, warnings = run(programs, tmp_path, code.parent)
    assert compiled
    assert warnings.startswith(f"vcp: warning: not using the machine code in {code}: it is damaged")


def test_a_node_and_the_rerun_load_it(start_daemon: Any, start_node: Any, code: Path) -> None:
    setting = ["--machine-code-dir", code.parent]
    daemon = start_daemon(args=setting)
    node = start_node(daemon, args=setting)
    task = tasks.completed(daemon.admin, HELLO, verification={"mode": "recheck", "probability": 1})
    assert task["result"]["output_text"] == "hello"
    eventually(lambda: LOADED in node.log() and LOADED in daemon.log(), "both log lines")


def test_the_local_node_loads_it(start_daemon: Any, code: Path) -> None:
    daemon = start_daemon(args=["--machine-code-dir", code.parent, "--local-slots", 1])
    assert tasks.completed(daemon.admin, HELLO)["result"]["output_text"] == "hello"
    assert os.listdir(daemon.data_dir / "local-node/compiled") == ["key"]


@pytest.fixture
def prefix(code: Path, tmp_path: Path) -> Path:
    """An installation like the wheel's, which lists its code instead of having an archive."""
    for folder in ["bin", "lib", "lib/vcp", "lib/vcpd"]:
        (tmp_path / folder).mkdir(0o755)
    (tmp_path / "bin/vcp-node-linux-amd64").write_text("a program")
    (tmp_path / "lib/vcpd/vcp-machine-code-amd64.list").write_text(f"{code.name} large.code\n")
    code.with_name("large.code").write_bytes(os.urandom(2**20 + 1))
    shutil.copytree(code.parent, tmp_path / "lib/vcp/machine-code")
    return tmp_path


def test_the_coordinator_packs_only_the_listed_code(
    start_daemon: Any, code: Path, prefix: Path
) -> None:
    (prefix / "lib/vcp/machine-code/private.code").write_text("a secret")
    first, second = (start_daemon(args=["--node-programs", prefix / "bin"]) for _ in range(2))
    packed = first.anonymous.get("/join/machine-code/amd64").body

    with tarfile.open(fileobj=io.BytesIO(packed), mode="r:gz") as archive:
        folder, *files = archive.getmembers()
        assert folder.isdir() and [it.mode for it in archive] == [0o755, 0o644, 0o644]
        assert {it.name: archive.extractfile(it).read() for it in files} == {
            f"vcp-machine-code/{it.name}": it.read_bytes() for it in code.parent.iterdir()
        }
    # An invitation pins the hash, and must also work after a restart.
    assert sha256(packed).hexdigest().encode() in second.anonymous.get("/join/install.sh").body

    (prefix / "lib/vcp/machine-code/large.code").write_text("upgraded")
    (prefix / "bin/vcp-node-linux-amd64").write_text("upgraded")
    assert first.admin.get("installer").status == 200
    upgraded = first.anonymous.get("/join/machine-code/amd64")
    assert upgraded.status == 200 and upgraded.body != packed


@pytest.mark.parametrize(
    ("listed", "mode"),
    [("missing.code", 0o755), ("../machine-code/large.code", 0o755), ("large.code", 0o777)],
)
def test_unusable_code_does_not_keep_machines_from_joining(
    start_daemon: Any, prefix: Path, listed: str, mode: int
) -> None:
    (prefix / "lib/vcpd/vcp-machine-code-amd64.list").write_text(listed)
    (prefix / "lib/vcp/machine-code").chmod(mode)
    daemon = start_daemon(args=["--node-programs", prefix / "bin"])
    assert daemon.anonymous.get("/join/machine-code/amd64").status == 404
    assert daemon.anonymous.get("/join/vcp-node/amd64").body == b"a program"
    eventually(lambda: "not offering the code in" in daemon.log(), "the warning")


def test_an_invalid_module_leaves_nothing(programs: Programs, wat: Any, tmp_path: Path) -> None:
    module = wat(modules.command("(i32.const 1)"))
    done = programs.run("vcp", "modules", "compile", module, "--out", tmp_path / "code")
    assert done.returncode == 1 and b"type mismatch" in done.stderr
    assert not (tmp_path / "code").exists()


def test_compiling_into_an_untrusted_folder_warns(programs: Programs, wat: Any, code: Path) -> None:
    code.parent.chmod(0o777)
    done = programs.run("vcp", "modules", "compile", wat(HELLO), "--out", code.parent)
    assert done.returncode == 0 and b"will not load code from this folder" in done.stderr


def test_several_jobs_compile_into_one_folder(programs: Programs, wat: Any, code: Path) -> None:
    command = ["modules", "compile", wat(HELLO), "--out", code.parent]
    with ThreadPoolExecutor(6) as pool:
        for done in pool.map(lambda _: programs.run("vcp", *command), range(6)):
            assert (done.returncode, done.stderr) == (0, b"")
    assert list(code.parent.iterdir()) == [code]

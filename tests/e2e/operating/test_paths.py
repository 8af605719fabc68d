# SPDX-License-Identifier: Apache-2.0
"""Paths, URLs and addresses in settings mean what they seem to mean, or are refused."""

import os
import pwd
import re
from pathlib import Path

import pytest

from harness.expect import ok
from harness.programs import Daemon, Programs


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Gives the programs an empty home directory, and another one to work in."""
    for name in ("home", "work"):
        (tmp_path / name).mkdir()
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.chdir(tmp_path / "work")
    return tmp_path / "home"


def refusal(programs: Programs, name: str, *arguments: object) -> str:
    done = programs.run(name, *arguments, timeout=20)
    assert done.returncode == 2, done.stderr
    return str(done.stderr.decode())


@pytest.mark.parametrize("start", ["~", "$HOME", "${HOME}"])
def test_a_data_directory_in_the_home_directory_must_be_prepared(programs: Programs, home: Path,
                                                                 start: str) -> None:
    flag = f"--data-dir={start}/mesh"
    for command in (["vcpd"], ["vcpd", "--check-config"]):
        assert f"folder named {start} " in refusal(programs, *command, flag)
    (home / "mesh").mkdir()
    assert programs.run("vcpd", flag, "--check-config").returncode == 0
    (home / "mesh/notes.txt").touch()
    assert f"{home}/mesh, which has no data" in refusal(programs, "vcpd", flag, "--check-config")
    assert not os.listdir()


def test_a_mesh_in_a_folder_named_tilde_is_never_replaced_by_an_empty_one(
        programs: Programs, home: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    old = Daemon(programs, tmp_path / "old", data_dir=Path("~/mesh").absolute()).start()
    token = old.admin_token
    assert old.terminate() == 0
    daemon = Daemon(programs, tmp_path / "new", data_dir="~/mesh").start()
    ok(daemon.admin.get("whoami"))
    assert daemon.admin_token == token
    assert f"is taken as {old.data_dir}" in daemon.log()
    assert daemon.terminate() == 0

    monkeypatch.chdir(tmp_path)
    assert "folder named ~" in refusal(programs, "vcpd", "--data-dir=~/mesh")
    old.data_dir.rename(home / "mesh")
    daemon.start()
    assert programs.run("vcp", "--server", daemon.url, "--token-file=~/mesh/admin.token",
                        "nodes", "list").returncode == 0
    assert (home / "mesh/admin.token").read_text().strip() == token

    login = {"VCP_LOGIN_FILE": "~/login.json"}
    done = programs.run("vcp", "login", daemon.url, stdin=token.encode(), env=login)
    assert done.returncode == 0, done.stderr
    assert (home / "login.json").exists()
    assert not Path("~").exists()
    programs.end(daemon)


def test_a_relative_data_directory_does_not_pass_over_the_one_beside_the_settings(
        programs: Programs, home: Path) -> None:
    (home / "vcpd.toml").write_text('data_dir = "mesh"\n')
    check = ["vcpd", "--config=~/vcpd.toml", "--check-config"]
    done = programs.run(*check)
    assert done.returncode == 0
    assert f"it means {Path.cwd()}/mesh" in done.stderr.decode()
    (home / "mesh/store").mkdir(parents=True)
    assert f"There is data in {home}/mesh" in refusal(programs, *check)
    assert programs.run(*check, "--data-dir", "mesh").returncode == 0
    assert programs.run(*check, cwd=home).stderr == b""


def test_other_paths_find_the_home_directory(programs: Programs, home: Path) -> None:
    assert f"{home}/x is not a directory" in refusal(programs, "vcpd", "--node-programs=~/x")
    user = pwd.getpwuid(os.geteuid())
    said = refusal(programs, "vcpd", f"--tls-certificate=~{user.pw_name}/absent", "--tls-key=k")
    assert f"no file {user.pw_dir}/absent" in said
    node = ["vcp-node", "--coordinator", "http://127.0.0.1:1", "--data-dir", home / "node"]
    for flag in ("--token-file=~/absent", "--fl-data=scans=$HOME/absent"):
        assert f"{home}/absent" in programs.run(*node, flag, timeout=20).stderr.decode()
    (home / "empty.wat").write_text('(module (func (export "_start")))')
    done = programs.run("vcp", "run", "~/empty.wat", "--input=~/empty.wat", "--file=a=~/empty.wat")
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize(("flag", "cause"), [
    ("--data-dir=", "is empty"),
    ("--data-dir=file:///mesh", "is a URL"),
    ("--listen=mesh.example.org:8080", "an IP address"),
    ("--listen=::1", "an IP address"),
    ("--cors-origins=mesh.example.org", "is not SCHEME"),
])
def test_the_check_and_a_start_refuse_the_same_settings(programs: Programs, home: Path, flag: str,
                                                        cause: str) -> None:
    said = refusal(programs, "vcpd", flag, "--check-config")
    assert cause in said
    assert refusal(programs, "vcpd", flag) == said
    assert not os.listdir()


@pytest.mark.parametrize(("data_dir", "flags", "cause"), [
    (" mesh", [], "white space"),
    ("~no-such-user/mesh", [], "names no user"),
    ("meshes/$USER", [], "contains a variable"),
    ("mesh", ["--url=mesh.example.org:8443"], "must begin with http"),
    ("mesh", ["--url=https://mesh.example.org:84430"], "the port"),
    ("mesh", ["--url=https://mesh.example.org/?a=b"], "unexpected character"),
    ("mesh", ["--url=https://mesh.example.org/api/v1/"], "leave out /api/v1"),
    ("mesh", ["--url=https://me:hunter2@mesh.example.org"], "must have the form"),
    ("mesh", ["--cors-origins=https://mesh.example.org:84430"], "is not SCHEME"),
])
def test_a_start_only_warns_of_mistakes_that_earlier_releases_ran_with(
        programs: Programs, home: Path, data_dir: str, flags: list[str], cause: str) -> None:
    assert cause in refusal(programs, "vcpd", f"--data-dir={data_dir}", *flags, "--check-config")
    daemon = Daemon(programs, home, data_dir=data_dir, args=flags).start()
    assert cause in daemon.log()
    assert "hunter2" not in daemon.log()
    programs.end(daemon)


def test_a_new_node_finds_the_home_directory_and_an_old_one_its_folder(programs: Programs,
                                                                       home: Path) -> None:
    Path("~/old").mkdir(parents=True)
    for given, used in [("~/new", home / "new"), ("$HOME/other", home / "other"),
                        ("~/old", Path("~/old")), ("nodes/$USER", Path("nodes/$USER"))]:
        # The missing token ends the node as soon as it has its directory.
        done = programs.run("vcp-node", "--coordinator=http://127.0.0.1:1", "--token-file=absent",
                            f"--data-dir={given}")
        assert (used / "lock").exists(), done.stderr
    assert "a variable" in refusal(programs, "vcp-node", "check", "--data-dir=other/$USER")


def test_each_type_name_is_known_to_be_a_path_or_not() -> None:
    """A new name for paths must be added to `kind_of` too, or its options would not expand ~."""
    paths = {"DIR", "FILE", "FOLDER", "KEYS", "MODEL", "MODULE", "PATH"}
    others = {"AGE", "CIRCUIT", "CODE", "DATE", "DURATION", "FLOAT", "GAS", "INVITATION", "JOB",
              "JSON", "K", "KEY", "NAME", "NODE", "REQUIREMENT", "SET", "TASK", "TASK_OR_RUN",
              "TEXT", "TOKEN", "URL", "WEBHOOK", "CAUSE", "LIST"}
    used = {name for source in (Path(__file__).parents[3] / "src").rglob("*.?pp")
            for name in re.findall(r'type_name\("(\w+)"', source.read_text())}
    assert "FILE" in used
    assert not used - paths - others


def test_the_check_finds_a_file_in_place_of_the_data_directory(programs: Programs,
                                                               home: Path) -> None:
    Path("file").touch()
    assert "Not a directory" in refusal(programs, "vcpd", "--data-dir=file", "--check-config")


def test_localhost_and_an_origin_with_its_default_port_work(programs: Programs,
                                                            tmp_path: Path) -> None:
    daemon = Daemon(programs, tmp_path, args=["--cors-origins", "https://mesh.example.org:443"])
    daemon.host = "localhost"
    response = daemon.start().admin.get("nodes", headers={"Origin": "https://mesh.example.org"})
    assert response.header("Access-Control-Allow-Origin") == "https://mesh.example.org"
    programs.end(daemon)

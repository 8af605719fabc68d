# SPDX-License-Identifier: Apache-2.0
"""The programs and libraries that `cmake --install` installs work from their prefix."""

import gzip
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from harness import modules, tasks
from harness.programs import Daemon, NodeAgent, Programs

ROOT = Path(__file__).resolve().parents[3]
PROOF = ROOT / "tests/lib/zk/data/snarkjs/product"


def run(*command, timeout=600, **options):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True,
                          timeout=timeout, check=False, **options)
    assert done.returncode == 0, done.stdout[-4000:] + done.stderr[-4000:]
    return done.stdout


@pytest.fixture(scope="module")
def prefix(programs, tmp_path_factory):
    build = programs.bin_dir.parent
    assert (build / "cmake_install.cmake").exists(), "the programs are not in a build directory"
    path = tmp_path_factory.mktemp("installed") / "x"
    listed = run("cmake", "--install", build, "--prefix", path)
    files = [line.split(": ", 1)[1] for line in listed.splitlines()
             if line.startswith(("-- Installing", "-- Up-to-date"))]
    assert files and all(Path(file).is_relative_to(path) for file in files), files
    return path


@pytest.fixture(scope="module")
def installed(prefix, tmp_path_factory):
    """A coordinator and a node, started from the installation prefix."""
    there = Programs(prefix / "bin")
    daemon = Daemon(there, tmp_path_factory.mktemp("vcpd")).start()
    agent = NodeAgent(there, tmp_path_factory.mktemp("node"), daemon).start()
    yield daemon
    there.end(agent)
    there.end(daemon)


def test_installed_programs_run_a_task(installed, prefix):
    task = tasks.completed(installed.submitter(), modules.echo())
    shown = run(prefix / "bin/vcp", "--server", installed.url, "--token-file",
                installed.token_file(), "tasks", "show", task["task_id"])
    assert "completed" in shown


def test_installed_settings_and_units_name_the_prefix(prefix):
    run(prefix / "bin/vcpd", "--config", prefix / "etc/vcp/vcpd.toml", "--check-config")
    for program in ("vcpd", "vcp-node"):
        settings = (prefix / f"etc/vcp/{program}.toml").read_text()
        assert f'data_dir = "{prefix}/var/lib/{program}"' in settings
        unit = (prefix / f"lib/systemd/system/{program}.service").read_text()
        assert f"ExecStart={prefix}/bin/{program} --config {prefix}/etc/vcp/{program}.toml" in unit


@pytest.mark.parametrize("program", ["vcpd", "vcp-node"])
def test_installing_again_keeps_the_settings(programs, tmp_path, program):
    def install():
        return run("cmake", "--install", programs.bin_dir.parent, "--prefix", "/usr/local",
                   "--component", program, env={**os.environ, "DESTDIR": str(tmp_path)})

    said = install()
    assert f"are in /usr/local/etc/vcp/{program}.toml" in said
    assert ("token in /usr/local/etc/vcp/node.token" in said) == (program == "vcp-node")
    [settings] = [path for path in tmp_path.glob("usr/local/etc/**/*") if path.is_file()]
    settings.write_text("edited")
    settings.chmod(0o600)
    os.utime(settings, (0, 0))  # CMake skips a file that is as old as its source.
    assert f"Keeping: {settings}" in install()
    assert (settings.read_text(), settings.stat().st_mode & 0o777) == ("edited", 0o600)

    settings.unlink()
    settings.symlink_to(tmp_path / "unmounted")
    install()
    assert settings.is_symlink() and not settings.exists()
    shutil.rmtree(tmp_path / "usr")


def test_settings_outside_destdir_do_not_count(programs, prefix, tmp_path):
    run("cmake", "--install", programs.bin_dir.parent, "--prefix", prefix,
        "--component", "vcp-node", env={**os.environ, "DESTDIR": str(tmp_path)})
    assert Path(f"{tmp_path}{prefix}/etc/vcp/vcp-node.toml").is_file()


def test_installed_alerts_link_to_the_installed_manual(prefix):
    folder = prefix / "share/vcpd/monitoring"
    manual = prefix / "share/doc/vcpd/operating/monitoring.md"
    rules = (folder / "alerts.yml").read_text()
    assert rules.count(f"runbook_url: {manual.as_uri()}#") == rules.count("- alert:") > 0
    assert manual.exists()
    assert (folder / "dashboard.json").exists()


@pytest.mark.parametrize("page, says", [
    ("man8/vcpd.8", "lease\\-ttl\\-ms"), ("man8/vcp-node.8", "only\\-when"),
    ("man1/vcp.1", "vcp tasks cancel"), ("man1/vcp-load.1", "max\\-p99")])
def test_manual_pages_have_every_option_and_command(prefix, page, says):
    text = gzip.decompress((prefix / f"share/man/{page}.gz").read_bytes()).decode()
    assert says in text


def test_installing_works_if_vcp_load_was_not_built(programs, tmp_path):
    rules = (programs.bin_dir.parent / "deploy/cmake_install.cmake").read_text()
    script = tmp_path / "install.cmake"
    script.write_text(rules.replace(programs.path("vcp-load"), str(tmp_path / "vcp-load")))
    run("cmake", f"-DCMAKE_INSTALL_PREFIX={tmp_path}", "-DCOMPONENT=vcp", "-P", script)
    assert (tmp_path / "bin/vcp").exists()
    assert not list(tmp_path.rglob("vcp-load*"))


def test_a_project_finds_the_installed_libraries(installed, prefix, tmp_path):
    build = tmp_path / "build"
    run("cmake", "-S", ROOT / "tests/consumer", "-B", build, "-G", "Ninja",
        f"-DCMAKE_PREFIX_PATH={prefix}")
    run("cmake", "--build", build)

    files = tmp_path / "files"
    shutil.copytree(PROOF, files)
    (files / "program.wat").write_text(modules.echo())
    client = installed.submitter()
    task = tasks.completed(client, modules.echo())
    receipt = client.get(f"tasks/{task['task_id']}/receipt")
    (files / "receipt.json").write_bytes(receipt.body)
    (files / "log.key").write_bytes(installed.anonymous.get("/log/key").body.strip())
    said = run(build / "consumer", installed.url, installed.token("submitter"), files)
    leaf = receipt.json()["leaf_index"]
    assert said.splitlines() == ["output: some input", "proof: 1", f"receipt: {leaf}"]


def test_every_installed_header_stands_alone(prefix, tmp_path):
    headers = sorted((prefix / "include").rglob("*.hpp"))
    assert headers
    source = tmp_path / "headers.cpp"
    for header in headers:
        source.write_text(f'#include "{header.relative_to(prefix / "include")}"\n')
        run("c++", "-std=c++23", "-fsyntax-only", "-I", prefix / "include", source)


@pytest.mark.costly
def test_a_project_fetches_the_libraries(tmp_path):
    """Compiles one library and the project's own file, which needs the libraries' settings."""
    build = tmp_path / "build"
    run("cmake", "-S", ROOT / "tests/consumer", "-B", build, "-G", "Ninja", f"-DFETCH={ROOT}")
    run("cmake", "--build", build, "--target", "vcp_log", "CMakeFiles/consumer.dir/main.cpp.o")

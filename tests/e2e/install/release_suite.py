# SPDX-License-Identifier: Apache-2.0
"""The files that scripts/release has written to build/dist, on systems without our libraries.

This is a step of `scripts/test --long`. Debian's roots, an older glibc and uv are downloaded once.
"""

import hashlib
import json
import re
import shutil
import sys
import zipfile
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.machines import roots
from harness.machines.machine import skip_unless_permitted
from harness.postgresql.shared import Database
from harness.programs import HEARTBEAT_INTERVAL, Daemon, NodeAgent, Programs
from harness.stretches import travellers
from harness.stretches.turns import Turns
from harness.tools.inference import inference_program
from harness.tools.packages import CACHE, from_conda_forge, installed, succeed

ROOT = Path(__file__).resolve().parents[3]
DIST = ROOT / "build" / "dist"
HOST = "mesh.test"
TIMEOUT_SEC = 600
UV = ["uv==0.14.1"]
GLIBC = {"ld-linux-x86-64.so.2", "libc.so.6", "libm.so.6"}
# Where each system keeps its certificate authorities. The empty one follows Red Hat.
BUNDLES = {
    "bookworm": "etc/ssl/certs/ca-certificates.crt",
    "trixie": "etc/ssl/certs/ca-certificates.crt",
    "empty": "etc/pki/tls/certs/ca-bundle.crt",
}

# Writes values that processors disagree on: two NaNs, and a sum that is 0 unless it is fused.
FLOATS = modules.command(
    """
    (f64.store (i32.const 64) (f64.div (f64.load (i32.const 128)) (f64.load (i32.const 128))))
    (f64.store (i32.const 72) (f64.sqrt (f64.sub (f64.load (i32.const 128)) (f64.const 1))))
    (f64.store (i32.const 80) (f64.add (f64.load (i32.const 128)) (f64.const 0.1)))
    (f64.store (i32.const 80)
      (f64.sub (f64.mul (f64.load (i32.const 80)) (f64.const 10)) (f64.const 1)))
    """
    + modules.write(1, 64, 24),
    ["fd_write"],
)

FUNCTIONS = """
from ambient_vcp import Mesh

mesh = Mesh()

@mesh.function
def square(x):
    return x * x

@mesh.function
def total(count):
    import numpy
    return int(numpy.arange(count).sum())

print(square(7), total(10))
"""

Use = Callable[[Programs], Programs]


@pytest.fixture
def use() -> Iterator[Use]:
    """Ends what the test has started from the given programs, and prints their logs."""
    used: list[Programs] = []

    def add(programs: Programs) -> Programs:
        used.append(programs)
        return programs

    yield add
    for programs in used:
        for name, log in programs.logs():
            print(f"The log of {name}:\n{log}")
        programs.end_all()


@pytest.fixture
def certificate(tmp_path: Path) -> Path:
    """A self-signed certificate for HOST and 127.0.0.1, with its key beside it."""
    path = tmp_path / "server.pem"
    options = "-x509 -noenc -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=test".split()
    options += ["-addext", f"subjectAltName=DNS:{HOST},IP:127.0.0.1"]
    succeed("openssl", "req", *options, "-out", path, "-keyout", path.with_suffix(".key"))
    return path


@pytest.fixture(params=BUNDLES)
def system(
    request: pytest.FixtureRequest, use: Use, certificate: Path, tmp_path: Path
) -> Iterator[Programs]:
    """The programs in another root, which trusts `certificate` and finds HOST by DNS."""
    skip_unless_permitted()
    root, shared = tmp_path.with_name(tmp_path.name + "-root"), tmp_path
    programs = use(roots.programs_in(root, shared))
    if request.param == "empty":
        fill_empty_root(root)
    else:
        succeed("cp", "--archive", roots.bare_debian(request.param), root)
        assert "myhostname" in (root / "etc/nsswitch.conf").read_text()
        debs = [shutil.copy(deb, shared) for deb in DIST.glob("*_amd64.deb")]
        output_of(programs, "dpkg", "--force-unsafe-io", "--install", *debs)
    bundle = root / BUNDLES[request.param]
    bundle.parent.mkdir(parents=True, exist_ok=True)
    public = Path("/etc/ssl/certs/ca-certificates.crt").read_text()
    bundle.write_text(public + certificate.read_text())
    (root / "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
    with roots.private_network(), roots.name_server(HOST):
        yield programs
    programs.end_all()
    shutil.rmtree(root)


def fill_empty_root(root: Path) -> None:
    """Adds the programs, and the three files of glibc that vcpd needs, as RHEL 9 has them."""
    environment = from_conda_forge("oldest-glibc", "sysroot_linux-64=2.34").parent
    glibc = environment / "x86_64-conda-linux-gnu/sysroot/lib64"
    for folder in ["usr/bin", "lib64", "etc"]:
        (root / folder).mkdir(parents=True)
    for name in ["vcp", "vcp-node", "vcpd"]:
        shutil.copy(DIST / f"{name}-linux-amd64", root / "usr/bin" / name)
    for name in GLIBC:
        shutil.copy(glibc / name, root / "lib64")


def output_of(programs: Programs, name: str, *arguments: object, **variables: str) -> str:
    done = programs.run(name, *arguments, env=variables, timeout=TIMEOUT_SEC)
    assert done.returncode == 0, done.stdout.decode() + done.stderr.decode()
    return str(done.stdout.decode())


def submit(programs: Programs, daemon: Daemon, url: str, source: str, *options: str) -> str:
    module = daemon.work_dir / "module.wat"
    module.write_text(source)
    connection = ["--server", url, "--token-file", daemon.token_file()]
    return output_of(programs, "vcp", *connection, "submit", module, *options)


def assert_offers_both_architectures(daemon: Daemon) -> None:
    for architecture in ["amd64", "arm64"]:
        offered = daemon.anonymous.get(f"/join/vcp-node/{architecture}")
        released = (DIST / f"vcp-node-linux-{architecture}").read_bytes()
        assert hashlib.sha256(offered.body).digest() == hashlib.sha256(released).digest()
    assert daemon.anonymous.request("HEAD", "/join/machine-code/amd64").status == 200


def wheel() -> Path:
    [found] = DIST.glob("ambient_vcp-*-manylinux_2_34_x86_64.whl")
    return found


def test_the_release_has_the_inference_program() -> None:
    assert (DIST / "infer.wasm").read_bytes() == inference_program().read_bytes()


def test_the_checksums_cover_every_file() -> None:
    checked = succeed("sha256sum", "--check", "--strict", "SHA256SUMS", cwd=DIST)
    names = {line.removesuffix(": OK") for line in checked.splitlines()}
    assert names | {"SHA256SUMS"} == {file.name for file in DIST.iterdir()}


def test_the_quickstart_runs_the_release(use: Use, tmp_path: Path) -> None:
    printed = succeed(ROOT / "scripts/quickstart", "--once", "--from", DIST)
    assert "100 the" in printed and "weakest link: rechecked" in printed

    download = ROOT / "build/download"
    daemon = Daemon(use(Programs(download / "bin")), tmp_path / "vcpd").start(TIMEOUT_SEC)
    assert_offers_both_architectures(daemon)
    manual = "".join(page.read_text() for page in (ROOT / "docs").rglob("*.md"))
    examples = set(re.findall(r"build/release/(examples/\w+\.\w+)", manual))
    assert examples and [it for it in examples if not (download / it).exists()] == []


@pytest.mark.parametrize("platform", ["any", "x86_64"])
def test_a_wheel_has_the_licences_of_its_contents(platform: str) -> None:
    [file] = DIST.glob(f"*{platform}.whl")
    with zipfile.ZipFile(file) as archive:
        names = archive.namelist()
        texts = {Path(it).name: archive.read(it) for it in names if ".dist-info/licenses/" in it}
    assert {Path(it).stem for it in names if it.endswith(".wasm")} == {"python", "python-numpy"}
    assert texts["LICENSE"] == (ROOT / "LICENSE").read_bytes()
    expected = ["Python Software Foundation", "NumPy Developers", "Julian Seward", "Rich Felker"]
    if platform != "any":
        expected += ["regalloc2", "Daniel Stenberg", "GNU LESSER GENERAL PUBLIC LICENSE"]
    assert [it for it in expected if it.encode() not in texts["NOTICES.txt"]] == []


@pytest.mark.parametrize("architecture", ["amd64", "arm64"])
@pytest.mark.parametrize("name", ["vcp", "vcp-load", "vcp-node"])
def test_a_static_program_is_also_in_its_package(
    name: str, architecture: str, tmp_path: Path
) -> None:
    program = DIST / f"{name}-linux-{architecture}"
    headers = succeed("readelf", "--program-headers", "--dynamic", program)
    assert "INTERP" not in headers and "NEEDED" not in headers
    assert "Position-Independent" in headers

    package = "vcp" if name == "vcp-load" else name
    [deb] = DIST.glob(f"{package}_*_{architecture}.deb")
    succeed("dpkg-deb", "--raw-extract", deb, tmp_path)
    succeed("md5sum", "--check", "--quiet", "DEBIAN/md5sums", cwd=tmp_path)
    succeed("cmp", program, tmp_path / "usr/bin" / name)
    has_code = (DIST / f"vcp-machine-code-{architecture}.tar.gz").exists()
    assert len(list(tmp_path.glob(f"usr/lib/{package}/machine-code/*"))) == (2 if has_code else 0)


def test_vcpd_needs_only_glibc_and_keeps_its_allocator() -> None:
    dynamic = succeed("readelf", "--dynamic", "--dyn-syms", "--wide", DIST / "vcpd-linux-amd64")
    assert set(re.findall(r"Shared library: \[(.*)\]", dynamic)) <= GLIBC
    assert re.search(r" \d+ malloc$", dynamic, re.MULTILINE), "vcpd does not define malloc"


def test_vcpd_has_the_sandbox_for_browsers(use: Use, tmp_path: Path) -> None:
    programs = use(roots.wrap(tmp_path / "bin", {"vcpd": [DIST / "vcpd-linux-amd64"]}))
    daemon = Daemon(programs, tmp_path / "vcpd").start(TIMEOUT_SEC)

    assert daemon.anonymous.get("/web/tab/core.wasm").body.startswith(b"\0asm")
    assert daemon.anonymous.get("/vcp-replay.html").body == (DIST / "vcp-replay.html").read_bytes()
    assert "/join#" in ok(daemon.admin.post("invitations", json={}), 201)["link"]


def test_a_mesh_runs_by_host_name_and_the_systems_authorities(
    system: Programs, certificate: Path, tmp_path: Path
) -> None:
    tls = ["--tls-certificate", certificate, "--tls-key", certificate.with_suffix(".key")]
    daemon = Daemon(system, tmp_path / "vcpd", args=tls, ca_file=certificate).start(TIMEOUT_SEC)
    url = f"https://{HOST}:{daemon.port}"
    NodeAgent(system, tmp_path / "node", daemon, url=url).start(TIMEOUT_SEC)

    assert submit(system, daemon, url, modules.printing("hello")) == "hello"
    assert b"# TYPE " in daemon.admin.get("/metrics").body

    # A name that is not found reaches every name service that the system lists.
    done = system.run("vcp", "--server", "https://unknown.test", "nodes", env={"VCP_TOKEN": "x"})
    assert done.returncode == 1 and b"resolve" in done.stderr, done


@pytest.mark.parametrize("system", ["empty"], indirect=True)
def test_vcpd_catches_exceptions_with_the_oldest_glibc(system: Programs) -> None:
    done = system.run("vcpd", "--unknown")  # CLI11 reports this with an exception.
    assert done.returncode == 2 and b"--unknown" in done.stderr, done


@pytest.mark.parametrize("system", ["trixie"], indirect=True)
def test_the_package_offers_both_architectures(system: Programs, tmp_path: Path) -> None:
    assert_offers_both_architectures(Daemon(system, tmp_path / "vcpd").start(TIMEOUT_SEC))


@pytest.mark.parametrize("system", ["empty"], indirect=True)
def test_vcpd_reaches_postgresql_over_tls(
    system: Programs, certificate: Path, tmp_path: Path
) -> None:
    database = Database("listen_addresses=127.0.0.1")
    try:
        for file, name in [(certificate, "crt"), (certificate.with_suffix(".key"), "key")]:
            copy = shutil.copy(file, database.directory / "data" / f"server.{name}")
            shutil.chown(copy, "postgres")
        database.execute("alter system set ssl = on")
        database.crash()
        database.start()
        store = f"postgresql://vcp@{HOST}/postgres?sslmode=verify-full&sslrootcert={certificate}"
        system.store_of = lambda _: store
        daemon = Daemon(system, tmp_path / "vcpd", args=["--local-slots", 1]).start(TIMEOUT_SEC)

        assert submit(system, daemon, daemon.url, modules.printing("hello")) == "hello"
        assert database.execute("select count(*) > 0 from pg_stat_ssl where ssl") == "t"
    finally:
        database.end()


def test_arm64_agrees_with_amd64(use: Use, programs: Programs, tmp_path: Path) -> None:
    skip_unless_permitted()
    arm64 = use(roots.emulated(DIST, tmp_path))
    daemon = Daemon(use(programs), tmp_path / "vcpd", args=["--auto-tls"])
    daemon.ca_file = daemon.data_dir / "authority.pem"
    daemon.start(TIMEOUT_SEC)
    for name, found in [("amd64", programs), ("arm64", arm64)]:
        trust = ["--ca-file", daemon.ca_file]
        NodeAgent(found, tmp_path / name, daemon, node_id=name, args=trust).start(TIMEOUT_SEC)
    assert "aarch64" in json.dumps(ok(daemon.admin.get("nodes/arm64")))

    for source in [FLOATS, modules.clock_and_random(), modules.writing("a", "b")]:
        options = ["--verify", "quorum", "--out-mb", "1", "--json"]
        options += ["--ca-file", str(daemon.ca_file)]
        task = json.loads(submit(arm64, daemon, daemon.url, source, *options))
        assert task["status"] == "completed"
        assert sorted(answer["node_id"] for answer in task["answers"]) == ["amd64", "arm64"]
        assert len({answer["gas_used"] for answer in task["answers"]}) == 1


def test_a_state_moves_between_amd64_and_arm64(
    use: Use, programs: Programs, tmp_path: Path
) -> None:
    skip_unless_permitted()
    arm64 = use(roots.emulated(DIST, tmp_path))
    options = {"args": ["--audit-percent", 0], "env": {HEARTBEAT_INTERVAL: "300"}}
    daemon = Daemon(use(programs), tmp_path / "vcpd", **options).start(TIMEOUT_SEC)
    with Turns(daemon, "amd64", "arm64") as turns:
        for name, found in zip(turns.names, [programs, arm64], strict=True):
            NodeAgent(found, tmp_path / name, daemon, node_id=name, url=turns.url).start(
                TIMEOUT_SEC
            )
        assert "aarch64" in json.dumps(ok(daemon.admin.get("nodes/arm64")))

        turns.check_busy_files(tmp_path)
        for source in [travellers.NANS, travellers.THROWING, travellers.TABLES]:
            turns.check(source)


def test_the_wheel_gives_a_mesh_that_runs_functions(use: Use, tmp_path: Path) -> None:
    succeed(sys.executable, "-m", "venv", tmp_path / "venv")
    programs = use(Programs(tmp_path / "venv" / "bin"))
    succeed(programs.path("pip"), "install", "--quiet", wheel())
    daemon = Daemon(programs, tmp_path / "vcpd").start(TIMEOUT_SEC)
    node = NodeAgent(programs, tmp_path / "node", daemon).start(TIMEOUT_SEC)
    script = tmp_path / "functions.py"
    script.write_text(FUNCTIONS)

    assert submit(programs, daemon, daemon.url, modules.printing("hello")) == "hello"
    connection = {"VCP_SERVER": daemon.url, "VCP_TOKEN": daemon.admin_token}
    assert output_of(programs, "python", "-I", script, **connection) == "49 45\n"
    assert node.log().count("loaded the installed machine code") == 2
    assert_offers_both_architectures(daemon)
    offered = tmp_path / "offered.tar.gz"
    offered.write_bytes(daemon.anonymous.get("/join/machine-code/amd64").body)
    succeed("tar", "-xzf", offered, cwd=tmp_path)
    succeed("diff", "--recursive", "vcp-machine-code", "venv/lib/vcp/machine-code", cwd=tmp_path)


def test_uvx_starts_the_coordinator(use: Use, tmp_path: Path) -> None:
    place = CACHE / "uv"
    make_environment = [sys.executable, "-m", "venv", "."]
    installed(place, UV, make_environment, [place / "bin" / "pip", "install", "--quiet", *UV])
    uvx = [place / "bin" / "uvx", "--system-certs", "--cache-dir", tmp_path / "cache"]
    uvx += ["--python", sys.executable, "--from", wheel()]
    succeed(*uvx, "vcpd", "--version")
    programs = use(roots.wrap(tmp_path / "bin", {"vcpd": [*uvx, "--offline", "vcpd"]}))
    daemon = Daemon(programs, tmp_path / "vcpd", args=["--local-slots", 1])
    try:
        tasks.completed(daemon.start(TIMEOUT_SEC).admin, modules.printing("hello"))
    finally:
        daemon.terminate(TIMEOUT_SEC)  # uv passes on SIGTERM, but SIGKILL would orphan vcpd.

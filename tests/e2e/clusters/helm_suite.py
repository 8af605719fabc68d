# SPDX-License-Identifier: Apache-2.0
"""The Helm chart on a real API server, with its pods run by a stand-in for the kubelet. The step
`clusters` runs this."""

import base64
import json
import os
import re
import shlex
import shutil
import signal
import ssl
import urllib.parse
from pathlib import Path

import pytest

from clusters.kubernetes import (
    BRIDGE,
    CHART,
    ControlPlane,
    Release,
    create_bridge,
    kubernetes_programs,
)
from clusters.network import enter_private_network
from harness import modules
from harness.postgresql.shared import Database
from harness.tools.s3 import MinIO
from harness.wait import eventually


class MinIOForPods(MinIO):
    """Listens on all addresses of the private network, which include the pods' bridge."""

    def command(self):
        return [word.replace("127.0.0.1:", ":") for word in super().command()]


@pytest.fixture(scope="module")
def minio(tmp_path_factory):
    """Is installed while there is a network to install it from, but not started."""
    return MinIOForPods(tmp_path_factory.mktemp("minio"))


@pytest.fixture(scope="module")
def plane(minio, tmp_path_factory):
    programs = kubernetes_programs()
    enter_private_network()
    create_bridge()
    started = ControlPlane(programs, tmp_path_factory.mktemp("kubernetes"))
    yield started
    started.daemons.end()


@pytest.fixture
def release(plane, programs, names, tmp_path):
    made = Release(plane, names("mesh"), programs.bin_dir, tmp_path)
    yield made
    made.daemons.end()
    for log in tmp_path.glob("vcp-*.log"):
        print(log.name, log.read_text()[-3000:])


def start_until(release, pod, probe):
    process = release.start(pod)
    eventually(lambda: process.poll() is not None or release.passes(pod, probe), probe, 60, 0.2)
    assert process.poll() is None
    return process


def stop(process):
    """Sends SIGTERM to the container's program, and returns its exit code."""
    child = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text()
    os.kill(int(child), signal.SIGTERM)
    return process.wait(60)


def add_node(release, coordinator, notes):
    """Creates the join token as the notes say, and starts a node."""
    command = re.search(r"-- (vcp tokens create --role join.*) >join.token", notes)[1]
    release.create_secret(re.search(r"secret generic (\S+)", notes)[1],
                          {"token": release.execute(coordinator, *shlex.split(command))})
    pods = release.get("deployment", "vcp-node")["status"]["replicas"]
    newest = max(release.pods("node", pods), key=lambda pod: pod["metadata"]["creationTimestamp"])
    return release.start(newest)


def runs_a_task(release, coordinator):
    script = ('cd /tmp && printf %s "$0" >echo.wat && seq 5000 >input && '
              'timeout 90 vcp submit echo.wat --input input')
    return release.execute(coordinator, "sh", "-c", script, modules.echo()).endswith("\n5000\n")


def nodes_of(release, coordinator):
    listed = release.execute(coordinator, "vcp", "nodes", "list", "--json")
    return re.findall(r'"host": ?"([^"]*)"', listed)


@pytest.mark.parametrize("auto_tls", [True, False])
def test_one_coordinator_on_a_volume(release, auto_tls):
    notes = release.install({"coordinator": {"autoTls": auto_tls,
                                             "settings": {"retain_ended_tasks": 20_000_000}}})
    [coordinator] = release.pods("coordinator", 1)
    process = start_until(release, coordinator, "readinessProbe")
    assert all(release.passes(coordinator, probe) for probe in ("startupProbe", "livenessProbe"))
    node = add_node(release, coordinator, notes)
    assert runs_a_task(release, coordinator)
    assert stop(process) == 0
    start_until(release, coordinator, "readinessProbe")
    assert nodes_of(release, coordinator) == ["host-1"]
    assert stop(node) == 0
    assert nodes_of(release, coordinator) == []


@pytest.fixture
def database(release):
    server = Database()
    release.extra_mounts = ["--bind", server.directory, "/database"]
    release.create_secret("database", {"url": "postgresql:///postgres?user=vcp&host=/database"})
    yield server
    server.end()


def test_two_coordinators_on_postgresql(release, database):
    values = {"postgresqlSecret": "database"}
    release.install({"coordinator": values})
    [first] = release.pods("coordinator", 1)
    leader = start_until(release, first, "readinessProbe")
    release.create_secret("keys", {key: release.execute(first, "cat", f"/var/lib/vcpd/{key}")
                                   for key in ("log.key", "authority.key")})
    authority = release.execute(first, "cat", "/var/lib/vcpd/authority.pem")
    notes = release.install({"coordinator": {**values, "keysSecret": "keys", "replicas": 2}})
    second = release.pods("coordinator", 2)[1]
    start_until(release, second, "startupProbe")
    assert not release.passes(second, "readinessProbe")
    add_node(release, first, notes)
    assert runs_a_task(release, first)
    assert stop(leader) == 0
    eventually(lambda: release.passes(second, "readinessProbe"), "the standby leads", 60, 0.2)
    assert runs_a_task(release, second)
    release.check_certificate(second, authority, "vcp")
    release.check_certificate(second, release.execute(second, "cat", "/var/lib/vcpd/authority.pem"),
                              "vcp-coordinator-1.vcp-pods")


def test_content_in_a_bucket(release, minio):
    try:
        bucket = minio.start().new_bucket()
        release.create_secret("aws", bucket.env(f"http://{BRIDGE}:{minio.port}"))
        notes = release.install({"coordinator": {"content": bucket.url(), "awsSecret": "aws"}})
        [coordinator] = release.pods("coordinator", 1)
        start_until(release, coordinator, "readinessProbe")
        add_node(release, coordinator, notes)
        assert runs_a_task(release, coordinator)
        assert max(bucket.sizes().values()) > 20_000
    finally:
        minio.stop()


def test_keda_asks_for_the_demand_of_these_nodes(release):
    release.install({})
    [coordinator] = release.pods("coordinator", 1)
    start_until(release, coordinator, "readinessProbe")
    rendered = release.plane.helm("template", "vcp", CHART, "--set",
                                  "keda.enabled=true,nodes.labels.site=a b,nodes.settings.gpu=true")
    assert "replicas:" not in rendered.stdout.partition("kind: Deployment")[2].partition("---")[0]
    token = json.loads(release.execute(coordinator, "vcp", "tokens", "create", "--role", "reader",
                                       "--json"))["token"]
    script = 'cd /tmp && printf %s "$0" >a.wat && vcp submit a.wat --no-wait --label "$1"'
    for label in ("site=a b", "site=other"):
        release.execute(coordinator, "sh", "-c", script, modules.echo(), label)
    triggers = re.findall(r'url: "(.*)"\n.*\n *valueLocation: (\w+)', rendered.stdout)
    assert [member for _, member in triggers] == ["held_nodes", "min_nodes", "threads"]
    for text, member in triggers:
        url = urllib.parse.urlsplit(text)
        status, body = release.request(coordinator, url.scheme, url.port, f"{url.path}?{url.query}",
                                       {"Authorization": f"Bearer {token}"})
        assert (status, json.loads(body)[member]) == (200, 0 if member == "held_nodes" else 1)


def test_keda_gets_all_that_it_needs_to_use_the_authority(plane: ControlPlane,
                                                          tmp_path: Path) -> None:
    """KEDA up to 2.17 reads one `authMode`. Later releases prefer `authModes`, use `ca` only with
    the mode `tls`, and then require a certificate that matches its key."""
    def render(more: str = "") -> str:
        return str(plane.helm("template", "vcp", CHART, "--set", f"keda.enabled=true{more}").stdout)

    rendered = render()
    assert re.findall("authMode.*", rendered) == ["authMode: bearer", "authModes: bearer,tls"] * 3
    assert re.findall(r"parameter: (\w+)", rendered) == ["token", "ca", "cert", "key"]
    assert "unsafeSsl" not in rendered
    for name, text in re.findall(r"(tls\.\w+): (\S+)", rendered):
        (tmp_path / name).write_bytes(base64.b64decode(text))
    ssl.create_default_context().load_cert_chain(tmp_path / "tls.crt", tmp_path / "tls.key")
    assert re.findall("authMode.*", render(",coordinator.autoTls=false")) == [
        "authMode: bearer"] * 3
    own = render(",keda.clientSecret=own")
    assert ("kind: Secret" in own, own.count('name: "own"')) == (False, 2)


def test_as_a_subchart_with_extra_volumes_and_annotations(release: Release, tmp_path: Path) -> None:
    parent = tmp_path / "parent"
    shutil.copytree(CHART, parent / "charts/ambient-vcp")
    (parent / "Chart.yaml").write_text(json.dumps({
        "apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": [
            {"name": "ambient-vcp", "version": "*", "condition": "ambient-vcp.enabled"}]}))
    extras = {"podAnnotations": {"a": "b"}, "extraVolumes": [{"name": "more", "emptyDir": {}}],
              "extraVolumeMounts": [{"name": "more", "mountPath": "/more"}]}
    release.install({"ambient-vcp": {
        "enabled": True, "fullnameOverride": "mesh", "nodes": extras,
        "coordinator": {**extras, "serviceAnnotations": {"c": "d"}}}}, parent)
    assert release.get("service", "mesh")["metadata"]["annotations"]["c"] == "d"
    selector = release.get("service", "mesh")["spec"]["selector"]
    assert selector["app.kubernetes.io/instance"] == "mesh"  # The parent may have a second mesh.
    for pod in release.pods("coordinator", 1) + release.pods("node", 2):
        assert pod["metadata"]["annotations"]["a"] == "b"
        assert pod["spec"]["containers"][0]["volumeMounts"][-1]["mountPath"] == "/more"


@pytest.mark.parametrize(("value", "complaint"), [
    ("coordinator.replicas=2", "postgresqlSecret"), ("coordinator.content=s3://a", "awsSecret"),
    ("nodes.thread=4", "thread"), ("nodes.settings.threads=4", "made by the chart"),
    ("coordinator.postgresqlSecret=postgresql://u:pw@h/db", "postgresqlSecret"),
    ("nodes.joinSecret=vcp_0123", "joinSecret"), ("nodes.labels.cuda=12", "cuda"),
    ("coordinator.settings.store=x", "made by the chart")])
def test_values_that_cannot_work_are_refused(plane, value, complaint):
    rendered = plane.helm("template", "vcp", CHART, "--set", value)
    assert (rendered.returncode, complaint in rendered.stderr) == (1, True), rendered.stderr


def test_a_misspelt_setting_is_named_by_the_program(plane, programs):
    rendered = plane.helm("template", "vcp", CHART, "--set", "coordinator.settings.retain_endd=7")
    ran = programs.run("vcpd", re.search(r'- vcpd\s+- "(.*)"', rendered.stdout)[1])
    assert (ran.returncode, b"--retain-endd" in ran.stderr) == (2, True), ran.stderr

# SPDX-License-Identifier: Apache-2.0
"""Which hosts webhooks may call.

Each test runs in a network namespace that has only a loopback device, so even a broken guard could
reach nothing but the test's own receivers. libcurl resolves names below .localhost by itself, to
127.0.0.1 and ::1.
"""

import json

import pytest

from harness.expect import invalid, problem
from harness.fakes.receiver import Hook
from harness.tools.packages import succeed

INTERNAL = "192.0.2.213"  # No machine has this address, so the marker makes a namespace.
pytestmark = pytest.mark.address(INTERNAL)


@pytest.fixture
def start_allowing(start_daemon):
    def start(*hosts, **options):
        devices = json.loads(succeed("ip", "-json", "link", "show", "up"))
        assert [device["ifname"] for device in devices if device] == ["lo"]
        return start_daemon(args=["--webhook-hosts", *hosts] if hosts else [], **options)
    return start


def test_webhooks_are_off_by_default(start_allowing, receiver):
    answer = start_allowing().admin.post("webhooks", json={"url": receiver.url})
    assert "webhook_hosts" in problem(answer, 403)["detail"]


def test_a_wildcard_allows_no_internal_address(start_allowing, make_receiver, receiver):
    admin = start_allowing("*").admin
    for url in (receiver.url, make_receiver(INTERNAL).url):
        invalid(admin.post("webhooks", json={"url": url}), "/url")
    hook = Hook(admin, receiver, url=f"http://service.localhost:{receiver.port}")
    invalid(admin.post(f"{hook.path}/url", json={"url": receiver.url}), "/url")
    hook.ping()
    assert "resolves to an address that is not allowed" in hook.attempt()["error"]
    assert receiver.connections == 0


def test_only_the_allowed_address_of_a_name_is_called(start_allowing, make_receiver, receiver):
    both = {"127.0.0.1": receiver, "::1": make_receiver("::1", receiver.port)}
    for address, allowed in both.items():
        admin = start_allowing("service.localhost", address).admin
        hook = Hook(admin, allowed, url=f"http://service.localhost:{receiver.port}")
        hook.ping()
        hook.drain()
        assert allowed.calls.get_nowait().headers["Host"] == f"service.localhost:{receiver.port}"
    assert [each.connections for each in both.values()] == [1, 1]


def test_proxies_and_redirects_are_ignored(start_allowing, make_receiver):
    receiver, elsewhere = make_receiver(INTERNAL), make_receiver(INTERNAL)
    proxies = dict.fromkeys(["http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY"], elsewhere.url)
    daemon = start_allowing("192.0.2.0/24", env={**proxies, "no_proxy": "", "NO_PROXY": ""})
    hook = Hook(daemon.admin, receiver)
    receiver.status, receiver.headers = 307, {"Location": elsewhere.url}
    hook.ping()
    assert "redirects are not followed" in hook.attempt()["error"]
    assert elsewhere.connections == 0


@pytest.mark.parametrize("hosts", [[], [INTERNAL]])
def test_a_host_that_is_no_longer_listed_is_not_called(start_allowing, receiver, hosts):
    before = start_allowing("127.0.0.1")
    hook = Hook(before.admin, receiver)
    before.terminate()
    hook.client = start_allowing(*hosts, data_dir=before.data_dir).admin
    hook.ping()
    assert "webhook_hosts" in hook.attempt()["error"]
    assert receiver.connections == 0


def test_a_malformed_entry_is_named(programs):
    done = programs.run("vcpd", "--check-config", "--webhook-hosts", "10.0.0.0/33")
    assert done.returncode == 2
    assert b"webhook_hosts: '10.0.0.0/33'" in done.stderr

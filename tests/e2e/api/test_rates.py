# SPDX-License-Identifier: Apache-2.0
"""Rate limits: what a client is told, and what it gets when it does not listen."""

import re

import pytest

from harness.expect import problem, status

POLICY = re.compile(r'^"(token|address)";q=(\d+);w=1$')
LEFT = re.compile(r'^"(token|address)";r=(\d+);t=\d+$')
RATE = 3
ADDRESS = "192.0.2.1"  # RFC 5737; only the test's own network namespace has it.


@pytest.fixture
def limited(make_daemon):
    """Starts a vcpd with a limit for each token."""
    return lambda *arguments: make_daemon(args=arguments).start()


@pytest.fixture
def limited_by_address(make_daemon):
    """Starts a vcpd on an address that a limit for addresses holds for: loopback is exempt."""
    def start(*arguments):
        daemon = make_daemon(args=["--behind-proxy", *arguments])
        daemon.host = ADDRESS
        return daemon.start()

    return start


def exhaust(client, path="tasks"):
    """Repeats a request, faster than the rate, until it is refused; returns all the answers."""
    answers = []
    while not answers or answers[-1].status != 429:
        assert len(answers) < 1000, "never refused"
        answers.append(client.get(path))
    return answers


def test_a_token_beyond_its_rate_is_refused(limited):
    daemon = limited("--rate-per-token", RATE)
    answers = exhaust(daemon.admin)
    assert len(answers) > RATE, "a burst of a second's requests is let through"
    assert problem(answers[-1], 429)["error"] == "rate_limited"


def test_a_refusal_says_when_to_come_again(limited):
    refused = exhaust(limited("--rate-per-token", RATE).admin)[-1]
    assert int(refused.header("Retry-After")) == 1


def test_every_answer_tells_the_policy_and_what_is_left(limited):
    for answer in exhaust(limited("--rate-per-token", RATE).admin):
        assert POLICY.match(answer.header("RateLimit-Policy")).groups() == ("token", str(RATE))
        name, left = LEFT.match(answer.header("RateLimit")).groups()
        assert name == "token" and 0 <= int(left) < RATE


def test_one_token_does_not_use_up_another_ones_rate(limited):
    daemon = limited("--rate-per-token", RATE)
    other = daemon.submitter()
    exhaust(daemon.admin)
    status(other.get("tasks"), 200)


@pytest.mark.address(ADDRESS)
def test_an_address_beyond_its_rate_is_refused_with_and_without_a_token(limited_by_address):
    daemon = limited_by_address("--rate-per-address", RATE)
    answers = exhaust(daemon.anonymous, "health")
    assert POLICY.match(answers[0].header("RateLimit-Policy")).groups() == ("address", str(RATE))
    exhaust(daemon.admin)


def test_a_proxy_on_loopback_has_no_rate_and_its_clients_tokens_have(limited):
    daemon = limited("--rate-per-token", RATE, "--rate-per-address", 1)
    for _ in range(5):
        answer = status(daemon.anonymous.get("health"), 200)
    assert answer.header("RateLimit") is None
    exhaust(daemon.admin)

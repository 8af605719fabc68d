# SPDX-License-Identifier: Apache-2.0
"""scripts/manual builds a site that needs no other host, and refuses broken links."""

import json
import re
import shutil
import threading
from collections.abc import Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from subprocess import CompletedProcess

import pytest
from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

from harness.tools.packages import run, succeed
from harness.tools.webdriver import CHROMIUM_FLAGS
from harness.wait import eventually
from manual.pages import ROOT

# An address with a host in a tag other than a link, or in a style sheet.
LOADS_FROM_A_HOST = re.compile(
    r"""<(?!a )\w+ [^>]*\b(?:src|href)=["']?(?:\w+:)?//[^>]*|(?:url\(|@import )["']?(?:\w+:)?//""")


@pytest.fixture
def browser() -> Iterator[webdriver.Chrome]:
    """Starts a Chromium that records its requests, and can reach only loopback."""
    options = webdriver.ChromeOptions()
    for flag in [*CHROMIUM_FLAGS, "--disable-background-networking", "--window-size=1400,900"]:
        options.add_argument(flag)
    options.set_capability("goog:loggingPrefs", {"performance": "ALL"})
    with webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options) as driver:
        yield driver


def texts(browser: webdriver.Chrome, selector: str) -> list[str]:
    return list(browser.execute_script(
        "return [...document.querySelectorAll(arguments[0])].map(it => it.textContent.trim())",
        selector))


# --- The real manual


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Path:
    directory = tmp_path_factory.mktemp("site")
    succeed(ROOT / "scripts/manual", directory)
    return directory


@pytest.fixture(params=["folder", "server"])
def address(request: pytest.FixtureRequest, site: Path) -> Iterator[str]:
    if request.param == "folder":
        yield site.as_uri()
        return
    handler = partial(SimpleHTTPRequestHandler, directory=site.parent)
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/{site.name}"
        server.shutdown()


def test_no_page_or_style_loads_from_another_host(site: Path) -> None:
    files = [*site.rglob("*.html"), *site.rglob("*.css")]

    assert site / "reference/endpoints.html" in files
    assert {file: found for file in files
            if (found := LOADS_FROM_A_HOST.findall(file.read_text(encoding="utf-8")))} == {}


def test_a_search_needs_no_other_host(browser: webdriver.Chrome, address: str) -> None:
    browser.get(f"{address}/reference/endpoints.html")
    browser.find_element(By.NAME, "query").send_keys("max_pending_per_owner")
    result = ".md-search-result__link[href*='reference/vcpd.html']"

    eventually(lambda: texts(browser, result), "a result of the search", 120, 0.2)

    events = [json.loads(entry["message"])["message"] for entry in browser.get_log("performance")]
    urls = [event["params"]["request"]["url"] for event in events
            if event["method"] == "Network.requestWillBeSent"]
    assert any("search_index" in url for url in urls)
    assert [url for url in urls if not url.startswith((address, "data:"))] == []


# --- A small manual

INDEX = """\
# Manual

Begin with [the second page](b.md), or read the [news](news.md).

## Guides

- [Second](b.md)

## Reference

| page |
|---|
| [First](a.md), [second](b.md) |
"""

PAGE = r"""<!-- A notice -->

# Page A

## `vcp run --out`: what's new?

## Again

## Again

| cell |
|---|
| `a \| b` \<c> |

<!-- not run: `vcp` fails -->
```console
$ vcp run \
    fit.wasm
# HELP is output too
$ vcp nodes
```

See the [README](../README.md#use).
"""


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    for name in ["scripts", "deploy/manual_site"]:
        shutil.copytree(ROOT / name, tmp_path / name)
    for name, text in {
        "web/icon.svg": "<svg/>", "docs/README.md": INDEX, "docs/a.md": PAGE,
        "docs/b.md": "# Page B\n", "docs/news.md": "# News\n",
        "README.md": "# Project\n\n## Use\n\n[Examples](examples/)\n",
        "examples/fit.c": "// ```\n// [no link](missing.md)\n",
    }.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    return tmp_path


def build(checkout: Path, *arguments: Path) -> CompletedProcess[str]:
    return run(checkout / "scripts/manual", *arguments)


@pytest.fixture
def page(checkout: Path, browser: webdriver.Chrome) -> webdriver.Chrome:
    succeed(checkout / "scripts/manual")
    browser.get((checkout / "build/manual/a.html").as_uri())
    return browser


def test_the_navigation_follows_the_index(page: webdriver.Chrome) -> None:
    entries = texts(page, ".md-nav--primary :is(a, label[tabindex]).md-nav__link:not([href^='#'])")

    assert entries == ["Overview", "News", "Guides", "Page B", "Reference", "Page A"]


def test_a_page_reads_as_on_github(page: webdriver.Chrome) -> None:
    anchors = [each.get_attribute("id") for each in page.find_elements(By.TAG_NAME, "h2")]

    assert anchors == ["vcp-run---out-whats-new", "again", "again-1"]
    assert texts(page, "td") == ["a | b <c>"]
    assert not re.search("notice|fails", texts(page, "article")[0])


def test_the_copy_button_takes_only_the_commands(page: webdriver.Chrome) -> None:
    page.execute_script("addEventListener('copy', event => window.copied = event.target.value)")

    page.find_element(By.CSS_SELECTOR, ".highlight [data-clipboard-target]").click()

    lines = page.execute_script("return copied").splitlines()
    assert list(filter(None, lines)) == ["vcp run \\", "    fit.wasm", "vcp nodes"]


def test_links_lead_to_files_outside_the_manual(page: webdriver.Chrome) -> None:
    for link in ["README", "Examples", "fit.c"]:
        page.find_element(By.LINK_TEXT, link).click()

    assert texts(page, "article pre code") == ["// ```\n// [no link](missing.md)"]


@pytest.mark.parametrize("target", ["missing.md", "a.md#missing", "#missing", "../examples/gone.c",
                                    "../README.md#missing", "../gone/", "/docs/a.md", "../.."])
def test_a_broken_link_fails_the_build(checkout: Path, target: str) -> None:
    (checkout / "docs/b.md").write_text(f"# Page B\n\n[link]({target})\n")

    ran = build(checkout)

    assert ran.returncode != 0
    assert f"link '{target}'" in ran.stderr


def test_a_page_that_the_index_lacks_fails_the_build(checkout: Path) -> None:
    (checkout / "docs/c.md").write_text("# Page C\n")

    ran = build(checkout)

    assert ran.returncode != 0
    assert "docs/README.md has no link to docs/c.md" in ran.stderr


def test_only_an_earlier_site_is_overwritten(checkout: Path) -> None:
    assert [build(checkout).returncode for _ in range(2)] == [0, 0]
    assert "holds other files" in build(checkout, checkout / "examples").stderr
    assert (checkout / "examples/fit.c").exists()

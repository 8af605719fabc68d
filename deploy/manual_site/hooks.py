# SPDX-License-Identifier: Apache-2.0
"""Hooks with which mkdocs builds a site from pages that are written for GitHub.

Pages are known by their path in the checkout, and not in docs/, so that mkdocs also resolves and
checks the links that leave docs/. Their targets become pages below source/ in the site.
"""

import logging
import posixpath
import re
import sys
from collections import Counter
from pathlib import Path
from urllib.parse import quote, unquote

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page
from pygments.lexers.shell import BashSessionLexer  # type: ignore[import-untyped]

ROOT = Path(__file__).resolve().parents[2]
INDEX = "docs/README.md"
ASSETS = {
    "assets/icon.svg": ROOT / "web/icon.svg",
    "assets/manual.css": Path(__file__).with_name("manual.css"),
    "assets/iframe-worker.js": Path(sys.prefix, "node_modules/iframe-worker/shim/index.js"),
    "assets/iframe-worker.LICENSE": Path(sys.prefix, "node_modules/iframe-worker/LICENSE"),
}
PICTURES = (".png", ".svg")
NOT_SEARCHED = "---\nsearch: {exclude: true}\n---\n"

# The path of an inline link or picture, or of a reference link's definition.
LINK = re.compile(r"(?:\]\(|^\[[^\]]+\]: +)([^\s)#]+)", re.MULTILINE)

log = logging.getLogger("mkdocs.hooks")


class SourcePage(File):
    """A page that shows a file or a folder of the checkout, whatever its name ends with."""

    def is_documentation_page(self) -> bool:
        return True


def on_config(config: MkDocsConfig) -> None:
    """Makes "$ " the only prompt of `console` blocks, so that no output is copied as a command."""
    BashSessionLexer._ps1rgx = re.compile(r"(\$ )(.*\n?)")


def on_files(files: Files, config: MkDocsConfig) -> Files:
    site = Files(in_checkout(file) if file.src_dir == config.docs_dir else file for file in files)
    config.nav = navigation([page.src_uri for page in site.documentation_pages()])
    add_linked_sources(site, config)
    for name, path in ASSETS.items():
        site.append(File.generated(config, name, abs_src_path=str(path)))
    return site


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    """Gives the page's headings GitHub's anchors, which number repeated headings from -1."""
    seen: Counter[str] = Counter()

    def anchor(heading: str, _separator: str) -> str:
        name = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
        seen[name] += 1
        return name if seen[name] == 1 else f"{name}-{seen[name] - 1}"

    config.mdx_configs["toc"]["slugify"] = anchor
    # mkdocs finds no title after the notice of a generated page.
    return re.sub(r"\A<!--.*-->\n", "", markdown)


def on_page_content(html: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    """Removes the backslash that GitHub needs before a "|" in a table, even inside code."""
    return re.sub(r"<td.*</td>", lambda cell: cell[0].replace(r"\|", "|"), html)


def in_checkout(file: File) -> File:
    return File(f"docs/{file.src_uri}", str(ROOT), file.dest_dir, file.use_directory_urls,
                dest_uri=file.dest_uri, inclusion=file.inclusion)


def linked_paths(markdown: str, page: str) -> list[str]:
    return [posixpath.normpath(posixpath.join(posixpath.dirname(page), unquote(path)))
            for path in LINK.findall(markdown)]


def navigation(pages: list[str]) -> list[object]:
    """Returns a section for each "##" heading of the index, with the pages that it links first.

    Pages that only the introduction links come before the sections.
    """
    unlisted = set(pages) - {INDEX}

    def take_pages(markdown: str) -> list[str]:
        taken = [path for path in dict.fromkeys(linked_paths(markdown, INDEX)) if path in unlisted]
        unlisted.difference_update(taken)
        return taken

    index = (ROOT / INDEX).read_text(encoding="utf-8")
    introduction, *parts = re.split(r"^## (.*)", index, flags=re.MULTILINE)
    sections = [{heading: taken} for heading, text in zip(parts[::2], parts[1::2], strict=True)
                if (taken := take_pages(text))]
    entries: list[object] = [{"Overview": INDEX}, *take_pages(introduction), *sections]
    for page in sorted(unlisted):
        log.warning("%s has no link to %s, so the navigation lacks that page", INDEX, page)
    return entries


def add_linked_sources(site: Files, config: MkDocsConfig) -> None:
    """Adds the files and folders of the checkout that the pages link, directly or through those."""
    pending = list(site.documentation_pages())
    while pending:
        page = pending.pop()
        for path in linked_paths(page.content_string, page.src_uri):
            # mkdocs reports the links that are skipped here as broken.
            is_source = path.split("/")[0] not in ("", "..", "build") and (ROOT / path).exists()
            if is_source and not site.get_file_from_path(path):
                site.append(file := source_file(path, config))
                if path.endswith(".md") or (ROOT / path).is_dir():
                    pending.append(file)


def source_file(path: str, config: MkDocsConfig) -> File:
    if path.endswith(PICTURES):
        return File(path, str(ROOT), config.site_dir, False, dest_uri=f"source/{path}")
    page = SourcePage(path, None, config.site_dir, False, dest_uri=f"source/{path}.html",
                      inclusion=InclusionLevel.NOT_IN_NAV)
    page.content_string = NOT_SEARCHED + as_markdown(path)
    return page


def as_markdown(path: str) -> str:
    """Returns a Markdown file as it is, another file as a block of code, and a folder as a list."""
    source = ROOT / path
    title = f"# `{path}`\n\n"
    if source.is_dir():
        # Subfolders have no links, or one link could copy most of the checkout into the site.
        return title + "".join(
            f"- `{entry.name}/`\n" if entry.is_dir()
            else f"- [`{entry.name}`]({quote(f'{source.name}/{entry.name}')})\n"
            for entry in sorted(source.iterdir()) if entry.name != "__pycache__")
    if b"\0" in (content := source.read_bytes()):
        return title + "This is a binary file."
    text = content.decode(errors="replace")
    if source.suffix == ".md":
        return text
    fence = "```" + max(re.findall("`*", text), key=len)
    return f"{title}{fence}{source.suffix[1:] or 'text'}\n{text.rstrip()}\n{fence}\n"

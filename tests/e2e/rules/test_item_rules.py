# SPDX-License-Identifier: Apache-2.0
"""The items of a model: their tables, their places in batches, and the files for their results."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest
from both_clients import ByClient, Client, write

from ambient_vcp import ApiError, Mesh
from harness.programs import Daemon, Programs
from harness.tools.packages import succeed

PLAN = {"weights": [], "memory_mb": 100, "items": "texts", "per_task": 3, "warnings": []}
MAX_BLOB = 1 << 20
TEXT = {"column": "text"}
WINDOWS = {"encoding": "windows-1252"}
REFUSED: list[int] = []

# a table's ending and content, options, the bytes of each item or None if it fails, a message
TABLES = [
    ("csv", 'id,text\n1," a,\nb"\n,\n\n3, x\n', TEXT, [5, 0, 2], ""),
    ("csv", "text\nHello; world\nx\ty\n", {}, [12, 3], ""),
    ("csv", "Body\r\nfirst\r\n\r\nx\r\n\r\n", {"column": "Body"}, [5, 0, 1], ""),
    ("csv", "sep=|\r\nid|text\r\n1|a,b\r\n", TEXT, [3], ""),
    ("csv", 'text\r\r\n"a,b"\r\r\nc\r\r\nd\r\r\n', {}, [3, 1, 1], ""),
    ("csv", "id;text\r1;a,b,c,d\r", TEXT, [7], ""),
    ("csv", "text\na\rb\n", {}, [3], ""),
    ("csv", "id,text,\n1,ab,\n2,c\n", TEXT, [2, 1], ""),
    ("csv", ";;\ntext;;\nab;;\n", {}, [2], ""),
    ("csv", ",a,,a,text\n0,1,2,3,ab\n", TEXT, [2], ""),
    ("csv", "text,text\na,b\n", TEXT, REFUSED, "several"),
    ("csv", "a,b\n1,2\n", {}, REFUSED, "its columns are 'a', 'b'"),
    ("csv", "text\n", {}, REFUSED, "has no rows below the header"),
    ("csv", "a ticket\nanother\n", {}, [7], "the first row, 'a ticket'"),
    ("csv", 'id,text\n1,"Best" ever\n', TEXT, REFUSED, "in quotes, and double"),
    ("csv", 'text\n"a"\rb,c\n', {}, REFUSED, "line 2: "),
    ("csv", "id,text\n1,a\n2,b,\n3\n4,abc\n", TEXT, [1, None, None, 3], "has 3 cells"),
    ("csv", "text\na,b\nc,d\n", {}, REFUSED, "line 2: has 2 cells"),
    ("csv", "text,\na,b\ncd,\n", TEXT, ByClient([None, 2], [1, 2]), "has 2 cells"),
    *(("csv", "text\né\n".encode(it), {}, [2], "") for it in ("utf-8-sig", "utf-16", "utf-16-le")),
    ("csv", b"text\n\xe9\x80\n", {}, REFUSED, ByClient("--encoding", "encoding=")),
    ("csv", b"text\n\xe9\x80\n", WINDOWS, [5], ""),
    ("csv", b"text\n\xe9\x80\n", {"encoding": "Latin-1"}, [4], ""),
    ("csv", b"text\n\x81\n", WINDOWS, REFUSED, "is not windows-1252"),
    ("csv", "\ufefftext\né\n", WINDOWS, [2], ""),
    ("csv", "text\né\n", WINDOWS, [4], "looks like UTF-8"),
    ("csv", "text\ne\n", WINDOWS, [1], ""),
    ("csv", "text\né\n", {"encoding": "utf-8-sig"}, [2], ""),
    ("tsv", "text\nHello, world\nx\n", {}, [12, 1], ""),
    ("tsv", 'id\ttext\n1\t"Best" ever\n2\t"a\n3\t5"\n', TEXT, [11, 2, 2], "kept as text"),
    ("tsv", 'id\ttext\n1\t"a\n2\t5"\n3\tb\n', TEXT, [5, 1], "line 2: quotes join several lines"),
    ("tsv", 'text\nb\n"a\n5"\n', TEXT, [1, 3], "line 3: quotes join several lines"),
    ("jsonl", '"abc"\n\n{"text": "\\u00e9"}\n', {}, [3, 2], ""),
    ("jsonl", '{"body": "NaN", "age": NaN}\n', {"column": "body"}, [3], ""),
    ("jsonl", '\ufeff"a"\n\ufeff"bc"\n', {}, [1, 2], ""),
    ("jsonl", b'"\xe9"\n', WINDOWS, [2], ""),
    ("jsonl", b'"\xe9"\n"a"', {}, [None, 1], "encoding"),
    ("jsonl", '"a"\n{oops\n"abc"\n', {}, [1, None, 3], "line 2: it is not JSON"),
    ("jsonl", '{"text": 1}\n"a"\n[]', {"per_task": 1}, [None, 1, None], "line 1: its member"),
    ("jsonl", '"a"\n{"text": "b", "text": "cd"}', {}, ByClient([1, None], [1, 2]), "duplicate"),
    ("txt", "a\nb\n", {}, [4], ""),
    ("txt", "a", WINDOWS, REFUSED, "table"),
]

# a folder's files, and then as above
FOLDERS = [
    ({"b": "12", "B": "1", ".hidden": "x"}, {}, [1, 2], ""),
    ({"a": "1", "b/c": "x"}, {}, [1], "folders and broken links"),
    ({"a": "1", "\udce9": "12"}, {}, [1, 2], ""),
    ({".hidden": "x"}, {}, REFUSED, "there are no files in it"),
    ({"a": "fail", "b": "1"}, {}, [None, 1], "told to fail"),
    ({"a": "warn", "b": "1"}, {}, [4, 1], "told to warn"),
    ({"a": 'lie{"tokens":1,"truncated":true,"vector":[9]}', "b": ""}, {}, [9, 0], "only the start"),
    ({"a": "1", "b": "12"}, {"prefix": "{file}"}, [1, 2], "{file}"),
    *(({"a": "1", "b": bytes(MAX_BLOB + 1), "c": "123"}, options, [1, None, 3], "max_blob_mb")
      for options in ({}, {"per_task": 1})),
    (dict.fromkeys("ab", bytes(MAX_BLOB // 2)), {}, [MAX_BLOB // 2] * 2, ""),
]


@pytest.fixture(scope="module")
def server(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Daemon]:
    daemon = Daemon(programs, tmp_path_factory.mktemp("vcpd"), args=["--max-blob-mb", "1"]).start()
    yield daemon
    programs.end(daemon)


@pytest.fixture(scope="module")
def model(mesh: Mesh, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Adds a stand-in for the inference program, whose vectors begin with an item's size."""
    folder = tmp_path_factory.mktemp("model")
    source = Path(__file__).parents[1] / "models/planning_stand_in.c"
    succeed("clang-19", "--target=wasm32-wasi", "-O1", "-s", source, "-o", folder / "infer")
    mesh.request("POST", "/modules?name=infer", content=(folder / "infer").read_bytes(),
                 headers={"Content-Type": "application/wasm"})
    (folder / "config.json").write_text(json.dumps(PLAN))
    return folder


def embed(either: Client, path: str, **options: object) -> list[int | None]:
    flags = [f"--{name.replace('_', '-')}={value}" for name, value in options.items()]
    rows = either.run(["models", "embed", path, *flags],
                      lambda: either.mesh.models.embed(path, return_exceptions=True, **options))
    sizes = [row["vector"] and row["vector"][0] for row in rows]
    assert [row["index"] for row in rows] == list(range(len(rows)))
    assert either.has_failed == (not sizes or None in sizes), either.said
    return sizes


@pytest.mark.parametrize("ending, content, options, expected, message", TABLES)
def test_tables(either: Client, model: Path, ending: str, content: str | bytes,
                options: dict[str, object], expected: object, message: str) -> None:
    write({f"t.{ending}": content})
    either.check(embed(either, f"t.{ending}", model=model, **options), expected, message)


@pytest.mark.parametrize("files, options, expected, message", FOLDERS)
def test_folders(either: Client, model: Path, files: dict[str, str | bytes],
                 options: dict[str, object], expected: object, message: str) -> None:
    write(files, "texts")
    either.check(embed(either, "texts", model=model, **options), expected, message)


@pytest.mark.parametrize("output", ["in.jsonl", "link"])
@pytest.mark.parametrize("command", ["batch", "embed"])
def test_results_destroy_no_input(either: Client, model: Path, command: str, output: str) -> None:
    line = '{"custom_id": "a", "url": "/v1/embeddings", "body": {"input": "a"}, "text": "a"}'
    write({"in.jsonl": line})
    Path("link").symlink_to("in.jsonl")
    if command == "embed":
        embed(either, "in.jsonl", model=model, npy=output)
    else:
        either.run(["models", "batch", "in.jsonl", "-o", output, "--model", model],
                   lambda: either.mesh.models.batch("in.jsonl", output, model=model))
    kept = sorted(it.name for it in Path().iterdir() if it.read_bytes() == line.encode())
    either.check(kept, ByClient(["in.jsonl", "link"], [f"{output}.kept"]), "overwrite")


def test_warnings_of_a_single_prompt_are_shown(either: Client, model: Path) -> None:
    either.run(["models", "generate", "warn", "--model", model],
               lambda: either.mesh.models.generate("warn", model=model))
    either.check(either.has_failed, False, "told to warn")


def test_warnings_are_repeated_with_the_results(either: Client, mesh: Mesh, model: Path) -> None:
    write({"a": "warn", "b": "1"}, "texts")
    embed(either, "texts", model=model)
    made = mesh.sets.list(1)[0].id
    either.run(["sets", "output", made], lambda: mesh.sets.table(made))
    either.check(either.has_failed, False, "told to warn")


@pytest.mark.parametrize("bad, error", [
    (float("nan"), TypeError), (None, TypeError), (bytes(MAX_BLOB + 1), ApiError)
], ids=["nan", "none", "large"])
def test_a_bad_item_of_a_list_keeps_its_place(mesh: Mesh, model: Path, bad: object,
                                              error: type[Exception]) -> None:
    found = mesh.models.embed(["a", bad, "trap", "abc"], model=model, return_exceptions=True)
    assert isinstance(found[1], error) and found[2].reason == "trap" and found[3].vector[0] == 3
    assert ("is missing" in str(found[1])) == (error is TypeError)
    with pytest.raises(error, match="item 1"):
        mesh.models.embed(["a", bad], model=model)

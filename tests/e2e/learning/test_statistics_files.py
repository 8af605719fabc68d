# SPDX-License-Identifier: Apache-2.0
"""Statistics of CSV files, and a site's check of its table. No test here needs a coordinator."""

import csv
import gzip
import random
import tracemalloc

import pytest

COLUMNS = {"age": [0, 50, 100], "town": ["Köln", "a,b", 'the "Hague"', "None"]}


@pytest.fixture
def path(tmp_path):
    return tmp_path / "t.csv"


@pytest.fixture
def read(load, path):
    """Returns the values of COLUMNS in each record of the file."""
    files = load("ambient_vcp.fl.statistics.csv_files")

    def records(**format):
        table = files.CsvFile(path, files.Format(**format)).table(COLUMNS)
        return list(zip(*(table[name] for name in COLUMNS), strict=True))
    return records


def test_what_the_csv_module_writes_is_read_and_its_format_suggested(fl, path, read):
    draw, policy = random.Random(0), fl.Policy(COLUMNS)
    for _ in range(100):
        format = {"separator": draw.choice(",;\t|"), "decimal": draw.choice(".,"),
                  "encoding": draw.choice(["utf-8", "utf-8-sig", "windows-1252", "utf-16",
                                           "utf-16-be", "utf-32"])}
        records = [(None, None), *((draw.uniform(1, 99), town) for town in COLUMNS["town"] * 3)]
        draw.shuffle(records)
        with path.open("w", encoding=format["encoding"], newline="") as file:
            writer = csv.writer(file, delimiter=format["separator"],
                                lineterminator=draw.choice(["\n", "\r\n", "\r", "\r\r\n"]),
                                quoting=draw.choice([csv.QUOTE_ALL, csv.QUOTE_MINIMAL]))
            writer.writerow(["age", "note", "town"])
            for age, town in records:
                text = str(age or draw.choice(["", "NA"])).replace(".", format["decimal"])
                writer.writerow([text, "".join(draw.choices('a ",;\t|\\', k=4)), town])
        assert (read(**format), policy.check(path, **format)) == (records, [])
        suggested = "".join(policy.check(path)).removeprefix(f"{path} seems to need ")
        assert read(**eval(f"dict({suggested})")) == records


@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize("encoding", ["utf-8", "windows-1252", "shift-jis", "iso2022-jp",
                                      "utf-16-le", "utf-16-be"])
def test_no_line_changes_how_another_is_read(path, read, encoding, end):
    draw, records = random.Random(1), [(age, "a,b") for age in range(4)]
    lines = [line.encode(encoding) for line in ["age,town", *(f'{n},"a,b"' for n in range(4))]]
    texts = ['"', ",", ";", "7", "7,None", " ", "\0", "\x1a", "\x0c", "\\", "1e999", "age"]
    pieces = [text.encode(encoding) for text in texts + ["\r"] * (end != "\r")]
    pieces += [b"\xff\xfe", b"\xef\xbb\xbf", b"\x81", b"\xe2\x80\xa8", b"\x85", b"\x1b$B", b"\xd8"]
    broken = [b"".join(draw.choices(pieces, k=draw.randint(1, 6))) for _ in range(300)]
    for line in *broken, b"9" * 200_000, b'"' * 3_000_001:
        place = draw.randint(1, len(lines))
        path.write_bytes(end.encode(encoding).join([*lines[:place], line, *lines[place:]]))
        found = read(encoding=encoding)
        assert records in (found, found[:place - 1] + found[place:]), line[:50]


def test_blank_lines_spaces_and_separate_accents_do_not_matter(path, read):
    path.write_bytes('\n age , town\r\n\r\n 1 , Ko\u0308ln \n2, "a,b"\n\x1a'.encode())
    assert read() == [(1, "Köln"), (2, "a,b")]


def test_spaces_may_follow_a_quoted_cell_but_text_may_not(path, read):
    path.write_text('"age" , "town"\n"1"  , "a,b" \n"2" 3,None\n"4" ,"None')
    assert read() == [(1, "a,b"), (None, None), (None, None)]


def test_a_huge_line_does_not_fill_the_memory(path, read):
    path.write_bytes(b"age,town\n" + b" " * 40_000_000 + b"1,None\n2,None")
    tracemalloc.start()
    records, (_, peak) = read(), tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert records == [(None, None), (2, "None")] and peak < 20_000_000


@pytest.mark.parametrize(("content", "format", "expected"), [
    (b"Age\n1", {}, "the table lacks it, but has 'Age'"),
    (b"", {}, "the table lacks it"),
    (b"age\n", {}, "has no values"),
    (b"age,age\n1,2", {}, "several columns named 'age'"),
    (b"Patients by age\n\nid,age\n1,2", {}, "seems to be line 3"),
    (b"age\n1\nNA", {}, "1 of 2 values of 'age' are missing"),
    (b"age\n1\n999", {}, "outside the edges 0 and 100: '999'"),
    (b'age\n"1,234"', {}, "as numbers: '1,234'"),
    (b"age\n1.234", {"decimal": ","}, "as numbers: '1.234'"),
    (b"age\n1.5", {"decimal": ","}, "decimal='.'"),
    (b"age\n1.5", {"decimal": ",", "thousands": "."}, "as numbers: '1.5'"),
    (b"age;id\n1.721;1\n54;2", {"separator": ";"}, "dots in 'age' (1.721) could all separate"),
    ("age,town\n1,Köln".encode(), {"encoding": "latin-1"}, "encoding='utf-8'"),
    (b"age\n1\n", {"encoding": "utf-16"}, "encoding='utf-8'"),
    (b'age\n"1' + b"\n1" * 20, {}, "line 2: a cell has a stray quote"),
    (b"age\n1,2" + b"\n1" * 20, {}, "line 2: the number of cells is not 1"),
    (b"age\n1," + b"\n1" * 20, {}, "the line ends with a separator"),
    (b"age,\n1" + b"\n1," * 20, {}, "the header ends with a separator"),
    (b"age,id" + b"\n1,2" * 20 + b"\n,\n,\n", {}, "bare separators, which add 2"),
    (b'"weight\r\n(kg)",age\r\n1,2', {}, "the header must be a single line"),
    (b'age,"weight\n(kg)"\n1,2', {}, "the header must be a single line"),
])
def test_the_check_names_the_problem_of_a_file(fl, path, content, format, expected):
    path.write_bytes(content)
    [problem] = fl.Policy({"age": [0, 100]}).check(path, **format)
    assert expected in problem


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_the_check_also_takes_columns_and_uses_none_up(fl):
    policy, ages = fl.Policy({"age": [0, 100], "sex": ["f", "m"]}), iter([1])
    assert policy.check({"age": ["42", ">89"], "sex": ["F"]}) == [
        "1 of 2 values of 'age' cannot be read as numbers: '>89'",
        "1 of 1 values of 'sex' match none of the categories ['f', 'm']: 'F'",
        "the columns differ in length; leave missing values in place"]
    assert "make it a list" in policy.check({"age": ages})[0] and list(ages) == [1]


def test_bad_arguments_are_refused(fl, path):
    policy = fl.Policy(COLUMNS)
    bad = {"separator": ";;", "decimal": ";", "encoding": "hex", "thousands": "_"}
    for name, value in bad.items():
        with pytest.raises(ValueError, match=name):
            policy.check(path, **{name: value})
    with pytest.raises(ValueError, match="needs decimal=','"):
        policy.check(path, thousands=".")
    with pytest.raises(ValueError, match="save the table as plain CSV"):
        policy.check("patients.xlsx")
    with pytest.raises(TypeError, match="only to a CSV file"):
        policy.check({"age": ["1,5"]}, decimal=",")


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_codes_are_matched_by_their_text(fl, path):
    path.write_text("code,dead\n410,TRUE\n410.0,0\n0410,1.0\n1,false\nnone,True\n001,1")
    policy = fl.Policy({"code": ["410", "01", "001", "None"], "dead": [False, True]})
    [problem] = policy.check(path)
    assert problem.startswith("3 of 6 values of 'code'") and "'0410', '1', 'none'" in problem


def test_a_compressed_file_is_refused_whatever_its_name(fl, path):
    path.write_bytes(gzip.compress(b"age\n1"))
    with pytest.raises(ValueError, match="save the table as plain CSV"):
        fl.Policy(COLUMNS).check(path)


def test_dots_are_doubted_only_between_semicolons_and_until_the_site_decides(fl, path):
    policy = fl.Policy({"days": [0, 3000], "dose": [0, 9], "code": ["1.100"]})
    lines = "days;dose;code;other\n854;0.125;1.100;1.000\n1.721;1.250;1.100;2.000\n"
    path.write_text(lines)
    [problem] = policy.check(path, separator=";")
    assert problem.startswith("the dots in 'days' (1.721) could")
    assert policy.check(path, separator=";", thousands="") == []
    assert fl.Policy({"days": [0, 3000]}).check(path, separator=";", decimal=",",
                                                thousands=".") == []
    path.write_text(lines.replace(";", ","))
    assert policy.check(path) == []


@pytest.mark.parametrize(("thousands", "decimal", "mark"), [
    (".", ",", "."), (",", ".", ","), (" ", ",", "\u202f"), (" ", ".", " "), ("'", ".", "\u2019")])
def test_a_thousands_mark_counts_only_between_groups(path, read, thousands, decimal, mark):
    cells = ["854", "1_721", "-1_234_567:5", "1721:5", "1_72", "0_721", "1234_567", "1:234_567"]
    lines = (cell.replace("_", mark).replace(":", decimal) + ";None\n" for cell in cells)
    path.write_text("age;town\n" + "".join(lines))
    ages = [age for age, _ in read(separator=";", decimal=decimal, thousands=thousands)]
    assert ages[:4] == [854, 1721, -1234567.5, 1721.5]
    assert [type(age) for age in ages[4:]] == [str] * 4


@pytest.mark.parametrize(("cell", "reason"), [("3.200", "thousands marks"), ("old", "has text")])
def test_thousands_marks_are_not_reported_as_text(load, path, cell, reason):
    files, tables = (load(f"ambient_vcp.fl.statistics.{it}") for it in ("csv_files", "tables"))
    path.write_text(f"age;town\n3.100;None\n1,5;None\n;None\n{cell};None\n")
    table = files.CsvFile(path, files.Format(";", ",")).table(COLUMNS)
    obstacle = tables.read_strictly(table, "age", COLUMNS["age"])
    assert reason in tables.describe_obstacle(obstacle, table, "age")

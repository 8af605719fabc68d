# SPDX-License-Identifier: Apache-2.0
"""How requirements are resolved, packed and cached. No test here needs a mesh or a network."""

import json

import pytest

from ambient_vcp.packages import archive
from ambient_vcp.packages.bundle import prepare
from ambient_vcp.packages.resolver import LINKED, WITH_PANDAS, PackageError
from harness.tools.wheels import make_wheel, use_only_wheels_in

NATIVE = "cp311-cp311-manylinux_2_17_x86_64"


@pytest.fixture
def index(tmp_path, monkeypatch):
    folder = tmp_path / "wheels"
    folder.mkdir()
    use_only_wheels_in(folder, tmp_path / "cache", monkeypatch)
    return folder


def test_dependencies_are_those_of_the_sandbox(index):
    make_wheel(index, "top", metadata=["Requires-Dist: here; sys_platform == 'wasi'",
                                       "Requires-Dist: desktop; sys_platform == 'linux'",
                                       "Requires-Dist: numpy>=1.20"])
    make_wheel(index, "here", "1.0")
    make_wheel(index, "here", "2.0", metadata=["Requires-Python: >=3.12"])
    make_wheel(index, "numpy", "99.0", tag=NATIVE)
    bundle = prepare(["top"])
    assert bundle.versions == {"top": "1.0", "here": "1.0", "numpy": LINKED["numpy"]}
    assert (bundle.modules, bundle.linked) == ({"top", "here"}, {"numpy"})


def test_python_3_13_has_its_own_markers_and_versions(index):
    make_wheel(index, "top", metadata=["Requires-Dist: new; python_full_version == '3.13.5'",
                                       "Requires-Dist: old; python_version < '3.12'",
                                       "Requires-Dist: scikit-learn", "Requires-Dist: joblib"])
    make_wheel(index, "new", "2.0", metadata=["Requires-Python: >=3.13"])
    make_wheel(index, "joblib", "99.0")
    bundle = prepare(["top"], "3.13")
    assert bundle.versions == {"top": "1.0", "new": "2.0", "scikit-learn": LINKED["scikit-learn"],
                               "joblib": WITH_PANDAS["3.13"]["joblib"]}
    assert (bundle.modules, bundle.linked) == ({"top", "new"}, {"sklearn"})


def test_pandas_and_its_dateutil_come_from_the_interpreter(index):
    make_wheel(index, "top", metadata=["Requires-Dist: pandas>=2",
                                       "Requires-Dist: python-dateutil"])
    make_wheel(index, "python_dateutil", "99.0", files={"dateutil.py": ""})
    bundle = prepare(["top"])
    assert bundle.versions == {"top": "1.0", "pandas": LINKED["pandas"], **WITH_PANDAS["3.11"]}
    assert (bundle.modules, bundle.linked) == ({"top"}, {"pandas"})
    assert prepare(["python-dateutil"]).modules == {"dateutil"}


def test_native_code_is_named_and_no_older_version_is_taken(index):
    make_wheel(index, "top", metadata=["Requires-Dist: fast"])
    make_wheel(index, "fast", "1.0")
    make_wheel(index, "fast", "2.0", tag=NATIVE)
    with pytest.raises(PackageError, match=r"fast 2\.0 \(needed by top\) has native code"):
        prepare(["top", "fast"])
    assert prepare(["top"]).versions["fast"] == "2.0"


def test_the_pure_wheel_of_the_same_version_replaces_a_native_one(index):
    make_wheel(index, "both", files={"both.cpython-311-x86_64-linux-gnu.so": ""}, tag=NATIVE)
    make_wheel(index, "both", files={"both-1.0.data/purelib/both.py": "",
                                     "both-1.0.data/data/x": ""})
    files = archive.unpack(prepare(["both"]).folder / "sources")
    assert [path for path in files if "dist-info" not in path] == ["both.py"]


def test_an_unknown_package_is_named(index):
    with pytest.raises(PackageError, match="No matching distribution found for absent"):
        prepare(["absent"])


@pytest.mark.parametrize("requirement", ["", ".", "./source", "--pre", "-r", "requirements.txt",
                                         "name-1.0.tar.gz", "name @ git+file:///source"])
def test_nothing_is_built_or_taken_for_an_option(index, requirement):
    with pytest.raises(PackageError, match="neither a requirement"):
        prepare([requirement])


def test_a_bundle_is_cached_and_is_made_again_with_the_same_bytes(index, monkeypatch):
    make_wheel(index, "top", files={"top/__init__.py": "def f(x): return x in {'a', 'b', 'c'}\n",
                                    "top/template.py": "{% not Python %}"})
    folder = prepare(["top"]).folder
    made = {file.name: file.read_bytes() for file in folder.iterdir()}
    assert json.loads(made["lock.json"])["sha256"].keys() >= {"sources"}
    with monkeypatch.context() as patch:
        patch.delattr("ambient_vcp.packages.bundle.resolve")
        assert prepare(["top"]).folder == folder
    (folder / "sources").write_bytes(b"damaged")
    prepare(["top"])
    assert {file.name: file.read_bytes() for file in folder.iterdir()} == made


def test_a_rebuilt_wheel_is_not_taken_from_the_cache(index, tmp_path):
    for text in ("first = 1", "other = 2"):
        wheel = make_wheel(tmp_path, "mine", files={"mine.py": text})
        assert archive.unpack(prepare([str(wheel)]).folder / "sources")["mine.py"] == text.encode()

# SPDX-License-Identifier: Apache-2.0
"""What vcp-build finds, accepts and reports in a build. The step `vcp-build` runs this."""

import os
import re
import shutil
from pathlib import Path

import pytest

from harness.tools.packages import run, succeed
from toolchain.building import EXHAUSTIVE, HERE, VCP_BUILD, build_both, compare, written

pytestmark = pytest.mark.usefixtures("terminal")

# The command that configures a project, and the one that builds it.
STEPS = {
    "cmake": ("cmake .", "cmake --build ."),
    "meson": ("meson setup out", "meson compile -C out"),
    "autoconf": ("autoreconf -i && ./configure", "make -f rules"),
}
SYSTEMS = list(STEPS) if EXHAUSTIVE else ["cmake"]


def build(script: str, code: int = 0) -> str:
    ran = run(VCP_BUILD, "sh", "-ec", script)
    assert ran.returncode == code, ran.stdout + ran.stderr
    return ran.stderr


def summary_of(script: str, code: int = 0) -> str:
    return build(script, code).partition("summary of this build:\n")[2]


@pytest.mark.parametrize("system", SYSTEMS)
def test_fortran_is_named_when_it_is_built_but_not_when_it_is_probed(system: str) -> None:
    written("model.f90", "print *, 1\nend\n")
    written("CMakeLists.txt", "project(p Fortran)\nadd_executable(model model.f90)")
    written("meson.build", "project('p', 'fortran')\nexecutable('model', 'model.f90')")
    written("configure.ac", "AC_INIT(p, 1)\nAC_PROG_FC\nAC_PROG_F77\nAC_OUTPUT(rules)\n")
    written("rules.in", "model:\n\t@FC@ model.f90 -o model\n")
    assert summary_of(STEPS[system][0]) == ""
    assert re.search("Fortran .* model.f90.*\n.*native prog.*model", summary_of(STEPS[system][1]))


def test_each_way_to_a_native_program_is_named_and_the_exit_code_is_kept() -> None:
    written("a.c", "int main() {}")
    written("f.f", "      end\n")
    assert "Fortran" in summary_of("make f.o; exit 7", code=7)
    assert "cannot run: one." in summary_of("cc -c a.c; /usr/bin/gcc a.c -o one")
    assert "cannot run: two." in summary_of("cc -c a.c; clang-22 a.c; mv a.out two")
    assert "cannot run: three." in summary_of("env -i PATH=/usr/bin gcc a.c -o three")
    assert build("$CC_FOR_BUILD a.c -o helper; ./helper; gfortran f.f; rm a.out f.f") == ""
    assert "f.f is Fortran" in build("gcc -c f.f", code=2)


def test_the_summary_has_each_warning_once_and_none_from_probes() -> None:
    written("a.c", 'long double f(long double x) { return x * sizeof "__float128"; }')
    written("quad.c", "__float128 f(__float128 x) { return x / 3; }")
    written("conftest.c", "")
    summary = summary_of(
        "cc -c -Ofast -I/usr/include a.c; cc -c -Ofast -mpc64 quad.c; cc -c -m32 conftest.c"
    )
    expected = ["ignoring -Ofast", "ignoring -mpc64", "quad.c uses __float128"]
    assert re.findall("warning: (.*?)[;,]", summary) == expected


def test_a_failure_names_what_was_hidden() -> None:
    written("a.c", "#include <openssl/ssl.h>")
    summary = summary_of("cc -c -I /usr/lib/../include/ a.c", code=1)
    assert "/usr/include/openssl/ssl.h is hidden" in summary
    assert "ignoring -I/usr/lib/../include/" in summary
    assert "boost_timer is a compiled library" in build("c++ a.o -lboost_timer", code=2)
    assert "boost_timer is a" in summary_of("touch b.c; cc -shared b.c -lboost_timer -o b.so")


@pytest.mark.parametrize("system", SYSTEMS)
def test_boost_and_eigen_are_found(system: str) -> None:
    written(
        "a.cc",
        """#include <boost/version.hpp>
        #include <Eigen/src/Core/util/Macros.h>
        static_assert(BOOST_VERSION > 0 && EIGEN_WORLD_VERSION == 3);
        int main() {}""",
    )
    written(
        "CMakeLists.txt",
        """cmake_minimum_required(VERSION 3.10)
        project(p CXX)
        find_package(Boost 1.60 REQUIRED COMPONENTS system ${MORE})
        find_package(Boost 1.60 CONFIG REQUIRED)
        find_package(Eigen3 3.3 REQUIRED NO_MODULE)
        find_path(eigen Eigen/Core PATH_SUFFIXES eigen3 REQUIRED)
        add_executable(a a.cc)
        target_link_libraries(a Boost::boost Boost::system ${Boost_LIBRARIES} Eigen3::Eigen)""",
    )
    written(
        "meson.build",
        """project('p', 'cpp')
        executable('a', 'a.cc', dependencies: [dependency('boost'), dependency('eigen3')])""",
    )
    written(
        "configure.ac",
        """AC_INIT(p, 1)
        AX_BOOST_BASE(1.60, [], [exit 1])
        PKG_CHECK_MODULES(EIGEN, eigen3)
        AS_IF([test "$MORE"], [AX_BOOST_PROGRAM_OPTIONS])
        AC_OUTPUT(rules)""",
    )
    written("rules.in", "a:\n\t@CXX@ @BOOST_CPPFLAGS@ @BOOST_LDFLAGS@ @EIGEN_CFLAGS@ a.cc\n")
    assert summary_of(" && ".join(STEPS[system])) == ""
    build("c++ -c a.cc -I/usr/include $(pkg-config --cflags eigen3)")
    if asking := {"cmake": "cmake . -DMORE=timer", "autoconf": "./configure MORE=1"}.get(system):
        assert "compiled librar" in build(asking, code=1)


def test_the_summary_names_a_library_that_only_a_native_build_finds() -> None:
    optional = (f"dependency('{one}', required: false)" for one in ("openssl", "zlib", "nowhere"))
    written("meson.build", "\n".join(["project('p', 'c')", *optional]))
    assert "finds openssl only for a native build" in summary_of("meson setup out")


def test_cmake_prefers_the_users_own_boost() -> None:
    Path("own/include/boost").mkdir(parents=True)
    written("own/include/boost/config.hpp", "")
    written("own/include/boost/version.hpp", "#define BOOST_VERSION 106000\n")
    project = "cmake_minimum_required(VERSION 3.25)\nproject(p NONE)\nfind_package(Boost REQUIRED)"
    written("CMakeLists.txt", project)
    for out, name in enumerate(["CMAKE_PREFIX_PATH", "BOOST_ROOT"]):
        assert "1.60.0" in succeed(VCP_BUILD, "cmake", f"-B{out}", f"-D{name}={Path.cwd()}/own")


def test_boost_gives_native_answers() -> None:
    build_both(HERE / "probes/boost.cc", *(["-O2", "-DEXHAUSTIVE"] if EXHAUSTIVE else []))
    compare("--ignore=^math")

    def special_functions(*command: str) -> list[float]:
        lines = re.findall("^math (.*)", succeed(*command), re.M)
        return [float.fromhex(one) for line in lines for one in line.split()]

    if EXHAUSTIVE:
        expected = pytest.approx(special_functions("./native"), rel=2**-52, abs=0)
        assert special_functions("vcp", "run", "module", "--input=/dev/null") == expected


def test_a_builds_programs_get_its_variables_and_folders(monkeypatch: pytest.MonkeyPatch) -> None:
    written(
        "a.c",
        r"""#include <stdio.h>
        #include <stdlib.h>
        int main(int count, char** words, char** variables) {
          FILE *a = fopen("data/deep/a", "r"), *b = fopen(getenv("TABLE"), "r");
          if (!a || !b || !getenv("WANTED") || !freopen("empty/result", "w", stdout)) return 1;
          printf("%c%c\n", getc(a), getc(b));
          while (*variables) puts(*variables++);
          return !fopen(words[1], "w");
        }""",
    )
    monkeypatch.setenv("WANTED", "inherited")
    monkeypatch.setenv("SECRET", "withheld")
    build("""mkdir -p work/data/deep work/empty beside; cd work; cc ../a.c; ln -s .. data/loop
        echo a >data/deep/a; echo b >../b; mkfifo data/pipe; touch "data/$(printf '\\377')"
        export TZ=withheld LANG=withheld LC_TIME=withheld VCP_TOKEN=withheld TMPDIR=/tmp
        TABLE=../b TEXT='a=b, [c]' ./a.out ../beside/new""")
    result = Path("work/empty/result").read_text()
    assert {"ab", "TEXT=a=b, [c]", "WANTED=inherited"} <= set(result.splitlines())
    assert "withheld" not in result and "TMPDIR" not in result
    assert os.listdir("beside") == ["new"]


def test_code_that_only_gcc_accepts_gives_its_answers() -> None:
    source = written(
        "a.cc",
        r"""#include <stdio.h>
        struct A { A(int) {} ~A(); static const double half = 0.5; };
        typedef A Alias;
        Alias::~Alias() {}
        struct B { A both[2]; B() : both({1, 2}) {} };
        enum class E {};
        enum class E e;
        constexpr double root() { return __builtin_sqrt(2.0); }
        void never_called(A a) { printf("%s", a); }
        template <class T> struct Unused { int get() { return this->misspelled; } };
        int main(int count, char**) {
          for (int i = 0; i < 3; ++i) {
            int sums[count + 1] = {0}, table[count][2] = {{0}};
            printf("%d %d %d %f\n", 5 < i <= 0, ++sums[1], ++table[0][1], root() * A::half);
          }
        }""",
    )
    assert "reads its templates last" in build_both(source, "-Wall", "-fpermissive", "-MD")
    compare()
    written("b.cc", "void f(int n) { int a[n] = {1}; }")
    assert "may not be initialized" in build("c++ -c b.cc", code=1)


def test_precompiled_headers_are_included() -> None:
    written("all.h", "enum { known };")
    written("a.c", "int a = known;")
    build("cc -c all.h -o all.pch; cc -c -include-pch all.pch a.c")
    build("cc -x c-header all.h; cc -c -include all.h a.c")


def test_the_options_of_gccs_optimiser_are_accepted() -> None:
    listing = succeed("gcc", "-O3", "-Q", "--help=optimizers")
    names = re.findall(r"-f([\w-]+)\s+\[enabled\]", listing)
    assert len(names) > 100
    options = [start + name for start in ("-fno-", "-f") for name in names]
    succeed(VCP_BUILD, "cc", "-c", written("a.c", ""), *options, "--coverage", "--param", "a=1")
    assert "-fplan9-extensions" in build("cc -c -fplan9-extensions a.c", code=1)


def test_all_spellings_of_the_stack_size_reach_the_linker() -> None:
    written("a.c", "int main() {}")
    spellings = ["-Wl,-z,", "-z ", "-z", "-Wl,-z", "-Wl,-z -Wl,", "-Xlinker -z -Xlinker "]
    links = (f"cc a.o {one}stack-size=33554432 -o {n}.wasm" for n, one in enumerate(spellings))
    build(f"cc -c a.c; cc a.o; {'; '.join(links)}")
    (module,) = {one.read_bytes() for one in Path().glob("*.wasm")}
    assert module != Path("a.out").read_bytes()


def test_a_build_depends_on_neither_its_folder_nor_the_cache(tmp_path: Path) -> None:
    sysroot = succeed(VCP_BUILD.parent / "libraries/build").strip()
    shutil.copytree(VCP_BUILD.parent, "installed")
    Path("installed/sysroot").symlink_to(sysroot)
    source = """#include <array>
        #include <cassert>
        #include <boost/scoped_ptr.hpp>
        namespace { struct Start { Start() { __builtin_printf(__DATE__ __TIME__); } } start; }
        template <class F> int call(F f) { assert(f()); return std::array<int, 2>{}[f()]; }
        int NAME() { return call([] { return *boost::scoped_ptr<int>(new int(1)); }) + MORE; }"""
    script = """export SOURCE_DATE_EPOCH=86400
        cxx="c++ -g -D_GLIBCXX_ASSERTIONS -ffile-prefix-map=$PWD=. -include names.h $PWD/a.cc"
        echo 'int one(), two();' >names.h
        $cxx -DNAME=one -DMORE=0 -c; ar rc libone.a a.o
        $cxx -DNAME=two -DMORE=0 -shared -o $PWD/libtwo.so
        $cxx -DNAME=main '-DMORE=one()+two()' -L$PWD -lone -ltwo -lboost_system -o $PWD/program"""
    moved = ["env", f"XDG_CACHE_HOME={tmp_path}/cache", tmp_path / "installed/vcp-build"]
    for folder, command in ("first", [VCP_BUILD]), ("second/deeper", moved):
        Path(folder).mkdir(parents=True)
        written(f"{folder}/a.cc", source)
        succeed(*command, "sh", "-ec", script, cwd=folder)
    module = Path("first/program").read_bytes()
    assert module == Path("second/deeper/program").read_bytes()
    assert all(one in module for one in (b"Jan  2 1970", b"scoped_ptr.hpp", b"c++/array"))

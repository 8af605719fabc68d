# SPDX-License-Identifier: Apache-2.0
"""Shared libraries and the linker's options, beside GCC. The step `vcp-build` runs this."""

import importlib
import random
from pathlib import Path

import pytest

from harness.tools.packages import run, succeed
from toolchain.building import EXHAUSTIVE, VCP_BUILD, written

pytestmark = pytest.mark.usefixtures("terminal")


def same_output(script: str) -> str:
    """Runs a script that builds `program` in two new folders, and compares the programs."""
    for folder, tool in ("native", "env"), ("sandbox", VCP_BUILD):
        Path(folder).mkdir()
        succeed(tool, "sh", "-ec", script, cwd=folder)
    wanted = succeed("env", "LD_LIBRARY_PATH=.", "./program", cwd="native")
    assert output_of("sandbox/program") == wanted
    return wanted


def output_of(module: str) -> str:
    return succeed("vcp", "run", module, "--input", written("empty", ""))


def random_unit(chance: random.Random, name: str, called: list[str]) -> str:
    """Returns C that reports its start, its end, and whose definitions it sees."""
    text = "#include <stdio.h>\n#include <stdlib.h>\n"
    uses = ""
    for symbol in chance.sample("abcd", 3):
        kind = chance.choice(["", "", "weak", 'visibility("hidden")'])
        text += f"""__attribute__(({kind})) const char* get_{symbol}(void) {{ return "{name}"; }}
                    __attribute__(({kind})) const char* {symbol} = "{name}";\n"""
        uses += f'printf("{name} sees {symbol} of %s and %s\\n", {symbol}, get_{symbol}());'
    for number in range(6):
        kind = chance.choice(["constructor", "destructor"]) + chance.choice(["", "(101)", "(500)"])
        later = f"atexit(end{number});" if kind.startswith("constructor") else ""
        text += f"""static void end{number}(void) {{ puts("{name} atexit {number}"); }}
                    __attribute__(({kind})) static void step{number}(void) {{
                      puts("{name} {kind} {number}"); {later} }}\n"""
    calls = "".join(f"int {one}(void); {one}();" for one in called)
    return f"{text} int {name}(void) {{ {uses} {calls} return 0; }}\n"


@pytest.mark.parametrize("seed", range(30 if EXHAUSTIVE else 2))
def test_random_graphs_of_libraries_start_and_end_as_on_linux(seed: int) -> None:
    chance = random.Random(seed)
    names, script = [*(f"unit{number}" for number in range(6)), "main"], ""
    for count, name in enumerate(names):
        linked = chance.sample(
            names[:count], 4 if name == "main" else chance.randint(0, count) // 2
        )
        called = [one for one in linked if chance.random() < 0.6]
        written(f"{name}.c", random_unit(chance, name, called))
        switches = ["", "", "-Wl,--as-needed", "-Wl,--no-as-needed"]
        flags = " ".join(f"{chance.choice(switches)} -l{one}" for one in linked)
        binding = chance.choice(["", "", "", "-Wl,-Bsymbolic"])
        output = "-o program" if name == "main" else f"-shared -fPIC {binding} -o lib{name}.so"
        script += f"gcc -O2 ../{name}.c {output} -L. -Wl,-rpath-link,. {flags}\n"
    assert "unit" in same_output(script)


def test_cxx_libraries_share_templates_and_are_found_by_their_soname() -> None:
    common = """
        #include <cstdio>
        struct Note {
          const char* text;
          Note(const char* text) : text(text) { std::printf("start %s\\n", text); }
          ~Note() { std::printf("end %s\\n", text); }
        };
        template <class T> struct Once { static Note note; };
        template <class T> Note Once<T>::note("once");
        inline int count() { static int calls; return ++calls; }
        static Note own __attribute__((init_priority(200))) (__FILE__);
        void inner(), outer(), archived();
        static void use() { std::printf("%s %d\\n", Once<int>::note.text, count()); }
    """
    written("inner.cc", common + "void inner() { use(); throw &own; }")
    written("outer.cc", common + "void outer() { use(); inner(); }")
    written("archived.cc", common + "void archived() { outer(); }")
    written("main.cc", common + "int main() { try { archived(); } catch (Note*) { use(); } }")
    same_output("""
        mkdir -p built/own
        g++ -O2 -shared -fPIC ../inner.cc -Wl,-soname,libinner.so.1 -o built/own/libinner.so.1
        g++ -O2 -shared -fPIC ../outer.cc built/own/* '-Wl,-rpath,$ORIGIN/own' -o libouter.so
        mv built/own .
        g++ -c ../archived.cc && ar rc libarchived.a archived.o
        g++ -L. -Wl,--start-group -larchived ../main.cc -Wl,--end-group -louter -o program""")
    assert bytes(Path.cwd()) not in Path("sandbox/program").read_bytes()


def test_a_library_may_have_main_and_the_value_of_a_common_variable() -> None:
    written("library.c", "int value = 7; void show(void); int main() { show(); }")
    written("show.c", 'int value; void show(void) { printf("%d", value); }')
    script = "cc -shared -fPIC ../library.c -o liba.so; cc -fcommon ../show.c -L. -la -o program"
    assert same_output(script) == "7"


@pytest.mark.parametrize("seed", range(10 if EXHAUSTIVE else 1))
def test_the_members_of_archives_start_in_the_order_of_gnu_ld(seed: int) -> None:
    chance, names = random.Random(seed), list("abcdefgh")
    for name in [*names, "main"]:
        # A reference brings a member in even if it is never followed.
        calls = "".join(f"{one}();" for one in chance.sample(names, 2))
        start = f'__attribute__((constructor)) static void start() {{ puts("{name}"); }}'
        written(f"{name}.c", f"{start} int {name}() {{ return 0; }} dead_{name}() {{ {calls} }}")
    same_output("""cc -c ../*.c; ar rc first.a [a-d].o; ar rcT second.a [e-h].o
                   cc main.o -Wl,--start-group first.a second.a -Wl,--end-group -o program""")


def test_static_libraries_start_after_the_program() -> None:
    start = "__attribute__((constructor)) static void start(void) { puts(__FILE__); }"
    written("a.c", start + "int used;")
    written("main.c", start + "extern int used; int main() { return used; }")
    same_output("""cc -c -fPIC ../a.c ../main.c; cc -shared a.o -o liba.so; ar rc liba.a a.o
                   cc main.o -L. -Wl,--push-state,-Bstatic -la -Wl,--pop-state -o program""")
    written("sandbox/liba.la", "dlname=''\nlibdir='/usr/local/lib'\n")
    assert "--enable-shared" in run(VCP_BUILD, "cc", "main.o", "liba.a", cwd="sandbox").stderr
    # GNU ld would refuse this order, but release 0.5.0 accepted it.
    succeed(VCP_BUILD, "cc", "-L.", "-la", "main.o", cwd="sandbox")
    assert output_of("sandbox/a.out") == "../a.c\n../main.c\n"


def test_the_stack_follows_the_linkers_option_upwards() -> None:
    text = """
        #include <stdio.h>
        #include <sys/resource.h>
        int main() {
          struct rlimit limit;
          getrlimit(RLIMIT_STACK, &limit);
          volatile char most[limit.rlim_cur - 100000];
          most[0] = 1;
          printf("%ld", (long)limit.rlim_cur >> 20);
        }"""
    source = written("stack.c", text)
    for size, mebibytes in ("65536", 8), ("0x2000000", 32), ("104857601", 100):
        built = run(VCP_BUILD, "cc", source, f"-Wl,-z,stack-size={size}")
        assert ("--memory-mb" in built.stderr) == (mebibytes == 100)
        assert output_of("a.out") == str(mebibytes)
    huge = [VCP_BUILD, "cc", source, "-Wl,-z,stack-size=0x20000000"]
    assert "VCP_BUILD_LARGE_STACK=1" in run(*huge).stderr
    assert output_of("a.out") == "128"
    succeed("env", "VCP_BUILD_LARGE_STACK=1", *huge)
    assert succeed("vcp", "run", "a.out", "--memory-mb=600", "--input=/dev/null") == "512"
    assert "number of bytes" in run(VCP_BUILD, "cc", source, "-Wl,-z,stack-size=1G").stderr


def test_fuzzed_objects_are_read_or_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(VCP_BUILD.parent)
    objects, chance = importlib.import_module("vcp_build.linking.objects"), random.Random(1)
    succeed(VCP_BUILD, "cc", "-c", written("a.c", random_unit(chance, "unit", ["other"])))
    path, refused = Path("a.o"), []
    for _ in range(100_000 if EXHAUSTIVE else 1000):
        content = bytearray(path.read_bytes())
        for _ in range(chance.randint(1, 4)):
            content[chance.randrange(len(content))] = chance.randrange(256)
        try:
            read = objects.Object(bytes(content), path.name)
        except objects.BuildError as error:
            refused.append(str(error))
        else:
            assert objects.Object(read.encode(), path.name).symbols == read.symbols
    assert set(refused) == {"a.o is damaged; start from a clean source tree"}

# SPDX-License-Identifier: Apache-2.0
"""Whatever the headers declare also links. The step `vcp-build` runs this."""

import json
import re
from pathlib import Path

import pytest

from harness.tools.packages import run, succeed
from toolchain.building import VCP_BUILD, build_both, compare, written

pytestmark = pytest.mark.usefixtures("terminal")

# Other headers include what is in these folders. SIMDe has only inline functions.
PRIVATE = {"bits", "c++", "extensions", "simde", "x86"}
# The compiler implements these, so they have no address.
BUILT_IN = {"alloca", "setjmp", "_setjmp", "sigsetjmp"}
# With glibc too, <arpa/telnet.h> leaves the definitions of these to the program.
LEFT_TO_PROGRAMS = {"authtype_names", "encrypt_names", "enctype_names", "slc_names"}
# GCC's library exports these for old programs. Its headers define them inline, or never use them.
KEPT_FOR_OLD_PROGRAMS = re.compile(
    r"__atomic_add|__exchange_and_add|char_traitsI.E2eq|_Result_baseC1|exception_ptr[CD]"
    r"|basic_stringbuf.*D[012]Ev|St\d+(adopt|defer|try_to)_lock"
)


def sysroot() -> Path:
    return Path(succeed(VCP_BUILD.parent / "libraries/build").strip())


def public_headers() -> list[str]:
    root = sysroot() / "include"
    paths = (one.relative_to(root) for one in root.rglob("*.h"))
    names = {str(one).removeprefix("additions/") for one in paths if PRIVATE.isdisjoint(one.parts)}
    # <immintrin.h> must precede the headers that it includes.
    return sorted(names, key=lambda name: (name != "immintrin.h", name))


def test_every_declaration_links() -> None:
    includes = "".join(f"#include <{name}>\n" for name in public_headers())
    compiler = [VCP_BUILD, "cc", "-w", "-D_GNU_SOURCE"]
    dump = ["-fsyntax-only", "-Xclang", "-ast-dump=json", written("headers.c", includes)]
    names = {
        one["name"]
        for one in json.loads(succeed(*compiler, *dump))["inner"]
        if one["kind"] in ("FunctionDecl", "VarDecl")
        and one.get("storageClass") != "static"
        and not one.get("isImplicit")
    }
    assert {"printf", "optarg", "deflate", "omp_get_thread_num", "aio_read"} < names
    addresses = ",\n".join(f"&{name}" for name in sorted(names - BUILT_IN - LEFT_TO_PROGRAMS))
    program = f"{includes}void* volatile all[] = {{{addresses}}};\nint main() {{ return !all[0]; }}"
    succeed(*compiler, written("all.c", program), "-lz", "-Wl,--error-limit=0", timeout=600)
    succeed("vcp", "run", "a.out", timeout=600)


def test_every_declaration_of_cxx_that_links_on_linux_is_defined() -> None:
    headers = sorted(one.name for one in (sysroot() / "include/c++").iterdir() if one.is_file())
    written("a.cc", "".join(f"#include <{name}>\n" for name in headers))
    # The tree has over a gigabyte, and nothing in it says which templates a library instantiates.
    dump = "c++ -w -std=c++20 -fsyntax-only -Xclang -ast-dump=json a.cc | grep -F mangledName"
    tree = succeed(VCP_BUILD, "bash", "-o", "pipefail", "-c", dump, timeout=600)
    library = succeed("g++", "-print-file-name=libstdc++.so").strip()
    exported = re.findall(r"(\w+)@@", succeed("llvm-nm-22", "-D", "--defined-only", library))
    wanted = set(re.findall(r'"(_Z\w+)"', tree)).intersection(exported)
    assert len(wanted) > 1000
    defined = succeed("llvm-nm-22", "-j", "--defined-only", sysroot() / "lib/libstdc++.a").split()
    assert not [one for one in wanted.difference(defined) if not KEPT_FOR_OLD_PROGRAMS.search(one)]


def test_rare_functions_work_as_on_linux() -> None:
    source = r"""#include <aio.h>
        #include <fcntl.h>
        #include <fenv.h>
        #include <float.h>
        #include <shadow.h>
        #include <stdio.h>
        static void finish(struct aiocb* request) {
          aio_suspend((const struct aiocb*[]){request}, 1, NULL);
          printf("%d ", aio_error(request));
          printf("%ld\n", aio_return(request));
        }
        int main(void) {
          char text[8] = "";
          const int file = open("made", O_RDWR | O_CREAT, 0644);
          struct aiocb out = {file, LIO_WRITE, .aio_buf = "abcd", .aio_nbytes = 4, .aio_offset = 2};
          struct aiocb in = {file, LIO_READ, .aio_buf = text, .aio_nbytes = 7, .aio_offset = 3};
          aio_write(&out), finish(&out), aio_fsync(O_SYNC, &out), finish(&out);
          printf("%d\n", lio_listio(LIO_WAIT, (struct aiocb*[]){&in, NULL}, 2, NULL));
          finish(&in), in.aio_fildes = 99, aio_read(&in), finish(&in);
          fexcept_t flags;
          printf("%s %d %d %ld\n", text, aio_cancel(file, NULL), FLT_ROUNDS,
                 sgetspent("me:x:1:2:3:4:::")->sp_max);
          return fegetexceptflag(&flags, FE_ALL_EXCEPT) || fesetexceptflag(&flags, FE_ALL_EXCEPT);
        }"""
    build_both(written("a.c", source))
    compare()


def test_configure_does_not_find_a_function_that_would_trap() -> None:
    source = "#include <ucontext.h>\nint main() { ucontext_t now; getcontext(&now); }"
    assert "getcontext" in run(VCP_BUILD, "cc", written("conftest.c", source)).stderr
    succeed(VCP_BUILD, "cc", written("own.c", source))
    assert "called getcontext" in run("vcp", "run", "a.out").stderr

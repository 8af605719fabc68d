# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2086,SC2154,SC2164
# Compiles CPython 3.13, guided by a profile. ../build sources this file.

# Sets $cc for wasm32. Debian keeps the C library under the target's old name. Without the bulk
# instructions, small copies go to memory.c, which is faster than the host.
use_wasm32() {
  cc="${ccache}clang-22 --target=wasm32-wasip1 -isystem /usr/include/wasm32-wasi"
  cc+=' -B /usr/lib/wasm32-wasi -L /usr/lib/wasm32-wasi -mno-bulk-memory -mno-bulk-memory-opt'
  cc+=' --no-wasm-opt -Wno-unused-command-line-argument'
}

# Edits the sources in place, so each edit first checks whether it has been made.
edit_cpython313() {
  local stubs=python/Include/cpython/pthread_stubs.h threads=python/Python/thread_pthread.h
  local time=python/Modules/timemodule.c
  # C++ has another name for `restrict`.
  grep -q __restrict $stubs || edit 's/\*restrict /*__restrict /' $stubs
  # In Debian's C library, the identifiers of threads and clocks are pointers.
  grep -q '|| __wasi__' $threads || edit 's/^#if SIZEOF_PTHREAD_T == SIZEOF_VOID_P$/& || __wasi__/' $threads
  grep -q '|| __wasi__' $time || edit 's/^#elif defined\(__DragonFly__\)$/& || __wasi__/' $time
}

# CPython's own allocator is faster than the C library's, but is not the default for WASI.
configure_cpython313() {
  configure_cpython --with-pymalloc --without-mimalloc --without-system-libmpdec
}

configure_for_target() {
  once "$target-configure" configure_cpython313 "$here/config.site" <(declare -f configure_cpython)
}

# pack OUT FOLDER...: writes OUT/frozen.bin, with the standard library and the folders' modules.
pack() {
  PYTHONPATH=$here "$native" -B "$here/python313/pack.py" "$1" python/Lib tzdata-*.whl "${@:2}"
}

# compile_cpython OBJECT FLAG...: compiles all of CPython into one object in $target.
compile_cpython() {
  (cd "$target" && find Modules Objects Parser Python -name '*.o' -delete)
  make --quiet -k -j "$jobs" -C "$target" -f Makefile -f "$here/python313/joined.mk" AR=true \
    OPT="-DNDEBUG ${*:2}" joined.o
  mv "$target"/{joined.o,"$1"}
}

optimise_cpython() {
  compile_cpython cpython.o -O2 -flto "-fprofile-instr-use=../profile/cpython.profdata"
}

build_cpython313() {
  build_dependencies configure_for_target
  (build_profile)
  once "$target-optimised" optimise_cpython steps/{python-source,"$target-configure"} \
    profile/cpython.profdata "$here/python313/joined.mk" <(declare -f compile_cpython)
  embed "$target/cpython.o"
  python_inputs=("steps/$target-optimised" "$here"/python313/{*.h,pack.py,library/*.py}
    "$here/with_numpy/memory.c")
}

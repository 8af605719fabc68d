# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2086,SC2154,SC2164
# Counts what CPython executes in some of its own tests, for profile-guided optimisation. The counts
# belong to the source, so they serve both targets. They are the same on every machine, because the
# tests run as a snapshot is taken. ../build sources this file.

instrument_cpython() {
  compile_cpython instrumented.o -O1 -fprofile-instr-generate -mllvm -enable-name-compression=false
}

# Nothing refers to the records of functions, so the linker must keep what seems unused.
link_instrumented() {
  embed "$target/instrumented.o"
  mkdir -p profile
  $cc -O1 "$here/python313/training.c" "${cpython[@]}" \
    -Wl,-z,stack-size=8388608,--no-gc-sections -o profile/linked.wasm
}

copy_tests() {
  local tests=(array base64 binop bisect collections complex deque descr dict difflib
    enum float fractions functools generators grammar heapq int iter itertools list long math operator
    ordered_dict pprint random range re set sort statistics str struct tuple)
  tests=("${tests[@]/#/test_}")
  rm -rf profile/modules && mkdir -p profile/modules/test
  cp "$here/python313/training.py" profile/modules/_training.py
  cd python/Lib/test
  cp -r "${tests[@]/%/.py}" __init__.py {list,mapping,re,seq,string}_tests.py support test_dataclasses test_json \
    typinganndata "$work/profile/modules/test"
}

train() {
  (copy_tests)
  pack profile profile/modules
  environment/bin/python -B "$here/snapshot.py" profile/linked.wasm /dev/null profile/frozen.bin \
    2>profile/cpython.txt || { tail profile/cpython.txt && false; }
  llvm-profdata-22 merge profile/cpython.txt -o profile/cpython.profdata
}

# Makes profile/cpython.profdata. Call it in a subshell, since it changes the target.
build_profile() {
  target=wasm32
  use_wasm32
  build_dependencies configure_for_target
  once instrumented instrument_cpython steps/wasm32-configure <(declare -f compile_cpython)
  once instrumented-link link_instrumented steps/{instrumented,wasm32-libraries} \
    "$here"/python313/{training.c,startup.h}
  once profile train profile/linked.wasm "$here"/{freeze.py,python313/{pack,training}.py} \
    steps/time-zones <(declare -f copy_tests)
}

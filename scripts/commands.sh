# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# The commands of the parts in scripts/steps.sh. A command runs in the root of the checkout, and fails on a
# finding. The summary repeats lines that begin with "FAILED: ". Any part may run alone, so each builds what
# it needs.

# --- Runners of tests

# run_ctest PRESET OPTION...: prints a line for each test program, and the output of those that fail.
run_ctest() {
  local directory=$root/build/$1 status=0 at_once=$((jobs + 1))
  # Black-box tests wait for half of their time, unless a sanitizer slows the programs down.
  [ "$1" != release ] || at_once=$((2 * jobs))
  shift
  # Any other ctest in this directory would replace LastTest.log, so each part has its own report.
  ctest --test-dir "$directory" --parallel "$at_once" --output-on-failure --no-tests=error \
    --no-label-summary --output-junit "$VCP_REPORT" --test-output-size-passed 100000000 "$@" |
    sed -uE '/^ +Start +[0-9]+: |^Internal ctest|^Test project/d
      s/^ *[0-9]+\/[0-9]+ +Test +#[0-9]+: (.*\*\*\*)/FAILED: \1/
      s/^ *[0-9]+\/[0-9]+ +Test +#[0-9]+: /  /' || status=$?
  # ctest hides the output of programs that pass, and with it their skips, retries and totals.
  awk '{ sub(/^\t*<system-out>/, "") }
    /^(Skipped|Retried): / { print }
    /^\[  PASSED  \] [0-9]+ test/ { passed += $4 }
    match($0, /[0-9]+ passed.* in [0-9.]+s/) { passed += substr($0, RSTART) }
    END { print "Test cases that passed: " passed + 0 }' "$VCP_REPORT"
  return $status
}

# sanitized COMMAND...: reports go to files, because a black-box test throws away the output of a program
# that it ends early. Any such file fails the part.
sanitized() {
  local common="log_path=$findings/report:halt_on_error=1"
  # Wasmtime's trap handler allocates, which is safe: machine code holds no lock when it traps.
  local tsan=second_deadlock_stack=1:report_signal_unsafe=0
  ASAN_OPTIONS=$common:detect_stack_use_after_return=1 \
    UBSAN_OPTIONS=$common:print_stacktrace=1 \
    TSAN_OPTIONS=$common:$tsan:suppressions=$root/scripts/tsan.suppressions \
    "$@"
}

# run_pytest PYTHON ARGUMENT...: runs black-box tests that ctest does not know. Each argument is an option,
# or a pattern for paths below tests/e2e.
run_pytest() {
  local word words=()
  for word in "${@:2}"; do
    # shellcheck disable=SC2206
    if [[ $word == -* ]]; then words+=("$word"); else words+=(tests/e2e/$word); fi
  done
  "$1" -B -m pytest -q "${words[@]}" --bin-dir "$root/build/release/bin"
}

# --- What tests need

# from_interpreters FUNCTION: builds or installs a Python unless it is cached, and prints its path.
from_interpreters() {
  PYTHONPATH=$root/tests/e2e "$python" -B -c "from harness.tools.interpreters import $1; print($1())"
}

# On a slow machine, a test that had to build the interpreter would exceed its time limit.
build_interpreter() {
  from_interpreters python_interpreter >/dev/null
}

# checkout REPOSITORY COMMIT: fetches a commit from GitHub unless it is cached, and prints its
# directory.
checkout() {
  local directory=$cache/suites/$2
  if [ ! -d "$directory" ]; then
    rm -rf "$directory.partial" && git init --quiet "$directory.partial" &&
      git -C "$directory.partial" fetch --quiet --depth 1 "https://github.com/$1" "$2" &&
      git -C "$directory.partial" checkout --quiet FETCH_HEAD &&
      mv "$directory.partial" "$directory" || return
  fi
  printf '%s\n' "$directory"
}

find_wasi_suite() {
  : "${VCP_WASI_SUITE:=$(checkout WebAssembly/wasi-testsuite 9f80ca35444cfd9e63100725615140a346652e6c)}"
  [ -d "$VCP_WASI_SUITE" ] || die 'cannot get the WASI suite; VCP_WASI_SUITE may name a checkout'
  export VCP_WASI_SUITE
}

find_core_suite() {
  : "${VCP_WASM_SUITE:=$(checkout WebAssembly/testsuite 193e551ff22663995b1ac95dc62344133669e14b)}"
  [ -d "$VCP_WASM_SUITE" ] || die 'cannot get the core suite; VCP_WASM_SUITE may name a checkout'
  export VCP_WASM_SUITE
}

# install_environment DIRECTORY REQUIREMENTS: makes a virtual environment with the packages of all tests,
# and then those.
install_environment() {
  local install=("$1/bin/pip" install --quiet --disable-pip-version-check --requirement)
  "$python" -m venv "$1" && "${install[@]}" "$root/tests/e2e/requirements.txt" && "${install[@]}" "$2"
}

# environment_with NAME REQUIREMENTS: prints the directory of a cached virtual environment.
environment_with() {
  local directory
  directory=$cache/$1-$({ "$python" --version && cat "$root/tests/e2e/requirements.txt" "$2"; } |
    sha256sum | cut -c 1-16)
  install_once "$directory" install_environment "$directory" "$2" >&2 && printf '%s\n' "$directory"
}

# --- The default build

check_sources() {
  scripts/check-sources
  scripts/check-wasmtime
}

check_tidy() {
  build fuzz build.ninja
  scripts/check-tidy "$root/build/fuzz" "$cache/tidy"
}

compile_the_rest() {
  build release benchmarks long_tests zk_peer_cases store_without_postgresql
  build fuzz fuzz_targets
}

test_quickly() {
  build release quick_tests
  run_ctest release --label-regex quick
}

test_api() {
  build release
  build_interpreter
  run_ctest release --label-exclude 'quick|slow|systemd|repeat'
}

test_slowly() {
  build release
  VCP_TESTS_SHARED_DIR=$(mktemp -d) && export VCP_TESTS_SHARED_DIR
  trap 'rm -rf "$VCP_TESTS_SHARED_DIR"' EXIT
  run_ctest release --label-regex slow
}

test_repeats() {
  build release
  run_ctest release --label-regex repeat
}

test_costly() {
  local files
  build release
  mapfile -t files < <(grep -rlF --include 'test_*.py' mark.costly tests/e2e | sort)
  "$python" -m pytest -q -m costly "${files[@]}" --bin-dir "$root/build/release/bin"
}

test_files() {
  build release
  run_pytest "$python" "$@"
}

test_packages() {
  build release
  scripts/check-packages
  run_ctest release --label-regex systemd
}

test_on_cluster() {
  scripts/install-dependencies --clusters
  build release vcpd vcp vcp-node
  local suite
  # Each suite moves its process into a network of its own, from which it could download nothing.
  for suite in "$@"; do run_pytest "$python" "$suite"; done
}

count_instructions() {
  build release vcpd vcp-load
  "$python" bench/load/instructions.py --bin-dir "$root/build/release/bin" --check
}

test_under_load() {
  build release vcpd vcp vcp-node vcp-load examples
  "$python" -B bench/load/gate.py --bin-dir "$root/build/release/bin" --reports "$results"
}

# --- Other builds

# sanitized_tests PRESET LABEL TARGET...
sanitized_tests() {
  build "$1" "${@:3}"
  sanitized run_ctest "$1" --label-regex "$2"
}

# sanitized_api PRESET
sanitized_api() {
  build "$1" vcpd vcp vcp-node vcp-load examples log_sample
  build_interpreter
  sanitized run_ctest "$1" --label-regex api --label-exclude 'slow|durability|systemd|repeat'
}

run_fuzzers() {
  scripts/fuzz --seconds "$fuzz_seconds"
}

build_plainly() {
  local directory=$root/build/plain
  cmake -S "$root" -B "$directory" -DCMAKE_BUILD_TYPE=Release -DBUILD_TESTING=OFF \
    -DVCP_WITH_POSTGRESQL=OFF -DVCP_WITH_SYSTEMD=OFF -DVCP_WITH_TCMALLOC=OFF
  cmake --build "$directory" --parallel "$jobs"
  "$python" bench/load/smoke.py --bin-dir "$directory/bin"
}

# with_conda COMMAND: builds with conda-forge's tools, and passes the build's name to the command.
with_conda() {
  local packages=$root/cmake/environment.yml name
  if ! command -v micromamba >/dev/null; then
    echo 'Skipped: the build with conda-forge: no micromamba'
    return
  fi
  # The build folder has this name too, because CMake keeps to the tools that it found first.
  name=conda-$(sha256sum <"$packages" | cut -c 1-16)
  export CONDA_PREFIX=$cache/$name PATH=$cache/$name/bin:$PATH
  install_once "$CONDA_PREFIX" micromamba create --quiet --yes --prefix "$CONDA_PREFIX" --file "$packages"
  # -Og compiles much sooner than the default.
  cmake -S "$root" --preset conda -B "$root/build/$name" -DCMAKE_BUILD_TYPE=None -DCMAKE_CXX_FLAGS=-Og \
    -DWASM_CLANG=OFF -DWASM_CLANGXX=OFF
  build "$name"
  "$1" "$name"
}

test_conda_build() {
  run_ctest "$1" --label-regex unit --exclude-regex more_seeds
  "$python" bench/load/smoke.py --bin-dir "$root/build/$1/bin"
}

# Builds the release, unless build/dist is newer than every source.
build_release() {
  local file
  while read -r file; do
    [ ! "$file" -nt build/dist/SHA256SUMS ] || break
  done < <(sources)
  [ -z "$file" ] || scripts/release
}

test_release() {
  build release vcpd vcp vcp-node
  build_release
  run_pytest "$python" "$@"
}

test_release_on_arm() {
  build_release
  test_models vcp "$@"
}

# --- The sandbox

test_wasi_programs() {
  find_wasi_suite
  build release long_tests vcpd vcp vcp-node
  build/release/bin/test_wasi_suite --gtest_brief=1
  run_pytest "$python" "$@"
}

test_core_suite() {
  find_core_suite
  build release long_tests
  build/release/bin/test_wasm_suite --gtest_brief=1
}

# Runs the rewriting pass beside its oracle on the core suite, generated modules, CPython and Go.
compare_with_oracle() {
  local work=$root/build/oracle interpreter
  find_core_suite
  build release long_tests
  cargo build --quiet --locked --jobs "$jobs" --target-dir "$cache/smith" \
    --manifest-path "$root/tests/lib/wasm/rewrite/smith/Cargo.toml"
  "$cache/smith/debug/smith" "$work/smith" 1000
  interpreter=$(from_interpreters python_interpreter)
  "$root/examples/build" --go "$work"
  VCP_SMITH_MODULES=$work/smith VCP_PYTHON_WASM=$interpreter VCP_GO_PRIMES=$work/primes.wasm \
    "$root/build/release/bin/test_rewrite_suite" --gtest_brief=1
}

# test_tabs BROWSER FILE...
test_tabs() {
  find_wasi_suite
  VCP_TEST_BROWSER=$1 test_files "${@:2}"
}

# test_toolchain 'TARGET...' ARGUMENT...
test_toolchain() {
  # shellcheck disable=SC2086
  build release $1
  clients/toolchain/libraries/build
  run_pytest "$python" "${@:2}"
}

# test_exhaustively FILE... NUMBER COUNT
test_exhaustively() {
  VCP_TEST_EXHAUSTIVE=1 test_toolchain vcp "${@:1:$#-2}" --share="${*: -2:1}/${*: -1}"
}

# --- Python and models

# test_package NAME OPTION...
test_package() {
  build release vcp
  "$python" -B tests/e2e/interpreter/package_suite.py "$@" --bin-dir "$root/build/release/bin"
}

test_scientific_objects() {
  local client
  build release vcpd vcp vcp-node
  client=$(from_interpreters science_client)
  OMP_NUM_THREADS=1 run_pytest "$client" "$@"
}

check_inference() {
  build release vcp
  clients/inference/check
}

# test_models 'TARGET...' FILE...
test_models() {
  local tools
  tools=$(environment_with models tests/e2e/models/requirements.txt)
  # shellcheck disable=SC2086
  build release $1
  run_pytest "$tools/bin/python" "${@:2}"
}

test_learning() {
  local tools
  tools=$(environment_with learning "$root/tests/e2e/learning/requirements.txt")
  build release vcpd
  HF_HUB_OFFLINE=1 OMP_NUM_THREADS=1 run_pytest "$tools/bin/python" "$@"
}

test_with_flower() {
  : "${VCP_FLOWER:=$(checkout adap/flower fdef7afb1dca3030553be302366cfd285ed6632c)}"
  [ -d "$VCP_FLOWER" ] || die "cannot get Flower's examples; VCP_FLOWER may name a checkout"
  export VCP_FLOWER
  test_learning "$@"
}

# --- Peers

compare_proofs() {
  local peer
  configure release
  for peer in "$@"; do
    say "  $peer"
    tests/lib/zk/peers/run "$root/build/release" "$peer" 20
  done
}

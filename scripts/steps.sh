# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# The steps of scripts/test, which sources this file. A step is a function step_NAME that fails on a
# finding. Since a step may be interrupted, it also reports each finding immediately, either in a
# line that begins with "FAILED: " or in a file in the directory $VCP_FINDINGS. Their order
# changes, so each step builds what it needs.

plain_steps=(build quick)
# This is the order on a machine without verdicts. The sanitizers come early, so that a slow one
# reaches them within the time limit.
all_steps=(sources build quick api asan tsan slow tidy instructions compile fuzz package inference
  vcp-build)
long_steps=("${all_steps[@]}" costly repeats cmake suites browsers peers calls models learning wheels
  science scipy buckets surviving toolchain programs comparisons libraries workflows clusters
  conda release asan-api tsan-api pgo)
# These steps run regardless of the time limit.
required_steps=(sources build quick api)

declare -A titles=(
  [sources]='Format, linters and types'
  [build]='The build'
  [quick]="Unit tests, the simulation, and each feature's main path"
  [api]='Most other black-box tests'
  [tidy]='clang-tidy'
  [slow]='The slow tests'
  [compile]='Compiling benchmarks and fuzz targets'
  [instructions]='The instruction count'
  [asan]='AddressSanitizer and UndefinedBehaviorSanitizer'
  [fuzz]='Fuzzing'
  [package]='Packages and systemd'
  [inference]='The inference program: linters, unit tests, and a tiny model for each job'
  [tsan]='ThreadSanitizer'
  [costly]='The costliest cases of the slow tests'
  [repeats]='Black-box tests again, over TLS and on PostgreSQL'
  [cmake]='A plain CMake build without optional libraries'
  [conda]="The unit tests with conda-forge's compiler and libraries, without systemd or WASI"
  [suites]="WebAssembly's own test suites"
  [browsers]='The sandbox in Chromium and Firefox'
  [peers]='Proofs compared with snarkjs, ZoKrates, arkworks and gnark'
  [calls]='Python calls compared with Dask and Ray'
  [science]='numpy and pandas in the sandbox, beside the native ones'
  [scipy]='Python 3.13, SciPy and scikit-learn in the sandbox, with their own test suites'
  [buckets]='Content in the buckets of SeaweedFS and Garage'
  [surviving]='Tasks with checkpoints on nodes that are killed, stopped and drained'
  [toolchain]='C++ with exceptions, and Lua with setjmp'
  [vcp-build]='vcp-build with tiny projects, compared with GCC and glibc'
  [programs]='Real programs from vcp-build, compared with their native builds'
  [comparisons]='All generated comparisons of vcp-build with GCC, glibc and the processor'
  [libraries]='GMP, GSL and bzip2 from vcp-build, with their own tests'
  [workflows]='make, GNU parallel and Snakemake over vcp exec, compared with native runs'
  [models]='Real models compared with onnxruntime and PyTorch'
  [learning]="Federated learning with PyTorch and Flower's quickstarts"
  [wheels]='Python packages from PyPI in the sandbox, the files of functions, and joblib'
  [clusters]='Slurm, and the Helm chart on a Kubernetes API server'
  [release]='The files of a release, on other systems'
  [asan-api]='Black-box tests with AddressSanitizer and UndefinedBehaviorSanitizer'
  [tsan-api]='Black-box tests with ThreadSanitizer'
  [pgo]='The profile-guided build')

# run_ctest PRESET OPTION...: prints a line for each test program, and the output of those that fail.
run_ctest() {
  local directory=$root/build/$1 status=0 at_once=$((jobs + 1))
  # Black-box tests wait for half of their time, unless a sanitizer slows the programs down.
  [ "$1" != release ] || at_once=$((2 * jobs))
  shift
  # Any other ctest in this directory would replace LastTest.log, so each step has its own report.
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

# sanitized PRESET OPTION...: runs ctest. Reports go to files, because a black-box test throws away the
# output of a program that it ends early.
sanitized() {
  local common="log_path=$VCP_FINDINGS/report:halt_on_error=1"
  # Wasmtime's trap handler allocates, which is safe: machine code holds no lock when it traps.
  local tsan=second_deadlock_stack=1:report_signal_unsafe=0
  ASAN_OPTIONS=$common:detect_stack_use_after_return=1 \
    UBSAN_OPTIONS=$common:print_stacktrace=1 \
    TSAN_OPTIONS=$common:$tsan:suppressions=$root/scripts/tsan.suppressions \
    run_ctest "$@"
}

# run_pytest PYTHON ARGUMENT...: runs black-box tests that ctest does not know.
run_pytest() {
  "$1" -B -m pytest -q "${@:2}" --bin-dir "$root/build/release/bin"
}

step_sources() {
  "$root/scripts/check-sources"
  "$root/scripts/check-wasmtime"
}

step_build() {
  build release quick_tests
}

step_quick() {
  build release quick_tests
  run_ctest release --label-regex quick
}

# On a slow machine, a test that had to build the interpreter would exceed its time limit.
build_interpreter() {
  from_interpreters python_interpreter >/dev/null
}

step_api() {
  build release
  build_interpreter
  run_ctest release --label-exclude 'quick|slow|systemd|repeat'
}

step_tidy() {
  build fuzz build.ninja
  "$root/scripts/check-tidy" "$root/build/fuzz" "$cache/tidy"
}

step_slow() {
  build release
  VCP_TESTS_SHARED_DIR=$(mktemp -d) && export VCP_TESTS_SHARED_DIR
  trap 'rm -rf "$VCP_TESTS_SHARED_DIR"' EXIT
  run_ctest release --label-regex slow
}

step_costly() {
  local files
  build release
  mapfile -t files < <(grep -lF mark.costly "$root"/tests/e2e/*/test_*.py)
  "$python" -m pytest -q -m costly "${files[@]}" --bin-dir "$root/build/release/bin"
}

step_compile() {
  build release benchmarks long_tests zk_peer_cases store_without_postgresql
  build fuzz fuzz_targets
}

step_instructions() {
  build release vcpd vcp-load
  "$python" "$root/bench/load/instructions.py" --bin-dir "$root/build/release/bin" --check
}

# The fuzz targets have these sanitizers too, so one build serves both.
step_asan() {
  build fuzz unit_tests vcpd vcp vcp-node
  sanitized fuzz --label-regex 'unit|lifetimes'
}

step_fuzz() {
  "$root/scripts/fuzz" --seconds "$fuzz_seconds"
}

step_package() {
  build release
  "$root/scripts/check-packages"
  run_ctest release --label-regex systemd
}

step_tsan() {
  build tsan threaded_tests vcpd vcp vcp-node
  sanitized tsan --label-regex 'threads|lifetimes'
}

step_repeats() {
  build release
  run_ctest release --label-regex repeat
}

step_cmake() {
  local directory=$root/build/plain
  cmake -S "$root" -B "$directory" -DCMAKE_BUILD_TYPE=Release -DBUILD_TESTING=OFF \
    -DVCP_WITH_POSTGRESQL=OFF -DVCP_WITH_SYSTEMD=OFF -DVCP_WITH_TCMALLOC=OFF
  cmake --build "$directory" --parallel "$jobs"
  "$python" "$root/bench/load/smoke.py" --bin-dir "$directory/bin"
}

step_conda() {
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
  run_ctest "$name" --label-regex unit --exclude-regex more_seeds
  "$python" "$root/bench/load/smoke.py" --bin-dir "$root/build/$name/bin"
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

# from_interpreters FUNCTION: builds or installs a Python unless it is cached, and prints its path.
from_interpreters() {
  PYTHONPATH=$root/tests/e2e "$python" -B -c "from harness.tools.interpreters import $1; print($1())"
}

# Runs the rewriting pass beside its oracle on the core suite, generated modules, CPython and Go.
compare_with_oracle() {
  local work=$root/build/oracle filter='*' interpreter
  cargo build --quiet --locked --jobs "$jobs" --target-dir "$cache/smith" \
    --manifest-path "$root/tests/lib/wasm/rewrite/smith/Cargo.toml"
  "$cache/smith/debug/smith" "$work/smith" 1000
  interpreter=$(from_interpreters python_interpreter)
  if [[ $(go tool dist list) == *wasip1/wasm* ]]; then
    "$root/examples/build" --go "$work"
  else
    echo 'Skipped: the Go example: no recent Go'
    filter='-Runtimes.Go*'
  fi
  VCP_SMITH_MODULES=$work/smith VCP_PYTHON_WASM=$interpreter VCP_GO_PRIMES=$work/primes.wasm \
    "$root/build/release/bin/test_rewrite_suite" --gtest_brief=1 --gtest_filter="$filter"
}

find_wasi_suite() {
  : "${VCP_WASI_SUITE:=$(checkout WebAssembly/wasi-testsuite 9f80ca35444cfd9e63100725615140a346652e6c)}"
  [ -d "$VCP_WASI_SUITE" ] || die 'cannot get the WASI suite; VCP_WASI_SUITE may name a checkout'
  export VCP_WASI_SUITE
}

step_suites() {
  find_wasi_suite
  : "${VCP_WASM_SUITE:=$(checkout WebAssembly/testsuite 193e551ff22663995b1ac95dc62344133669e14b)}"
  [ -d "$VCP_WASM_SUITE" ] || die 'cannot get the core suite; VCP_WASM_SUITE may name a checkout'
  export VCP_WASM_SUITE
  build release long_tests vcpd vcp vcp-node
  "$root/build/release/bin/test_wasi_suite" --gtest_brief=1
  run_pytest "$python" "$root"/tests/e2e/cli/{wasi_suite,paused_runtimes}.py
  "$root/build/release/bin/test_wasm_suite" --gtest_brief=1
  compare_with_oracle
}

step_browsers() {
  local tests=$root/tests/e2e/web
  find_wasi_suite
  build release
  # The step `slow` runs test_tab*.py in Chromium.
  run_pytest "$python" "$tests/tab_suite.py"
  VCP_TEST_BROWSER=firefox run_pytest "$python" "$tests"/{test_tab*,tab_suite}.py
}

step_peers() {
  local peer
  for peer in snarkjs proofs setups zokrates arkworks gnark; do
    say "  $peer"
    if [ $peer = gnark ] && ! has_go_for "$root/tests/lib/zk/peers/gnark"; then
      echo 'Skipped: gnark: no recent Go'
      continue
    fi
    "$root/tests/lib/zk/peers/run" "$root/build/release" "$peer" 20
  done
}

# install_environment DIRECTORY REQUIREMENTS: makes a virtual environment with those packages.
install_environment() {
  "$python" -m venv --system-site-packages "$1" &&
    "$1/bin/pip" install --quiet --disable-pip-version-check --requirement "$2"
}

# environment_with NAME REQUIREMENTS: prints the directory of a cached virtual environment.
environment_with() {
  local directory
  directory=$cache/$1-$({ "$python" --version && cat "$2"; } | sha256sum | cut -c 1-16)
  install_once "$directory" install_environment "$directory" "$2" >&2 && printf '%s\n' "$directory"
}

step_calls() {
  local peers interpreter
  if ! unshare --map-root-user --net --pid --fork --mount-proc true; then
    echo 'Skipped: Dask and Ray: no namespaces'
    return
  fi
  peers=$(environment_with call-peers "$root/bench/peers/calls.txt")
  build release vcpd vcp-node
  interpreter=$(from_interpreters python_interpreter)
  "$peers/bin/python" -B "$root/bench/peers/calls.py" --python "$interpreter"
}

step_science() {
  local tests=$root/tests/e2e/interpreter programs=(--bin-dir "$root/build/release/bin")
  build release vcpd vcp vcp-node
  run_pytest "$python" "$tests"/test_{numpy,pandas}.py "$root/tests/e2e/pools/arrays_suite.py"
  "$python" -B "$tests/package_suite.py" numpy "${programs[@]}"
  "$python" -B "$tests/package_suite.py" pandas "${programs[@]}"
  "$python" -B "$root/bench/peers/numpy_speed.py" "${programs[@]}"
}

step_scipy() {
  local tests=$root/tests/e2e/interpreter programs=(--bin-dir "$root/build/release/bin") native
  build release vcpd vcp vcp-node
  run_pytest "$python" "$tests"/test_{python313,scipy,sklearn}.py "$tests/pins_suite.py"
  run_pytest "$python" "$root/tests/e2e/docs/scipy_guide_suite.py"
  native=$(from_interpreters native_science)
  OMP_NUM_THREADS=1 run_pytest "$native" "$root"/tests/e2e/science/*_suite.py
  "$python" -B "$tests/package_suite.py" scipy "${programs[@]}"
  "$python" -B "$tests/package_suite.py" sklearn "${programs[@]}"
  "$python" -B "$root/bench/peers/scipy_speed.py" "${programs[@]}"
}

step_buckets() {
  local server status=0
  build release
  # The step `slow` runs these with MinIO.
  for server in seaweedfs garage; do
    run_pytest "$python" "$root/tests/e2e/buckets" --s3 "$server" || status=1
  done
  return $status
}

step_surviving() {
  build release
  run_pytest "$python" "$root/tests/e2e/checkpoints/test_surviving.py"
}

step_toolchain() {
  build release
  run_pytest "$python" "$root/tests/e2e/toolchain/toolchain_suite.py"
}

# test_toolchain SUITE...
test_toolchain() {
  local files=("${@/#/$root/tests/e2e/toolchain/}")
  build release vcpd vcp vcp-node
  "$root/clients/toolchain/libraries/build"
  run_pytest "$python" "${files[@]/%/_suite.py}"
}

generated_suites=(driver libc linking openmp order pointers torture vectors)

step_vcp-build() {
  test_toolchain build exec sweep tuning "${generated_suites[@]}"
}

step_comparisons() {
  VCP_TEST_EXHAUSTIVE=1 test_toolchain "${generated_suites[@]}"
}

step_libraries() {
  test_toolchain libraries
}

step_workflows() {
  test_toolchain workflows
}

step_programs() {
  test_toolchain real
}

step_release() {
  build release vcpd vcp vcp-node
  "$root/scripts/release"
  run_pytest "$python" "$root/tests/e2e/install/release_suite.py"
  run_model_suites "$root/tests/e2e/models/tiny/arm_suite.py"
}

# run_model_suites FILE...
run_model_suites() {
  local tools
  tools=$(environment_with models "$root/tests/e2e/models/requirements.txt")
  build release
  run_pytest "$tools/bin/python" "$@"
}

step_inference() {
  build release
  "$root/clients/inference/check"
  run_model_suites "$root"/tests/e2e/models/{tiny,tiny/inputs,tiny/numbers,tiny/recordings}_suite.py
}

step_models() {
  run_model_suites "$root"/tests/e2e/models/{test_real_models,*_suite,operators/standard_suite}.py
}

step_learning() {
  local tests=$root/tests/e2e/learning tools
  : "${VCP_FLOWER:=$(checkout adap/flower fdef7afb1dca3030553be302366cfd285ed6632c)}"
  [ -d "$VCP_FLOWER" ] || die "cannot get Flower's examples; VCP_FLOWER may name a checkout"
  export VCP_FLOWER
  tools=$(environment_with learning "$tests/requirements.txt")
  build release vcpd
  HF_HUB_OFFLINE=1 OMP_NUM_THREADS=1 run_pytest "$tools/bin/python" "$tests"/*_suite.py
}

step_wheels() {
  build release
  run_pytest "$python" "$root"/tests/e2e/python/test_{real_packages,function_data,function_files,joblib}.py
}

step_clusters() {
  "$root/scripts/install-dependencies" --clusters
  build release vcpd vcp vcp-node
  local suite
  # Each suite moves its process into a network of its own, from which it could download nothing.
  for suite in "$root"/tests/e2e/clusters/{helm,slurm}_suite.py; do
    run_pytest "$python" "$suite"
  done
}

# sanitized_api PRESET
sanitized_api() {
  build "$1" vcpd vcp vcp-node vcp-load examples log_sample
  build_interpreter
  sanitized "$1" --label-regex api --label-exclude 'slow|durability|systemd|repeat'
}

step_asan-api() {
  sanitized_api fuzz
}

step_tsan-api() {
  sanitized_api tsan
}

step_pgo() {
  "$root/scripts/build-pgo"
  build pgo log_sample
  build_interpreter
  run_ctest pgo --label-regex api --label-exclude 'slow|systemd'
}

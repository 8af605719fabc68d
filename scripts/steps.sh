# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# The steps of scripts/test, and their parts, each of which has a verdict of its own:
#
#   part NAME MINUTES 'WHAT IT DOES NOT READ' COMMAND...
#   shares COUNT NAME MINUTES 'WHAT IT DOES NOT READ' COMMAND...
#
# The latter adds COUNT parts, whose commands end with their number and COUNT.
# testing/unread.sh has the groups of what is not read, and testing/commands.sh the commands. The minutes
# are usual on two cores once everything is built, and may not exceed twenty. Only a part that is named
# `build` may take longer, because it resumes; its minutes are those after a change to a common header.

plain_steps=(build quick)
# This is the order on a machine without verdicts. The sanitizers come early, so that a slow one
# reaches them within the time limit.
all_steps=(sources site build quick api asan tsan slow tidy instructions compile fuzz package
  inference vcp-build)
long_steps=("${all_steps[@]}" costly repeats cmake suites browsers peers calls models learning wheels
  science scipy buckets surviving toolchain programs tools comparisons libraries workflows
  clusters conda release asan-api tsan-api pgo)
# These steps run regardless of the time limit.
required_steps=(sources site build quick api)

mesh_programs='vcpd vcp vcp-node'

# --- The steps of --all

step sources 'Format, linters and types'
part - 1 tree check_sources

# A page may link to any file.
step site "The manual's site and its links"
part - 2 tree run_pytest "$python" docs/site_suite.py

step build 'The build'
part - 3 tree build release quick_tests

step quick "Unit tests, the simulation, and each feature's main path"
part - 3 tree test_quickly

step api 'Most other black-box tests'
part manual 2 tree test_api manual 1 1
shares 2 tests 6 'mesh !unit_tests' test_api others

# The fuzz targets have these sanitizers too, so one build serves both.
step asan 'AddressSanitizer and UndefinedBehaviorSanitizer'
part build 20 units build fuzz unit_tests vcpd vcp vcp-node
shares 2 units 7 units sanitized_units fuzz unit_tests unit
part lifetimes 3 mesh sanitized_lifetimes fuzz

step tsan 'ThreadSanitizer'
part build 12 units build tsan threaded_tests vcpd vcp vcp-node
part units 6 'units !suppressions' sanitized_units tsan threaded_tests threads 1 1
part lifetimes 3 'mesh !suppressions' sanitized_lifetimes tsan

step slow 'The slow tests'
part manual 5 tree test_slowly manual 1 1
shares 2 tests 6 mesh test_slowly others

# Each part finds the passes of those before it in the cache.
step tidy 'clang-tidy'
part libraries 8 tidy check_tidy src/lib tests/lib
part programs 10 tidy check_tidy src
part others 10 tidy check_tidy

step instructions 'The instruction count'
part - 2 programs count_instructions

step compile 'Compiling benchmarks and fuzz targets'
part - 6 'cpp !clients/inference/' compile_the_rest

step fuzz 'Fuzzing'
part - $((fuzz_seconds / 60 + 1)) fuzzers scripts/fuzz --seconds "$fuzz_seconds"

step package 'Packages and systemd'
part - 6 tree test_packages

step inference 'The inference program'
part units 3 'sandbox toolchain interpreters' check_inference
part tiny 4 'model_suite with_tab' test_models 'vcp tab_core' models/{tiny,tiny/{inputs,numbers,recordings}}_suite.py

step vcp-build 'vcp-build with tiny projects, compared with GCC and glibc'
generated=(toolchain/{driver,headers,libc,linking,openmp,order,pointers,processor,torture,vectors}_suite.py)
threaded=(toolchain/threads/{pausing,waiting}_suite.py)
part projects 2 'vcp_build with_its_package' \
  test_toolchain vcp toolchain/build_suite.py
part recipes 2 'vcp_build with_its_package' \
  test_toolchain vcp toolchain/recipes_suite.py
part comparisons 6 vcp_build test_toolchain vcp toolchain/tuning_suite.py "${generated[@]}"
part threads 4 vcp_build test_toolchain vcp "${threaded[@]}"
part mesh 1 vcp_build_on_mesh test_toolchain "$mesh_programs" toolchain/{exec,loading,seeking,sweep,threads/verification}_suite.py

# --- The further steps of --long

step costly 'The costliest cases of the slow tests'
part manual 5 tree test_costly tests/e2e/install
part others 7 mesh test_costly tests/e2e --exclude-dir=install

step repeats 'Black-box tests again, over TLS and on PostgreSQL'
part - 3 mesh test_repeats

step cmake 'A plain CMake build without optional libraries'
part - 13 programs build_plainly

step suites "WebAssembly's own test suites"
part wasi 8 'mesh !@setting/VCP_WASI_SUITE' test_wasi_programs cli/{wasi_suite,paused_runtimes}.py
part core 8 'units !@setting/VCP_WASM_SUITE' test_core_suite
part oracle 8 'mesh python_client !@setting/VCP_WASM_SUITE' compare_with_oracle

# The step `slow` runs test_tab*.py in Chromium.
step browsers 'The sandbox in Chromium and Firefox'
part chromium 4 'mesh !@setting/VCP_WASI_SUITE' test_tabs chromium web/tab_suite.py
part firefox 12 'mesh !@setting/VCP_WASI_SUITE' test_tabs firefox 'web/test_tab*.py' web/tab_suite.py

step peers 'Proofs compared with snarkjs, ZoKrates, arkworks and gnark'
part - 11 'mesh python_client' compare_proofs snarkjs proofs setups zokrates arkworks gnark

step calls 'Python calls compared with Dask and Ray'
part - 4 'mesh !bench/peers/' compare_calls

step models 'Real models compared with onnxruntime and PyTorch'
part generation 3 model_suite test_models vcp models/generation_suite.py
part images 4 model_suite test_models vcp models/images_suite.py
part speech 2 model_suite test_models vcp models/speech_suite.py
part text 6 model_suite test_models vcp models/text_suite.py
part tensors 2 model_suite test_models vcp models/{tensors,weights}_suite.py
part operators 2 'model_suite with_tab' test_models 'vcp tab_core' models/operators/standard_suite.py
part mesh 8 'mesh !clients/inference/' test_models "$mesh_programs" models/test_real_models.py
part clients 7 'guide !docs/guides/models.md !docs/pictures/page.png' test_models all models/clients_suite.py

step learning "Federated learning with PyTorch and Flower's quickstarts"
part flower 8 'mesh !@setting/VCP_FLOWER' test_with_flower learning/quickstart_suite.py
part torch 12 'mesh !docs/guides/record-privacy.md' \
  test_learning learning/{generated,influence,records,scales,torch}_suite.py

step wheels 'Python packages from PyPI in the sandbox, the files of functions, and joblib'
part packages 3 'guide !docs/guides/python-packages.md' test_files python/test_real_packages.py
part functions 5 mesh test_files python/test_{function_data,function_files,joblib}.py

step science 'numpy and pandas in the sandbox, beside the native ones'
part mesh 6 mesh test_files interpreter/test_{numpy,pandas}.py pools/arrays_suite.py
part numpy 8 'package_suite !tests/e2e/interpreter/numpy_failures.txt' test_package numpy
part pandas 6 package_suite test_package pandas
part speed 2 'mesh !bench/peers/' compare_speed bench/peers/numpy_speed.py

step scipy 'Python 3.13, SciPy and scikit-learn in the sandbox, with their own test suites'
part pins 1 'package_suite with_pytest !clients/python/src/ !tests/e2e/interpreter/' \
  test_files interpreter/pins_suite.py
part python 4 mesh test_files interpreter/test_python313.py
part mesh 8 mesh test_files interpreter/test_{scipy,sklearn}.py
part guide 10 'guide !docs/guides/scipy.md' test_files docs/scipy_guide_suite.py
part objects 7 mesh test_scientific_objects science/{damage,objects}_suite.py
part estimators 8 mesh test_scientific_objects science/mesh_suite.py
shares 12 scipy 14 'package_suite !tests/e2e/interpreter/scipy_failures.txt' test_package scipy --part
shares 4 sklearn 13 'package_suite !tests/e2e/interpreter/sklearn_failures.txt' test_package sklearn --part
part speed 12 'mesh !bench/peers/' compare_speed bench/peers/scipy_speed.py

# The step `slow` runs these with MinIO.
step buckets 'Content in the buckets of SeaweedFS and Garage'
part seaweedfs 3 mesh test_files buckets --s3=seaweedfs
part garage 3 mesh test_files buckets --s3=garage

step surviving 'Tasks with checkpoints on nodes that are killed, stopped and drained'
part - 1 mesh test_files checkpoints/test_surviving.py

step toolchain 'C++ with exceptions, and Lua with setjmp'
part - 3 'vcp_build clients/toolchain/ !examples/lua/' test_files toolchain/toolchain_suite.py

step programs 'Real programs from vcp-build, compared with their native builds'
part comparisons 15 vcp_build test_toolchain vcp toolchain/real/real_suite.py
part mesh 5 'guide !docs/guides/existing-programs.md' test_toolchain "$mesh_programs" toolchain/real/real_mesh_suite.py

step tools "Twelve much-used tools with threads and libraries, compared with Debian's binaries"
tools_suite=toolchain/real/real_tools_suite.py
part comparisons 12 vcp_build test_toolchain vcp "$tools_suite" -k='not makefile'
part workflow 5 vcp_build_on_mesh test_toolchain "$mesh_programs" "$tools_suite" -k=makefile

step comparisons 'All generated comparisons of vcp-build with GCC, glibc and the processor'
shares 4 tests 12 vcp_build test_exhaustively "${generated[@]}"
shares 4 threads 12 vcp_build test_exhaustively "${threaded[@]}"

step libraries 'GMP, GSL and bzip2 from vcp-build, with their own tests'
part others 6 vcp_build test_toolchain vcp toolchain/real/libraries_suite.py -k='not test_a_library'
part gmp 15 vcp_build test_toolchain vcp toolchain/real/libraries_suite.py -k='test_a_library and gmp'
part gsl 15 vcp_build test_toolchain vcp toolchain/real/libraries_suite.py -k='test_a_library and not gmp'

step workflows 'make, GNU parallel and Snakemake over vcp exec, compared with native runs'
part - 3 vcp_build_on_mesh test_toolchain "$mesh_programs" toolchain/real/workflows_suite.py

step clusters 'Slurm, and the Helm chart on a Kubernetes API server'
part - 3 'mesh !slurm' test_on_cluster clusters/{helm,slurm}_suite.py

step conda "The unit tests with conda-forge's compiler and libraries, without systemd or WASI"
part build 30 cpp with_conda true
part units 10 'cpp !tests/e2e/harness/' with_conda test_conda_build

step release 'The files of a release, on other systems'
part build 15 tree build_release
part files 7 tree test_release install/release_suite.py
part arm 5 'plain unit_tests benchmarks' test_release_on_arm models/tiny/arm_suite.py

step asan-api 'Black-box tests with AddressSanitizer and UndefinedBehaviorSanitizer'
part manual 3 tree sanitized_api fuzz manual 1 1
shares 3 tests 8 mesh sanitized_api fuzz others

step tsan-api 'Black-box tests with ThreadSanitizer'
part manual 3 tree sanitized_api tsan manual 1 1
shares 3 tests 8 'mesh !suppressions' sanitized_api tsan others

step pgo 'The profile-guided build'
part build 35 programs build_pgo
part manual 2 tree test_pgo manual 1 1
shares 2 tests 10 mesh test_pgo others

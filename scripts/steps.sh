# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# The steps of scripts/test, and their parts. commands.sh has the commands.
#
#   part NAME MINUTES COMMAND...
#   shares COUNT NAME MINUTES COMMAND...
#
# The minutes are usual on two cores. Those of a build are for a change to a common header, and the others
# for when everything is built.

plain_steps=(build quick)
ci_steps=(sources site build quick api package instructions load tidy)
deep_steps=(asan tsan slow compile fuzz inference costly repeats cmake suites browsers peers buckets
  surviving clusters conda release asan-api tsan-api)
component_steps=(wheels science scipy vcp-build toolchain programs tools comparisons libraries workflows
  models learning)

mesh_programs='vcpd vcp vcp-node'

# --- CI

step sources 'Format, linters and types'
part - 1 check_sources

step site "The manual's site and its links"
part - 1 run_pytest "$python" docs/site_suite.py

step build 'The build'
part - 3 build release quick_tests

step quick "Unit tests, the simulation, and each feature's main path"
part - 3 test_quickly

step api 'Most other black-box tests'
part - 18 test_api

step package 'Packages and systemd'
part - 6 test_packages

step instructions 'The instruction count'
part - 1 count_instructions

step load 'A run of vcp-load'
part - 1 test_under_load

step tidy 'clang-tidy'
part - 1 check_tidy

# --- The deep list

# The fuzz targets have these sanitizers too, so one build serves both.
step asan 'AddressSanitizer and UndefinedBehaviorSanitizer'
part build 20 build fuzz unit_tests vcpd vcp vcp-node
part units 14 sanitized_tests fuzz unit unit_tests
part lifetimes 3 sanitized_tests fuzz lifetimes vcpd vcp vcp-node

step tsan 'ThreadSanitizer'
part build 12 build tsan threaded_tests vcpd vcp vcp-node
part units 6 sanitized_tests tsan threads threaded_tests
part lifetimes 3 sanitized_tests tsan lifetimes vcpd vcp vcp-node

step slow 'The slow tests'
part - 17 test_slowly

step compile 'Compiling benchmarks and fuzz targets'
part - 6 compile_the_rest

step fuzz 'Fuzzing'
part - 11 run_fuzzers

step inference 'The inference program'
part units 3 check_inference
part tiny 4 test_models 'vcp tab_core' models/{tiny,tiny/{inputs,numbers,recordings}}_suite.py

step costly 'The costliest cases of the slow tests'
part - 12 test_costly

step repeats 'Black-box tests again, over TLS and on PostgreSQL'
part - 3 test_repeats

step cmake 'A plain CMake build without optional libraries'
part - 13 build_plainly

step suites "WebAssembly's own test suites"
part wasi 8 test_wasi_programs cli/{wasi_suite,paused_runtimes}.py
part core 8 test_core_suite
part oracle 8 compare_with_oracle

# The step `slow` runs test_tab*.py in Chromium.
step browsers 'The sandbox in Chromium and Firefox'
part chromium 4 test_tabs chromium web/tab_suite.py
part firefox 12 test_tabs firefox 'web/test_tab*.py' web/tab_suite.py

step peers 'Proofs compared with snarkjs, ZoKrates, arkworks and gnark'
part - 11 compare_proofs snarkjs proofs setups zokrates arkworks gnark

# The step `slow` runs these with MinIO.
step buckets 'Content in the buckets of SeaweedFS and Garage'
part seaweedfs 3 test_files buckets --s3=seaweedfs
part garage 3 test_files buckets --s3=garage

step surviving 'Tasks with checkpoints on nodes that are killed, stopped and drained'
part - 1 test_files checkpoints/test_surviving.py

step clusters 'Slurm, and the Helm chart on a Kubernetes API server'
part - 3 test_on_cluster clusters/{helm,slurm}_suite.py

step conda "The unit tests with conda-forge's compiler and libraries, without systemd or WASI"
part build 30 with_conda true
part units 10 with_conda test_conda_build

step release 'The files of a release, on other systems'
part build 15 build_release
part files 7 test_release install/release_suite.py
part arm 5 test_release_on_arm models/tiny/arm_suite.py

step asan-api 'Black-box tests with AddressSanitizer and UndefinedBehaviorSanitizer'
part - 27 sanitized_api fuzz

step tsan-api 'Black-box tests with ThreadSanitizer'
part - 27 sanitized_api tsan

# --- The components

step wheels 'Python packages from PyPI in the sandbox, the files of functions, and joblib'
part packages 3 test_files python/test_real_packages.py
part functions 5 test_files python/test_{function_data,function_files,joblib}.py

step science 'numpy and pandas in the sandbox, beside the native ones'
part mesh 6 test_files interpreter/test_{numpy,pandas}.py pools/arrays_suite.py
part numpy 8 test_package numpy
part pandas 6 test_package pandas

step scipy 'Python 3.13, SciPy and scikit-learn in the sandbox, with their own test suites'
part pins 1 test_files interpreter/pins_suite.py
part python 4 test_files interpreter/test_python313.py
part mesh 8 test_files interpreter/test_{scipy,sklearn}.py
part guide 10 test_files docs/scipy_guide_suite.py
part objects 7 test_scientific_objects science/{damage,objects}_suite.py
part estimators 8 test_scientific_objects science/mesh_suite.py
shares 12 scipy 14 test_package scipy --part
shares 4 sklearn 13 test_package sklearn --part

step vcp-build 'vcp-build with tiny projects, compared with GCC and glibc'
generated=(toolchain/{driver,headers,libc,linking,openmp,order,pointers,processor,torture,vectors}_suite.py)
threaded=(toolchain/threads/{pausing,waiting}_suite.py)
part projects 2 test_toolchain vcp toolchain/build_suite.py
part recipes 2 test_toolchain vcp toolchain/recipes_suite.py
part comparisons 6 test_toolchain vcp toolchain/tuning_suite.py "${generated[@]}"
part threads 4 test_toolchain vcp "${threaded[@]}"
part mesh 1 test_toolchain "$mesh_programs" toolchain/{exec,loading,seeking,sweep,threads/verification}_suite.py

step toolchain 'C++ with exceptions, and Lua with setjmp'
part - 3 test_files toolchain/toolchain_suite.py

step programs 'Real programs from vcp-build, compared with their native builds'
part comparisons 15 test_toolchain vcp toolchain/real/real_suite.py
part mesh 5 test_toolchain "$mesh_programs" toolchain/real/real_mesh_suite.py

step tools "Twelve much-used tools with threads and libraries, compared with Debian's binaries"
tools_suite=toolchain/real/real_tools_suite.py
part comparisons 12 test_toolchain vcp "$tools_suite" -k='not makefile'
part workflow 5 test_toolchain "$mesh_programs" "$tools_suite" -k=makefile

step comparisons 'All generated comparisons of vcp-build with GCC, glibc and the processor'
shares 4 tests 12 test_exhaustively "${generated[@]}"
shares 4 threads 12 test_exhaustively "${threaded[@]}"

step libraries 'GMP, GSL and bzip2 from vcp-build, with their own tests'
part others 6 test_toolchain vcp toolchain/real/libraries_suite.py -k='not test_a_library'
part gmp 15 test_toolchain vcp toolchain/real/libraries_suite.py -k='test_a_library and gmp'
part gsl 15 test_toolchain vcp toolchain/real/libraries_suite.py -k='test_a_library and not gmp'

step workflows 'make, GNU parallel and Snakemake over vcp exec, compared with native runs'
part - 3 test_toolchain "$mesh_programs" toolchain/real/workflows_suite.py

step models 'Real models compared with onnxruntime and PyTorch'
part generation 3 test_models vcp models/generation_suite.py
part images 4 test_models vcp models/images_suite.py
part speech 2 test_models vcp models/speech_suite.py
part text 6 test_models vcp models/text_suite.py
part tensors 2 test_models vcp models/{tensors,weights}_suite.py
part operators 2 test_models 'vcp tab_core' models/operators/standard_suite.py
part mesh 8 test_models "$mesh_programs" models/test_real_models.py
part clients 7 test_models all models/clients_suite.py

step learning "Federated learning with PyTorch and Flower's quickstarts"
part flower 8 test_with_flower learning/quickstart_suite.py
part torch 12 test_learning learning/{generated,influence,records,scales,torch}_suite.py

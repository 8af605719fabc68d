# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The paths that the parts of scripts/steps.sh do not read, with the reasons. Everything else is an input,
# so a forgotten path costs time but hides no fault. tests/e2e/meta/test_inputs.py checks these claims
# against the build, and tests/e2e/unread.py fails a black-box test that contradicts them.
#
# `unread GROUP RULE...` defines a group. A rule is a file, a folder that ends with "/", or an earlier
# group. After a "!" it is an input after all, and so is every file with an ending such as !*.cpp.
# The rule with the longest path decides. inputs.sh explains the names that begin with "@".

# --- Single subjects

# Only the step `clusters` installs and uses Slurm.
unread slurm @tool/{bubblewrap,munge,slurm-client,slurmctld,slurmd}

# These name checkouts of other projects, for the few parts that run their tests.
unread checkouts @setting/VCP_{FLOWER,WASI_SUITE,WASM_SUITE}

# These choose and start the parts. A part's own commands and packages are in its key anyway.
unread runner .ci/ .github/ .git-blame-ignore-revs .gitignore scripts/{install-dependencies,steps.sh,test,testing/}

# Only the step `sources` runs these.
unread linters .clang-format clients/python/layers.toml mypy.ini ruff.toml \
  scripts/check-{coroutines,layout,python,python.txt,sources,wasmtime,web} @tool/{clang-format-19,shellcheck}

# Only the steps `sources` and `tidy` use these.
unread clang_tidy .clang-tidy scripts/{check-tidy,unlinted.txt} @tool/clang-tidy-19

# Only ThreadSanitizer follows these.
unread suppressions scripts/tsan.suppressions

# No program contains the manual. It is read by the tests that follow it, and by those that install it.
unread manual docs/ SECURITY.md {,clients/python/,examples/}README.md \
  tests/{e2e,lib/tlog/vectors,lib/zk/data,lib/zk/peers}/README.md

# These generate pages of the manual, or build and test its site.
unread manual_tools deploy/{manual_site/,openapi_document.py,reference_pages.py} scripts/manual \
  tests/e2e/docs/site_suite.py

# These become test programs of their own. tests/lib also has data that black-box tests use.
unread unit_tests tests/{cli,client,fuzz,load,model,node,rounds,scheduler,server,sim}/

# The step `compile` builds these, and people run them by hand.
unread benchmarks bench/{circuits,micro,peers,sandbox}/

# Only vcp-build's own suites and the release use it.
unread toolchain clients/toolchain/ tests/e2e/toolchain/ \
  @tool/{autoconf,autoconf-archive,automake,csmith,libcsmith-dev,libeigen3-dev,meson}

# Other tests use stand-ins for the inference program.
unread inference clients/inference/ @tool/{espeak-ng,flite}

# Only the interpreters and vcp-build's libraries are built from these scripts.
unread interpreters clients/python/interpreter/

# These drive pages and tabs.
unread browsers @tool/{chromium,chromium-driver,firefox-esr}

# These play the peers of a coordinator, or the systems on which it is installed.
unread peers @tool/{debootstrap,g++-aarch64-linux-gnu,lintian,openssh-client,qemu-user,systemd} \
  @tool/{go,java,node}

# The client's side of the Python package runs only where a test imports it. The exceptions are inside
# the interpreters or inside vcp.
unread python_client clients/python/src/ \
  !clients/python/src/ambient_vcp/{calls/,guest.py,interpreter.py,models/model_files.json,tasks/advice.json} \
  !clients/python/src/ambient_vcp/base/{errors.py,released_words.py,shared_lists.json,shared_lists.py} \
  !clients/python/src/ambient_vcp/packages/{__init__,archive,bundle,command,loader,repairs,resolver,run_pip}.py

# `vcp run` needs no coordinator, and neither proves nor trains.
unread coordinator src/{load,rounds,scheduler,server}/ web/ @cpu/{adx,avx512ifma} @tool/postgresql \
  src/lib/{circom,fl,http,service,store,tlog,wasm2r1cs,zk}/ src/client/s3/ include/vcp/client/s3.hpp \
  include/vcp/{circom,fl,http,log,rounds,scheduler,service,store,wasm2r1cs,zk}/

# `vcp run` shares only the running of one task with the node.
unread node src/node/ include/vcp/node/ !include/vcp/node/{execute,lease,wasm_execute}.hpp \
  !src/node/{CMakeLists.txt,leases/report_log.{c,h}pp,run/wasm_execute.cpp}

# `vcp run` calls no other command. If one of them keeps vcp from starting, the step `quick` fails.
unread other_commands src/cli/{base/csv,commands,exec,exports,launch,models,proofs,receipts,sets,sweep}/ \
  src/cli/tasks/{scripts/,{bulk_cancel,delivery,run_segments}.{c,h}pp} \
  !src/cli/{commands/{command.{c,h}pp,run.cpp},tasks/scripts/bundler_files.hpp}

# The build takes only the version number from this file, and the sandbox computes nothing from it.
unread version clients/python/pyproject.toml

# --- Kinds of parts

# These read the tree as a whole: they check it, pack it, or copy it for a reader of the manual.
unread tree slurm checkouts

unread plain tree runner linters clang_tidy suppressions manual manual_tools

# Black-box tests of a mesh.
unread mesh plain unit_tests benchmarks toolchain inference

unread vcp_build_on_mesh mesh !toolchain

# Black-box tests that follow one page, which they name. Its reader gets a copy of these files.
unread guide plain unit_tests benchmarks !{,clients/python/}README.md !clients/python/layers.toml

# Builds of the C++ code.
unread cpp plain python_client toolchain inference interpreters browsers peers tests/e2e/ \
  !tests/e2e/CMakeLists.txt

unread units cpp bench/

# The fuzz targets include the inference program's parsers, and an exported folder seeds one of them.
unread fuzzers units !clients/inference/ !tests/e2e/exports/format-1.zip

# clang-tidy runs no code, but wants to see every C++ file, wherever it is.
unread tidy cpp @cpu/ !clang_tidy '!*.cpp' '!*.hpp'

# The three programs, under the load of a script from bench/load.
unread programs cpp unit_tests benchmarks !tests/e2e/harness/

# Tests that reach the sandbox through `vcp run`. Nothing is installed, and no example is used.
unread sandbox plain python_client coordinator node other_commands version browsers peers \
  bench/ deploy/ examples/ scripts/{build-pgo,check-packages,compose,fuzz,generate-responses} \
  scripts/{progress.py,quickstart,release} tests/ \
  cmake/{Package.cmake,ReplayPage.cmake,Testing.cmake,environment.yml}

# pytest loads these for every black-box test. The subfolders that are left out play parts of a mesh.
unread with_pytest !tests/allowed_skips.txt !tests/e2e/{conftest.py,harness/,pytest.ini,timing.py,unread.py} \
  !tests/e2e/requirements.txt tests/e2e/harness/{calls,fakes,stretches,tlog}/

# The suites of numpy, pandas, SciPy and scikit-learn. Their pytest runs inside the sandbox.
unread package_suite sandbox toolchain inference \
  !tests/e2e/harness/{__init__,tools/{__init__,interpreters,packages}}.py \
  !tests/e2e/interpreter/{package_suite.py,package_suite_guest.py,sandbox_failures.txt}

# The comparisons of vcp-build, whose libraries share some scripts with the interpreters.
unread vcp_build sandbox with_pytest inference !tests/e2e/toolchain/

# The comparisons of the inference program. Its build shares nothing with the interpreters.
unread model_suite sandbox with_pytest toolchain interpreters !tests/e2e/models/

# Adds what goes into vcp-build's package to a test of it.
unread with_its_package !deploy/release/toolchain.sh !docs/guides/existing-programs.md \
  !docs/reference/{exec,vcp-build}.md

# Adds what a tab needs to a test of the sandbox. Its core is built from src/lib.
unread with_tab !web/tab/ !@tool/{chromium,firefox-esr}

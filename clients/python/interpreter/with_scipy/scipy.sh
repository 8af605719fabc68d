# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# Builds the interpreter with numpy and SciPy. ../build sources this file.

install_scipy_tools() {
  rm -rf scipy-tools
  from_pypi install "$here/with_scipy/requirements.txt" --only-binary :all: --target scipy-tools
}

# with_scipy_tools COMMAND...: runs a command that needs Meson, f2py or numpy on this machine.
with_scipy_tools() {
  PYTHONPATH=$work/scipy-tools PATH=$PATH:$work/scipy-tools/bin meson=scipy-tools/bin/meson "$@"
}

fetch_scipy() {
  fetch_package scipy 1.18.1 52c4b7422442aba924d03ad4019852b08a92e64ea187b933135687bfe2747307 edit_scipy
}

configure_scipy() {
  describe_library pybind11 2.13.6 "-I$work/scipy-tools/pybind11/include"
  with_scipy_tools configure_package scipy -Dc_args=-O2 -Dcpp_args=-Os -D{blas,lapack}=host \
    -Duse-pythran=false -D_without-fortran=true
}

compile_scipy() {
  with_scipy_tools ninja -C scipy/build build.ninja # This configures again only if an edit requires it.
  with_scipy_tools compile_package scipy
  touch "$target"/scipy/site/scipy/_external/{,packaging_version/}__init__.py # A frozen package needs one.
}

prepare_scipy() {
  once scipy-tools install_scipy_tools "$here/with_scipy/requirements.txt" steps/environment
  once scipy-source fetch_scipy "$here"/with_scipy/{edits.sh,one_thread.h}
  once scipy-configure configure_scipy steps/scipy-tools <(print_configuration)
}

build_scipy() {
  build_numpy
  prepare_scipy
  once scipy compile_scipy steps/{numpy-headers,scipy-source,scipy-configure} "$target/pyconfig.h" \
    "$here"/with_numpy/{collect,isolate}.py
  local library
  mapfile -t library < <(find "$here/with_scipy/library" -name '*.py' | sort)
  scipy_inputs=("${numpy_inputs[@]}" steps/scipy "${library[@]}")
}

link_with_scipy() {
  link_packages numpy scipy
}

build_with_scipy() {
  build_scipy
  once "$module" link_with_scipy "${scipy_inputs[@]}"
}

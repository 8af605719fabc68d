# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2164
# Loads the parts of the build, and sets the variables that they share. ./build sources this file.

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
package=$(cd "$here/../src/ambient_vcp" && pwd)
# shellcheck source=scripts/lib.sh
. "$here/../../../scripts/lib.sh"
# shellcheck source=scripts/wasi.sh
. "$root/scripts/wasi.sh"
for part in "$here"/{,*/}*.sh; do
  # shellcheck source=/dev/null
  [ "$part" = "$here/setup.sh" ] || . "$part"
done

usage() {
  die 'usage: build [--numpy | --pandas | --3.13 | --3.13-numpy | --scipy | --sklearn] [DIRECTORY]'
}

# choose_interpreter OPTION: sets the module's name, the function that builds it, its target, and the
# versions of Python and of the compiler.
choose_interpreter() {
  case $1 in
    '') module=python.wasm builder=build_plain target=wasm32 version=3.11 ;;
    --numpy | --pandas) module=python-${1#--}.wasm builder=build_with_${1#--} target=wasm64 version=3.11 ;;
    --3.13) module=python313.wasm builder=build_plain target=wasm32 version=3.13 ;;
    --3.13-numpy) module=python313-numpy.wasm builder=build_with_numpy target=wasm64 version=3.13 ;;
    --scipy | --sklearn) module=python-${1#--}.wasm builder=build_with_${1#--} target=wasm64 version=3.13 ;;
    *) usage ;;
  esac
  # The date of a build is the day of its Python's release.
  if [ $version = 3.11 ]; then
    llvm=19 triple=$target-wasi SOURCE_DATE_EPOCH=1675814400
  else
    llvm=22 triple=$target-wasip1 SOURCE_DATE_EPOCH=1749600000
    use_wasm32
  fi
  export SOURCE_DATE_EPOCH
  cpython=() python_inputs=()
}

require_tools() {
  local tool remedy='run scripts/install-dependencies --build on Debian'
  local tools=(apt-get cc "clang-$llvm" llvm-ar-19 make ninja pkg-config tclsh "wasm-ld-$llvm" xz)
  if [ $version != 3.11 ]; then
    remedy='run scripts/install-dependencies --interpreters on Debian. To what --build installs, it adds'
    remedy+=' clang-22, lld-22, llvm-22, libclang-rt-22-dev-wasm32 and f2c'
    tools+=(llvm-profdata-22)
    [ $target = wasm32 ] || tools+=(f2c)
  fi
  for tool in "${tools[@]}"; do
    command -v "$tool" >/dev/null || die "$tool is missing: $remedy"
  done
  [[ $version == 3.11 || -f $(clang-22 --target=wasm32-wasip1 -print-libgcc-file-name) ]] ||
    die "libclang-rt-22-dev-wasm32 is missing: $remedy"
}

# enter_directory DIRECTORY: enters $work, where this version of Python is built.
enter_directory() {
  mkdir -p "$1" && cd -P "$1" && directory=$PWD
  [ $version = 3.11 ] || { mkdir -p $version && cd $version; }
  work=$PWD
}

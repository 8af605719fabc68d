# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034
# Shared functions for building interpreters for WASI. Source this file.

export LC_ALL=C TZ=UTC
cc='clang-19 --target=wasm32-wasi'
! command -v ccache >/dev/null || cc="ccache $cc"

# source_of SUITE PACKAGE DIRECTORY [PATTERN...]: unpacks the package's source from that Debian suite,
# or the parts that match, unless the directory exists. apt verifies the signature.
source_of() {
  [ ! -d "$3" ] || return 0
  local options=(-qq -o "Dir::Etc::sourcelist=$PWD/apt/sources.list" -o Dir::Etc::sourceparts=/dev/null
    -o "Dir::State::lists=$PWD/apt/lists" -o "Dir::Cache=$PWD/apt/cache")
  if [ "${listed_suite:-}" != "$1" ]; then
    mkdir -p apt/lists/partial apt/cache/archives/partial
    echo "deb-src http://deb.debian.org/debian $1 main" >apt/sources.list
    apt-get "${options[@]}" update
    listed_suite=$1
  fi
  apt-get "${options[@]}" --download-only --tar-only source "$2"
  rm -rf unpack && mkdir unpack
  tar -xf "$2"_*.orig.tar.* -C unpack --strip-components=1 --wildcards "${@:4}"
  mv unpack "$3"
}

# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Builds zlib. ./build sources this file.

build_zlib() {
  fetch bookworm zlib
  cp "$sources"/zlib/*.[ch] .
  edit 's/ifdef HAVE_(UNISTD|STDARG)_H.*/if 1/' zconf.h
  compile objects -isystem "$musl/include" -D__STDC_NO_ATOMICS__ -- ./*.c
  printf '%s\n' 'Name: zlib' 'Description: zlib' 'Libs: -lz' \
    "Version: $(sed -n 's/^#define ZLIB_VERSION "\(.*\)"/\1/p' zlib.h)" >zlib.pc
}

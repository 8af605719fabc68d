# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Builds ../linux, ../glibc, and the edited copies of ./adaptations.sh. An object is named after its
# folder and file, and replaces musl's object of that name. ./build sources this file.

build_additions() {
  local flags
  mapfile -t flags < <(musl_flags "$musl")
  mkdir -p src
  adapt_printf
  adapt_wide_formats
  adapt_integers
  adapt_streams
  copy env/getenv.c # See ../linux/journal.h.
  edit 's/return 0;/void __vcp_note_variable(const char *); __vcp_note_variable(name); &/' src/env/getenv.c
  adapt_character_classes
  adapt_wide_characters
  adapt_strings
  adapt_times
  adapt_messages
  adapt_threads
  adapt_mathematics "${flags[@]}"
  adapt_mathematical_errors
  compile objects "${flags[@]}" -include errno.h -include "$toolchain/linux/trap.h" \
    -iquote "$toolchain/linux/threads" -- src/*/*.c "$musl/src/setjmp/wasm32/rt.c"

  flags+=(-std=gnu2x -D_GNU_SOURCE -iquote . -iquote "$sources/wasi-libc/dlmalloc/src" -isystem "$builtin_headers")
  sed -nE 's/^#define SYS_(\w+).*/[SYS_\1] = "\1",/p' "$musl/include/bits/syscall.h" >system_call_names.inc
  compile objects "${flags[@]}" -mbulk-memory -mbulk-memory-opt -- "$toolchain/glibc/memory.c"
  compile objects "${flags[@]}" -- "$toolchain"/{linux,linux/*,glibc,glibc/*,openmp}/*.c
  compile late-objects "${flags[@]}" -- "$toolchain"/late/*.c
  compile objects -isystem "$cxx/include" -isystem "$musl/include" -isystem "$builtin_headers" \
    -iquote "$cxx/libsupc++" -- "$toolchain/linux/unwind.cc" "$cxx/src/c++98/parallel_settings.cc"
  adapt_cxx
  compile cxx-objects -isystem "$cxx/include" -isystem "$musl/include" -isystem "$builtin_headers" -- generic/*.cc
  clang-22 --target=wasm64-wasip1 -mexception-handling -c "$root/clients/c/runtime/tags.S" -o objects/tags.o
}

# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Builds the C and C++ libraries for wasm64-wasi, which no distribution has, in ./sysroot.
# ../build sources this file.

# compile_into ARCHIVE 'FLAGS' SOURCE...
compile_into() {
  local archive=$1 flags=$2 objects
  shift 2
  objects=$(mktemp -d -p .)
  # shellcheck disable=SC2086
  printf '%s\n' "${@/#/$PWD/}" | (cd "$objects" && xargs -n 16 -P "$jobs" $cc $flags -w -c)
  llvm-ar-19 rcsD "$archive" "$objects"/*.o
  rm -r "$objects"
}

order_libc_sources() {
  source_of bookworm wasi-libc wasi-libc
  cp "$here/with_numpy/reproducible/libc_order.mk" wasi-libc
  grep -q libc_order wasi-libc/Makefile || edit '1i include libc_order.mk
    s/shell find (.*) -name \\\*\.c\)/call sources_in,\1)/' wasi-libc/Makefile
}

# The library is portable except for its limits, and for the system calls that wasi64.c adapts.
build_libc() {
  local name flags=
  [ "$llvm" = 19 ] || flags='-mno-bulk-memory -mno-bulk-memory-opt -Wno-incompatible-pointer-types'
  source_of bookworm wasi-libc wasi-libc
  sed -i '/^_Static_assert/d; s/ifndef __wasm32__/ifndef __wasm64__/' \
    wasi-libc/libc-bottom-half/headers/public/wasi/api.h
  sed -i -E '/PTR|SIZE_MAX/s/INT32/INT64/' wasi-libc/libc-top-half/musl/arch/wasm32/bits/stdint.h
  echo '#define a_cas_p(p, t, s) __sync_val_compare_and_swap((void**)(p), t, s)' \
    >>wasi-libc/libc-top-half/musl/arch/wasm32/atomic_arch.h
  make --quiet -j "$jobs" -C wasi-libc startup_files libc CC="clang-$llvm" AR=llvm-ar-19 \
    TARGET_TRIPLE="$triple" MULTIARCH_TRIPLE="$triple" SYSROOT="$work/sysroot" \
    EXTRA_CFLAGS="-O2 -DNDEBUG -w -ffile-prefix-map=$work=. $flags"
  for name in m dl; do llvm-ar-19 rcsD "$lib/lib$name.a"; done
  # float_flags.c keeps these flags in a variable.
  sed -i '/FE_ALL_EXCEPT/d' sysroot/include/bits/fenv.h
  printf '#define FE_%s\n' 'INVALID 1' 'DIVBYZERO 4' 'OVERFLOW 8' 'UNDERFLOW 16' 'ALL_EXCEPT 29' \
    >>sysroot/include/bits/fenv.h
  [ "$llvm" = 19 ] || echo '#define FE_INEXACT 32' >>sysroot/include/bits/fenv.h # It is never raised.
}

# Arithmetic on 128-bit and complex numbers. clang looks for it in its resource directory.
build_builtins() {
  local from=llvm/compiler-rt/lib/builtins
  rm -f $from/*xf*.c # These are for x86's 80-bit floats.
  sed -i 's/typedef long CMP_RESULT/typedef int CMP_RESULT/' $from/fp_compare_impl.inc # as clang expects
  mkdir -p sysroot/clang/lib/wasi
  ln -sfn "$("clang-$llvm" -print-resource-dir)/include" sysroot/clang/include
  compile_into sysroot/clang/lib/wasi/libclang_rt.builtins-wasm64.a '-O2 -fno-builtin' \
    $from/*{tf,ti}*.c $from/{mul,div}{s,d,t}c3.c $from/{fp_mode,int_util,powi{s,d}f2}.c
}

# This is the little that numpy and pandas need, without exceptions.
build_small_libcxx() {
  local include=sysroot/include/c++/v1 from=$work/llvm
  mkdir -p $include
  cp -r llvm/libcxx/include/* llvm/libcxxabi/include/*.h $include
  cp llvm/libcxx/vendor/llvm/default_assertion_handler.in $include/__assertion_handler
  printf '#define _LIBCPP_%s\n' 'ABI_VERSION 2' 'ABI_NAMESPACE __2' HAS_NO_THREADS HAS_MUSL_LIBC \
    HAS_NO_VENDOR_AVAILABILITY_ANNOTATIONS HAS_NO_FILESYSTEM PSTL_BACKEND_SERIAL \
    'HARDENING_MODE_DEFAULT 2' >$include/__config_site
  local flags="-std=c++23 -O2 -DNDEBUG -fno-exceptions -I$from/libcxx/src -D_LIBCPP_BUILDING_LIBRARY"
  compile_into "$lib/libc++.a" "$flags -DLIBCXX_BUILDING_LIBCXXABI" \
    llvm/libcxx/src/{algorithm,exception,functional,hash,memory,new_helpers,stdexcept,string,verbose_abort}.cpp
  compile_into "$lib/libc++abi.a" "$flags -D_LIBCXXABI_BUILDING_LIBRARY -D_LIBCXXABI_HAS_NO_THREADS
    -DLIBCXXABI_SILENT_TERMINATE" llvm/libcxxabi/src/{abort_message,private_typeinfo}.cpp \
    llvm/libcxxabi/src/cxa_{aux_runtime,default_handlers,guard,handlers,noexception,virtual}.cpp \
    llvm/libcxxabi/src/stdlib_{exception,new_delete,stdexcept,typeinfo}.cpp
}

# add_runtime LIBRARY HEADERS: adds a library that C and C++ programs get too, with its headers.
add_runtime() {
  rm -rf runtime
  # shellcheck disable=SC2086
  "$root/clients/c/runtime/build" "$1" runtime $compiler_flags
  mkdir -p "$2" && cp -r runtime/include/* "$2"
  mv runtime/*.a "$lib"
  rm -r runtime
}

# As a part of the C library, setjmp needs no option for the linker.
build_setjmp() {
  add_runtime setjmp sysroot/include
  llvm-ar-19 qLsD "$lib/libc.a" "$lib/libsetjmp.a"
}

build_aligned_slabs() {
  cc -O2 -shared -fPIC "$here/with_numpy/reproducible/aligned_slabs.c" -o aligned_slabs.so
}

build_full_libcxx() {
  LD_PRELOAD=$work/aligned_slabs.so add_runtime c++ sysroot/include/c++/v1
}

# Builds what programs in C need.
build_c_sysroot() {
  local lib=sysroot/lib/$triple
  once libc-order order_libc_sources "$here/with_numpy/reproducible/libc_order.mk"
  once libc build_libc
  source_of bookworm llvm-toolchain-19 llvm '*/compiler-rt/lib/builtins' \
    '*/libcxx/'{include,src,vendor} '*/'{libcxxabi,libunwind}/{include,src}
  once builtins build_builtins
  [ "$llvm" = 19 ] || once setjmp build_setjmp steps/libc
}

build_sysroot() {
  local lib=sysroot/lib/$triple
  build_c_sysroot
  if [ "$llvm" = 19 ]; then
    once libcxx build_small_libcxx steps/libc
  else
    once aligned-slabs build_aligned_slabs "$here/with_numpy/reproducible/aligned_slabs.c"
    once libcxx build_full_libcxx steps/{libc,aligned-slabs} "$root"/clients/c/runtime/*
  fi
}

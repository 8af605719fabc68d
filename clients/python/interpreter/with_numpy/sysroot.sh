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

# The library is portable except for its limits, and for the system calls that wasi64.c adapts.
build_libc() {
  source_of bookworm wasi-libc wasi-libc
  sed -i '/^_Static_assert/d; s/ifndef __wasm32__/ifndef __wasm64__/' \
    wasi-libc/libc-bottom-half/headers/public/wasi/api.h
  sed -i -E '/PTR|SIZE_MAX/s/INT32/INT64/' wasi-libc/libc-top-half/musl/arch/wasm32/bits/stdint.h
  echo '#define a_cas_p(p, t, s) __sync_val_compare_and_swap((void**)(p), t, s)' \
    >>wasi-libc/libc-top-half/musl/arch/wasm32/atomic_arch.h
  make --quiet -j "$jobs" -C wasi-libc startup_files libc CC=clang-19 AR=llvm-ar-19 \
    TARGET_TRIPLE=wasm64-wasi MULTIARCH_TRIPLE=wasm64-wasi SYSROOT="$work/sysroot" \
    EXTRA_CFLAGS="-O2 -DNDEBUG -w -ffile-prefix-map=$work=."
  local name
  for name in m dl; do llvm-ar-19 rcsD "$lib/lib$name.a"; done
  # float_flags.c keeps these flags in a variable.
  sed -i '/FE_ALL_EXCEPT/d' sysroot/include/bits/fenv.h
  printf '#define FE_%s\n' 'INVALID 1' 'DIVBYZERO 4' 'OVERFLOW 8' 'UNDERFLOW 16' 'ALL_EXCEPT 29' \
    >>sysroot/include/bits/fenv.h
}

# Arithmetic on 128-bit and complex numbers. clang looks for it in its resource directory.
build_builtins() {
  local from=llvm/compiler-rt/lib/builtins
  rm -f $from/*xf*.c # These are for x86's 80-bit floats.
  sed -i 's/typedef long CMP_RESULT/typedef int CMP_RESULT/' $from/fp_compare_impl.inc # as clang expects
  mkdir -p sysroot/clang/lib/wasi
  ln -sfn "$(clang-19 -print-resource-dir)/include" sysroot/clang/include
  compile_into sysroot/clang/lib/wasi/libclang_rt.builtins-wasm64.a '-O2 -fno-builtin' \
    $from/*{tf,ti}*.c $from/{mul,div}{s,d,t}c3.c $from/{fp_mode,int_util}.c
}

build_libcxx() {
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

build_sysroot() {
  local lib=sysroot/lib/wasm64-wasi
  source_of bookworm llvm-toolchain-19 llvm '*/compiler-rt/lib/builtins' \
    '*/libcxx/'{include,src,vendor} '*/libcxxabi/'{include,src}
  once libc build_libc
  once builtins build_builtins
  once libcxx build_libcxx
}

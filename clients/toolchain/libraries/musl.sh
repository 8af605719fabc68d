# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Builds the musl that wasi-libc contains, in its original form for Linux. ./build sources this file.

# Prints the flags for code that uses musl's internals. Only that code sees the true long double.
musl_flags() {
  printf '%s\n' -std=c99 -ffreestanding -fno-strict-aliasing -D_XOPEN_SOURCE=700 -D_REENTRANT \
    -D__wasilibc_unmodified_upstream -I"$here/arch" -I"$1"/{private,src/include,src/internal,include}
}

install_musl_headers() {
  cp -r "$1"/{include,src} .
  cp -r "$1"/arch/generic/bits include
  cp "$1"/arch/x86_64/bits/!(io).h include/bits
  sed -f "$1/tools/mkalltypes.sed" "$1"/{arch/x86_64/bits,include}/alltypes.h.in >include/bits/alltypes.h
  sed 'p; s/__NR_/SYS_/' "$1/arch/x86_64/bits/syscall.h.in" >include/bits/syscall.h
  # This undoes wasi-libc's changes.
  local macros='(__wasilibc_unmodified_upstream|_WASI_EMULATED_[A-Z_]+)'
  find include -name '*.h' -exec sed -i -E "s/ifdef $macros/if 1/; s/ifndef $macros/if 0/
    s/defined( $macros|\($macros\))/1/; /__wasi_snapshot.h/d" {} +

  # These types and sizes are glibc's.
  edit '/fast|FAST/{s/int32_t/int64_t/; s/INT32_M/INT64_M/}' include/bits/stdint.h
  edit '/FAST(16|32)/s/"/__PRI64 "/' include/inttypes.h
  edit 's/BUFSIZ 1024/BUFSIZ 8192/' include/stdio.h

  mkdir -p private/bits
  cp "$1"/arch/{wasm32/{atomic_arch,reloc},generic/fp_arch,x86_64/kstat}.h private
  cp "$1"/arch/{aarch64/bits/float,generic/bits/fenv}.h private/bits
  echo '#define a_cas_p(p, t, s) __sync_val_compare_and_swap((void**)(p), t, s)' >>private/atomic_arch.h
}

build_musl() {
  local flags
  fetch trixie wasi-libc
  install_musl_headers "$sources/wasi-libc/libc-top-half/musl"
  # These need assembly, or parts of Linux that the sandbox lacks.
  rm -r src/{aio,mq} src/internal/{vdso,version}.c src/env/__libc_start_main.c \
    src/thread/{__unmapself,__set_thread_area,clone,pthread_cancel}.c
  edit '1i #include <unistd.h>' src/stdio/__stdio_seek.c
  mapfile -t flags < <(musl_flags .)
  compile objects "${flags[@]}" -- src/!(malloc|fenv)/*.c
}

# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Gathers the parts into the folder that vcp-build uses and a release contains. ./build sources this file.

# SIMDe implements x86's intrinsics. It must not see the macros that announce them to the program.
install_intrinsics() {
  local pair
  install_once "$sources/simde" unpack_package "$sources/simde" libsimde-dev
  mkdir -p include/simde
  cp -r "$sources"/simde/usr/include/simde/{*.h,x86} include/simde
  edit 's/defined\(__(S?SSE|AVX)[0-9_]*__\)/0/' include/simde/simde-arch.h
  for pair in mm:mmx xmm:sse2 emm:sse2 pmm:sse3 tmm:ssse3 smm:sse4.2 nmm:sse4.2 imm:fma x86:fma; do
    printf '%s\n' '#define SIMDE_ENABLE_NATIVE_ALIASES' '#include <mm_malloc.h>' \
      "#include <simde/x86/${pair#*:}.h>" >"include/additions/${pair%:*}intrin.h"
  done
  echo '#include <simde/x86/avx2.h>' | tee -a include/additions/{imm,x86}intrin.h
}

archive_libraries() {
  local name
  llvm-ar-22 rcD lib/libc.a "$musl"/objects/*.o
  llvm-ar-22 rD lib/libc.a "$additions"/objects/*.o
  # ../glibc and ../linux define these.
  llvm-ar-22 dD lib/libc.a prng-{rand,rand_r,random}.o stdlib-qsort{,_nr}.o misc-getopt{,_long}.o \
    stdio-{vsprintf,popen}.o string-mem{cpy,move,set,cmp}.o process-{system,fork,posix_spawn}.o \
    stdlib-ato{i,l,ll}.o ldso-dlopen.o unistd-alarm.o math-{log10,log10f,sqrt,sqrtf,floor,rint}.o
  llvm-ar-22 qcD lib/libstdc++.a "$cxx"/objects/{,*/}*.o
  llvm-ar-22 qcD lib/libz.a "$zlib"/objects/*.o
  for name in m dl rt pthread util atomic gomp gcc stdc++fs; do llvm-ar-22 qcD "lib/lib$name.a"; done
}

build_sysroot() {
  rm -rf include lib
  mkdir -p lib/pkgconfig python licenses
  cp -r "$musl/include" include
  cp -r "$cxx/include" include/c++
  cp -r "$toolchain/include" include/additions
  cp "$additions/ctype.h" include
  cp "$zlib"/{zlib,zconf}.h include
  cp "$zlib/zlib.pc" lib/pkgconfig
  cp "${lowering[@]}" python
  # Old C++ uses NULL as a number.
  sed -i 's/^#define NULL nullptr/#define NULL __null/' include/*.h
  edit '/^#define isinf/,+3c #define isinf(x) __builtin_isinf_sign(x)' include/math.h
  install_intrinsics
  archive_libraries
  cp "$sources/wasi-libc/libc-top-half/musl/COPYRIGHT" licenses/musl
  cp "$sources/zlib/LICENSE" licenses/zlib
  cp "$sources/simde/usr/share/doc/libsimde-dev/copyright" licenses/simde
  cat "$sources"/gcc/COPYING{.RUNTIME,3} >licenses/libstdc++
}

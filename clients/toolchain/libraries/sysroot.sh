# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Gathers the parts into the folder that vcp-build uses and a release contains. ./build sources this file.

# Installs clang's headers for x86's intrinsics, on top of the instructions in ../include/x86.
install_intrinsics() (
  cd include/additions || exit
  for name in {mm,xmm,emm,pmm,tmm,smm,nmm,popcnt,crc32,avx,avx2,fma}intrin.h; do
    # This removes the documentation, and what is valid only when clang compiles for x86.
    sed -E '/^ *\/\/\//d; /^#error.*x86/d; s/^#ifdef __x86_64__/#if 1/; s/__target__\("[^"]*"\)/__unused__/
      s/\bconstexpr\b//; /^typedef (_Float16|__bf16)/d; /^(void|unsigned int) _mm_.*;/d' "$builtin_headers/$name" >"$name"
  done
  edit 's/^#define __(MM|CRC32)INTRIN_H/&\n#include <x86\/sse.h>/' {mm,crc32}intrin.h
  edit 's/__builtin_elementwise_fma/__VCP_FMA/' fmaintrin.h
  for pair in and:pand andnot:pandn or:por; do
    edit "/^_mm_${pair%:*}_si128/{n;s/\(.*/(__m128i)__builtin_ia32_${pair#*:}128((__v16qu)__a, (__v16qu)__b);/}" emmintrin.h
  done
  # Only a kernel may use these two instructions.
  edit '/^static.* void /,/^}/d' pmmintrin.h
  # GCC's __m64 has two lanes, which operators and initialisers reveal.
  edit 's/^typedef long long __m64/typedef int __m64/' mmintrin.h
  edit 's/(shufflevector\(__\w+, __\w+, 0, 1)\)/\1, 2, 3)/' {mm,tmm}intrin.h
  edit 's/(__q[01])\[0\]/\1/g; s/_mm_setzero_si64/(__v1di)&/' emmintrin.h
  # These macros would capture a program's variables, and cast only a part of an argument.
  edit 's/\btmp[0-3]/__&/g; /vec_(ext|set)_v4hi/s/\)([adn])\b/)(\1)/g' xmmintrin.h
  sed -E '/^ *\/\/\//d; /^#error/c #include <x86/cpuid.h>
    /^#define __cpuid/,/"0"/d' "$builtin_headers/cpuid.h" >cpuid.h
  echo '#include <x86/eigen.h>' >>../c++/complex
)

# Many of Debian's programs include SIMDe in place of x86's headers.
install_simde() {
  install_once "$sources/simde" unpack_package "$sources/simde" libsimde-dev
  mkdir -p include/simde
  cp -r "$sources"/simde/usr/include/simde/{*.h,x86} include/simde
}

archive_libraries() {
  local name
  llvm-ar-22 rcD lib/libc.a "$musl"/objects/*.o
  llvm-ar-22 rD lib/libc.a "$additions"/objects/*.o
  # ../glibc and ../linux define these, except fgetln, which Linux lacks.
  llvm-ar-22 dD lib/libc.a prng-{rand,rand_r,random}.o stdlib-qsort{,_nr}.o misc-getopt{,_long}.o \
    stdio-{vsprintf,popen}.o string-mem{cpy,move,set,cmp}.o process-{system,fork,posix_spawn}.o \
    stdlib-ato{l,ll}.o ldso-dl{open,sym,close}.o misc-dl.o unistd-alarm.o math-{log10,log10f,sqrt,sqrtf,floor,rint}.o
  llvm-ar-22 dD lib/libc.a stdlib-{f,g}cvt.o stdio-fgetln.o search-t{delete,walk}.o time-{gmtime,asctime_r}.o prng-{{d,l,m,s}rand,seed,lcong}48.o \
    math-{{l,ll}{round,rint},fmax,fmin,ldexp}{,f,l}.o math-nextafterl.o
  llvm-ar-22 qcD lib/libstdc++.a "$cxx"/objects/{,*/}*.o
  llvm-ar-22 dD lib/libstdc++.a libsupc++-atexit_thread.o # See ../linux/threads.
  llvm-ar-22 rD lib/libstdc++.a "$additions"/cxx-objects/*.o
  llvm-ar-22 qcD lib/libvcp-late.a "$additions"/late-objects/*.o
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
  adapt_headers
  install_intrinsics
  install_simde
  archive_libraries
  cp "$sources/wasi-libc/libc-top-half/musl/COPYRIGHT" licenses/musl
  cp "$sources/zlib/LICENSE" licenses/zlib
  cp "$sources/simde/usr/share/doc/libsimde-dev/copyright" licenses/simde
  cp /usr/share/doc/libclang-common-22-dev/copyright licenses/clang
  cat "$sources"/gcc/COPYING{.RUNTIME,3} >licenses/libstdc++
}

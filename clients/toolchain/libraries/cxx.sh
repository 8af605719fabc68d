# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Builds GCC's C++ library. LLVM's would sort ties, order hash tables, shuffle and draw from
# distributions in other ways than Linux programs do. ./build sources this file.

unpack_gcc() {
  cd "$sources" && source_of bookworm gcc-12 gcc-archive '*/gcc-12*.tar.xz' && mkdir "$1" &&
    tar -xf gcc-archive/*.xz -C "$1" --strip-components=1 --wildcards --no-wildcards-match-slash \
      '*/libstdc++-v3/'{src,libsupc++,config} '*/'{COPYING3,COPYING.RUNTIME,include,libgcc/unwind-pe.h,'libiberty/cp-demangle.*'} &&
    rm -r gcc-archive
}

# Debian's headers for 64-bit ARM are configured for types of WebAssembly's sizes.
install_cxx_headers() {
  mkdir -p include
  cp -r "$sources"/gcc-headers/usr/include/c++/12/* include
  cp -r "$sources"/gcc-headers/usr/include/aarch64-linux-gnu/c++/12/* include
  cp config/{os/generic/*,locale/generic/*_members}.h include/bits
  cp config/locale/generic/c_locale.h include/bits/c++locale.h
  cp config/locale/generic/c++locale_internal.h include/bits
  touch include/bits/largefile-config.h
  echo '#define _GLIBCXX_GTHREAD_USE_WEAK 0' >>include/bits/os_defines.h
  edit '/define _GLIBCXX_(SYMVER|HAVE_(AS_SYMVER|SYMVER|TLS|LINUX_FUTEX|__CXA_THREAD|SYS_SDT|ARC4|LINUX_|EXCEPTION_PTR_SINCE))/d
    /define _GLIBCXX_USE_(PTHREAD_[A-Z]+_CLOCK|NLS|SENDFILE|LFS)/d' include/bits/c++config.h
  # In WebAssembly's ABI, a destructor returns its object.
  edit '/^ +inline void$/{N; /__dest_thunk/s/inline void/inline void*/}; s/(->~_Ex\(\);) \}/\1 return __x; }/
    s/__exception_ptr::__dest_thunk<_Ex2?>/(void (*)(void*))static_cast<void* (*)(void*)>(&)/' include/bits/exception_ptr.h
  # GCC computes this while it compiles. clang would take two logarithms for each random number.
  edit 's|std::log\(__r\) / std::log\(2.0L\)|64 - __builtin_clzl((__uint128_t(__urng.max() - __urng.min()) + 1) / 2)|' \
    include/bits/random.tcc
}

build_cxx() {
  local flags=(-isystem include -isystem "$musl/include" -isystem "$builtin_headers"
    -I libsupc++ -I "$sources/gcc/libgcc" -fsized-deallocation -Wno-c++11-narrowing)
  install_once "$sources/gcc" unpack_gcc "$sources/gcc"
  install_once "$sources/gcc-headers" unpack_package "$sources/gcc-headers" libstdc++-12-dev
  cp -r "$sources"/gcc/libstdc++-v3/* .
  install_cxx_headers
  rm libsupc++/{exception,new,typeinfo,compare,initializer_list,cxxabi.h} # Use the installed ones.
  edit 's/([a-z]+->exc.exceptionDestructor) \(/((void* (*)(void*))\1)(/' libsupc++/eh_{ptr,throw}.cc
  # WebAssembly numbers its landing pads as exceptions based on setjmp do.
  compile objects "${flags[@]}" -std=gnu++17 -D__USING_SJLJ_EXCEPTIONS__ -- libsupc++/eh_personality.cc
  compile objects "${flags[@]}" -std=gnu++17 -- libsupc++/!(*_arm|eh_tm|vtv_stubs).cc \
    src/{c++17,filesystem}/!(cow-*).cc
  compile objects "${flags[@]}" -std=gnu++20 -- src/c++20/*.cc
  compile objects "${flags[@]}" -std=gnu++11 -fchar8_t -- src/c++11/{codecvt,limits}.cc \
    src/c++98/{locale_init,localename}.cc
  compile objects "${flags[@]}" -std=gnu++11 -- config/{os/generic/*,locale/generic/ctype_members}.cc \
    src/c++11/!(compat*|cow-?stream-inst|cow-*-io-inst).cc
  compile objects "${flags[@]}" -std=gnu++98 -I include/backward -- config/{locale/generic/*,io/basic_file_stdio}.cc \
    src/c++98/!(compat*|*-aux*|list_*|math_stubs*|concept-inst|ext-inst|parallel*).cc src/c++98/compatibility.cc
  compile objects/old-strings "${flags[@]}" -std=gnu++98 -D_GLIBCXX_USE_CXX11_ABI=0 -- \
    config/locale/generic/{collate,messages,monetary,numeric}_members.cc
  compile objects -isystem "$musl/include" -I "$sources/gcc/include" -DIN_GLIBCPP_V3 \
    -DHAVE_{STDLIB,STRING,LIMITS,ALLOCA}_H -- "$sources/gcc/libiberty/cp-demangle.c"
}

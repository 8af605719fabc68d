# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Makes musl's headers offer what programs expect of glibc's. ./sysroot.sh calls adapt_headers.

# also_include HEADER OTHER: makes a header include another one, just inside its closing #endif.
also_include() {
  local last
  last=$(grep -n '^#endif' "include/$1.h" | tail -n 1)
  edit "${last%%:*}i #include <$2.h>" "include/$1.h"
}

# Each file of ../include/extensions continues the header of its name, where - stands for /.
extend_headers() {
  local name pair
  for name in "$toolchain"/include/extensions/*.h; do
    name=$(basename "$name" .h)
    also_include "${name/-//}" "extensions/$name"
  done
  for pair in sys/file:fcntl {regex,semaphore,sys/socket}:sys/types {stdint,getopt,libgen}:features; do
    also_include "${pair%:*}" "${pair#*:}"
  done
  # M_PI also exists as M_PIf and M_PIl.
  edit 's/^#define (M_\w+) +([0-9.]+).*/&\n#ifdef _GNU_SOURCE\n#define \1f \2f\n#define \1l \2L\n#endif/' include/math.h
}

# Programs include these by old names, or by the names of glibc's private files.
add_other_names() {
  local pair
  mkdir -p include/{asm,linux}
  for pair in sys/unistd:unistd linux/limits:limits {linux,asm}/errno:errno {linux,asm}/param:sys/param \
    asm/types:linux/types sys/bitypes:sys/types bits/{types,wordsize}:features bits/stdint-{,u}intn:stdint; do
    echo "#include <${pair#*:}.h>" >"include/${pair%:*}.h"
  done
}

# std::get_time combines fields, such as %I with %p, only if GCC compiles it. The edited function
# is inlined so that it takes the place of the library's.
adapt_get_time() {
  edit 's/bool __use_state = false;/bool __use_state = has_facet<time_get>(locale::classic()) \&\& this == \&use_facet<time_get>(locale::classic());/' \
    include/c++/bits/locale_facets_nonio.tcc
  edit 's/__fmtend\) const/& __attribute__((__exclude_from_explicit_instantiation__, __always_inline__))/' \
    include/c++/bits/locale_facets_nonio.h
}

adapt_call_once() {
  edit '/include <bits.std_mutex.h>/a #include <bits/once.h>
    /_Prepare_execution __exec\(/,/__throw_system_error/c __vcp_call_once(&__once._M_once, __callable);' include/c++/mutex
}

adapt_headers() {
  # Old C++ uses NULL as a number.
  sed -i 's/^#define NULL nullptr/#define NULL __null/' include/*.h
  edit '/^#define isinf/,+3c #define isinf(x) __builtin_isinf_sign(x)' include/math.h
  edit '/basename/d' include/string.h
  edit '/basename/i #define basename __xpg_basename' include/libgen.h
  # Programs assign to stdout, and take the size of a FILE.
  edit 's/FILE \*const std/FILE *std/; s/^#define __NEED_FILE/&\n#define __NEED_struct__IO_FILE/' include/stdio.h
  # glibc leaves these names to programs.
  edit '/define HUGE /d; /pow10/d' include/math.h
  edit '/fgetln/d' include/stdio.h
  edit 's/, optreset//' include/getopt.h
  edit '/optreset/d' include/unistd.h
  edit '/define PAGE_SIZE/d; /bits\/limits.h/d' include/limits.h
  # The first is for MIPS, and the others need the kernel's headers.
  rm include/sys/cachectl.h include/{sys,bits}/{kd,soundcard,vt}.h
  # musl lacks these two functions, so <cuchar> would not compile as C++20.
  edit '/define _GLIBCXX_USE_UCHAR_C8RTOMB_MBRTOC8/d' include/c++/bits/c++config.h
  extend_headers
  add_other_names
  adapt_get_time
  adapt_call_once
  # These macros for lists are Berkeley's. The file begins with their licence.
  cp /usr/include/"$(uname -m)"-linux-gnu/sys/queue.h include/sys
}

# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Builds ../linux, ../glibc, and edited copies of those files of musl that differ from glibc in a
# detail. They replace musl's objects of the same name. ./build sources this file.

# copy FILE...: copies files of musl's src.
copy() {
  (cd "$musl/src" && cp --parents "$@" "$OLDPWD/src")
}

# with_double FILE: writes a variant that computes with double. See ../glibc/formats.c.
with_double() {
  sed -E 's/long double/double/g; s/LDBL_/DBL_/g; s/\b(frexp|copysign|fabs|fmod|scalbn)l\(/\1(/g
    s/\.0L/.0/g; s/_long\(FILE/_double(FILE/' "$1" >"${1%.c}_double.c"
}

adapt_stdio() {
  copy stdio/{vfprintf,vfscanf,stdout}.c internal/{floatscan,intscan}.c
  edit 's/\.lbf = .*/.lbf = EOF,/' src/stdio/stdout.c # It is never a terminal.
  edit 's/^int vfprintf/int __vfprintf_long/; /printf_core\(0, /,+2s/return -1/return -2/
    s/else return 0;/else continue;/
    s/p = MAX\(p, 2\*sizeof\(void\*\)\);/if (!arg.p) { a = "(nil)"; z = a + (p = 5); break; }/' src/stdio/vfprintf.c
  edit "s/case SIZE_ll:/case SIZE_L: &/; s/case 'L':/case 'q': &/
    s/shcnt\(f\) != width/!shcnt(f)/" src/stdio/vfscanf.c
  edit 's/ __floatscan\(/ __floatscan_long(/' src/internal/floatscan.c
  # glibc's scanf reads "1e" as 1.
  edit '/e10 == LLONG_MIN/,+6{/shlim|return 0/d}' src/internal/floatscan.c
  # Text that is no number leaves errno alone.
  edit '/base > 36/,+1!{/errno = EINVAL;/d}' src/internal/{floatscan,intscan}.c
  with_double src/stdio/vfprintf.c
  with_double src/internal/floatscan.c
  edit 's/bits = LDBL_MANT_DIG;/bits = 64;/' src/internal/floatscan.c
}

adapt_positions() {
  copy stdio/{__towrite,fopen}.c
  # glibc lets a write follow a read without fseek, and starts the mode "a" at the end.
  edit 's/f->rpos = f->rend = 0;/if (f->rpos != f->rend) f->seek(f, f->rpos - f->rend, SEEK_CUR); &/' \
    src/stdio/__towrite.c
  edit 's/f = __fdopen/if (flags \& O_APPEND \&\& flags \& O_WRONLY) __syscall(SYS_lseek, fd, 0, SEEK_END); &/' \
    src/stdio/fopen.c
}

# glibc returns the bit of the class, and programs add or store that.
adapt_character_classes() {
  local pair name
  cp "$musl/include/ctype.h" .
  for pair in cntrl:1 punct:2 alnum:3 upper:8 lower:9 alpha:10 digit:11 xdigit:12 space:13 print:14 graph:15; do
    name=is${pair%:*}
    copy "ctype/$name.c"
    edit "0,/return/s/return (.*);/return (\1) << ${pair#*:};/" "src/ctype/$name.c"
    sed -i -E "s/^(#define $name\(a\)) (.*)/\1 (\2 << ${pair#*:})/" ctype.h
  done
}

adapt_times() {
  copy time/{strftime.c,strptime.c,gmtime_r.c,__tz.c,time_impl.h}
  edit "s/case 'H':/case 'k': def_pad = '_'; &/; s/case 'I':/case 'l': def_pad = '_'; &/
    s/case 'p':/case 'P': fmt = tm->tm_hour < 12 ? \"am\" : \"pm\"; goto string; &/
    s/fmt = __tm_to_tzname\(tm\)/fmt = tm->__tm_zone ?: __utc/
    s/if \(!t\) break;/if (!t) TRAP(\"strftime does not support %\", f);/" src/time/strftime.c
  edit 's/default:/& TRAP("strptime does not support %", f - 1);/' src/time/strptime.c
  edit 's/__utc/"GMT"/' src/time/gmtime_r.c
  edit 's/if \(!map\) s = __utc;/if (!map \&\& getenv("TZ") \&\& !strstr(s, "UTC")) TRAP("there is no file for the time zone ", s); &/' \
    src/time/__tz.c
}

adapt_messages() {
  copy locale/locale_map.c errno/strerror.c
  edit 's/\(val = "C.UTF-8"\)/(val = "C")/' src/locale/locale_map.c
  "$python" -c 'import os
for number in range(134): print(f"E({number}, \"{os.strerror(number)}\")")' >src/errno/__strerror.h
}

adapt_mathematics() {
  copy math/__math_{xflow,divzero,invalid}{,f}.c math/{exp,expm1,log10,log1p,log2,log,pow,tgamma}l.c
  edit 's/^\treturn/errno = ERANGE; &/' src/math/__math_{xflow,divzero}*.c
  edit 's/^\treturn/if (x == x) errno = EDOM; &/' src/math/__math_invalid*.c
  # For WebAssembly's long double, musl would compute these with only the precision of double.
  edit 's/LDBL_MANT_DIG == 64/1/' src/math/*l.c
  # glibc has the same code for these, and runs it with fused multiply-adds.
  copy math/{exp,pow}{.c,_data.h}
  edit 's/return eval_as_double\(y\);/if (y == 0 || isinf(y)) errno = ERANGE; &/' src/math/{exp,pow}.c
  compile objects "$@" -mrelaxed-simd -D__FP_FAST_FMA -include errno.h -- src/math/{exp,pow}.c \
    "$musl"/src/math/{log{,2}{,f,_data},expf,exp2f,powf}.c
}

build_additions() {
  local flags
  mapfile -t flags < <(musl_flags "$musl")
  mkdir -p src
  adapt_stdio
  adapt_positions
  adapt_character_classes
  adapt_times
  adapt_messages
  copy regex/{regcomp.c,tre.h}
  edit 's/^regcomp\(/__musl_&/' src/regex/regcomp.c
  adapt_mathematics "${flags[@]}"
  compile objects "${flags[@]}" -include errno.h -include "$toolchain/linux/trap.h" -- \
    src/*/*.c "$musl/src/setjmp/wasm32/rt.c"

  flags+=(-std=gnu2x -D_GNU_SOURCE -iquote . -iquote "$sources/wasi-libc/dlmalloc/src" -isystem "$builtin_headers")
  sed -nE 's/^#define SYS_(\w+).*/[SYS_\1] = "\1",/p' "$musl/include/bits/syscall.h" >system_call_names.inc
  compile objects "${flags[@]}" -mbulk-memory -mbulk-memory-opt -- "$toolchain/glibc/memory.c"
  compile objects "${flags[@]}" -- "$toolchain"/{linux,glibc}/*.c
  compile objects -isystem "$cxx/include" -isystem "$musl/include" -isystem "$builtin_headers" \
    -iquote "$cxx/libsupc++" -- "$toolchain/linux/unwind.cc"
  clang-22 --target=wasm64-wasip1 -mexception-handling -c "$root/clients/c/runtime/tags.S" -o objects/tags.o
}

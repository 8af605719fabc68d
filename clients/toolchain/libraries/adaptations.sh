# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Edits copies of those files of musl and libstdc++ that differ from Linux in a detail.
# ./additions.sh calls these functions.

# copy FILE...: copies files of musl's src.
copy() {
  (cd "$musl/src" && cp --parents "$@" "$OLDPWD/src")
}

# adapt EDIT FILE...: copies files of musl's src, and edits each.
adapt() {
  copy "${@:2}"
  (cd src && edit "$@")
}

# with_double FILE: writes a variant that computes with double. See ../glibc/stdio/formats.c.
with_double() {
  sed -E '/^long double __vcp/!s/long double/double/g; s/LDBL_/DBL_/g; s/frexpl\(/frexp(/
    s/_long\(FILE/_double(FILE/' "$1" >"${1%.c}_double.c"
}

adapt_printf() {
  local file=src/stdio/vfprintf.c
  copy stdio/vfprintf.c
  # The whole format is checked before anything is written.
  edit 's/^int vfprintf/int __vfprintf_long/; /printf_core\(0, /,+2s/return -1/return -2/
    s/else return 0;/else continue;/' $file
  # Pointers have no leading zeros, and may have a sign.
  edit 's/p = MAX\(p, 2\*sizeof\(void\*\)\);/if (!arg.p) { a = "(nil)"; z = a + (p = 5); fl \&= ~ZERO_PAD; break; }/
    s/prefix\+=\(t>>4\), pl=2;/& if (s[-1] == '"'p'"' \&\& fl \& (MARK_POS | PAD_POS)) prefix = fl \& MARK_POS ? "+0x" : " 0x", pl = 3;/' $file
  # A null string is printed whole or not at all.
  edit 's/: "\(null\)"/: p < 6U ? "" &/
    0,/ws = arg.p;/s//fl \&= ~ZERO_PAD; if (!arg.p) arg.p = p < 6U ? L"" : L"(null)"; &/' $file
  edit "s/case 'c':/& byte:/; s/case 'C':/& if (!arg.i) goto byte;/" $file
  # %b prints binary digits.
  edit "s/S\('o'\)( = \w+,)/& S('b')\1 S('B')\1/; s/sizeof\(uintmax_t\)\*3/64/
    /case 'o':/i case 'b': case 'B': for (a = z, i = arg.i; i; i /= 2) *--a = '0' + i % 2; \\
      if (arg.i && fl & ALT_FORM) prefix = t == 'b' ? \"0b\" : \"0B\", pl = 2; } if (0) {" $file
  edit '1i long double __vcp_hexadecimal_digits(long double, int*, int, int);
    s/int fl, int t\)/int fl, int t, int is_long)/; s/p, fl, t\);/p, fl, t, ps == BIGLPRE);/
    s/if \(re\) \{/y = __vcp_hexadecimal_digits(y, \&e2, p, is_long); if (0) {/' $file
  # When rounding makes %#g switch to an exponent, glibc prints no decimals: 999999.5 is 1.e+06.
  edit 's/else e=0;/& const int unrounded = e;/; s/t-=2;/& if (unrounded == p - 1) p = 1;/' $file
  # A numbered argument may be printed both with and without a sign.
  edit 's/^\t\tif \(!f\) continue;/& if (st == INT) arg.i = (int)arg.i; else if (st == UINT) arg.i = (unsigned)arg.i;/' $file
  with_double $file
}

adapt_wide_formats() {
  # %lc is padded like %c, and a double is passed on as a double.
  adapt "s/case 'C':/case 0:/; s/case 'c':/& arg.i = btowc(arg.i); case 'C':/; s/fputwc\(btowc\(arg.i\)/fputwc(arg.i/"'
    s/sizeprefix\[\(t.32\)/st == DBL ? *"l" : &/
    s/fprintf\(f, charfmt, w, p, arg.f\)/st == DBL ? fprintf(f, charfmt, w, p, (double)arg.f) : &/' stdio/vfwprintf.c
  adapt "s/t == 'c' \|\| !gotmatch/!gotmatch/; s/&& p\[1\] != ']'/& \&\& p[-1] <= p[1]/
    s/p\[1\] == '%'/p[1 + wcsspn(p + 1, L\"*0123456789\")] == '%'/; s/if \(\*p == '%'\) \{/& p = wcschr(p + 1, '%') - 1;/" stdio/vfwscanf.c
  # Wide strings pass through bytes, which must work for any character even in the C locale.
  adapt '1i #include "locale_impl.h"
    s/^\t(r =|return) vfw/locale_t outer = CURRENT_LOCALE; CURRENT_LOCALE = UTF8_LOCALE; &/
    s/return (vfwscanf.*|r>=n.*)/int result = \1 CURRENT_LOCALE = outer; return result;/' stdio/vsw{printf,scanf}.c
}

adapt_integers() {
  copy internal/intscan.c
  # Text that is no number leaves errno alone.
  edit '/base > 36/,+1!{/errno = EINVAL;/d}' src/internal/intscan.c
}

adapt_streams() {
  copy stdio/{fopen,getdelim,stdout}.c
  # Writing to a read-only stream sets errno, as does reading from a write-only one.
  adapt 's/f->flags \|= F_ERR;/& errno = EBADF;/' stdio/__to{read,write}.c
  edit 's/\.lbf = .*/.lbf = EOF,/' src/stdio/stdout.c # It is never a terminal.
  adapt 's/\) - 1;/) ? 1 : EOF;/' stdio/fputs.c
  adapt 's/return r;/return r ?: __builtin_strlen(s) + 1;/' stdio/puts.c
  # Programs may assign to stdin, stdout and stderr, so these must read the variables.
  copy stdio/{printf,v{,w}{printf,scanf},{get,put}{char,wchar,char_unlocked},gets,perror}.c
  edit '1i #include <stdio.h>\n#undef stdin\n#undef stdout\n#undef stderr' \
    src/stdio/{printf,v{,w}{printf,scanf},{get,put}{char,wchar,char_unlocked,s},perror}.c
  copy stdio/{getc,putc}.h
  # fflush(stdin) loses no input.
  adapt '0,/^\{/s//& if (f == stdin \&\& f->rend) return 0;/' stdio/fflush.c
  # getline starts with 120 bytes, also at the end of a file, and then doubles them.
  edit 's/if \(!\*s\) \*n=0;/if (!*s || !*n) *s = malloc(*n = 120);/
    s/if \(!z && m < SIZE_MAX.*/if (--m < 2 * *n) m = 2 * *n;/' src/stdio/getdelim.c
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
    sed -i -E "s/^(#define $name\(a\)) (.*)/\1 (\2 ? $((1 << ${pair#*:})) : 0)/" ctype.h
  done
  # A negative char comes back as the same byte without a sign.
  copy ctype/to{upper,lower}.c
  edit 's/return c;/return c >= -128 \&\& c < -1 ? c + 256 : c;/' src/ctype/to{upper,lower}.c
}

# glibc's C locale knows only ASCII.
adapt_wide_characters() {
  local class
  copy ctype/{towctrans.c,{alpha,punct,casemap,nonspacing,wide}.h} multibyte/{{btowc,mbrtowc,mbtowc,mbsrtowcs}.c,internal.h}
  for class in alpha cntrl print punct space; do
    copy "ctype/isw$class.c"
    edit "1i #include \"locale_impl.h\"
      0,/^\{/s//& if (wc > 127 \&\& MB_CUR_MAX == 1) return 0;/" "src/ctype/isw$class.c"
  done
  edit '1i #include "locale_impl.h"
    s/return casemap/return wc == 0xdf || (wc > 127 \&\& MB_CUR_MAX == 1) ? wc : casemap/' src/ctype/towctrans.c
  # These Latin letters, such as the German sharp s, have no capital.
  adapt '1i #include "locale_impl.h"
    s/!= wc/& || (MB_CUR_MAX > 1 \&\& (wc == 0xdf || wc == 0x138 || wc == 0x149))/' ctype/iswlower.c
  adapt '1i #include "locale_impl.h"
    s/^\{/& if (wc > 127 \&\& MB_CUR_MAX == 1) return -1;/' ctype/wcwidth.c
  edit 's/CODEUNIT\(c\)/WEOF/; s/return \(\*wc = CODEUNIT.*/goto ilseq;/' src/multibyte/{btowc,mbrtowc,mbtowc}.c
  edit 's/if \(MB_CUR_MAX==1\) \{/& for (size_t i = 0; (!ws || i < wn) \&\& s[i]; i++) if (s[i] > 127) return errno = EILSEQ, -1;/' \
    src/multibyte/mbsrtowcs.c
}

adapt_strings() {
  copy misc/basename.c string/{wcscmp,wcsncmp,wmemcmp}.c
  adapt 's/return 0;/return l ? 0 : (char*)h;/' string/strcasestr.c
  # After the last token, the rest is empty instead of null.
  adapt 's/return \*p = 0;/return *p = s, NULL;/; /else \*p = 0/d' string/strtok_r.c
  adapt 's|return "/";|return strspn(s, "/") == 2 ? "//" : "/";|' misc/dirname.c
  # Only <libgen.h> selects POSIX's basename. GNU's is in ../glibc/string.
  edit '/weak_alias/d; s/\*basename/*__xpg_basename/' src/misc/basename.c
  edit 's/\*l ?- ?\*r/(*l > *r) - (*l < *r)/' src/string/{wcscmp,wcsncmp,wmemcmp}.c
}

adapt_times() {
  local file=src/time/__tz.c
  copy time/{gmtime_r.c,timegm.c,__tz.c,time_impl.h}
  edit 's/__utc/"GMT"/' src/time/{gmtime_r,timegm}.c
  edit 's/if \(!map\) s = __utc;/if (!map \&\& getenv("TZ") \&\& !strstr(s, "UTC")) TRAP("there is no file for the time zone ", s); &/' $file
  # Names may be long, and tm_zone stays valid when TZ changes.
  edit 's/TZNAME_MAX/63/g; s/= std_name;/= strdup(std_name);/
    s/= dst_name;/= *dst_name ? strdup(dst_name) : __tzname[0];/' $file
  cp "$toolchain/glibc/time/default_rules.h" src/time
  edit "/^static int dst_off/a #include \"default_rules.h\"
    s/long long t0 =/if (!zi \&\& !strchr(old_tz, ',')) use_default_rules(y + 1900, r0, r1); else if (y < 70) y = 70; &/" $file
}

adapt_messages() {
  copy locale/locale_map.c errno/strerror.c regex/regerror.c
  edit 's/\(val = "C.UTF-8"\)/(val = "C")/' src/locale/locale_map.c
  "$debian_python" -c 'import os
for number in range(134): print(f"E({number}, \"{os.strerror(number)}\")")' >src/errno/__strerror.h
  edit '1i #include <stdio.h>
    s/\) e = 0;/) { static char text[32]; snprintf(text, sizeof text, "Unknown error %d", e); return text; }/' \
    src/errno/strerror.c
  "$debian_python" -c 'import ctypes, json
text = ctypes.create_string_buffer(99)
for number in range(16):
    ctypes.CDLL(None).regerror(number, None, text, 99)
    print(json.dumps(text.value.decode()), r""" "\0" """)' >src/regex/messages.h
  edit '/"No error/,/"Repetition/c #include "messages.h"' src/regex/regerror.c
}

# mark_start MARK FILE...: begins the files' functions with a macro of ../linux/threads/waits.h.
mark_start() {
  adapt "1i #include \"waits.h\"
    /^(static )?int .*\\)$/{n; s/^\\{/& $1;/}" "${@:2}"
}

adapt_threads() {
  mark_start 'POLL()' thread/{{pthread_{mutex,spin},mtx}_{,try}lock,pthread_rwlock_try{rd,wr}lock}.c \
    thread/{sem_{trywait,getvalue},pthread_join}.c time/clock_gettime.c
  mark_start 'POLL(); AWAIT("a mutex")' thread/pthread_mutex_timedlock.c
  mark_start 'AWAIT("a lock for reading")' thread/pthread_rwlock_timedrdlock.c
  mark_start 'AWAIT("a lock for writing")' thread/pthread_rwlock_timedwrlock.c
  mark_start 'AWAIT("a semaphore")' thread/sem_timedwait.c
  mark_start 'AWAIT("a barrier")' thread/pthread_barrier_wait.c
  adapt '1i #include "waits.h"
    s/struct waiter node = /AWAIT("a condition variable"); &/' thread/pthread_cond_timedwait.c
  edit 's/a_spin\(\)/__syscall(SYS_sched_yield)/' src/thread/pthread_spin_lock.c
  # ../linux/threads has pthread_exit, and destroys the objects of threads.
  adapt 's/__(pthread_tsd_run_dtors|funcs_on_exit)\(\);/weak void __vcp_destroy_thread_objects(void); if (__vcp_destroy_thread_objects) __vcp_destroy_thread_objects(); &/
    /weak_alias\(__pthread_exit, pthread_exit/d' thread/pthread_create.c exit/exit.c
  adapt 's/buf \? 1 : //' unistd/getcwd.c # A variable length would cost a stack of full size.
  adapt 's/thread == pthread_self\(\)/1/; s/name, 0UL/name, (long)thread->tid/' thread/pthread_{g,s}etname_np.c
}

adapt_mathematics() {
  copy math/__math_{xflow,divzero,invalid}{,f}.c math/{exp,expm1,log10,log1p,log2,log,pow,tgamma}l.c
  edit 's/^\treturn/errno = ERANGE; &/' src/math/__math_{xflow,divzero}*.c
  edit 's/^\treturn.*/if (x != x) return x; errno = EDOM; return -NAN;/' src/math/__math_invalid*.c
  # For WebAssembly's long double, musl would compute these with only the precision of double.
  edit 's/LDBL_MANT_DIG == 64/1/' src/math/*l.c
  # configure must not find pow10, which glibc has dropped.
  copy math/exp10{,f,l}.c
  edit '/pow10/d' src/math/exp10*.c
  # glibc has the same code for these, and runs it with fused multiply-adds.
  copy math/{exp,pow}{.c,_data.h}
  edit 's/return eval_as_double\(y\);/if (y == 0 || isinf(y)) errno = ERANGE; &/' src/math/{exp,pow}.c
  edit 's|return iy >> 63 \? fp_barrier|if (x == 0 \&\& y < 0) errno = ERANGE; &|' src/math/pow.c
  compile objects "$@" -mrelaxed-simd -D__FP_FAST_FMA -include errno.h -- src/math/{exp,pow}.c \
    "$musl"/src/math/{log{,2}{,f,_data},expf,exp2f,powf}.c
}

# report_errors MACRO NAN FUNCTION...: wraps the functions, and their variants for float, in a macro
# of ../glibc/math/errors.h.
report_errors() {
  local name variant
  for name in "${@:3}"; do
    for variant in "double $name" "float ${name}f"; do
      copy "math/${variant#* }.c"
      edit "s/^$variant\(/static ${variant% *} unchecked(/
        \$a #include \"errors.h\"\n$1(${variant/ /, }, $2)" "src/math/${variant#* }.c"
    done
  done
}

adapt_mathematical_errors() {
  cp "$toolchain/glibc/math/errors.h" src/math
  report_errors UNARY NAN acos asin
  report_errors UNARY -NAN acosh atanh log1p cosh sinh
  report_errors DIVISION -NAN fmod remainder
  edit 's/^\{/& if (x < 1) return NAN;/' src/math/acosh{,f}.c # musl returns numbers for some of these.
  adapt 's/^\{/& *e = 0;/' math/frexp{,f,l}.c
  # Adding 0 keeps the sign of a product that underflows.
  adapt '/nz.e > ZEROINFNAN/,+1s/ \+ z;/;/' math/fma.c
  # glibc keeps three bits of the quotient, and rounds afterwards.
  copy math/remquo{,f,l}.c
  edit '/x -= y;/,+1s/q\+\+/up = 1/; s/uint32_t q;/uint32_t q, up = 0;/
    s/q &= 0x7fffffff;/q = q % 8 + up;/' src/math/remquo{,f,l}.c
  edit 's/ylo = ux/ylo = uy/' src/math/remquol.c # musl reads the wrong operand.
}

# libstdc++ is configured for any C library, and leaves out what it would take from glibc.
adapt_cxx() {
  mkdir -p generic
  cp "$cxx"/config/{os/generic/ctype_configure_char,locale/generic/c_locale}.cc "$toolchain/glibc/classic_table.h" generic
  edit '/#include <locale>/a #include "classic_table.h"
    /classic_table\(\) throw/,+1s/return 0/return kClassicTable.data()/' generic/ctype_configure_char.cc
  # strtod ignores the locale here, so there is no need to switch that for each number.
  edit '/__sav = __set_C_locale/,+5d; /setlocale\(LC_ALL, __sav\)/,+1d
    s/numeric_limits<long double>::max\(\)/0x1.fffffffffffffffep16383L/' generic/c_locale.cc
}

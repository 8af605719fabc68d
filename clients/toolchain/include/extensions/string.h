// SPDX-License-Identifier: Apache-2.0
#ifdef _GNU_SOURCE
/// Returns the text, where POSIX's function returns a number.
static __inline__ char* __gnu_strerror_r(int number, char* buffer, size_t size) {
  return strerror(number);
}
#define strerror_r __gnu_strerror_r

#undef strdupa
#define strdupa(text) strndupa(text, -1)
#define strndupa(text, limit)                            \
  __extension__({                                        \
    const char* __source = (text);                       \
    const size_t __bytes = strnlen(__source, limit);     \
    char* __copy = (char*)__builtin_alloca(__bytes + 1); \
    __copy[__bytes] = 0;                                 \
    (char*)memcpy(__copy, __source, __bytes);            \
  })

__BEGIN_DECLS
void* rawmemchr(const void*, int);
__END_DECLS

#if !defined basename && defined __cplusplus
extern "C++" char* basename(char*) __asm__("basename");
extern "C++" const char* basename(const char*) __asm__("basename");
#elif !defined basename
char* basename(const char*);
#endif
#endif

// SPDX-License-Identifier: Apache-2.0
// Asks about the processor in the ways that real projects do. Each way must agree with <cpuid.h>,
// and the features that are printed exist on every machine that runs these tests.
#include <assert.h>
#include <cpuid.h>
#include <immintrin.h>
#include <stdio.h>
#include <string.h>

#define SECOND "=b"
#define ASK(leaf, to)                                                         \
  __asm__ __volatile__("cpuid\n\t"                                            \
                       : "=a"(to[0]), SECOND(to[1]), "=c"(to[2]), "=d"(to[3]) \
                       : "0"(leaf), "2"(0))

static unsigned got[4];
static struct {
  unsigned a, b, c, d;
} fields, *to = &fields;

static void check(unsigned leaf) {
  unsigned wanted[4];
  __cpuid_count(leaf, 0, wanted[0], wanted[1], wanted[2], wanted[3]);
  assert(memcmp(got, wanted, sizeof got) == 0);
  memset(got, 0, sizeof got);
}

static void ask_in_every_way(unsigned leaf) {
  unsigned a = leaf, b = 0, c = 0, d;
  unsigned long wide;
  if (leaf < 8)
    ASK(leaf, got);
  else
    ASK(leaf, got);
  check(leaf);
  __asm__("cpuid" : "+b"(b), "+a"(a), "+c"(c), "=d"(d));
  got[0] = a, got[1] = b, got[2] = c, got[3] = d;
  check(leaf);
  __asm(".byte 0x0f; .byte 162"
        : "=a"(to->a), "=b"(to->b), "=c"(to->c), "=d"(to->d)
        : "a"(leaf > 0 ? leaf : 0), "c"(0));
  memcpy(got, to, sizeof got);
  check(leaf);
  __asm__(
      ".ifnc %%ebx, %1; mov  %%ebx, %1; .endif\n"
      "cpuid\n"
      ".ifnc %%ebx, %1; xchg %%ebx, %1; .endif\n"
      : "=a"(got[0]), "=b"(got[1]), "=c"(got[2]), "=d"(got[3])
      : "a"(leaf), "c"(0));
  check(leaf);
  __asm__("xchg{q}\t{%%}rbx, %q[kept]\n\tCPUID\n\txchg{q}\t{%%}rbx, %q[kept]"
          : "=a"(got[0]), [kept] "=&r"(wide), "=c"(got[2]), "=d"(got[3])
          : "0"(leaf), "2"(0));
  got[1] = wide;
  check(leaf);
  __asm__("movq %%rbx, %%rdi \n\t xorl %%ecx, %%ecx \n\t cpuid \n\t xchgq %%rbx, %%rdi"
          : "=a"(got[0]), "=D"(got[1]), "=c"(got[2]), "=d"(got[3])
          : "a"(leaf));
  check(leaf);
  a = leaf;
  __asm__ volatile(
      "pushq %%rbx; movl $0, %%ecx; cpuid; movl %%edx, 12(%1); movl %%ecx, 8(%1)\n"
      "movl %%ebx, 4(%%rsi); mov %%eax, (%1); popq %%rbx  # Restores it."
      : "+a"(a)
      : "S"(got)
      : "ecx", "edx", "memory");
  check(leaf);
}

static int has_cpuid(void) {
  long before, after;
  __asm__(
      "pushf{q}\n\tpushf\n\tpop\t%0\n\tmov\t{%0, %1|%1, %0}\n\txor\t{%2, %0|%0, %2}\n\t"
      "push\t%0\n\tpopf\n\tpushf\n\tpop\t%0\n\tpopf"
      : "=&r"(after), "=&r"(before)
      : "i"(0x00200000));
  return (before ^ after) == 0x00200000;
}

static int next(void) {
  static int count;
  return ++count;
}

int main(void) {
  unsigned a, b, c, d, low, high;
  ask_in_every_way(0);
  ask_in_every_way(7);
  ask_in_every_way(0x80000001);
  __asm__ volatile("cpuid" ::: "eax", "ebx", "ecx", "edx", "memory");
  __asm__(".byte 0x0f, 0x01, 0xd0" : "=a"(low) : "c"(0) : "%edx");
  __asm__("xgetbv" : "=a"(a), "=d"(high) : "c"(0));
  assert(a == low && _xgetbv(0) == ((long long)high << 32 | low));
  printf("%d %u %d\n", has_cpuid(), low & 7, __get_cpuid(1, &a, &b, &c, &d));
  printf("%x %x\n", d & (bit_MMX | bit_SSE | bit_SSE2 | bit_CMOV),
         c & (bit_SSE3 | bit_SSSE3 | bit_SSE4_1 | bit_SSE4_2 | bit_POPCNT | bit_OSXSAVE | bit_AVX |
              bit_FMA | bit_MOVBE | bit_F16C));
  __get_cpuid_count(7, 0, &a, &b, &c, &d);
  __builtin_cpu_init();
  printf("%x %d %d %d %d\n", b & (bit_AVX2 | bit_BMI | bit_BMI2), __builtin_cpu_supports("avx2"),
         __builtin_cpu_supports("sse4.2"), __builtin_cpu_supports("fma"),
         __builtin_cpu_supports("popcnt"));
  // The rewritten file keeps its strings, its lines and GCC's order of arguments.
  printf("asm(\"cpuid\") %d %d %d\n", __builtin_LINE(), next(), next());
}

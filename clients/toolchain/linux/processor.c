// SPDX-License-Identifier: Apache-2.0
// The instruction cpuid, for ../vcp_build/processor.py and <cpuid.h>. It describes one core of
// Intel's Haswell with the extensions of x86-64-v3. ../include/x86 lacks BMI, LZCNT and F16C, so no
// program can use those here, but many require them before they choose their code for AVX2.
#include <stdint.h>
#include <string.h>

enum { FPU = 1, CX8 = 1 << 8, CMOV = 1 << 15, CLFLUSH = 1 << 19, MMX = 1 << 23, FXSR = 1 << 24 };
enum { SSE = 1 << 25, SSE2 = 1 << 26, AVX = 1 << 28, F16C = 1 << 29 };
enum { SSE3 = 1, SSSE3 = 1 << 9, FMA = 1 << 12, CX16 = 1 << 13, SSE41 = 1 << 19, SSE42 = 1 << 20 };
enum { MOVBE = 1 << 22, POPCNT = 1 << 23, XSAVE = 1 << 26, OSXSAVE = 1 << 27 };
enum { BMI1 = 1 << 3, AVX2 = 1 << 5, BMI2 = 1 << 8, LAHF = 1, LZCNT = 1 << 5, LONG_MODE = 1 << 29 };
enum { LINE_BYTES = 64, WAYS = 8, DATA = 1, CODE = 2, UNIFIED = 3 };

#define ANY UINT32_MAX
#define CACHE(level, kind, kib)                                         \
  {1 << 8 | (level) << 5 | (kind), (WAYS - 1) << 22 | (LINE_BYTES - 1), \
   (kib) * 1024 / WAYS / LINE_BYTES - 1}

typedef struct {
  uint32_t leaf, subleaf;
  union {
    uint32_t registers[4];  ///< eax, ebx, ecx and edx.
    char text[16];
  };
} Answer;

static const Answer answers[] = {
    {0, ANY, .text = "\7\0\0\0GenuntelineI"},
    {1,
     ANY,
     {0x306c3, 1 << 16 | LINE_BYTES / 8 << 8,
      SSE3 | SSSE3 | FMA | CX16 | SSE41 | SSE42 | MOVBE | POPCNT | XSAVE | OSXSAVE | AVX | F16C,
      FPU | CX8 | CMOV | CLFLUSH | MMX | FXSR | SSE | SSE2}},
    {2, ANY, {0xff01}},  // This refers to leaf 4, whose sizes are those that Eigen assumes.
    {4, 0, CACHE(1, DATA, 32)},
    {4, 1, CACHE(1, CODE, 32)},
    {4, 2, CACHE(2, UNIFIED, 256)},
    {4, 3, CACHE(3, UNIFIED, 2048)},
    {7, 0, {0, BMI1 | AVX2 | BMI2}},
    {0x80000000, ANY, {0x80000008}},
    {0x80000001, ANY, {0, 0, LAHF | LZCNT, LONG_MODE}},
    {0x80000002, ANY, .text = "vcp-build"},
    {0x80000006, ANY, {0, 0, 256 << 16 | 6 << 12 | LINE_BYTES}},  // 6 stands for eight ways.
    {0x80000008, ANY, {48 << 8 | 32}},  // The bits of virtual and of physical addresses.
};

/// Takes and sets rax, rbx, rcx and rdx. An unknown leaf gives zeros.
void __vcp_cpuid(unsigned long registers[4]) {
  const uint32_t leaf = registers[0], subleaf = registers[2];
  memset(registers, 0, 4 * sizeof *registers);
  for (const Answer* one = answers; one < answers + sizeof answers / sizeof *answers; ++one) {
    if (one->leaf != leaf || (one->subleaf != ANY && one->subleaf != subleaf)) continue;
    for (int i = 0; i < 4; ++i) registers[i] = one->registers[i];
  }
}

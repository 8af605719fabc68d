// SPDX-License-Identifier: Apache-2.0
// Replaces the assembly in clang's <cpuid.h>. ../../linux/processor.c has the answers.
#pragma once

#ifdef __VCP_PROBE
#error "a test of the compiler must not take it for one that accepts x86's assembly"
#endif

void __vcp_cpuid(unsigned long*) __asm__("__vcp_cpuid");

#define __cpuid(leaf, a, b, c, d) __cpuid_count(leaf, 0, a, b, c, d)
#define __cpuid_count(leaf, subleaf, a, b, c, d) \
  do {                                           \
    unsigned long __vcp_registers[4];            \
    __vcp_registers[0] = (leaf);                 \
    __vcp_registers[2] = (subleaf);              \
    __vcp_cpuid(__vcp_registers);                \
    (a) = __vcp_registers[0];                    \
    (b) = __vcp_registers[1];                    \
    (c) = __vcp_registers[2];                    \
    (d) = __vcp_registers[3];                    \
  } while (0)

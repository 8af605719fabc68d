// SPDX-License-Identifier: Apache-2.0
// SSE4.2's comparisons of strings, and its checksum.
#pragma once
#include "vectors.h"

// The fields of a comparison's control.
enum {
  __VCP_WORDS = 0x01,
  __VCP_SIGNED = 0x02,
  __VCP_OPERATION = 0x0c,
  __VCP_EQUAL_ANY = 0x00,
  __VCP_RANGES = 0x04,
  __VCP_EQUAL_EACH = 0x08,
  __VCP_NEGATED = 0x10,
  __VCP_NEGATE_ONLY_TEXT = 0x20,
  __VCP_LAST_OR_WHOLE_LANES = 0x40
};

typedef struct {
  __v16qi __lanes;
  int __length;
} __vcp_string;

__VCP_INLINE int __vcp_capacity(int __control) { return __control & __VCP_WORDS ? 8 : 16; }

/// Returns one bit for each lane, which tells whether the lanes are equal.
__VCP_INLINE int __vcp_equal(__v16qi __a, __v16qi __b, int __control) {
  if (__control & __VCP_WORDS) return __builtin_wasm_bitmask_i16x8((__v8hi)__a == (__v8hi)__b);
  return __builtin_wasm_bitmask_i8x16((__v16qs)(__a == __b));
}

__VCP_INLINE int __vcp_at_most(__v16qi __a, __v16qi __b, int __control) {
  if (__control & __VCP_WORDS) {
    return __builtin_wasm_bitmask_i16x8(__control & __VCP_SIGNED ? (__v8hi)__a <= (__v8hi)__b
                                                                 : (__v8hu)__a <= (__v8hu)__b);
  }
  return __builtin_wasm_bitmask_i8x16((__v16qs)(__control & __VCP_SIGNED
                                                    ? (__v16qs)__a <= (__v16qs)__b
                                                    : (__v16qu)__a <= (__v16qu)__b));
}

__VCP_INLINE __v16qi __vcp_repeat(__vcp_string __text, int __index, int __control) {
  if (__control & __VCP_WORDS) return (__v16qi)((__v8hi){0} + ((__v8hi)__text.__lanes)[__index]);
  return (__v16qi){0} + __text.__lanes[__index];
}

__VCP_INLINE __vcp_string __vcp_counted(__v16qi __lanes, long __length, int __control) {
  const long __capacity = __vcp_capacity(__control), __size = __length < 0 ? -__length : __length;
  return (__vcp_string){__lanes, (int)(__size < __capacity ? __size : __capacity)};
}

__VCP_INLINE __vcp_string __vcp_terminated(__v16qi __lanes, int __control) {
  const int __zeros = __vcp_equal(__lanes, (__v16qi){0}, __control);
  return (__vcp_string){__lanes, __builtin_ctz(__zeros | 1 << __vcp_capacity(__control))};
}

/// Returns one bit for each lane of the text, which tells whether the pattern matches there.
static __inline__ int __vcp_matches(__vcp_string __pattern, __vcp_string __text, int __control) {
  const int __all = (1 << __vcp_capacity(__control)) - 1;
  const int __in_pattern = (1 << __pattern.__length) - 1, __in_text = (1 << __text.__length) - 1;
  const __v16qi __lanes = __text.__lanes;
  int __i, __found = 0;
  switch (__control & __VCP_OPERATION) {
    case __VCP_EQUAL_ANY:
      for (__i = 0; __i < __pattern.__length; ++__i) {
        __found |=
            __in_text & __vcp_equal(__vcp_repeat(__pattern, __i, __control), __lanes, __control);
      }
      break;
    case __VCP_RANGES:
      for (__i = 0; __i + 1 < __pattern.__length; __i += 2) {
        __found |= __in_text &
                   __vcp_at_most(__vcp_repeat(__pattern, __i, __control), __lanes, __control) &
                   __vcp_at_most(__lanes, __vcp_repeat(__pattern, __i + 1, __control), __control);
      }
      break;
    case __VCP_EQUAL_EACH:
      __found = __in_pattern & __in_text & __vcp_equal(__pattern.__lanes, __lanes, __control);
      __found |= __all & ~__in_pattern & ~__in_text;
      break;
    default:  // This searches for a substring, which may continue beyond the vector.
      for (__i = 0, __found = __all; __i < __pattern.__length; ++__i) {
        const int __equal =
            __vcp_equal(__vcp_repeat(__pattern, __i, __control), __lanes, __control);
        __found &= ((__equal & __in_text) | ~__all) >> __i;
      }
  }
  if (!(__control & __VCP_NEGATED)) return __found;
  return __found ^ (__control & __VCP_NEGATE_ONLY_TEXT ? __in_text : __all);
}

__VCP_INLINE int __vcp_match_index(int __found, int __control) {
  if (!__found) return __vcp_capacity(__control);
  return __control & __VCP_LAST_OR_WHOLE_LANES ? 31 - __builtin_clz(__found)
                                               : __builtin_ctz(__found);
}

__VCP_INLINE __v16qi __vcp_match_mask(int __found, int __control) {
  const __v8hi __bits = {1, 2, 4, 8, 16, 32, 64, 128};
  const __v8hi __low = (__bits & (short)__found) != 0,
               __high = (__bits & (short)(__found >> 8)) != 0;
  if (!(__control & __VCP_LAST_OR_WHOLE_LANES)) return (__v16qi)(__v4si){__found};
  if (__control & __VCP_WORDS) return (__v16qi)__low;
  return (__v16qi)__builtin_wasm_narrow_s_i8x16_i16x8(__low, __high);
}

/// Defines a comparison of strings with explicit lengths, and one of strings that end with a zero.
#define __VCP_STRINGS(name, Result, result)                                                        \
  __VCP_INLINE Result __vcp_strings_##name(__vcp_string __pattern, __vcp_string __text,            \
                                           int __control) {                                        \
    const int __found = __vcp_matches(__pattern, __text, __control);                               \
    return result;                                                                                 \
  }                                                                                                \
  __VCP_INLINE Result __builtin_ia32_pcmpestr##name##128(__v16qi __a, int __a_length, __v16qi __b, \
                                                         int __b_length, int __control) {          \
    return __vcp_strings_##name(__vcp_counted(__a, __a_length, __control),                         \
                                __vcp_counted(__b, __b_length, __control), __control);             \
  }                                                                                                \
  __VCP_INLINE Result __builtin_ia32_pcmpistr##name##128(__v16qi __a, __v16qi __b,                 \
                                                         int __control) {                          \
    return __vcp_strings_##name(__vcp_terminated(__a, __control),                                  \
                                __vcp_terminated(__b, __control), __control);                      \
  }

__VCP_STRINGS(m, __v16qi, __vcp_match_mask(__found, __control))
__VCP_STRINGS(i, int, __vcp_match_index(__found, __control))
__VCP_STRINGS(ia, int, !__found && __text.__length == __vcp_capacity(__control))
__VCP_STRINGS(ic, int, __found != 0)
__VCP_STRINGS(io, int, __found & 1)
__VCP_STRINGS(is, int, __pattern.__length < __vcp_capacity(__control))
__VCP_STRINGS(iz, int, __text.__length < __vcp_capacity(__control))

/// Adds bits to a CRC-32C, beginning with the lowest.
static __inline__ unsigned __vcp_crc32c(unsigned __crc, unsigned long long __bits, int __count) {
  for (__bits ^= __crc; __count > 0; --__count) __bits = __bits >> 1 ^ (-(__bits & 1) & 0x82f63b78);
  return (unsigned)__bits;
}

#define __builtin_ia32_crc32qi(crc, bits) __vcp_crc32c(crc, (unsigned char)(bits), 8)
#define __builtin_ia32_crc32hi(crc, bits) __vcp_crc32c(crc, (unsigned short)(bits), 16)
#define __builtin_ia32_crc32si(crc, bits) __vcp_crc32c(crc, (unsigned)(bits), 32)
#define __builtin_ia32_crc32di(crc, bits) __vcp_crc32c(crc, bits, 64)

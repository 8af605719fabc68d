// SPDX-License-Identifier: Apache-2.0
// Prints what cases.py cannot generate: operators, macros and the control register. It is C and
// C++.
#include <immintrin.h>
#include <stdio.h>

#ifndef _MM_ALIGN16
#define _MM_ALIGN16 __attribute__((aligned(16)))
#endif

__attribute__((noinline)) static void show(const char* text, const void* value, size_t size) {
  printf("%s = ", text);
  while (size--) printf("%02x", ((const unsigned char*)value)[size]);
  puts("");
}

#define SHOW(expression)                               \
  do {                                                 \
    const __typeof__(expression) value = (expression); \
    show(#expression, &value, sizeof value);           \
  } while (0)

#ifdef __cplusplus
#include <typeinfo>
#define OVERLOAD(Type) \
  static const char* name_of(Type) { return #Type; }
#define ONLY_IN_CXX(Type)    \
  puts(name_of(a* b));       \
  puts(typeid(Type).name()); \
  SHOW(a < b ? a : b);       \
  SHOW(!a);                  \
  SHOW(Type{})
#else
#define OVERLOAD(Type)
#define ONLY_IN_CXX(Type)
#endif

#define BIT_OPERATORS       \
  SHOW(a % b);              \
  SHOW((a & b) ^ (~a | 5)); \
  SHOW(a << 3);             \
  SHOW(a >> (b & 7))

#define OPERATORS(Type, more)            \
  OVERLOAD(Type)                         \
  static void operators##Type(int one) { \
    Type a = {3, -7}, b = a * 2 + 11;    \
    struct {                             \
      char first;                        \
      Type second;                       \
    } padded;                            \
    a[one] -= one;                       \
    SHOW(sizeof padded);                 \
    SHOW(a[one]);                        \
    SHOW(a* b - b / 4);                  \
    SHOW(-a / b);                        \
    SHOW(a < b);                         \
    SHOW(a == 3);                        \
    more;                                \
    ONLY_IN_CXX(Type);                   \
  }

OPERATORS(__m64, BIT_OPERATORS)
OPERATORS(__m128i, BIT_OPERATORS)
OPERATORS(__m256i, BIT_OPERATORS)
OPERATORS(__m128, SHOW((__m128i)(1.5f * a)))
OPERATORS(__m256, SHOW((__m256i)(1.5f * a)))
OPERATORS(__m128d, SHOW((__m128i)(1.5 * a)))
OPERATORS(__m256d, SHOW((__m256i)(1.5 * a)))

static inline __attribute__((always_inline)) __m128i shift(__m128i a, const int bytes) {
  return _mm_shuffle_epi32(_mm_srli_si128(a, bytes), bytes);
}

static void macros(void) {
  // clang's macro has variables with these names.
  __m128 tmp0 = {1, 2, 3, 4}, tmp1 = tmp0 + 4, tmp2 = tmp1 + 4, tmp3 = tmp2 + 4;
  const __m64 pair = {0xffff, 1};
  _MM_ALIGN16 float lane;
  _MM_TRANSPOSE4_PS(tmp0, tmp1, tmp2, tmp3);
  SHOW(_mm256_set_m128(tmp0, tmp1));
  SHOW(_mm256_set_m128(tmp2, tmp3));
  _MM_EXTRACT_FLOAT(lane, tmp1, 2);
  SHOW(lane);
  SHOW(__alignof__(lane));
  SHOW(_MM_PICK_OUT_PS(tmp2, 3));
  SHOW(_MM_MK_INSERTPS_NDX(1, 2, 3));
  SHOW(_MM_SHUFFLE(0, 3, 1, 2));
  SHOW(_MM_SHUFFLE2(1, 0));
  SHOW(_mm_extract_pi16(pair + pair, 1));
  SHOW(shift((__m128i)tmp3, 3));
}

static void memory(int one) {
  int* block = (int*)_mm_malloc(sizeof(int), 256);
  const __m128i first = _mm_setr_epi32(-one, 0, 0, 0), far = _mm_setr_epi32(0, 1 << 29, 0, 0);
  SHOW((size_t)block % 256);
  _mm_maskstore_epi32(block, first, first);
  SHOW(_mm_mask_i32gather_epi32(far, block, far, first, 4));
  SHOW(_mm_maskload_epi32(block + (1 << 29), far));
  _mm_free(block);
}

static void control_register(void) {
  _MM_SET_EXCEPTION_STATE(0);
  const unsigned saved = _mm_getcsr();
  _MM_SET_ROUNDING_MODE(_MM_ROUND_NEAREST);
  _MM_SET_FLUSH_ZERO_MODE(_MM_FLUSH_ZERO_ON);
  _MM_SET_DENORMALS_ZERO_MODE(_MM_DENORMALS_ZERO_ON);
  _MM_SET_EXCEPTION_MASK(_MM_MASK_INEXACT);
  SHOW(_MM_GET_ROUNDING_MODE());
  SHOW(_MM_GET_FLUSH_ZERO_MODE());
  SHOW(_MM_GET_DENORMALS_ZERO_MODE());
  SHOW(_MM_GET_EXCEPTION_MASK());
  SHOW(_MM_GET_EXCEPTION_STATE());
  _mm_setcsr(saved);
  SHOW(_mm_getcsr());
}

int main(int count, char** arguments) {
  if (count > 1) _MM_SET_ROUNDING_MODE(_MM_ROUND_UP);
  operators__m64(count);
  operators__m128i(count);
  operators__m256i(count);
  operators__m128(count);
  operators__m256(count);
  operators__m128d(count);
  operators__m256d(count);
  macros();
  memory(count);
  control_register();
  return 0;
}

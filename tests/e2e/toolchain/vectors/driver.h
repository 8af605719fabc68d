// SPDX-License-Identifier: Apache-2.0
// Runs each case of cases.py on the same operands, and prints a hash of its results. With the name
// of a case as its argument, it prints that case's operands and results instead.
#include <float.h>
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <x86intrin.h>

#ifndef __wasm__
// GCC lacks these names, or needs AVX-512 for them.
#define _mm_loadu_epi8 _mm_loadu_si128
#define _mm_loadu_epi16 _mm_loadu_si128
#define _mm_loadu_epi32 _mm_loadu_si128
#define _mm_loadu_epi64 _mm_loadu_si128
#define _mm256_loadu_epi8 _mm256_loadu_si256
#define _mm256_loadu_epi16 _mm256_loadu_si256
#define _mm256_loadu_epi32 _mm256_loadu_si256
#define _mm256_loadu_epi64 _mm256_loadu_si256
#define _mm_stream_si64x _mm_stream_si64
enum { _MM_HINT_ETNA = 4, _MM_HINT_ET2 };
#endif

enum { kRounds = 2000, kOperands = 32 };
enum Style { kRandom, kEdges, kSmall, kText, kSparse, kFloatEdges, kHalves, kFractions, kStyles };

typedef union {
  _Alignas(32) unsigned char bytes[32];
  float floats[8];
  double doubles[4];
} Vector;

struct Case {
  const char* name;
  void (*run)(void);
};
extern const struct Case cases[];

static struct Round {
  Vector operands[kOperands], indices32, indices64;
} rounds[kRounds], *current;
static struct Memory {
  Vector vectors[8];
} memory;
static Vector result;
static uint64_t hash;
static int is_verbose;

#define OPERAND(Type, index) (*(Type*)&current->operands[index])
#define INDICES(Type, bits) (*(Type*)&current->indices##bits)
#define ADDRESS(offset) ((void*)((char*)&memory + 64 + offset))
#define KEEP(call) (*(__typeof__(call)*)& result = call)
#define RECORD(call, float_width) KEEP(call), record(float_width)
#define APPROXIMATE(call, lanes, is_root) KEEP(call), record_approximation(lanes, is_root)

static void print(const Vector* vector) {
  for (int i = 31; i >= 0; --i) printf(i ? "%02x" : "%02x ", vector->bytes[i]);
}

/// Adds the result to the hash. All NaNs of the given width in bytes count as equal.
__attribute__((noinline)) static void record(int float_width) {
  for (int i = 0; float_width && i < 32 / float_width; ++i) {
    if (float_width == 4 ? isnan(result.floats[i]) : isnan(result.doubles[i])) {
      memset(result.bytes + i * float_width, 0xff, float_width);
    }
  }
  for (int i = 0; i < 4; ++i)
    hash = (hash ^ hash >> 29 ^ ((uint64_t*)&result)[i]) * 0x9e3779b97f4a7c15;
  if (is_verbose) print(&result);
  result = (Vector){0};
}

__attribute__((noinline)) static void record_memory(void) {
  for (int i = 0; i < 8; ++i) result = memory.vectors[i], record(0);
}

/// Records 1 for a lane that is within the documented error. On Intel's processors, the bits count
/// too.
static void record_approximation(int lanes, int is_root) {
  Vector judged = result;
  for (int i = 0; i < lanes; ++i) {
    const double operand = current->operands[0].floats[i], got = result.floats[i];
    const double exact = 1 / (is_root ? sqrt(operand) : operand);
    const int is_flushed = got == 0 && fabs(exact) < 1.001 * FLT_MIN;
    if (is_flushed || fabs(got / exact - 1) <= 0x1.8p-12) judged.floats[i] = 1;
  }
  if (IS_INTEL) record(4);
  result = judged;
  record(4);
}

static uint64_t draw(void) {
  static uint64_t state = 88172645463325252;
  state ^= state << 13, state ^= state >> 7, state ^= state << 17;
  return state;
}

static uint64_t bits_of(double number, int width) {
  Vector vector = {.doubles = {number}};
  if (width != 8) vector.floats[0] = number;
  return *(uint64_t*)&vector;
}

static uint64_t draw_lane(enum Style style, int width) {
  static const double kFloats[] = {0,       0,       1,       0.5,          INFINITY,     NAN,
                                   FLT_MIN, FLT_MAX, DBL_MIN, DBL_MAX,      1e-40,        1e-310,
                                   0x1p15,  0x1p23,  0x1p31,  0x1p31 - 0.5, 0x1p31 + 0.5, 0x1p32,
                                   0x1p52,  0x1p63,  0x1p126};
  const uint64_t a = draw(), b = draw(), sign = (b >> 32 & 1) << (8 * width - 1);
  switch (style) {
    case kEdges:
      return (b % 2 ? sign : 1ull << a % (8 * width)) + a % 3 - 1;
    case kSmall:
      return b % 2 ? a % 70 : a % 40 - 20;
    case kText:
      return a % 24 ? 'a' + b % 3 : 0;
    case kSparse:
      return a % 4 ? 0 : b;
    case kFloatEdges:
      return (bits_of(kFloats[a % (sizeof kFloats / 8)], width) ^ sign) + (b % 4 ? 0 : b % 3 - 1);
    case kHalves:
      return bits_of(a % 20 / 2.0, width) ^ sign;
    case kFractions:
      return bits_of(a % 1000000 / 997.0, width) ^ sign;
    default:
      return a;
  }
}

/// Fills a round. Most operands share a style and a width, so that edge values meet each other.
static void fill(struct Round* round, enum Style style) {
  const int width = style >= kFloatEdges ? 4 << draw() % 2 : 1 << draw() % 4;
  for (int i = 0; i < kOperands; ++i) {
    const int choice = draw() % 8, own_width = choice == 0 ? 8 : width;
    const enum Style own_style = choice == 0 ? kSmall : choice == 1 ? draw() % kStyles : style;
    for (int at = 0; at < 32; at += own_width) {
      const uint64_t lane = draw_lane(own_style, own_width);
      memcpy(round->operands[i].bytes + at, &lane, own_width);
    }
    if (choice == 2 && i > 0) round->operands[i] = round->operands[0];
  }
  for (int i = 0; i < 8; ++i) ((int32_t*)&round->indices32)[i] = draw() % 16 - 8;
  for (int i = 0; i < 4; ++i) ((int64_t*)&round->indices64)[i] = draw() % 16 - 8;
}

int main(int count, char** arguments) {
  for (int i = 0; i < kRounds; ++i) fill(&rounds[i], i % kStyles);
  memset(rounds[0].operands, 0xff, sizeof rounds[0].operands);
  is_verbose = count > 1;
  for (const struct Case* one = cases; one->name; ++one) {
    if (is_verbose && strcmp(one->name, arguments[1])) continue;
    for (hash = 1, current = rounds; current < rounds + kRounds; ++current) {
      memory = OPERAND(struct Memory, 8);
      for (int i = 0; is_verbose && i < 4; ++i) print(&current->operands[i]);
      one->run();
      if (is_verbose) puts("");
    }
    printf("%s %016lx\n", one->name, hash);
  }
}

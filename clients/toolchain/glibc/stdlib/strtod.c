// SPDX-License-Identifier: Apache-2.0
// Parses floating-point numbers exactly, with integers. musl's parser needs long double to round
// correctly, which is slow in WebAssembly. It also drops the sign of a NaN, and reports other
// ranges than glibc.
#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

typedef unsigned __int128 Bits;

typedef struct {
  int precision, exponent_bits;
} Format;

enum {
  /// A number that lies halfway between two long doubles has at most 11,515 significant digits,
  /// which fit into this many limbs. Of later digits it matters only whether they are 0.
  MAX_PARSED_LIMBS = 1200,
  /// A number beyond 2 to this power, or below its reciprocal, is outside every format.
  MAX_MAGNITUDE = 16500,
  /// These hold 64 bits of precision, and those that decide the rounding.
  KEPT_BITS = 68,
  MAX_FIVES_IN_A_LIMB = 13,
};

/// The number limbs * 2^twos * 5^fives, or slightly more if it is inexact.
typedef struct {
  int size;
  long twos, fives;
  bool inexact;
  uint32_t limbs[MAX_PARSED_LIMBS + 32];  ///< The lowest comes first.
} Number;

static long bit_length(const Number* n) {
  return 32L * n->size - __builtin_clz(n->limbs[n->size - 1]);
}

static void multiply_add(Number* n, uint32_t factor, uint64_t carry) {
  for (int i = 0; i < n->size; ++i) {
    carry += (uint64_t)n->limbs[i] * factor;
    n->limbs[i] = carry;
    carry >>= 32;
  }
  if (carry) n->limbs[n->size++] = carry;
}

static void divide(Number* n, uint32_t divisor) {
  uint64_t rest = 0;
  for (int i = n->size - 1; i >= 0; --i) {
    rest = rest << 32 | n->limbs[i];
    n->limbs[i] = rest / divisor;
    rest -= (uint64_t)n->limbs[i] * divisor;
  }
  n->inexact |= rest != 0;
  if (n->limbs[n->size - 1] == 0) --n->size;
}

/// Adds limbs at the low end until `n` has at least `bits` bits, without changing the value.
static void extend(Number* n, long bits) {
  const long added = (bits - bit_length(n) + 31) / 32;
  if (added <= 0) return;
  memmove(n->limbs + added, n->limbs, n->size * sizeof *n->limbs);
  memset(n->limbs, 0, added * sizeof *n->limbs);
  n->size += added;
  n->twos -= 32 * added;
}

/// Works the power of five into the limbs, and leaves at least KEPT_BITS of them.
static void remove_fives(Number* n) {
  const long growth = n->fives * 2322 / 1000;  // log2(5) is just below 2.322.
  if (labs(bit_length(n) + n->twos + growth) > MAX_MAGNITUDE) {
    n->twos += growth;
    n->fives = 0;
  }
  extend(n, KEPT_BITS + (n->fives < 0 ? 1 - growth : 0));
  for (long left = labs(n->fives); left > 0;) {
    uint32_t power = 1;
    for (int i = 0; i < MAX_FIVES_IN_A_LIMB && left > 0; ++i, --left) power *= 5;
    n->fives > 0 ? multiply_add(n, power, 0) : divide(n, power);
  }
}

/// Drops low bits, and rounds to the nearest value, or in a tie to the even one.
static Bits shift_rounding(Bits value, long count) {
  if (count > KEPT_BITS) return 0;
  return (value + ((Bits)1 << (count - 1)) - 1 + (value >> count & 1)) >> count;
}

/// Returns the highest KEPT_BITS, of which the last also says whether anything follows.
static Bits leading_bits(const Number* n) {
  const long dropped = bit_length(n) - KEPT_BITS;
  Bits bits = 0;
  for (int i = n->size - 1; i >= dropped / 32; --i) bits = bits << 32 | n->limbs[i];
  bool inexact = n->inexact || (bits & ((1U << dropped % 32) - 1));
  for (int i = 0; i < dropped / 32; ++i) inexact |= n->limbs[i] != 0;
  return bits >> dropped % 32 | inexact;
}

static Bits infinity(Format format) {
  return (Bits)((1 << format.exponent_bits) - 1) << (format.precision - 1);
}

static Bits encode(Number* n, Format format) {
  if (n->size == 0) return 0;
  remove_fives(n);
  const Bits bits = leading_bits(n);
  // This is 0 for the smallest normal numbers, whose leading bit then makes their exponent 1.
  const long exponent = bit_length(n) + n->twos + (1 << (format.exponent_bits - 1)) - 3;
  const Bits rounded = shift_rounding(bits, KEPT_BITS - format.precision);
  if (exponent >= 0) {
    const Bits result = ((Bits)exponent << (format.precision - 1)) + rounded;
    if (result < infinity(format)) return result;
    errno = ERANGE;
    return infinity(format);
  }
  const long dropped = KEPT_BITS - format.precision - exponent;
  const Bits result = shift_rounding(bits, dropped);
  const bool becomes_normal = exponent == -1 && rounded >> format.precision;
  if (result == 0 || (result << dropped != bits && !becomes_normal)) errno = ERANGE;
  return result;
}

static int digit_value(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  return (c | 32) >= 'a' && (c | 32) <= 'f' ? (c | 32) - 'a' + 10 : 16;
}

static bool starts_number(const char* at, int base) { return digit_value(at[*at == '.']) < base; }

static long parse_exponent(const char** text, char letter) {
  const char* at = *text;
  if ((*at++ | 32) != letter) return 0;
  const int sign = *at == '-' ? -1 : 1;
  long value = 0;
  for (at += *at == '-' || *at == '+'; digit_value(*at) < 10; *text = ++at) {
    if (value < 1L << 40) value = 10 * value + digit_value(*at);  // No input has 2^40 digits.
  }
  return sign * value;
}

static Bits parse_finite(const char** text, int base, Format format) {
  Number n;
  n.size = 0;
  n.inexact = false;
  long places = 0;
  for (bool after_point = false;; ++*text) {
    const int digit = digit_value(**text);
    if (**text == '.' && !after_point) {
      after_point = true;
    } else if (digit >= base) {
      break;
    } else if (n.size < MAX_PARSED_LIMBS) {
      multiply_add(&n, base, digit);
      places -= after_point;
    } else {
      n.inexact |= digit != 0;
      places += !after_point;
    }
  }
  n.fives = base == 10 ? places + parse_exponent(text, 'e') : 0;
  n.twos = base == 10 ? n.fives : 4 * places + parse_exponent(text, 'p');
  return encode(&n, format);
}

/// Reads the "(123)" that may follow "nan".
static uint64_t parse_payload(const char** text) {
  if (**text != '(') return 0;
  const char *first = *text + 1, *last = first;
  while (isalnum((unsigned char)*last) || *last == '_') ++last;
  if (*last != ')') return 0;
  *text = last + 1;
  char* end;
  const uint64_t payload = strtoull(first, &end, 0);
  return end == last ? payload : 0;
}

static Bits parse(const char* text, char** end, Format format) {
  const char* at = text;
  while (isspace((unsigned char)*at)) ++at;
  Bits bits = (Bits)(*at == '-') << (format.precision - 1 + format.exponent_bits);
  at += *at == '-' || *at == '+';
  if (at[0] == '0' && (at[1] | 32) == 'x' && starts_number(at + 2, 16)) {
    at += 2;
    bits |= parse_finite(&at, 16, format);
  } else if (starts_number(at, 10)) {
    bits |= parse_finite(&at, 10, format);
  } else if (strncasecmp(at, "inf", 3) == 0) {
    at += strncasecmp(at, "infinity", 8) == 0 ? 8 : 3;
    bits |= infinity(format);
  } else if (strncasecmp(at, "nan", 3) == 0) {
    const uint64_t quiet = 1UL << (format.precision - 2);
    at += 3;
    bits |= infinity(format) | quiet | parse_payload(&at) % quiet;
  } else {
    at = text;
    bits = 0;
  }
  if (end) *end = (char*)at;
  return bits;
}

float strtof(const char* text, char** end) {
  return __builtin_bit_cast(float, (uint32_t)parse(text, end, (Format){24, 8}));
}

double strtod(const char* text, char** end) {
  return __builtin_bit_cast(double, (uint64_t)parse(text, end, (Format){53, 11}));
}

/// Returns x86's 64 bits of precision in WebAssembly's type, which has 113.
long double strtold(const char* text, char** end) {
  return __builtin_bit_cast(long double, parse(text, end, (Format){64, 15}) << (113 - 64));
}

// SPDX-License-Identifier: Apache-2.0
// Scans as glibc 2.36 does. Programs go on reading after a field such as "NA" has failed, so it
// matters exactly which characters a failed conversion consumes.
#include <ctype.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>

enum { UNREAD = EOF - 1 };
typedef enum { MATCHED, MISMATCHED, INPUT_ENDED } Outcome;
typedef enum { CHAR, SHORT, PLAIN, LONG, LONG_LONG } Size;

typedef struct {
  FILE* file;
  int next;       ///< The character that was read ahead, or UNREAD.
  long consumed;  ///< The value of %n.
  long room;      ///< The characters that the field may still take.
  char* field;    ///< The field's text, which is in `small` until it outgrows that.
  size_t length, capacity;
  char small[64];
} Scanner;

typedef struct {
  long position, width;  ///< Each is 0 if the format does not give it.
  bool discards, allocates;
  Size size;
  char letter;
} Conversion;

static int peek(Scanner* in) {
  if (in->next == UNREAD) in->next = getc_unlocked(in->file);
  return in->next;
}

static void skip(Scanner* in) {
  in->next = UNREAD;
  ++in->consumed;
}

static void skip_spaces(Scanner* in) {
  while (isspace(peek(in))) skip(in);
}

static void append(Scanner* in, char byte) {
  if (in->length + 1 == in->capacity) {
    char* larger = memcpy(malloc(in->capacity *= 2), in->field, in->length);
    if (in->field != in->small) free(in->field);
    in->field = larger;
  }
  in->field[in->length++] = byte;
  in->field[in->length] = '\0';
}

/// Moves the character that was read ahead into the field.
static void take(Scanner* in) {
  append(in, in->next);
  skip(in);
  --in->room;
}

static bool sees(Scanner* in, int wanted) { return in->room > 0 && tolower(peek(in)) == wanted; }

static bool accept(Scanner* in, int wanted) {
  if (!sees(in, wanted)) return false;
  take(in);
  return true;
}

static bool accept_sign(Scanner* in) { return accept(in, '-') || accept(in, '+'); }

static bool accept_digits(Scanner* in, unsigned base) {
  const size_t before = in->length;
  while (in->room > 0 && (base == 16 ? isxdigit(peek(in)) : (unsigned)peek(in) - '0' < base))
    take(in);
  return in->length > before;
}

/// Takes a word, and also consumes the first character that differs from it.
static bool demand(Scanner* in, const char* word) {
  while (*word && accept(in, *word)) ++word;
  if (*word && in->room > 0 && peek(in) != EOF) skip(in);
  return !*word;
}

static void store_integer(void* target, Size size, long value) {
  // The low bytes come first in memory.
  if (target) memcpy(target, &value, size >= LONG ? sizeof value : 1U << size);
}

static bool scan_null_pointer(Scanner* in, void* target) {
  for (const char* rest = "(nil)"; *rest; ++rest) {
    if (!accept(in, *rest)) return false;
  }
  store_integer(target, LONG, 0);
  return true;
}

static bool scan_integer(Scanner* in, Conversion how, int base, void* target) {
  if (how.letter == 'p' && in->room >= 5 && sees(in, '(')) return scan_null_pointer(in, target);
  accept_sign(in);
  bool has_digits = accept(in, '0');
  if (has_digits && (base == 0 || base == 16) && accept(in, 'x')) base = 16;
  if (base == 0) base = has_digits ? 8 : 10;
  has_digits |= accept_digits(in, base);
  peek(in);  // The end of the file is noticed even if the field is full.
  if (!has_digits) return false;
  const bool is_signed = how.letter == 'd' || how.letter == 'i';
  store_integer(target, how.size,
                is_signed ? strtol(in->field, NULL, base) : strtoul(in->field, NULL, base));
  return true;
}

static bool accept_float(Scanner* in) {
  accept_sign(in);
  if (sees(in, 'n')) return demand(in, "nan");
  if (sees(in, 'i')) return demand(in, "inf") && (!sees(in, 'i') || demand(in, "inity"));
  const bool has_zero = accept(in, '0');
  const int base = has_zero && in->room > 1 && accept(in, 'x') ? 16 : 10;
  bool has_digits = accept_digits(in, base) || (has_zero && base == 10);
  const bool has_point = accept(in, '.');
  has_digits |= accept_digits(in, base);
  if (has_digits && accept(in, base == 16 ? 'p' : 'e')) {
    accept_sign(in);
    accept_digits(in, 10);
  }
  return has_digits || (base == 16 && has_point);
}

static bool scan_float(Scanner* in, Size size, void* target) {
  if (!accept_float(in)) return false;
  if (target && size == LONG_LONG) *(long double*)target = strtold(in->field, NULL);
  if (target && size == LONG) *(double*)target = strtod(in->field, NULL);
  if (target && size < LONG) *(float*)target = strtof(in->field, NULL);
  return true;
}

/// Consumes the bytes of one character, and appends it to the field as a wchar_t.
static bool take_wide(Scanner* in) {
  mbstate_t state = {0};
  wchar_t wide;
  long result;
  do {
    if (peek(in) == EOF) return false;
    result = mbrtowc(&wide, &(char){in->next}, 1, &state);
    skip(in);
  } while (result == -2);
  if (result < 0) return false;
  for (size_t i = 0; i < sizeof wide; ++i) append(in, ((char*)&wide)[i]);
  --in->room;
  return true;
}

static bool scan_text(Scanner* in, Conversion how, const bool* set, char* target) {
  const size_t unit = how.size >= LONG ? sizeof(wchar_t) : 1;
  while (in->room > 0 && peek(in) != EOF) {
    if (how.letter == '[' ? !set[in->next] : how.letter == 's' && isspace(in->next)) break;
    if (!target) in->length = 0;  // Skipping a long line must not need memory.
    if (unit == 1) {
      take(in);
    } else if (!take_wide(in)) {
      return false;
    }
  }
  if (in->length == 0) return false;
  if (!target) return true;
  if (how.allocates) target = *(char**)target = malloc(in->length + unit);
  memcpy(target, in->field, in->length);
  if (how.letter != 'c') memset(target + in->length, 0, unit);
  return true;
}

static bool follows(const char** format, char wanted) {
  if (**format != wanted) return false;
  ++*format;
  return true;
}

/// Reads what follows "%[", and returns whether the set has an end.
static bool parse_set(const char** format, bool set[UCHAR_MAX + 1]) {
  const bool negated = follows(format, '^');
  const unsigned char *first = (const unsigned char*)*format, *at = first;
  memset(set, negated, UCHAR_MAX + 1);
  for (; *at && (*at != ']' || at == first); ++at) {
    if (*at == '-' && at > first && at[1] != ']' && at[-1] <= at[1]) {
      memset(set + at[-1], !negated, at[1] - at[-1]);
    } else {
      set[*at] = !negated;
    }
  }
  *format = (const char*)at;
  return follows(format, ']');
}

static long parse_count(const char** format) {
  return isdigit(**format) ? strtol(*format, (char**)format, 10) : 0;
}

static Size parse_size(const char** format) {
  if (follows(format, 'h')) return follows(format, 'h') ? CHAR : SHORT;
  if (follows(format, 'l')) return follows(format, 'l') ? LONG_LONG : LONG;
  if (follows(format, 'L') || follows(format, 'q')) return LONG_LONG;
  return follows(format, 'z') || follows(format, 'j') || follows(format, 't') ? LONG : PLAIN;
}

static Conversion parse_conversion(const char** format) {
  Conversion how = {.width = parse_count(format)};
  if (follows(format, '$')) how = (Conversion){.position = how.width};
  if (how.width == 0) {
    while (**format == '*' || **format == '\'' || **format == 'I')
      how.discards |= *(*format)++ == '*';
    how.width = parse_count(format);
  }
  how.allocates = follows(format, 'm');
  how.size = parse_size(format);
  how.letter = *(*format)++;
  if (how.letter == 'C' || how.letter == 'S' || how.letter == 'p') how.size = LONG;
  if (strchr("ACEFGSX", how.letter)) how.letter = tolower(how.letter);
  return how;
}

static bool scan_field(Scanner* in, Conversion how, const bool* set, void* target) {
  in->length = 0;
  in->room = how.width ?: how.letter == 'c' ? 1 : LONG_MAX;
  switch (how.letter) {
    case '%':
      return accept(in, '%');
    case 'c':
    case 's':
    case '[':
      return scan_text(in, how, set, target);
    case 'i':
      return scan_integer(in, how, 0, target);
    case 'o':
      return scan_integer(in, how, 8, target);
    case 'd':
    case 'u':
      return scan_integer(in, how, 10, target);
    case 'x':
    case 'p':
      return scan_integer(in, how, 16, target);
    default:
      return scan_float(in, how.size, target);
  }
}

static Outcome convert(Scanner* in, Conversion how, const char** format, void* target) {
  bool set[UCHAR_MAX + 1];
  if (how.letter == 'n') {
    store_integer(target, how.size, in->consumed);
    return MATCHED;
  }
  if (!how.letter || (how.letter == '[' && !parse_set(format, set))) return MISMATCHED;
  if (how.letter != 'c' && how.letter != '[') skip_spaces(in);
  if (!strchr("dfsc[iouxpaeg%", how.letter)) return MISMATCHED;
  if (target && how.allocates && strchr("sc[", how.letter)) *(char**)target = NULL;
  if (peek(in) == EOF) return INPUT_ENDED;
  return scan_field(in, how, set, target) ? MATCHED : MISMATCHED;
}

static void* argument_at(va_list arguments, long position) {
  va_list rest;
  va_copy(rest, arguments);
  void* found = NULL;
  while (position-- > 0) found = va_arg(rest, void*);
  va_end(rest);
  return found;
}

int vfscanf(FILE* file, const char* format, va_list arguments) {
  Scanner in = {.file = file, .next = UNREAD, .field = in.small, .capacity = sizeof in.small};
  Outcome outcome = MATCHED;
  int used = 0, assigned = 0;
  while (outcome == MATCHED && *format) {
    const unsigned char wanted = *format++;
    if (wanted == '%') {
      const Conversion how = parse_conversion(&format);
      const bool stores = !how.discards && how.letter != '%';
      outcome = convert(&in, how, &format,
                        stores ? argument_at(arguments, how.position ?: ++used) : NULL);
      assigned += outcome == MATCHED && stores && how.letter != 'n';
    } else if (isspace(wanted)) {
      skip_spaces(&in);
    } else if (peek(&in) == wanted) {
      skip(&in);
    } else {
      outcome = in.next == EOF ? INPUT_ENDED : MISMATCHED;
    }
  }
  if (in.next >= 0) ungetc(in.next, file);
  if (in.field != in.small) free(in.field);
  return outcome == INPUT_ENDED && assigned == 0 ? EOF : assigned;
}

// SPDX-License-Identifier: Apache-2.0
// Matches the shell's patterns. musl treats backslashes and case in sets in other ways than glibc.
#include <fnmatch.h>

#include "characters.h"

static int folded(int character, int flags) {
  return flags & FNM_CASEFOLD ? (int)towlower(character) : character;
}

/// Reads a character that may be escaped. Returns 0 at the end of the pattern.
static int read_literal(const char** at, int flags) {
  if (!(flags & FNM_NOESCAPE)) skip(at, "\\");
  return **at ? folded(next_character(at), flags) : 0;
}

/// Reads a character of a set, where [.a.] and [=a=] also stand for a.
static int read_member(const char** at, int flags) {
  const char* rest = *at;
  if ((skip(&rest, "[.") || skip(&rest, "[=")) && *rest) {
    const int character = next_character(&rest);
    if (skip(&rest, (char[]){(*at)[1], ']', 0})) {
      *at = rest;
      return character;
    }
  }
  return read_literal(at, flags);
}

static bool read_class(const char** at, wctype_t* class) {
  const char* name = *at;
  if (!skip(&name, "[:")) return false;
  const char* end = name;
  while (*end >= 'a' && *end <= 'z') ++end;
  *class = class_named(name, end - name);
  if (!skip(&end, ":]")) return false;
  *at = end;
  return true;
}

/// Reads a set from after its opening bracket. Without an end, that is an ordinary character.
static bool set_matches(const char** pattern, int character, int flags) {
  const char* at = *pattern;
  const bool negated = skip(&at, "!") || skip(&at, "^");
  bool listed = false;
  do {
    wctype_t class;
    if (!*at) return character == '[';
    if (read_class(&at, &class)) {
      if (!class && !listed) return false;
      listed = listed || iswctype(character, class);
      continue;
    }
    const bool keeps_case = at[0] == '[' && (at[1] == '.' || at[1] == '=');
    const int low = read_member(&at, flags);
    const int high = strncmp(at, "-]", 2) != 0 && skip(&at, "-") ? read_member(&at, flags) : low;
    if (!high && !listed && low != character) return false;
    const int compared = keeps_case && low == high ? character : folded(character, flags);
    listed |= low <= compared && compared <= high;
  } while (!skip(&at, "]"));
  *pattern = at;
  return listed != negated;
}

static bool is_hidden(const char* name, const char* at, int flags) {
  return flags & FNM_PERIOD && *at == '.' &&
         (at == name || (flags & FNM_PATHNAME && at[-1] == '/'));
}

static bool allows_wildcard(const char* name, const char* at, int flags) {
  return *at && !(flags & FNM_PATHNAME && *at == '/') && !is_hidden(name, at, flags);
}

static bool consume(const char** pattern, const char* name, const char** at, int flags) {
  const bool allowed = allows_wildcard(name, *at, flags);
  const int character = next_character(at);
  if (skip(pattern, "?")) return allowed;
  if (skip(pattern, "[")) return allowed && set_matches(pattern, character, flags);
  return character && read_literal(pattern, flags) == folded(character, flags);
}

int fnmatch(const char* pattern, const char* name, int flags) {
  // After a mismatch, the latest star takes one more character. Earlier ones need never change.
  const char *at = name, *after_star = NULL, *after_taken = NULL;
  while (*pattern || (*at && !(flags & FNM_LEADING_DIR && *at == '/'))) {
    if (skip(&pattern, "*")) {
      if (is_hidden(name, at, flags)) return FNM_NOMATCH;
      after_star = pattern;
      after_taken = at;
    } else if (!consume(&pattern, name, &at, flags)) {
      if (!after_star || !allows_wildcard(name, after_taken, flags)) return FNM_NOMATCH;
      next_character(&after_taken);
      pattern = after_star;
      at = after_taken;
    }
  }
  return 0;
}

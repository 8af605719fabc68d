// SPDX-License-Identifier: Apache-2.0
// The compiled form of a regular expression.
//
// musl's engine divides a match among the groups as POSIX says, and has other escapes than glibc.
// Ours follows glibc: of the longest matches, it takes the one that prefers earlier alternatives
// and more repetitions.
#pragma once
#include <regex.h>
#include <stdint.h>

#include "characters.h"

typedef enum {
  LITERAL,    ///< Consumes the character `value`.
  ANY,        ///< Consumes any character, except a newline with REG_NEWLINE.
  SET,        ///< Consumes a member of `set`.
  REFERENCE,  ///< Consumes the text of the group `value`.
  ANCHOR,     ///< Tests the position. `value` is the anchor's character in the pattern.
  MARK,       ///< Notes where the group `value / 2` begins, or ends if `value` is odd.
  JUMP,       ///< Goes on `value` instructions further.
  OPTION,     ///< Tries the next instruction first, and then jumps.
  LOOP,       ///< Tries the jump first, and then the next instruction.
  ACCEPT,
} Operation;

typedef struct {
  Operation operation;
  int value;
  const char* set;    ///< The text after the opening bracket.
  uint64_t ascii[2];  ///< A bit for each member of the set below 128.
} Instruction;

typedef struct {
  Instruction* code;
  int size, flags;
  bool has_references;
  char pattern[];
} Program;

/// Returns the member of regex_t that holds the program. The fuzz target has glibc's regex_t.
static inline Program** program_of(const regex_t* compiled) {
#ifdef __GLIBC__
  return (Program**)&compiled->buffer;
#else
  return (Program**)&compiled->__opaque;
#endif
}

static inline int fold_case(int character, int flags) {
  return flags & REG_ICASE ? (int)towupper(character) : character;
}

/// Reads a set from after its opening bracket, and says whether it contains the character, whose
/// case must be folded. Returns an error of regcomp, or 0.
int __vcp_read_set(const char** at, int flags, int character, bool* contains);

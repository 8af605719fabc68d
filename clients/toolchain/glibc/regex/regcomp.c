// SPDX-License-Identifier: Apache-2.0
// Compiles basic and extended regular expressions with GNU's escapes. See program.h.
#include <ctype.h>

#include "../../linux/trap.h"
#include "program.h"

enum { MAX_COUNT = 32767, MAX_DEPTH = 2000, MAX_INSTRUCTIONS = 1 << 20, UNBOUNDED = -1 };
enum { COUNT_TOO_LARGE = 15 };  // This is glibc's REG_ESIZE.

#define TRY(call)             \
  do {                        \
    const int error = (call); \
    if (error) return error;  \
  } while (0)

typedef struct {
  Program* program;
  const char* at;
  int capacity, groups, depth;
  unsigned closed_groups;  ///< A bit for each group that a reference may name.
  bool extended;
} Compiler;

/// A character or a class in a set.
typedef struct {
  int character;
  wctype_t class;
  bool bounds_range;
} Member;

static int read_member(const char** at, int flags, Member* member) {
  const char kind = **at == '[' ? (*at)[1] : 0;
  *member = (Member){.bounds_range = kind != ':' && kind != '='};
  if (!**at) return REG_EBRACK;
  if (kind != ':' && kind != '=' && kind != '.') {
    member->character = fold_case(next_character(at), flags);
    return 0;
  }
  const char *name = *at + 2, *end = strstr(name, (char[]){kind, ']', 0});
  if (!end) return REG_EBRACK;
  *at = end + 2;
  if (kind != ':') {
    member->character = fold_case(next_character(&name), flags);
    return name == end ? 0 : REG_ECOLLATE;
  }
  member->class = class_named(name, end - name);
  if (flags & REG_ICASE && member->class == wctype("lower")) member->class = wctype("alpha");
  return member->class ? 0 : REG_ECTYPE;
}

int __vcp_read_set(const char** at, int flags, int character, bool* contains) {
  const bool negated = skip(at, "^");
  bool listed = negated && flags & REG_NEWLINE && character == '\n';
  if (!**at) return REG_BADPAT;
  do {
    Member low, high;
    TRY(read_member(at, flags, &low));
    high = low;
    if (low.bounds_range && **at == '-' && (*at)[1] != ']') {
      ++*at;
      TRY(read_member(at, flags, &high));
      if (!high.bounds_range || high.character < low.character) return REG_ERANGE;
    }
    if (**at == '-' && (*at)[1] != ']') return REG_ERANGE;
    listed |= low.class ? iswctype(character, low.class) != 0
                        : low.character <= character && character <= high.character;
  } while (!skip(at, "]"));
  *contains = listed != negated;
  return 0;
}

/// Makes room for instructions at the index. Jumps are relative, so finished parts can move.
static Instruction* open_gap(Compiler* c, int index, int count) {
  Program* program = c->program;
  const int size = program->size + count;
  if (size > MAX_INSTRUCTIONS) TRAP("regcomp cannot repeat so often in ", program->pattern);
  if (size > c->capacity) {
    c->capacity = 2 * size;
    program->code = realloc(program->code, c->capacity * sizeof(Instruction));
  }
  Instruction* gap = program->code + index;
  memmove(gap + count, gap, (program->size - index) * sizeof *gap);
  program->size = size;
  return gap;
}

static void insert(Compiler* c, int index, Operation operation, int value) {
  *open_gap(c, index, 1) = (Instruction){operation, value};
}

static void emit(Compiler* c, Operation operation, int value) {
  insert(c, c->program->size, operation, value);
}

static int compile_set(Compiler* c, const char** at, int flags) {
  Instruction set = {.operation = SET, .set = *at};
  for (int character = 1; character < 128; ++character) {
    bool contains;
    *at = set.set;
    TRY(__vcp_read_set(at, flags, character, &contains));
    set.ascii[character / 64] |= (uint64_t)contains << character % 64;
  }
  *open_gap(c, c->program->size, 1) = set;
  return 0;
}

/// Returns the length of the operator if it comes next, or else 0.
static int sees(const Compiler* c, char symbol) {
  if (c->extended || symbol == '*') return c->at[0] == symbol;
  return c->at[0] == '\\' && c->at[1] == symbol ? 2 : 0;
}

static bool accept(Compiler* c, char symbol) {
  const int size = sees(c, symbol);
  c->at += size;
  return size > 0;
}

static bool sees_repetition(const Compiler* c) {
  return sees(c, '*') || sees(c, '+') || sees(c, '?') || sees(c, '{');
}

static bool sees_end_of_branch(const Compiler* c) {
  return !*c->at || sees(c, '|') || (c->depth > 0 && sees(c, ')'));
}

static long read_count(Compiler* c, long otherwise) {
  return isdigit(*c->at) ? strtol(c->at, (char**)&c->at, 10) : otherwise;
}

static bool accept_comma(Compiler* c) { return skip(&c->at, ",") || skip(&c->at, "\\,"); }

static int read_repetition(Compiler* c, long* least, long* most) {
  *least = sees(c, '+') ? 1 : 0;
  *most = sees(c, '?') ? 1 : UNBOUNDED;
  if (!accept(c, '{')) {
    c->at += *c->at == '\\' ? 2 : 1;
    return 0;
  }
  if (sees(c, '}')) return REG_BADBR;
  *least = read_count(c, 0);
  *most = accept_comma(c) ? read_count(c, UNBOUNDED) : *least;
  if (!accept(c, '}')) {
    for (; *c->at; c->at += c->at[0] == '\\' && c->at[1] ? 2 : 1) {
      if (accept_comma(c) || sees(c, '}')) return REG_BADBR;
    }
    return REG_EBRACE;
  }
  if (*most != UNBOUNDED && *most < *least) return REG_BADBR;
  return *least > MAX_COUNT || *most > MAX_COUNT ? COUNT_TOO_LARGE : 0;
}

/// Repeats the instructions from `start` on.
static void repeat(Compiler* c, int start, int least, int most) {
  const int size = c->program->size - start, copies = most == UNBOUNDED ? least ?: 1 : most;
  if (copies == 0) c->program->size = start;
  for (int i = 1; i < copies; ++i) {
    Instruction* copy = open_gap(c, c->program->size, size);
    memcpy(copy, copy - size, size * sizeof *copy);
  }
  const int loops = most == UNBOUNDED, optional = copies - least;
  if (loops) emit(c, LOOP, -size);
  // x{0,3} becomes ((x?x)?x)?, which prefers many repetitions to long ones.
  Instruction* option = open_gap(c, start + least * size, optional);
  for (int skipped = optional; skipped > 0; --skipped) {
    *option++ = (Instruction){OPTION, skipped * (size + 1) + loops};
  }
}

static int compile_alternatives(Compiler* c);

static int compile_group(Compiler* c) {
  const int group = c->groups++;
  if (++c->depth > MAX_DEPTH) TRAP("regcomp cannot nest so deeply in ", c->program->pattern);
  emit(c, MARK, 2 * group);
  TRY(compile_alternatives(c));
  emit(c, MARK, 2 * group + 1);
  --c->depth;
  if (group <= 9) c->closed_groups |= 1U << group;
  return group == 0 || accept(c, ')') ? 0 : REG_EPAREN;
}

static int compile_escape(Compiler* c) {
  const int character = next_character(&c->at);
  if (!character) return REG_EESCAPE;
  if (character == 'w' || character == 'W' || character == 's' || character == 'S') {
    const char* set = tolower(character) == 'w' ? "^[:alnum:]_]" : "^[:space:]]";
    if (islower(character)) ++set;
    return compile_set(c, &set, 0);
  }
  if (character >= '1' && character <= '9') {
    if (!(c->closed_groups >> (character - '0') & 1)) return REG_ESUBREG;
    c->program->has_references = true;
    emit(c, REFERENCE, character - '0');
  } else {
    emit(c, LITERAL, character);
  }
  return 0;
}

static int compile_atom(Compiler* c) {
  const int flags = c->program->flags;
  if (c->extended ? sees_repetition(c) : sees(c, '{')) return REG_BADRPT;
  if (!c->extended && sees(c, ')')) return REG_EPAREN;
  if (accept(c, '(')) return compile_group(c);
  if (skip(&c->at, "[")) return compile_set(c, &c->at, flags);
  if (skip(&c->at, "\\")) return compile_escape(c);
  if (skip(&c->at, ".")) {
    emit(c, ANY, 0);
  } else {
    emit(c, LITERAL, fold_case(next_character(&c->at), flags));
  }
  return 0;
}

/// Compiles an anchor if one comes next. In a basic expression, ^ and $ must be at a branch's ends.
static bool compile_anchor(Compiler* c, bool is_first) {
  const char* start = c->at++;
  if (*start == '\\' && *c->at && strchr("<>bB`'", *c->at)) {
    emit(c, ANCHOR, *c->at++);
  } else if ((*start == '^' && (c->extended || is_first)) ||
             (*start == '$' && (c->extended || sees_end_of_branch(c)))) {
    emit(c, ANCHOR, *start);
  } else {
    c->at = start;
  }
  return c->at > start;
}

static int compile_branch(Compiler* c) {
  for (bool is_first = true; !sees_end_of_branch(c); is_first = false) {
    if (compile_anchor(c, is_first)) continue;
    const int start = c->program->size;
    TRY(compile_atom(c));
    while (sees_repetition(c)) {
      long least, most;
      TRY(read_repetition(c, &least, &most));
      repeat(c, start, least, most);
      if (!c->extended && (sees(c, '*') || sees(c, '{'))) return REG_BADRPT;
    }
  }
  return 0;
}

static int compile_alternatives(Compiler* c) {
  const int start = c->program->size;
  const unsigned closed_before = c->closed_groups;
  TRY(compile_branch(c));
  while (accept(c, '|')) {
    const int middle = c->program->size;
    const unsigned closed_elsewhere = c->closed_groups;
    c->closed_groups = closed_before;
    TRY(compile_branch(c));
    c->closed_groups |= closed_elsewhere;
    // An empty first branch is tried after the second.
    insert(c, middle, middle == start ? OPTION : JUMP, c->program->size - middle + 1);
    if (middle > start) insert(c, start, OPTION, middle - start + 2);
  }
  return 0;
}

int regcomp(regex_t* compiled, const char* pattern, int flags) {
  Program* program = *program_of(compiled) = calloc(1, sizeof *program + strlen(pattern) + 1);
  program->flags = flags;
  // The whole expression is group 0, at depth 0.
  Compiler c = {program, strcpy(program->pattern, pattern), .depth = -1,
                .extended = flags & REG_EXTENDED};
  const int error = compile_group(&c);
  emit(&c, ACCEPT, 0);
  compiled->re_nsub = c.groups - 1;
  if (error) regfree(compiled);
  return error;
}

void regfree(regex_t* compiled) {
  Program* program = *program_of(compiled);
  if (program) free(program->code);
  free(program);
  *program_of(compiled) = NULL;
}

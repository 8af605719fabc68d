// SPDX-License-Identifier: Apache-2.0
// Runs a regular expression by backtracking. See program.h. An instruction is not tried again at a
// position where it has been tried, so the time is linear in the text, unless there are references.
#include "program.h"

/// Something to do when the current path has ended.
typedef struct {
  enum { RESUME, RESTORE_MARK, FORGET_VISIT } action : 8;
  int index : 24;  ///< The index of the instruction or of the mark.
  int position;
} Step;

typedef struct {
  const Program* program;
  const char* text;
  int flags;
  int *marks, *best;  ///< The bounds of the groups on the current path, and in the best match.
  size_t marks_bytes;
  Step* steps;
  size_t step_count, step_capacity;
  unsigned char* visits;  ///< A bit for each instruction at each position from `first` to `last`.
  size_t visits_bytes;
  int first, last;
} Search;

static void postpone(Search* s, Step step) {
  if (s->step_count == s->step_capacity) {
    s->step_capacity = 2 * s->step_capacity + 32;
    s->steps = realloc(s->steps, s->step_capacity * sizeof step);
  }
  s->steps[s->step_count++] = step;
}

static unsigned char* visits_at(Search* s, int position) {
  const size_t row = s->program->size / 8 + 1, offset = (position - s->first) * row;
  if (offset + row > s->visits_bytes) {
    s->visits_bytes = 2 * offset + 8 * row;
    s->visits = realloc(s->visits, s->visits_bytes);
  }
  while (s->last < position) memset(s->visits + (++s->last - s->first) * row, 0, row);
  return s->visits + offset;
}

static bool is_first_visit(Search* s, int index, int position) {
  unsigned char* bits = visits_at(s, position) + index / 8;
  if (*bits >> index % 8 & 1) return false;
  *bits |= 1 << index % 8;
  // With references, another path may succeed here, so the bit only prevents endless loops.
  if (s->program->has_references) postpone(s, (Step){FORGET_VISIT, index, position});
  return true;
}

static bool is_in_word(const char* at) { return *at == '_' || iswalnum(next_character(&at)); }

static bool follows_word(const char* text, const char* at) {
  if (at == text) return false;
  --at;
  while (MB_CUR_MAX > 1 && at > text && (*at & 0xC0) == 0x80) --at;
  return is_in_word(at);
}

static bool anchor_holds(const Search* s, char anchor, const char* at) {
  const bool has_lines = s->program->flags & REG_NEWLINE;
  switch (anchor) {
    case '^':
      return at == s->text ? !(s->flags & REG_NOTBOL) : has_lines && at[-1] == '\n';
    case '$':
      return !*at ? !(s->flags & REG_NOTEOL) : has_lines && *at == '\n';
    case '`':
      return at == s->text;
    case '\'':
      return !*at;
    case '<':
      return !follows_word(s->text, at) && is_in_word(at);
    case '>':
      return follows_word(s->text, at) && !is_in_word(at);
    default:
      return (follows_word(s->text, at) != is_in_word(at)) == (anchor == 'b');
  }
}

static int next_folded(const Search* s, const char** at) {
  return fold_case(next_character(at), s->program->flags);
}

static bool consume_group(const Search* s, int group, const char** at) {
  const int start = s->marks[2 * group], end = s->marks[2 * group + 1];
  if (end < 0) return false;
  for (const char* earlier = s->text + start; earlier < s->text + end;) {
    if (next_folded(s, &earlier) != next_folded(s, at)) return false;
  }
  return true;
}

static bool consume(const Search* s, const Instruction* wanted, const char** at) {
  if (wanted->operation == REFERENCE) return consume_group(s, wanted->value, at);
  const int character = next_folded(s, at), flags = s->program->flags;
  if (wanted->operation == LITERAL) return character == wanted->value;
  if (wanted->operation == ANY) return character && (character != '\n' || !(flags & REG_NEWLINE));
  if (character < 128) return wanted->ascii[character / 64] >> character % 64 & 1;
  bool contains = false;
  __vcp_read_set(&(const char*){wanted->set}, flags, character, &contains);
  return contains;
}

/// Follows the preferred path to its end, and postpones the others.
static void follow(Search* s, int index, const char* at) {
  while (is_first_visit(s, index, at - s->text)) {
    const Instruction* instruction = s->program->code + index;
    const int position = at - s->text, value = instruction->value;
    const long target = (long)index++ + value;
    switch (instruction->operation) {
      case ANCHOR:
        if (!anchor_holds(s, value, at)) return;
        break;
      case MARK:
        postpone(s, (Step){RESTORE_MARK, value, s->marks[value]});
        s->marks[value] = position;
        break;
      case OPTION:
        postpone(s, (Step){RESUME, target, position});
        break;
      case LOOP:
        postpone(s, (Step){RESUME, index, position});
        [[fallthrough]];
      case JUMP:
        index = target;
        break;
      case ACCEPT:
        if (position > s->best[1]) memcpy(s->best, s->marks, s->marks_bytes);
        if (!*at) s->step_count = 0;  // No match can be longer.
        return;
      default:
        if (!consume(s, instruction, &at)) return;
    }
  }
}

static bool matches_at(Search* s, int start) {
  // Dropping the visits once most lie behind keeps the memory small and the time linear.
  if (start - s->first > s->last - start) {
    s->first = start;
    s->last = start - 1;
  }
  follow(s, 0, s->text + start);
  while (s->step_count > 0) {
    const Step step = s->steps[--s->step_count];
    if (step.action == RESUME) follow(s, step.index, s->text + step.position);
    if (step.action == RESTORE_MARK) s->marks[step.index] = step.position;
    if (step.action == FORGET_VISIT)
      visits_at(s, step.position)[step.index / 8] ^= 1 << step.index % 8;
  }
  return s->best[1] >= 0;
}

int regexec(const regex_t* compiled, const char* text, size_t count, regmatch_t groups[count],
            int flags) {
  int marks[2][2 * compiled->re_nsub + 2];
  memset(marks, -1, sizeof marks);
  Search s = {*program_of(compiled), text, flags, marks[0], marks[1], sizeof *marks, .last = -1};
  if (!s.program) return REG_NOMATCH;
  for (const char* at = text; !matches_at(&s, at - text) && *at;) next_character(&at);
  free(s.steps);
  free(s.visits);
  if (s.best[1] < 0) return REG_NOMATCH;
  for (size_t i = 0; i < count && !(s.program->flags & REG_NOSUB); ++i) {
    groups[i] = i <= compiled->re_nsub ? (regmatch_t){s.best[2 * i], s.best[2 * i + 1]}
                                       : (regmatch_t){-1, -1};
  }
  return 0;
}

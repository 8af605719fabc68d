// SPDX-License-Identifier: Apache-2.0
// GNU's getopt, as getopt(3) describes it. musl's stops at the first operand.
#include <getopt.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

char* optarg;
int optind = 1, opterr = 1, optopt = '?';

static char* letters_left;                        ///< The rest of a word such as -abc.
static int operands_start = 1, operands_end = 1;  ///< The operands that were passed over.

typedef struct {
  int count;
  char** words;
  const char* letters;
  const struct option* names;
  int* name_index;
  bool allows_one_dash;
} Call;

#define COMPLAIN(call, format, ...)                                      \
  (opterr && *(call).letters != ':'                                      \
       ? fprintf(stderr, "%s: " format "\n", *(call).words, __VA_ARGS__) \
       : 0)

/// Moves the options that were parsed since the last call in front of the operands.
static void move_options_forward(char** words) {
  if (operands_end > optind) operands_end = optind;
  if (operands_start > optind) operands_start = optind;
  for (; operands_end < optind; ++operands_start, ++operands_end) {
    if (operands_start == operands_end) continue;
    char* option = words[operands_end];
    memmove(words + operands_start + 1, words + operands_start,
            (operands_end - operands_start) * sizeof *words);
    words[operands_start] = option;
  }
}

static int parse_letter(Call call) {
  const char letter = *letters_left++;
  const char* known = letter == ':' ? NULL : strchr(call.letters, letter);
  char* const rest = letters_left;
  if (!*rest || (known && known[1] == ':')) {
    letters_left = NULL;
    ++optind;
  }
  if (!known) {
    optopt = letter;
    COMPLAIN(call, "invalid option -- '%c'", letter);
    return '?';
  }
  if (known[1] != ':' || (!*rest && known[2] == ':')) return letter;
  if (!*rest && optind == call.count) {
    optopt = letter;
    COMPLAIN(call, "option requires an argument -- '%c'", letter);
    return *call.letters == ':' ? ':' : '?';
  }
  optarg = *rest ? rest : call.words[optind++];
  return letter;
}

/// Finds the option that `name` spells out or abbreviates.
static const struct option* find_name(Call call, const char* name, bool* is_ambiguous) {
  const size_t size = strcspn(name, "=");
  const struct option* found = NULL;
  for (const struct option* one = call.names; one->name; ++one) {
    if (strncmp(one->name, name, size) != 0) continue;
    if (!one->name[size]) {
      *is_ambiguous = false;
      return one;
    }
    *is_ambiguous |= found && (call.allows_one_dash || one->has_arg != found->has_arg ||
                               one->flag != found->flag || one->val != found->val);
    found = found ?: one;
  }
  return found;
}

static int accept_name(Call call, char* word, const struct option* option) {
  char* equals = strchr(word, '=');
  if (equals ? option->has_arg == no_argument
             : option->has_arg == required_argument && optind == call.count) {
    optopt = option->val;
    COMPLAIN(call, "option '%s%s' %s an argument", word[1] == '-' ? "--" : "-", option->name,
             equals ? "doesn't allow" : "requires");
    return !equals && *call.letters == ':' ? ':' : '?';
  }
  optarg = equals ? equals + 1 : option->has_arg == required_argument ? call.words[optind++] : NULL;
  if (call.name_index) *call.name_index = option - call.names;
  if (!option->flag) return option->val;
  *option->flag = option->val;
  return 0;
}

static int parse_word(Call call, char* word) {
  const bool has_two_dashes = word[1] == '-',
             is_letter = !has_two_dashes && strchr(call.letters, word[1]);
  if (call.names && (has_two_dashes || (call.allows_one_dash && (word[2] || !is_letter)))) {
    bool is_ambiguous = false;
    const struct option* option = find_name(call, word + 1 + has_two_dashes, &is_ambiguous);
    if (option || !is_letter) {
      ++optind;
      if (option && !is_ambiguous) return accept_name(call, word, option);
      optopt = 0;
      COMPLAIN(call, "%s option '%s'", option ? "ambiguous" : "unrecognized", word);
      return '?';
    }
  }
  letters_left = word + 1;
  return parse_letter(call);
}

static bool is_operand(const char* word) { return word[0] != '-' || !word[1]; }

static int parse(Call call) {
  const char mode = *call.letters == '+' || *call.letters == '-' ? *call.letters++
                    : getenv("POSIXLY_CORRECT")                  ? '+'
                                                                 : 0;
  optarg = NULL;
  if (optind == 0) {
    optind = 1;
    letters_left = NULL;
  }
  if (letters_left) return parse_letter(call);
  if (optind > call.count) return -1;
  move_options_forward(call.words);
  while (!mode && optind < call.count && is_operand(call.words[optind])) operands_end = ++optind;
  if (optind < call.count && !strcmp(call.words[optind], "--")) {
    ++optind;
    move_options_forward(call.words);
    optind = call.count;
  }
  if (optind == call.count) {
    optind = operands_start;
    return -1;
  }
  if (!is_operand(call.words[optind])) return parse_word(call, call.words[optind]);
  if (mode == '+') return -1;
  optarg = call.words[optind++];
  return 1;
}

int getopt(int count, char* const* words, const char* letters) {
  return parse((Call){count, (char**)words, letters});
}

int getopt_long(int count, char* const* words, const char* letters, const struct option* names,
                int* index) {
  return parse((Call){count, (char**)words, letters, names, index, false});
}

int getopt_long_only(int count, char* const* words, const char* letters, const struct option* names,
                     int* index) {
  return parse((Call){count, (char**)words, letters, names, index, true});
}

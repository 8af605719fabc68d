// SPDX-License-Identifier: Apache-2.0
// Strings, characters, patterns and searching.
#include <ctype.h>
#include <fnmatch.h>
#include <locale.h>
#include <regex.h>
#include <search.h>
#include <wchar.h>
#include <wctype.h>

#include "cases.h"

TOPIC(strings) {
  char a[64] = "", b[64] = "", *rest = a;
  const char* parts = "a;A;b;_;0;0;1;9;/;.;\xe9";
  const int size = between(0, 6);
  strcpy(b, add_some(a, 3, parts));
  show(add_some(a, 4, parts));
  show(add_some(b, 3, parts));
  printf("%d %d %d %d %d %d v%d ", strcmp(a, b), strncmp(a, b, size), strcasecmp(a, b),
         strncasecmp(a, b, size), memcmp(a, b, size), strcoll(a, b), strverscmp(a, b));
  printf("%zu %zu %zu ", strspn(a, b), strcspn(a, b), strxfrm(NULL, a, 0));
  show(strstr(a, b)), show(strcasestr(a, b)), show(strpbrk(a, b)), show(memmem(a, 9, b, size));
  show(strrchr(a, *b)), show(strchrnul(a, *b)), show(memrchr(a, *b, size)),
      show(rawmemchr(a, a[size]));
  show(basename(a)), show(strndupa(a, size)), show(strerror(between(-2, 140)));
  show(strsep(&rest, "/.")), show(rest);
  show(strtok_r(b, "/0", &rest)), show(rest), show(strtok_r(NULL, "a", &rest)), show(rest);
}

static void choose_locale(void) { show(setlocale(LC_CTYPE, between(0, 1) ? "C" : "C.UTF-8")); }

TOPIC(characters) {
  choose_locale();
  const int c = between(-128, 255);
  const wint_t wide = between(0, 1) ? between(0, 127) : between(0xC0, 0x17F);
  printf("%d %x: %d %d %x %x %x %d %d ", c, wide, toupper(c), tolower(c), towupper(wide),
         towlower(wide), btowc(c & 255), wctob(wide), wcwidth(wide));
#define CLASS(name) printf(#name " %d %d ", is##name(c), isw##name(wide) != 0)
  CLASS(alnum), CLASS(alpha), CLASS(blank), CLASS(cntrl), CLASS(digit), CLASS(graph);
  CLASS(lower), CLASS(print), CLASS(punct), CLASS(space), CLASS(upper), CLASS(xdigit);
}

TOPIC(wide_strings) {
  char text[64] = "";
  wchar_t a[64] = {0}, b[64] = {0};
  choose_locale();
  show(add_some(text, 4, "a;a;B;z;é;€;\xff"));
  printf("%zd %zd ", mbstowcs(NULL, text, 0), mbrlen(text, between(1, 3), &(mbstate_t){0}));
  if (mbstowcs(a, text, 64) == (size_t)-1) return;
  mbstowcs(b, add_some(strcpy(text, ""), 3, "a;A;b"), 64);
  setlocale(LC_CTYPE, "C");
  wchar_t printed[80], scanned[80] = L"";
  printf("%d ", swprintf(printed, 80, L"µ%5ls", a));
  printf("%d ", swscanf(printed, L"µ%2ls", scanned));
  show_bytes(scanned, 3 * sizeof *scanned);
  choose_locale();
  // The size of a difference depends on the processor.
#define SIGN(call) ((call > 0) - (call < 0))
  printf("%s %d %d %d %d ", text, wcscmp(a, b), SIGN(wcsncmp(a, b, 2)), SIGN(wmemcmp(a, b, 2)),
         wcscasecmp(a, b));
  printf("%zu %d %zd ", wcsspn(a, b), wcswidth(a, 64), wcstombs(text, a, between(0, 8)));
  show(text);
}

TOPIC(fnmatch) {
  char pattern[200] = "";
  const int flags = between(0, 1) ? between(0, 31) : 0;
  show(add_some(pattern, 4,
                "a;B;.;/;*;*;*;?;[ab];[!a];[^.];[A-b];[]a];[a-];[[:upper:]];[[.a.]];[\\]];[/"
                "];\\*;\\a;[;];-"));
  printf("%d ", flags);
  for (int turn = 0; turn < 8; ++turn) {
    char name[16] = "";
    show(add_some(name, 3, "a;a;b;B;A;.;/;];[;*;-;\\"));
    printf("%d ", fnmatch(pattern, name, flags));
  }
}

/// Appends an extended expression. glibc's groups follow no rule if a repeated one can be empty,
/// so each branch of a group has a part that cannot.
static void add_expression(char* pattern, int depth) {
  for (int count = between(1, 3), needed = between(1, count); count > 0; --count) {
    if (depth < 2 && !between(0, 3)) {
      add_expression(strcat(pattern, "("), depth + 1);
      strcat(pattern, ")");
    } else {
      add(pattern, "a;a;b;b;B;.;[ab];[^a];[[:lower:]];[0-9];\\w;\\W;\\s;\\S;\\d;\\.;é;[é1]");
    }
    add(pattern, depth > 0 && count == needed ? ";;;+;{1,2}" : ";;;*;+;?;{2};{,2};{1,}");
  }
  if (!between(0, 3)) add_expression(strcat(pattern, "|"), depth);
}

static void show_matches(const char* extended) {
  char pattern[8000], *to = pattern;
  const int flags = between(0, 7);
  for (const char* from = extended; (*to = *from); *to++ = *from++) {
    if (!(flags & REG_EXTENDED) && strchr("(){}|+?", *from)) *to++ = '\\';
  }
  regex_t compiled;
  show(pattern);
  printf("%d ", flags);
  if (regcomp(&compiled, pattern, flags) != 0) abort();
  for (int turn = 0; turn < 4; ++turn) {
    char text[64] = "";
    regmatch_t groups[4];
    show(add_some(text, 8, flags & REG_NEWLINE ? "a;b;ab;\n; " : "a;a;b;b;A;1;d; ;.;é"));
    if (regexec(&compiled, text, 4, groups, turn) != 0) continue;
    for (int i = 0; i < 4; ++i) printf("%d,%d ", (int)groups[i].rm_so, (int)groups[i].rm_eo);
  }
  regfree(&compiled);
}

TOPIC(regex) {
  char pattern[4000] = "";
  choose_locale();
  add_expression(add(pattern, ";;;^;\\<;\\b;\\`"), 0);
  show_matches(add(pattern, ";;;$;\\>;\\'"));
}

TOPIC(regex_groups) {
  char pattern[200] = "";
  add(pattern,
      "(a|b)\\1;(.)(.)\\2\\1;([ab]+) \\1;(\\w).*\\1;(a*)*;(a*)+;(|a);(a|);();(.*);(a|ab)(b*);([^ "
      "]*) ?(.*);a\\B");
  show_matches(add(pattern, ";b;(a*);$"));
}

TOPIC(regex_errors) {
  char pattern[200] = "", message[100];
  regex_t compiled;
  const int flags = between(0, 1) ? REG_EXTENDED : 0;
  show(add_some(pattern, 5,
                "a;z;(;);\\(;\\);[;];-;^;$;*;+;\\+;|;\\|;{;};\\{;\\};2;,;{2,1};\\1;[:alpha:];[:no:]"
                ";[.a.];[=a=];\\"));
  const int error = regcomp(&compiled, pattern, flags);
  regerror(error, &compiled, message, sizeof message);
  printf("%d %d ", flags, error);
  if (error) return show(message);
  printf("%zu %d", compiled.re_nsub, regexec(&compiled, "a*z^$+{2}(-)|", 0, NULL, 0));
  regfree(&compiled);
}

static int by_address(const void* a, const void* b) { return (long)a - (long)b; }
static void keep(void* key) {}

static void show_node(const void* node, VISIT visit, int depth) {
  if (visit == preorder || visit == leaf) printf("%ld@%d ", *(long*)node, depth);
}

TOPIC(tsearch) {
  void* root = NULL;
  for (int count = between(0, 150); count > 0; --count) {
    void* key = (void*)between(1, 50);
    between(0, 2) ? tsearch(key, &root, by_address) : tdelete(key, &root, by_address);
  }
  twalk(root, show_node);
  printf("%d", tfind((void*)7, &root, by_address) != NULL);
  tdestroy(root, keep);
}

TOPIC(hsearch) {
  char keys[30][8] = {0};
  ENTRY* entries[30];
  hcreate(between(0, 20));
  for (long i = 0; i < 30; ++i) {
    const ENTRY item = {add_some(keys[i], 3, "a;b;c"), (void*)i};
    entries[i] = hsearch(item, between(0, 3) ? ENTER : FIND);
    show_errno();
  }
  for (int i = 0; i < 30; ++i) printf("%ld ", entries[i] ? (long)entries[i]->data : -1);
  hdestroy();
}

// From here on, basename is POSIX's.
#include <libgen.h>

TOPIC(paths) {
  char path[64] = "";
  show(add_some(path, 6, "/;/;a;bc;."));
  show(basename(strdupa(path)));
  show(dirname(path));
}

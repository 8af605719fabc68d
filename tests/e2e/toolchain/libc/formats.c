// SPDX-License-Identifier: Apache-2.0
// The families of printf and scanf, and streams.
#include <wchar.h>

#include "cases.h"

static void add_layout(char* format) {
  add_some(strcat(format, "%"), 3, "-;+; ;#;0;'");
  add(add(format, ";;1;7;24"), ";;.;.0;.1;.2;.3;.6;.12;.17;.40");
}

#define PRINT(letters, ...)                                                    \
  size = snprintf(text, room, strcat(add(format, letters), "|"), __VA_ARGS__); \
  break

TOPIC(printf) {
  char format[64] = "a", text[600] = "";
  const size_t room = between(0, 9) ? sizeof text : between(0, 9);
  const long shift = between(0, 63), integer = (long)any_bits() >> shift;
  const double real = any_double();
  int size;
  add_layout(format);
  switch (between(0, 9)) {
    case 0:
      add(format, ";;h;hh;l;ll;L;q;z;Z;j;t");
      PRINT("d;i;o;u;x;X;b;B", integer);
    case 1:
      PRINT("s", integer % 2 ? "some text" : NULL);
    case 2:
      PRINT("ls;S", integer % 2 ? L"wide text" : NULL);
    case 3:
      PRINT("c;lc;C", (int)shift * 2);
    case 4:
      PRINT("p", integer % 3 ? (void*)integer : NULL);
    case 5:
      errno = shift;
      PRINT("%;y;);\n;lk;, %d", 5);
    case 6:
      PRINT("Lf;Le;Lg;La;LA;llg", isnan(real) ? 0x3p-16440L : real / 3.0L);
    default:
      PRINT("f;F;e;E;g;G;a;A;lf", real);
  }
  show(format);
  show(text);
  printf("%d", size);
}

TOPIC(printf_arguments) {
  char format[64] = "", text[200];
  const int width = between(-9, 9), precision = between(-2, 9);
  int count = -1;
  add(format, "%*.*f%n;%0*.*e %n;%3$*1$.*2$g%4$n;%2$d %1$x %2$u;%d%%%d;%d %;%Id;%m;%20.9m");
  show(format);
  errno = between(0, 133);
  printf("%d ", sprintf(text, format, width, precision, 1.25, &count));
  printf("%s %d", text, count);
}

static void add_scan(char* format) {
  add(add(format, "%;%;%;%; %;,%;%*"), ";;;;;1;2;3;5;20");
  add(format,
      "d;i;u;x;o;hd;hhi;ld;lu;llx;zu;p;f;lf;lf;lf;lg;le;la;s;s;c;n;%;[0-9];[^,];[]A-Z-];[^\n];[9-0]"
      ";ls;lc;l[^ ]");
}

static void add_fields(char* text) {
  for (int count = between(0, 4); count > 0; --count) add(add_number(text), " ; ;\t;,;\n;%");
  if (between(0, 1)) add_number(text);
}

TOPIC(scanf) {
  char format[64] = "", text[400] = "";
  uint64_t values[3][200] = {0};
  for (int count = between(1, 3); count > 0; --count) add_scan(format);
  show(add(format, ";;;\n;,"));
  add_fields(text);
  show(text);
  printf("%d ", sscanf(text, format, values[0], values[1], values[2]));
  // After "nan", glibc 2.41 notices the end of a file and 2.36 does not.
  if (!*text || strcasestr(text, "nan")) strcat(text, " ");
  FILE* file = fmemopen(text, strlen(text), "r");
  for (int turn = 0; turn < 3; ++turn) {
    printf("%lx %lx %lx %lx; ", values[0][0], values[0][1], values[1][0], values[2][0]);
    printf("%d ", fscanf(file, format, values[0], values[1], values[2]));
    printf("at %ld %d ", ftell(file), feof(file));
  }
  fclose(file);
}

TOPIC(scanf_arguments) {
  char text[400] = "", *word = NULL, *rest = NULL;
  long double number = 7;
  add_fields(text);
  show(text);
  printf("%d ", sscanf(text, "%2$Lf%1$ms%3$m[^!]", &word, &number, &rest));
  printf("%La ", number);
  show(word);
  show(rest);
  free(word);
  free(rest);
}

TOPIC(wide_printf) {
  char format[64] = "";
  wchar_t wide_format[64], text[600];
  const int kind = between(0, 3);
  add_layout(format);
  show(add(format, (const char*[]){"d;ld;hx;lu;o;c;lc;p", "f;e;g;a", "s", "ls"}[kind]));
  mbstowcs(wide_format, format, 64);
  printf("%d ", kind == 0 ? swprintf(text, 600, wide_format, between(33, 126))
                : kind == 1
                    ? swprintf(text, 600, wide_format, any_double())
                    : swprintf(text, 600, wide_format, kind == 2 ? (void*)"narrow" : L"wide"));
  printf("%ls", text);
}

TOPIC(wide_scanf) {
  char format[64] = "", text[400] = "";
  wchar_t wide_format[64], wide_text[400];
  uint64_t values[2][200] = {0};
  add_scan(format);
  add_scan(format);
  add_fields(text);
  show(format);
  show(text);
  mbstowcs(wide_format, format, 64);
  mbstowcs(wide_text, text, 400);
  printf("%d ", swscanf(wide_text, wide_format, values[0], values[1]));
  printf("%lx %lx", values[0][0], values[1][0]);
}

TOPIC(streams) {
  static FILE* file;
  char text[2000] = "", *line = NULL;
  size_t room = 0;
  file = file ? freopen("stream", "w+", file) : fopen("stream", "w+");
  printf(
      "%d ",
      fputs(add_some(text, 30, "a;bc;\n;,;a line that is long enough to outgrow a buffer"), file));
  rewind(file);
  for (int turn = 0; turn < 12; ++turn) {
    const int action = between(0, 7), size = between(1, 20);
    printf("; %d: ", action);
    if (action == 0) printf("%zd ", getline(&line, &room, file));
    if (action == 1) printf("%zd ", getdelim(&line, &room, ',', file));
    if (action == 2) show(fgets(text, size, file));
    if (action == 3) printf("%zu ", fread(text, 3, size, file));
    if (action == 4) printf("%d ", ungetc(getc(file), file));
    if (action == 5) printf("%d ", fseek(file, size - 12, size % 3));
    if (action == 6) printf("%d ", fscanf(file, "%*[^\n]"));
    if (action == 7) clearerr(file);
    printf("%zu %ld %d %d", room, ftell(file), feof(file), ferror(file));
  }
  rewind(file);
  getc(file);
  for (int count = between(0, 99); count > 0; --count) ungetc('a' + count % 26, file);
  show_bytes(text, fread(text, 1, 110, file));
  printf("%d", puts(add_some(strcpy(text, ""), 5, "x")));
  free(line);
}

TOPIC(wrong_direction) {
  char text[4];
  const int action = between(0, 7);
  fclose(fopen("one-way", "w"));
  FILE* file = fopen("one-way", action < 4 ? "r" : "w");
  printf("%d: ", action);
  errno = 0;
  if (action == 0) printf("%d ", fputs("a", file));
  if (action == 1) printf("%d ", putc('a', file));
  if (action == 2) printf("%zu ", fwrite("a", 1, 1, file));
  if (action == 3) printf("%d ", fprintf(file, "%d", action));
  if (action == 4) show(fgets(text, sizeof text, file));
  if (action == 5) printf("%d ", getc(file));
  if (action == 6) printf("%zu ", fread(text, 1, 1, file));
  if (action == 7) printf("%d ", fscanf(file, "%c", text));
  show_errno();
  fclose(file);
}

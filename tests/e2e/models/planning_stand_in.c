// SPDX-License-Identifier: Apache-2.0
// Stands in for an inference program that plans and takes batches. Its plan is the model's
// config.json. Its results have the real form and hold an item's length, or repeat the item. An
// item that begins with fail, trap, hang or warn does that. After lie, the rest is the result.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

__attribute__((export_name("vcp_infer_plans"))) void plans(void) {}

static int begins(const char* text, const char* start) {
  return strncmp(text, start, strlen(start)) == 0;
}

static char* read_all(FILE* file, size_t* size) {
  char* text = NULL;
  *size = 0;
  for (size_t room = 1 << 16; !feof(file); room *= 2) {
    text = realloc(text, room + 1);
    *size += fread(text + *size, 1, room - *size, file);
  }
  text[*size] = 0;
  return text;
}

// Returns the size of the result, or -1 for a bad item. Chat requests are answered with `header`.
static int compute(const char* command, const char* header, const char* item, int size, char* out) {
  if (size >= 4 && begins(item, "trap")) abort();
  if ((size >= 4 && begins(item, "fail")) || strstr(header, "unknown")) return -1;
  for (volatile int hangs = size >= 4 && begins(item, "hang"); hangs;) continue;
  if (size >= 3 && begins(item, "lie")) return sprintf(out, "%.*s", size - 3, item + 3);
  const char* form = NULL;
  if (begins(command, "embed")) form = "{\"tokens\":1,\"truncated\":false,\"vector\":[%d,0.1]}\n";
  if (begins(command, "rerank")) form = "{\"score\":%d,\"tokens\":1,\"truncated\":false}\n";
  if (begins(command, "classify")) form = "[{\"index\":%d,\"label\":null,\"probability\":1}]\n";
  if (begins(command, "entities")) {
    form = "[{\"label\":\"PER\",\"text\":\"x\",\"start\":0,\"end\":%d,\"probability\":1}]\n";
  }
  if (begins(command, "transcribe")) {
    form = "{\"text\":\"x\",\"language\":null,\"seconds\":%d,\"segments\":[]}\n";
  }
  if (form) return sprintf(out, form, size);
  if (begins(command, "generate"))
    return sprintf(out, "%.*s\n", size ? size : 999, size ? item : header);
  memcpy(out, item, size);
  return size;
}

int main(int argc, char** argv) {
  int first = 1;
  while (first < argc - 1 && begins(argv[first], "--")) ++first;
  size_t size = 0;
  if (strcmp(argv[1], "--plan") == 0) {
    const char* plan = read_all(fopen("model/config.json", "r"), &size);
    fprintf(*plan == '{' ? stdout : stderr, "%s\n", plan);
    return *plan != '{';
  }
  char* const input = read_all(stdin, &size);
  static char out[1 << 16];
  if (strcmp(argv[1], "--batch") != 0) {
    const int length = compute(argv[first], "", input, size, out);
    if (length < 0) return fputs("infer: told to fail\n", stderr), 1;
    if (begins(input, "warn")) fputs("infer: told to warn\n", stderr);
    return fwrite(out, 1, length, stdout) != length;
  }
  for (char* header = input; header < input + size;) {
    char* const item = strchr(header, '\n') + 1;
    item[-1] = 0;
    const int bytes = atoi(header + strlen("{\"bytes\":"));
    const int length = compute(argv[first], header, item, bytes, out);
    if (length < 0) {
      puts("{\"bytes\":0,\"error\":\"told to fail\"}");
    } else {
      char warning[64] = "";
      if (bytes >= 4 && begins(item, "warn"))
        sprintf(warning, "\"warning\":\"told to warn by %d bytes\",", bytes);
      printf(
          "{\"bytes\":%d,\"prompt_tokens\":2,\"completion_tokens\":%d,%s\"finish_reason\":\"stop\"}"
          "\n",
          length, begins(argv[first], "generate") * 3, warning);
      fwrite(out, 1, length, stdout);
    }
    header = item + bytes;
  }
}

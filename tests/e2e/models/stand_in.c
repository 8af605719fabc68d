// SPDX-License-Identifier: Apache-2.0
// Stands in for the inference program. Its results have the real form, and hold the input's length.
#include <stdio.h>
#include <string.h>

int main(int argc, char** argv) {
  const char* command = argc > 1 ? argv[1] : "";
  char line[4096];
  while (fgets(line, sizeof line, stdin)) {
    const size_t length = strcspn(line, "\n");
    if (strstr(line, "fail")) {
      fputs("infer: the stand-in was told to fail\n", stderr);
      return 1;
    }
    if (strcmp(command, "embed") == 0) {
      printf("{\"tokens\":1,\"truncated\":%s,\"vector\":[%zu]}\n", length > 100 ? "true" : "false",
             length);
    } else if (strcmp(command, "classify") == 0) {
      printf("[{\"index\":%zu,\"label\":null,\"probability\":1}]\n", length);
    } else {
      fputs(line, stdout);
    }
  }
}

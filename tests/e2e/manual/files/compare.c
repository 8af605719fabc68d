// SPDX-License-Identifier: Apache-2.0
// The reader's compare.wasm: fails unless the three models are where the guide says.
#include <stdio.h>

int main(void) {
  for (int index = 0; index < 3; ++index) {
    char path[32];
    snprintf(path, sizeof path, "models/%d/model.json", index);
    if (fopen(path, "r") == NULL) return 1;
  }
}

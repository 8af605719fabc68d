// SPDX-License-Identifier: Apache-2.0
// GNU's basename never changes the path, so it returns "" for "a/b/".

char* basename(const char* path) {
  const char* slash = __builtin_strrchr(path, '/');
  return (char*)(slash ? slash + 1 : path);
}

// SPDX-License-Identifier: Apache-2.0
// Takes back any number of characters. musl has room for only eight at the start of its buffer.
#include <stdlib.h>
#include <string.h>

#include "stdio_impl.h"

/// Moves the buffer to the end of a larger block. `getln_buf` owns that, so that fclose frees it.
static void make_room(FILE* file) {
  const size_t unread = file->rend - file->rpos, room = 2 * unread + UNGET;
  char* block = malloc(room + file->buf_size);
  file->rend = file->buf = (unsigned char*)block + room;
  file->rpos = memcpy(file->buf - unread, file->rpos, unread);
  free(file->getln_buf);
  file->getln_buf = block;
}

int ungetc(int character, FILE* file) {
  if (character == EOF) return EOF;
  if (!file->rpos) __toread(file);
  if (!file->rpos) return EOF;
  if (file->rpos == ((unsigned char*)file->getln_buf ?: file->buf - UNGET)) make_room(file);
  file->flags &= ~F_EOF;
  return *--file->rpos = character;
}

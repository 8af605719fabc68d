// SPDX-License-Identifier: Apache-2.0
// Seeded inputs for the comparisons with glibc. Each topic prints a line for each of its cases,
// which begins with the input.
#pragma once
#include <errno.h>
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

__BEGIN_DECLS
typedef void Topic(void);
void add_topic(const char* name, Topic* topic);

#define TOPIC(name)                                                                             \
  static Topic topic_##name;                                                                    \
  __attribute__((constructor)) static void add_##name(void) { add_topic(#name, topic_##name); } \
  static void topic_##name(void)

uint64_t any_bits(void);
long between(long least, long most);
double any_double(void);

/// Appends one of the choices, which are separated by semicolons, and returns the text.
char* add(char* text, const char* choices);
/// Appends up to `most` of the choices.
char* add_some(char* text, int most, const char* choices);
/// Appends a number in some notation, or something that resembles one.
char* add_number(char* text);

/// Prints text in quotes, with escapes for unusual bytes.
void show(const char* text);
void show_bytes(const void* bytes, size_t size);
/// Prints errno, and clears it.
void show_errno(void);
__END_DECLS

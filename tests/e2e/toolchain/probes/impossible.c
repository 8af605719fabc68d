// SPDX-License-Identifier: Apache-2.0
// Does the impossible thing that its argument names, ignores any error, and succeeds.
#include <fenv.h>
#include <pthread.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define ON(name) if (strcmp(arguments[1], name) == 0)

static pthread_barrier_t barrier;
static void* volatile pointer;

static void* meet(void* unused) {
  pthread_barrier_wait(&barrier);
  return NULL;
}

int main(int count, char** arguments) {
  pthread_t thread;
  pthread_barrier_init(&barrier, NULL, 2);
  ON("fork") fork();
  ON("system") system("true");
  ON("popen") popen("true", "r");
  ON("execve") execl("/bin/true", "true", NULL);
  ON("socket") socket(AF_UNIX, SOCK_STREAM, 0);
  ON("alarm") alarm(5);
  ON("setrlimit") setrlimit(RLIMIT_CPU, &(struct rlimit){5, 5});
  ON("fesetround") fesetround(FE_UPWARD);
  ON("regcomp") regcomp(&(regex_t){0}, "a{9999}{9999}", REG_EXTENDED);
  ON("before 1967") setenv("TZ", "EST5EDT", 1), localtime(&(time_t){-1e9});
  ON("time zone") setenv("TZ", "Europe/Berlin", 1), tzset();
  ON("rewind") getchar(), rewind(stdin);
  ON("size of standard input") fstat(0, &(struct stat){0});
  ON("cannot write /result") fopen("result", "w");
  ON("out of memory") pointer = malloc(1L << 31);
  ON("null pointer") memset(pointer, 1, 4);
  ON("Aborted") abort();
  ON("did not run") pthread_create(&thread, NULL, meet, NULL);
  ON("deadlock") meet(NULL);
}

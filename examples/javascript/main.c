// SPDX-License-Identifier: Apache-2.0
// Runs one script with QuickJS. Scripts get the globals of `qjs --std`, plus setTimeout and
// console.error. An uncaught error ends the script with exit code 1.
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "quickjs-libc.h"

static const char PRELUDE[] =
    "import * as std from 'std';\n"
    "import * as os from 'os';\n"
    "const { setTimeout, clearTimeout } = os;\n"
    "Object.assign(globalThis, { std, os, setTimeout, clearTimeout });\n"
    "console.info = console.debug = console.log;\n"
    "console.error = console.warn =\n"
    "  (...values) => std.err.puts(values.map(String).join(' '), '\\n');\n";

// The limit on a script's stack in linear memory. It is reached before the sandbox's limit on the
// call depth, whose trap a script could not catch.
static const size_t STACK_BYTES = 900000;

static void fail(const char* what, const char* why) {
  fprintf(stderr, "js: %s: %s\n", what, why);
  exit(1);
}

typedef struct {
  char* text;  // null-terminated, as the parser requires
  size_t size;
} Source;

static Source read_source(const char* path) {
  FILE* file = strcmp(path, "-") == 0 ? stdin : fopen(path, "r");
  // A task without files has no preopened directory, which yields ENOTCAPABLE.
  if (file == NULL) fail(path, strerror(errno == ENOTCAPABLE ? ENOENT : errno));
  Source source = {NULL, 0};
  for (size_t room = 0, got = 1; got != 0; source.size += got) {
    if (room - source.size < 2) {
      room = room == 0 ? 1 << 16 : room * 2;
      source.text = realloc(source.text, room);
      if (source.text == NULL) fail(path, "too large for the memory");
    }
    got = fread(source.text + source.size, 1, room - source.size - 1, file);
  }
  if (ferror(file)) fail(path, strerror(errno));
  source.text[source.size] = '\0';
  if (file != stdin) fclose(file);
  return source;
}

// QuickJS's own Math.random() is seeded by the time, which is the same in all tasks.
static JSValue random_number(JSContext* context, JSValueConst this, int argc, JSValueConst* argv) {
  (void)this, (void)argc, (void)argv;
  uint64_t bits;
  if (getentropy(&bits, sizeof bits) != 0) abort();
  return JS_NewFloat64(context, (double)(bits >> 11) * 0x1p-53);
}

static void replace_random(JSContext* context) {
  JSValue global = JS_GetGlobalObject(context);
  JSValue math = JS_GetPropertyStr(context, global, "Math");
  JS_SetPropertyStr(context, math, "random", JS_NewCFunction(context, random_number, "random", 0));
  JS_FreeValue(context, math);
  JS_FreeValue(context, global);
}

// Unhandled promise rejections. A handler may still be attached before the script ends.
static struct {
  JSValue* promises;
  size_t count;
} rejected;

static void track_rejection(JSContext* context, JSValueConst promise, JSValueConst reason,
                            JS_BOOL is_handled, void* unused) {
  (void)reason, (void)unused;
  if (!is_handled) {
    rejected.promises = realloc(rejected.promises, (rejected.count + 1) * sizeof(JSValue));
    if (rejected.promises == NULL) abort();
    rejected.promises[rejected.count++] = JS_DupValue(context, promise);
    return;
  }
  for (size_t i = 0; i < rejected.count; ++i) {
    if (JS_VALUE_GET_PTR(rejected.promises[i]) != JS_VALUE_GET_PTR(promise)) continue;
    JS_FreeValue(context, rejected.promises[i]);
    rejected.promises[i] = rejected.promises[--rejected.count];
    return;
  }
}

// Ends the script with the rejection reason if the promise is rejected.
static void check(JSContext* context, JSValueConst promise) {
  if (JS_PromiseState(context, promise) != JS_PROMISE_REJECTED) return;
  JS_Throw(context, JS_PromiseResult(context, promise));
  js_std_dump_error(context);
}

// Returns a promise that settles when the code's last `await` completes.
static JSValue evaluate(JSContext* context, const char* name, const char* text, size_t size) {
  const int kind = JS_DetectModule(text, size) ? JS_EVAL_TYPE_MODULE : JS_EVAL_FLAG_ASYNC;
  JSValue code = JS_Eval(context, text, size, name, kind | JS_EVAL_FLAG_COMPILE_ONLY);
  if (JS_IsException(code)) js_std_dump_error(context);
  if (kind == JS_EVAL_TYPE_MODULE) js_module_set_import_meta(context, code, false, true);
  JSValue promise = JS_EvalFunction(context, code);
  if (JS_IsException(promise)) js_std_dump_error(context);
  check(context, promise);
  return promise;
}

static JSContext* new_context(int argc, char** argv) {
  JSRuntime* runtime = JS_NewRuntime();
  JSContext* context = runtime == NULL ? NULL : JS_NewContext(runtime);
  if (context == NULL) fail("start", "too little memory");
  JS_SetMaxStackSize(runtime, STACK_BYTES);
  JS_SetModuleLoaderFunc(runtime, NULL, js_module_loader, NULL);
  JS_SetHostPromiseRejectionTracker(runtime, track_rejection, NULL);
  js_std_init_handlers(runtime);
  js_init_module_std(context, "std");
  js_init_module_os(context, "os");
  js_std_add_helpers(context, argc, argv);
  replace_random(context);
  evaluate(context, "<start>", PRELUDE, strlen(PRELUDE));
  return context;
}

int main(int argc, char** argv) {
  const bool is_code = argc > 1 && strcmp(argv[1], "-e") == 0;
  if ((is_code && argc == 2) || (!is_code && argc > 1 && argv[1][0] == '-' && argv[1][1] != '\0')) {
    fputs(
        "usage: js FILE [ARGUMENT...]\n"
        "       js -e CODE [ARGUMENT...]\n"
        "       js [- ARGUMENT...]         runs its standard input\n",
        stderr);
    return 2;
  }
  const int first = is_code ? 3 : 1;
  JSContext* context = new_context(argc - first, argv + first);
  const char* name = is_code ? "<code>" : argc > 1 ? argv[1] : "-";
  const Source source = is_code ? (Source){argv[2], strlen(argv[2])} : read_source(name);
  JSValue result = evaluate(context, name, source.text, source.size);
  js_std_loop(context);
  for (size_t i = 0; i < rejected.count; ++i) check(context, rejected.promises[i]);
  if (JS_PromiseState(context, result) == JS_PROMISE_PENDING) {
    fail(name, "ends while it awaits a promise that nothing will settle");
  }
  return 0;  // Exiting frees the memory.
}

// SPDX-License-Identifier: Apache-2.0
// Destroys a thread's thread_local objects. As with glibc, that precedes the destructors of its
// keys and, in exit, those of all static objects. ../../libraries/adaptations.sh adds the calls.
#include <stdlib.h>

#include "../thread_locals.h"

typedef struct Object {
  struct Object* older;
  void* (*destroy)(void*);  ///< In WebAssembly, a destructor returns its object.
  void* address;
} Object;

THREAD_LOCAL static Object* newest;

int __cxa_thread_atexit(void* (*destroy)(void*), void* address, void* library) {
  Object* const object = malloc(sizeof *object);
  *object = (Object){OWN(newest), destroy, address};
  OWN(newest) = object;
  return 0;
}

void __vcp_destroy_thread_objects(void) {
  for (Object* object; (object = OWN(newest)); free(object)) {
    OWN(newest) = object->older;
    object->destroy(object->address);
  }
}

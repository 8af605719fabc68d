// SPDX-License-Identifier: Apache-2.0
#include "stack.hpp"

#include <pthread.h>

namespace vcp::wasm {

void set_thread_stacks() {
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  pthread_attr_setstacksize(&attributes, kThreadStackBytes);
  pthread_setattr_default_np(&attributes);
  pthread_attr_destroy(&attributes);
}

}  // namespace vcp::wasm

// SPDX-License-Identifier: Apache-2.0
#include "stack.hpp"

#include <pthread.h>
#include <unistd.h>

#include "vcp/wasm/process_limits.hpp"

namespace vcp::wasm {

void set_thread_stacks() {
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  pthread_attr_setstacksize(&attributes, kThreadStackBytes);
  pthread_setattr_default_np(&attributes);
  pthread_attr_destroy(&attributes);
}

bool has_enough_stack() {
  constexpr std::size_t kEnoughBytes = std::size_t{2} << 20;
  static thread_local const bool kEnough =
      gettid() != getpid() || limit_on(Resource::stack).value_or(kEnoughBytes) >= kEnoughBytes;
  return kEnough;
}

}  // namespace vcp::wasm

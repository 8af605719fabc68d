// SPDX-License-Identifier: Apache-2.0
#include "functions.hpp"

namespace vcp::wasm::wasi {
namespace {

/// Returns the error for a socket call. Programs that know nothing of scratch space expect its root
/// to be no valid descriptor, and Linux also gives EBADF for a descriptor that only names a path.
Errno socket_error(const Call& call, uint32_t fd) {
  const auto* directory = open_as<OpenDirectory>(call, fd);
  const bool is_preopened = directory != nullptr && !directory->name.empty();
  if (is_preopened && call.invocation.scratch) return Errno::bad_descriptor;
  return descriptor_error(call, fd, Errno::not_a_socket);
}

}  // namespace

Errno sock_accept(Call& call, uint32_t fd, uint32_t, uint32_t) { return socket_error(call, fd); }

Errno sock_recv(Call& call, uint32_t fd, uint32_t, uint32_t, uint32_t, uint32_t, uint32_t) {
  return socket_error(call, fd);
}

Errno sock_send(Call& call, uint32_t fd, uint32_t, uint32_t, uint32_t, uint32_t) {
  return socket_error(call, fd);
}

Errno sock_shutdown(Call& call, uint32_t fd, uint32_t) { return socket_error(call, fd); }

}  // namespace vcp::wasm::wasi

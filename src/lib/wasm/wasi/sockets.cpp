// SPDX-License-Identifier: Apache-2.0
#include "functions.hpp"

namespace vcp::wasm::wasi {

Errno sock_accept(Call& call, uint32_t fd, uint32_t, uint32_t) {
  return descriptor_error(call, fd, Errno::not_a_socket);
}

Errno sock_recv(Call& call, uint32_t fd, uint32_t, uint32_t, uint32_t, uint32_t, uint32_t) {
  return descriptor_error(call, fd, Errno::not_a_socket);
}

Errno sock_send(Call& call, uint32_t fd, uint32_t, uint32_t, uint32_t, uint32_t) {
  return descriptor_error(call, fd, Errno::not_a_socket);
}

Errno sock_shutdown(Call& call, uint32_t fd, uint32_t) {
  return descriptor_error(call, fd, Errno::not_a_socket);
}

}  // namespace vcp::wasm::wasi

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "head.hpp"

namespace vcp::http {

struct PlainHead {
  std::size_t size = 0;
  std::uint64_t content_length = 0;
};

/// Reads a head of the form that nearly all clients send, in a third of Beast's time: HTTP/1.1,
/// complete in `bytes`, each field `Name: value` in printable ASCII, and nothing that changes the
/// framing or the connection except Content-Length.
///
/// It refuses nothing. For any other head, valid or not, it returns nothing and leaves `head`
/// unspecified, and Grammar decides. What it does read, Grammar would read in the same way.
[[nodiscard]] std::optional<PlainHead> read_plain_head(std::string_view bytes,
                                                       std::size_t max_target_bytes, Head& head);

}  // namespace vcp::http

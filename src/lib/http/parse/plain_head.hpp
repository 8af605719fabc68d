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

/// Parses a head of the form that nearly all clients send, in a third of the time that Beast needs.
/// The head must be HTTP/1.1 and complete in `bytes`, with every field as `Name: value` in
/// printable ASCII. No field except Content-Length may affect the framing or the connection.
///
/// Never rejects a request: for any other head, valid or not, it returns nullopt and leaves `head`
/// unspecified, and BeastParser decides. Both parsers agree on every head that this one accepts.
[[nodiscard]] std::optional<PlainHead> read_plain_head(std::string_view bytes,
                                                       std::size_t max_target_bytes, Head& head);

}  // namespace vcp::http

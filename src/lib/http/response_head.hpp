// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/http/message.hpp"

namespace vcp::http {

/// The way a response body is delimited.
struct Framing {
  enum class Kind : std::uint8_t { length, chunked, until_close };

  Kind kind = Kind::length;
  std::uint64_t length = 0;
};

/// Per-request values that the server adds to the head of any response.
struct HeadContext {
  std::int64_t date = 0;             ///< seconds since 1970
  std::string_view request_id = {};  ///< empty if the request's head could not be parsed
  std::string_view extra = {};       ///< complete header lines
  bool keep_alive = true;            ///< whether the connection stays open
  bool announce_keep_alive = false;  ///< send "Connection: keep-alive", for HTTP/1.0
};

/// Returns true if a response with this status can have a body.
[[nodiscard]] bool has_body(unsigned status);

/// Appends the status line, the header fields and the empty line that ends them.
void append_head(std::string& out, const Response& response, const Framing& framing,
                 const HeadContext& context);

}  // namespace vcp::http

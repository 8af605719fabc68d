// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <variant>
#include <vector>

#include "vcp/base/async.hpp"
#include "vcp/http/message.hpp"
#include "vcp/http/principal.hpp"

namespace vcp::http {

/// A streamed request and its response. One coroutine may read while another writes, on any
/// threads. Both must finish before the handler returns.
class Exchange {
 public:
  virtual ~Exchange() = default;

  [[nodiscard]] virtual Request& request() = 0;

  /// Returns the next part of the body (at most 64 KiB, valid until the next call), or an empty
  /// view at the end. Fails if the body is too large, malformed or too slow, or on a disconnect.
  [[nodiscard]] virtual Async<Result<std::string_view>> read() = 0;

  /// Sends a complete response. Nothing may have been sent before.
  [[nodiscard]] virtual Async<Result<>> respond(Response response) = 0;

  /// Sends the header of a response; `response.body` must be empty. With `length`,
  /// exactly that many bytes must follow. Without it, the body is chunked.
  [[nodiscard]] virtual Async<Result<>> start(Response response,
                                              std::optional<std::uint64_t> length) = 0;

  /// Sends part of the body and waits until the client has accepted it. Fails if the client has
  /// disconnected, is too slow, or sent a HEAD request.
  [[nodiscard]] virtual Async<Result<>> write(std::string_view bytes) = 0;

  /// Completes when the server shuts down, the client disconnects or the handler returns. Unbounded
  /// streams must end at that point. Only one coroutine may wait, and the wait cannot be cancelled.
  /// The coroutine may outlive the exchange, but must not use it afterwards.
  [[nodiscard]] virtual Async<void> closing() = 0;
};

// The three kinds of handler, simplest first: an immediate response from memory, a response after a
// wait, and a stream. A returned error is converted to a response with problem().
using Reply = std::function<Result<Response>(Request&)>;
using Call = std::function<Async<Result<Response>>(Request&)>;
using Stream = std::function<Async<void>(Exchange&)>;

/// A route: its pattern, allowed roles, accepted bodies and handler.
struct Route {
  Method method;
  std::string_view pattern;  ///< "/api/v1/tasks/{id}"; a final "{path...}" matches the rest
  Roles roles;
  std::uint64_t body_limit = 0;                    ///< in bytes; 0 if the route accepts no body
  std::vector<std::string_view> media_types = {};  ///< allowed body types; empty allows any
  bool long_poll = false;                          ///< may wait for long; never logged as slow
  bool etag = false;                               ///< supports ETag and If-None-Match
  bool for_browsers = false;                       ///< 404 for clients that do not accept text/html
  std::variant<Reply, Call, Stream> handler;
};

}  // namespace vcp::http

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "admission/admission.hpp"
#include "context.hpp"
#include "exchange.hpp"
#include "input.hpp"
#include "output.hpp"
#include "response_head.hpp"
#include "transport.hpp"

namespace vcp::http {

/// A client connection. Reads requests and responds to them in order.
///
/// The loop in run() is the fast path: one read can deliver many requests, those served from memory
/// need neither a coroutine nor a copy of their head, and all responses are sent in one write.
/// Requests that must wait (for a body, a handler or a stream) go through coroutines.
class Connection {
 public:
  /// A connection with `over_limit` set exceeds the connection limit. It gets a 503 and is closed.
  Connection(std::shared_ptr<Context> context, std::unique_ptr<Transport> transport, int descriptor,
             Peer peer, bool over_limit);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  [[nodiscard]] Async<void> run();

 private:
  enum class Next : std::uint8_t { read, flush, handle_slow, close };

  // Steps that never wait.
  [[nodiscard]] bool begin_read();
  [[nodiscard]] bool end_read(const IoResult& got);
  [[nodiscard]] Next handle_buffered();
  void begin_request();
  void describe_request();
  [[nodiscard]] const char* refusal_reason() const;
  [[nodiscard]] bool try_handle_now();
  [[nodiscard]] bool is_conditional_write() const;
  [[nodiscard]] bool is_long_running() const;
  [[nodiscard]] bool refuse_now();
  void refuse_head(unsigned status, std::string_view detail);
  void respond(Response response);
  void end_request();
  void send_continue();
  [[nodiscard]] HeadContext head_context();
  [[nodiscard]] Response call_reply(const Reply& reply);
  [[nodiscard]] Response handler_threw(std::string_view what);

  // Steps that may wait.
  [[nodiscard]] Async<void> handle_slow();
  [[nodiscard]] Async<std::optional<Response>> check_write_conditions();
  [[nodiscard]] Async<Result<>> collect_body();
  [[nodiscard]] Async<void> stream(const Stream& stream);
  [[nodiscard]] Async<void> close();

  void observe(unsigned status);

  const std::shared_ptr<Context> context_;
  Peer peer_;
  const bool over_limit_;
  const std::unique_ptr<Transport> transport_;
  Watch watch_;
  Input input_;
  Output output_;

  // State of the current request.
  Request request_;
  Admission admission_;
  std::string request_id_;
  std::string common_fields_;
  std::string body_;
  std::chrono::steady_clock::time_point started_;
  bool keep_alive_ = true;  ///< keep the connection open after this response
  bool responded_ = false;  ///< a response was sent; the request body may still be unread

  const std::string connection_id_;  ///< the prefix of generated request ids
  std::uint64_t requests_ = 0;
  std::int64_t head_deadline_ms_;  ///< the deadline for completing the current head
  bool lingers_ = false;           ///< the client may still be sending
};

}  // namespace vcp::http

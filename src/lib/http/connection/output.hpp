// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "sweeper.hpp"
#include "transfer_timeout.hpp"
#include "transport.hpp"
#include "vcp/base/async.hpp"

namespace vcp::http {

/// The sending side of a connection. Responses are collected in a buffer and sent in one write.
class Output {
 public:
  /// The size at which the buffer should be flushed before more is appended.
  static constexpr std::size_t kFlushBytes = 64 * 1024;

  Output(Transport& transport, Watch& watch, const ServerOptions& options);

  /// Returns the buffer to append to. After append_body() with a large body, flush first.
  [[nodiscard]] std::string& buffer() { return buffer_; }

  /// Appends a body. A large body is moved instead of copied.
  void append_body(std::string&& body);

  /// Marks the next `bytes` to be appended as already sent. The buffer must be empty.
  void skip(std::size_t bytes) { sent_ = bytes; }

  [[nodiscard]] std::size_t size() const { return buffer_.size() + large_.size(); }

  /// Writes as much as possible without blocking. Returns true if everything was written.
  [[nodiscard]] bool try_flush();

  /// Writes all buffered output. Returns false if the client disconnected or was too slow.
  [[nodiscard]] Async<bool> flush();

  /// Flushes the buffer, then writes `bytes`.
  [[nodiscard]] Async<bool> send(std::string_view bytes);

  /// Restarts the transfer timeout for a new request.
  void begin_request() { timeout_.renew(); }

  [[nodiscard]] bool failed() const { return failed_; }

 private:
  [[nodiscard]] std::size_t write_now(std::string_view bytes);
  [[nodiscard]] Async<bool> write_all(std::string_view bytes);
  void clear();

  Transport& transport_;
  Watch& watch_;
  TransferTimeout timeout_;
  std::string buffer_;
  std::string large_;
  std::size_t sent_ = 0;  ///< bytes of `buffer_` already sent
  bool failed_ = false;
};

}  // namespace vcp::http

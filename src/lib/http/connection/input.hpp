// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <boost/asio/buffer.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "parse/request_parser.hpp"
#include "sweeper.hpp"
#include "transfer_timeout.hpp"
#include "transport.hpp"
#include "vcp/base/async.hpp"

namespace vcp::http {

/// A contiguous buffer of received bytes that have not been consumed yet. A request's head stays in
/// place while the request is handled, because only reserve() relocates the buffer.
class InputBuffer {
 public:
  [[nodiscard]] std::string_view view() const { return {memory_.get() + begin_, end_ - begin_}; }

  /// Returns the free space to read into. Call commit() with the number of bytes read.
  [[nodiscard]] asio::mutable_buffer space() { return {memory_.get() + end_, capacity_ - end_}; }
  void commit(std::size_t bytes) { end_ += bytes; }

  /// Makes room for a total of `bytes`, counted from the start of view().
  void reserve(std::size_t bytes);

  /// Removes `bytes` from the front.
  void consume(std::size_t bytes);

  /// Removes `bytes` at `offset` and closes the gap.
  void erase(std::size_t offset, std::size_t bytes);

  /// Frees the memory allocated for a large request, if the buffer is empty.
  void shrink();

 private:
  std::unique_ptr<char[]> memory_;
  std::size_t capacity_ = 0;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

/// The receiving side of a connection: request heads and their bodies.
class Input {
 public:
  /// The maximum size of one piece of a streamed body.
  static constexpr std::size_t kPieceBytes = 64 * 1024;

  Input(Transport& transport, Watch& watch, const ServerOptions& options);

  RequestParser parser;
  InputBuffer buffer;

  /// Resets the body state and makes room for a new body. Call after the head has been parsed.
  void begin_body();

  /// Returns the next piece of the body, reading if necessary, or an empty view at the end. The
  /// view is valid until the next call. Fails with `too_large`, `timed_out` or `malformed`, which
  /// includes a truncated body.
  [[nodiscard]] Async<Result<std::string_view>> next_piece();

  /// Returns the next piece if it is already buffered. The state is `more` if a read is needed.
  [[nodiscard]] RequestParser::Step next_buffered();

  /// Returns a view of the body if it is not chunked and is already completely in the buffer.
  [[nodiscard]] std::optional<std::string_view> whole_body() const;

  /// Discards the request. Its body must have been fully read or be available as whole_body().
  void end_request();

  [[nodiscard]] bool body_done() const { return body_done_; }

  /// Returns true if the rest of the body is known to be small enough to read and discard.
  [[nodiscard]] bool is_skippable() const;

 private:
  [[nodiscard]] Async<Result<>> read_more();
  [[nodiscard]] Error refused() const;

  Transport& transport_;
  Watch& watch_;
  TransferTimeout timeout_;
  std::size_t last_step_ = 0;  ///< body bytes that the last returned view may still refer to
  std::uint64_t body_seen_ = 0;
  std::atomic<bool> body_done_ = true;  ///< also read by the writing side of a stream
};

}  // namespace vcp::http

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/async.hpp"
#include "vcp/http/route.hpp"

namespace vcp::rest {

/// Consecutive lines of a request body that are processed together.
class LineGroup {
 public:
  struct Line {
    std::uint64_t index;    ///< counted from the start of the body
    std::string_view text;  ///< without the line terminator
    bool too_long;          ///< if true, the text was discarded
  };

  explicit LineGroup(std::uint64_t first) : next_index_(first) {}

  void reserve(std::size_t bytes) { bytes_.reserve(bytes); }
  void add(std::string_view text) { add(text, false); }
  void add_too_long() { add({}, true); }

  [[nodiscard]] std::size_t size() const { return spans_.size(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_.size(); }
  [[nodiscard]] std::uint64_t next_index() const { return next_index_; }
  [[nodiscard]] Line operator[](std::size_t i) const {
    const Span& span = spans_[i];
    return {span.index, std::string_view(bytes_).substr(span.offset, span.size), span.too_long};
  }

 private:
  struct Span {
    std::uint64_t index;
    std::size_t offset;
    std::size_t size;
    bool too_long;
  };

  void add(std::string_view text, bool too_long) {
    spans_.push_back({next_index_++, bytes_.size(), text.size(), too_long});
    bytes_.append(text);
  }

  std::uint64_t next_index_;
  std::string bytes_;
  std::vector<Span> spans_;
};

/// A callback that processes a group and returns one response line for each of its lines.
using ProcessGroup = std::function<Async<std::string>(const LineGroup&)>;

/// Serves a request whose body is newline-delimited JSON. Groups of lines are processed
/// concurrently, but are started and answered in order. Reading never waits for the client to
/// consume responses: they are buffered in memory, then in a file in `spool_directory`.
///
/// Throws if a group's response is lost because `process` threw, the disk is full or the client
/// left too much unread. All earlier responses have been sent by then, and no later ones will be.
[[nodiscard]] Async<void> serve_lines(http::Exchange& exchange, ProcessGroup process,
                                      std::size_t max_line_bytes,
                                      std::filesystem::path spool_directory);

/// Returns the error for a line that exceeded `max_line_bytes`.
[[nodiscard]] std::unexpected<Error> line_too_long();

/// Appends the response line that reports `error` for the line with this index.
void append_problem(std::string& out, std::uint64_t index, const Error& error);

}  // namespace vcp::rest

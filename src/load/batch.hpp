// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "driver.hpp"
#include "response_parser.hpp"

namespace vcp::load {

/// One POST of many lines of NDJSON on a connection of its own, written and read at the same time.
/// The latency of a line runs from when it was given to the socket, up to 256 lines at a time, to
/// when its answer has come.
class BatchStream {
 public:
  /// Prepares to submit `task` `count` times, with the numbers from `first` on.
  BatchStream(Target& target, const std::string& task, std::uint64_t first, std::uint64_t count,
              BodyCheck check);

  /// Opens the connection; blocks.
  [[nodiscard]] Result<> connect() { return channel_.open_within(target_.patience()); }

  /// Starts the request, which has ended when the io_context runs out of work. A line counts as
  /// failed in `recorder` if its answer does not pass the check, or never comes.
  void start(Recorder& recorder);

  /// Returns whether the batch was abandoned, because the server had stopped answering.
  [[nodiscard]] bool has_given_up() const { return has_given_up_; }

 private:
  Async<void> write();
  Async<void> read(Recorder& recorder);
  Async<void> watch();
  void take_answers(Recorder& recorder);
  void note_outage(Recorder& recorder, const error_code& error) const;
  void record_missing(Recorder& recorder);
  [[nodiscard]] bool is_refused() const;
  [[nodiscard]] std::uint64_t lines_sent() const;

  Target& target_;
  Channel channel_;
  Timer watch_timer_;
  Prepared line_;
  std::uint64_t first_;
  std::uint64_t count_;
  std::uint64_t block_lines_;
  BodyCheck check_;
  std::vector<Moment> sent_;  // of each block
  std::string body_;
  ResponseParser parser_{body_};
  std::uint64_t answered_ = 0;
  Moment last_answer_;
  bool has_given_up_ = false;
};

}  // namespace vcp::load

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "file_stamp.hpp"
#include "uploads.hpp"

namespace vcp::cli::exec {

/// The standard input of vcp. It may belong to a shell's loop, or be a pipe that never ends, so it
/// is withheld until there is a reason to believe that the program wants it.
class StandardInput {
 public:
  StandardInput();

  [[nodiscard]] bool is_withheld() const { return !content_; }
  [[nodiscard]] bool is_file() const { return stamp_.is_file(); }
  [[nodiscard]] bool is_whole_file() const { return is_file() && start_ == 0; }
  [[nodiscard]] const std::optional<Content>& content() const { return content_; }

  /// Reads the input to its end, and uploads it if it is large. A file keeps its position.
  [[nodiscard]] Result<> take(Session& session);

  /// Takes the input for a program that cannot ask for it, unless nothing arrives within `limit`.
  /// If all of it is already in a pipe, it also stays there for the next reader.
  [[nodiscard]] Result<> take_if_offered(Session& session, std::chrono::milliseconds limit);

  /// Moves a file's position past the bytes that the program has consumed.
  void consume(std::uint64_t count) const;

 private:
  FileStamp stamp_;
  off_t start_;
  std::optional<Content> content_;
};

}  // namespace vcp::cli::exec

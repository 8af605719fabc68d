// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace vcp::cli::exports {

/// Counts the rows of index.csv that have `yes` under `in_doubt`, in constant memory.
class DoubtCounter {
 public:
  /// Takes the next bytes of the file.
  void read(std::string_view part) {
    for (const char c : part) {
      if (c == '"') {
        is_quoted_ = !is_quoted_;
      } else if (!is_quoted_ && (c == ',' || c == '\n')) {
        if (cell_ == kMark) ++count_;
        cell_.clear();
        column_ = c == ',' ? column_ + 1 : 0;
      } else if (column_ == kColumn && cell_.size() <= kMark.size()) {
        cell_ += c;
      }
    }
  }

  [[nodiscard]] std::size_t count() const { return count_; }

 private:
  static constexpr std::size_t kColumn = 4;
  static constexpr std::string_view kMark = "yes";

  std::size_t count_ = 0;
  std::size_t column_ = 0;
  std::string cell_;
  bool is_quoted_ = false;
};

}  // namespace vcp::cli::exports

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <termios.h>

#include <chrono>
#include <memory>

#include "signal_callback.hpp"

namespace vcp::cli {

/// Reads single key presses, with line buffering and echo turned off during its lifetime. If
/// standard input is not a terminal, it never reports a key.
class KeyReader {
 public:
  KeyReader();
  ~KeyReader();
  KeyReader(const KeyReader&) = delete;
  KeyReader& operator=(const KeyReader&) = delete;

  /// Returns the next key, or 0 if none is pressed within `wait`.
  [[nodiscard]] char next(std::chrono::milliseconds wait);

 private:
  termios before_{};
  std::unique_ptr<SignalCallback> restore_;  ///< null if standard input is not a terminal
};

}  // namespace vcp::cli

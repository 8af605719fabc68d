// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <string_view>

#include "command.hpp"

namespace vcp::wasm {

/// A directory of this machine that a command gets as /data, beside what it must not see.
class DataDirectory : public testing::Test {
 public:
  DataDirectory();
  ~DataDirectory() override;

  /// Makes a file, below the directory unless its path leads out.
  void write(const std::string& path, std::string_view content) const;

  [[nodiscard]] Invocation invocation() const { return {.directories = {{"/data", data}}}; }

  /// The numbers that a command with this body puts.
  [[nodiscard]] Numbers see(const std::string& body) const { return numbers(body, invocation()); }

  const std::filesystem::path outside;
  const std::filesystem::path data = outside / "data";
};

// Text of WebAssembly. An expression is the error code that a function answers; the descriptor that
// was opened last is at address 0, a vector at 16, a file's state at 64, buffers from 2,000 on.

struct Lookup {
  int fd = 3;
  bool follow = true;
  int flags = 0;
  int rights = 2;  ///< to read
};
std::string open(std::string_view path, const Lookup& how = {});
std::string get_state(std::string_view path, const Lookup& how = {});

/// Reads so many bytes at most; how many there were is then at 20.
std::string read(int size);

/// Calls a function on the descriptor that was opened last.
std::string on_file(std::string_view function, std::string_view arguments);

std::string put(const std::string& expression);
std::string load(int address);
std::string put64(int address);

/// Goes on if the expression is 0.
std::string must(const std::string& expression);

/// Writes to standard output what was read.
inline constexpr std::string_view kPrint =
    "(drop (call $fd_write (i32.const 1) (i32.const 16) (i32.const 1) (i32.const 24)))";

}  // namespace vcp::wasm

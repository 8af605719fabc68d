// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <utility>

#include "vcp/base/system/file.hpp"
#include "vcp/wasm/checkpoints.hpp"

namespace vcp::cli {

/// The file in which `vcp run` keeps a program's state: a line with the state's hash, and then the
/// state. Only one process at a time can have it, by a lock on a second file beside it.
class SavedState {
 public:
  /// Fails with `conflict` if another process has the file, which need not exist yet.
  [[nodiscard]] static Result<SavedState> take(const std::filesystem::path& path);
  SavedState(SavedState&& other) noexcept
      : path_(std::move(other.path_)), lock_(std::exchange(other.lock_, std::nullopt)) {}
  SavedState& operator=(SavedState&&) = delete;
  ~SavedState() { release(); }

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  [[nodiscard]] bool exists() const;

  /// Returns the state, or nullopt if there is none. Only the sandbox checks its content.
  [[nodiscard]] Result<std::optional<wasm::StartingState>> load() const;

  /// Replaces the state atomically and durably. After a failure, the old one is still there.
  [[nodiscard]] Result<> save(const wasm::StartingState& state) const;

  /// Lets other processes have the file.
  void release();

 private:
  SavedState(std::filesystem::path path, File lock)
      : path_(std::move(path)), lock_(std::move(lock)) {}

  std::filesystem::path path_;
  std::optional<File> lock_;
};

}  // namespace vcp::cli

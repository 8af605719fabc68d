// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <utility>

#include "vcp/base/result.hpp"

namespace vcp::node {

/// The data directory of an ephemeral node, which the destructor removes.
class ScratchDir {
 public:
  /// Creates a private directory in `parent` or, if that is empty, in $TMPDIR or /tmp. Also removes
  /// those that killed nodes of this user and host have left there.
  [[nodiscard]] static Result<ScratchDir> create(const std::string& parent);

  ScratchDir(ScratchDir&& other) noexcept : path_(std::exchange(other.path_, {})) {}
  ScratchDir& operator=(ScratchDir&&) = delete;
  ~ScratchDir();

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }

 private:
  explicit ScratchDir(std::filesystem::path path) : path_(std::move(path)) {}

  std::filesystem::path path_;  // empty after a move
};

}  // namespace vcp::node

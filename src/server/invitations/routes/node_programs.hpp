// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::rest {

/// The architectures that deploy/install.sh knows.
inline constexpr std::array<std::string_view, 2> kArchitectures{"amd64", "arm64"};

/// The vcp-node program for one architecture, or the archive of its machine code.
struct NodeProgram {
  std::string_view architecture;
  Digest sha256;
  std::uint64_t size = 0;
  std::shared_ptr<const File> file = {};  ///< stays the same even if its name is given to another
};

/// The programs that a coordinator offers, and the script that holds their hashes.
struct Installer {
  std::vector<NodeProgram> programs = {};
  std::vector<NodeProgram> machine_code = {};
  std::string script = {};
};

/// Offers the programs of a folder: `vcp-node-linux-ARCHITECTURE` or, for the server's own
/// architecture, else `vcp-node`. Each may have a `vcp-machine-code-ARCHITECTURE.tar.gz`.
/// Thread-safe.
class NodePrograms {
 public:
  using Ptr = std::shared_ptr<const Installer>;

  /// An empty path stands for the folder of the running program.
  explicit NodePrograms(std::filesystem::path folder) : folder_(std::move(folder)) {}

  /// Hashes the programs that the folder has now, which takes up to seconds. Leaves out those that
  /// are truncated, and fails with `io` if one cannot be read.
  [[nodiscard]] Result<Ptr> read_folder();

  /// Returns the result of the last `read_folder`, or null if there was none.
  [[nodiscard]] Ptr last_read() const;

 private:
  const std::filesystem::path folder_;
  mutable Mutex mutex_;
  Ptr last_read_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::rest

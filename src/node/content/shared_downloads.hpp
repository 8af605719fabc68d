// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <stop_token>

#include "disk_cache.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/system/claim.hpp"
#include "vcp/base/system/digest_directory.hpp"

namespace vcp::node {

/// A directory through which nodes pass on their downloads, so that only one of them fetches each.
///
/// Content is copied into the node's own cache, which checks its hash. It is never used in place:
/// on NFS, a process is killed if another host evicts a file that it has mapped. Trouble with the
/// directory only costs a download. Thread-safe.
class SharedDownloads {
 public:
  /// Puts the content into the node's cache, and renews the claim whenever bytes arrive.
  using Download = std::function<Async<Result<>>(FileClaim&)>;

  SharedDownloads(std::filesystem::path directory, std::uint64_t max_bytes, DiskCache& cache);

  /// Puts the content into the node's cache: from the directory if another node has fetched it or
  /// is about to, and otherwise by calling `download`.
  [[nodiscard]] Async<Result<>> fetch(Digest id, Download download);

  /// Ends all waiting and copying.
  void stop() { stop_.request_stop(); }

 private:
  [[nodiscard]] bool copy_to_cache(const Digest& id);
  [[nodiscard]] Result<> publish(const Digest& id, FileClaim& claim);

  DigestDirectory files_;
  std::uint64_t max_bytes_;
  DiskCache& cache_;
  std::stop_source stop_;
};

}  // namespace vcp::node

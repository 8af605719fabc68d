// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <span>
#include <string>

#include "daemon/identity/formats.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "witness_client.hpp"

namespace vcp::daemon {

/// Keeps in a file the size of the last tree that each witness cosigned, so that a witness that
/// forgets the log is noticed even after a restart. docs/internals/storage.md has the format.
///
/// The log does not depend on the file, so errors are only logged. Thread-safe.
class CosignedSizes {
 public:
  /// Reads the file. Sizes of another log, or of witnesses that are not listed, are ignored.
  CosignedSizes(std::filesystem::path path, std::string log_name,
                std::span<const WitnessAddress> witnesses);

  /// Returns the size for the witness with that index, or 0 if none is known.
  [[nodiscard]] std::uint64_t get(std::size_t witness) const;

  /// Records a size, and returns once it is on disk.
  void set(std::size_t witness, std::uint64_t size);

 private:
  [[nodiscard]] Result<> load();

  const std::filesystem::path path_;

  mutable Mutex mutex_;
  Witnessed known_ VCP_GUARDED_BY(mutex_);
  bool has_write_failed_ VCP_GUARDED_BY(mutex_) = false;
};

}  // namespace vcp::daemon

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <memory>

#include "vcp/base/result.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::store {

struct RocksOptions {
  /// Open the store even if acknowledged commits are missing or the log is damaged in the middle,
  /// and log the extent of the loss. Set this only at an operator's explicit request.
  bool accept_data_loss = false;

  /// The store is a replica of data that is durable elsewhere, so commits are not synced. After a
  /// crash, it reopens at some earlier commit.
  bool is_copy = false;
};

/// Opens the store in `directory`. Creates it if necessary, accessible only to its owner.
///
/// Fails with `conflict` if another process has the store open or its format is unsupported, and
/// with `corrupt` if it is damaged or acknowledged commits are missing. In these cases, the store
/// is left unchanged and the message is meant for the operator. docs/internals/storage.md explains
/// how damage is detected.
[[nodiscard]] Result<std::unique_ptr<Backend>> open_rocksdb(const std::filesystem::path& directory,
                                                            const RocksOptions& options = {});

}  // namespace vcp::store

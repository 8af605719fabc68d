// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "engine/command.hpp"
#include "state/content/contents.hpp"

namespace vcp::server {

/// Records an uploaded blob, or renews it if the owner has it already. Fails with `no_space` if it
/// exceeds the owner's quota.
struct PutBlob {
  Blob blob;
  Contents::Pin pin;

  [[nodiscard]] Result<Stored<Blob>> run(Transaction& transaction) const;
  [[nodiscard]] static bool still_exists(Transaction& transaction, const std::string& owner,
                                         const OriginalResponse& original);
};
static_assert(ChecksExistence<PutBlob>);

/// Marks a blob as just uploaded, which postpones its expiry.
struct RenewBlob {
  std::string owner;
  Digest digest;

  [[nodiscard]] Result<> run(Transaction& transaction) const;
};

/// Deletes a blob. Fails with `conflict` while unfinished tasks need it.
struct DeleteBlob {
  std::string owner;
  Digest digest;

  [[nodiscard]] Result<> run(Transaction& transaction) const;
};

}  // namespace vcp::server

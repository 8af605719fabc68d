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

/// These change a blob in the store and in the views, without checking quotas or users.
void put_blob(Transaction& transaction, Blob blob);
void renew_blob(Transaction& transaction, const Blob& blob);  ///< it was uploaded again
void erase_blob(Transaction& transaction, const Blob& blob);

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include "engine/transaction.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

Result<Stored<Blob>> PutBlob::run(Transaction& transaction) const {
  if (const auto known = transaction.views.blobs.find(blob.owner, blob.digest)) {
    transaction.renew_blob(*known);
    return Stored<Blob>{.record = *known, .is_new = false};
  }
  VCP_TRY(transaction.views.may_store(blob.owner, {blob.digest, blob.size}, 1));
  transaction.put_blob(blob);
  return Stored<Blob>{.record = blob, .is_new = true};
}

bool PutBlob::still_exists(Transaction& transaction, const std::string& owner,
                           const OriginalResponse& original) {
  const auto digest = Digest::parse(original.response.subject);
  return digest && transaction.views.blobs.find(owner, *digest);
}

Result<> RenewBlob::run(Transaction& transaction) const {
  const auto blob = transaction.views.blobs.find(owner, digest);
  if (!blob) return not_found("blob");
  transaction.renew_blob(*blob);
  return {};
}

Result<> DeleteBlob::run(Transaction& transaction) const {
  const auto blob = transaction.views.blobs.find(owner, digest);
  if (!blob) return not_found("blob");
  if (transaction.scheduler.uses_content(owner, digest)) {
    return fail(Code::conflict, "unfinished tasks need this blob");
  }
  transaction.erase_blob(*blob);
  return {};
}

}  // namespace vcp::server

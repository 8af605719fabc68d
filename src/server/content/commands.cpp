// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include <algorithm>

#include "engine/transaction.hpp"
#include "records/keys.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

Result<Stored<Blob>> PutBlob::run(Transaction& transaction) const {
  if (const auto known = transaction.views.blobs.find(blob.owner, blob.digest)) {
    renew_blob(transaction, *known);
    return Stored<Blob>{.record = *known, .is_new = false};
  }
  VCP_TRY(transaction.views.may_store(blob.owner, {blob.digest, blob.size}, 1));
  put_blob(transaction, blob);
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
  renew_blob(transaction, *blob);
  return {};
}

Result<> DeleteBlob::run(Transaction& transaction) const {
  const auto blob = transaction.views.blobs.find(owner, digest);
  if (!blob) return not_found("blob");
  if (transaction.scheduler.uses_content(owner, digest)) {
    return fail(Code::conflict, "unfinished tasks need this blob");
  }
  erase_blob(transaction, *blob);
  return {};
}

void renew_blob(Transaction& transaction, const Blob& blob) {
  const Holding before = transaction.views.usage.holding(blob.owner, blob.digest);
  Holding after = before;
  after.used_at = std::max(before.used_at, transaction.now);
  after.uploaded = true;
  transaction.views.usage.put(transaction.batch, transaction.commit, blob.owner, blob.digest,
                              before, after);
}

void put_blob(Transaction& transaction, Blob blob) {
  transaction.batch.put(store::Table::blobs, owned_key(blob.owner, blob.digest.view()),
                        encode(blob));
  transaction.refer(blob.owner, blob.digest, blob.size);
  renew_blob(transaction, blob);
  transaction.views.blobs.put(std::move(blob));
}

void erase_blob(Transaction& transaction, const Blob& blob) {
  transaction.batch.erase(store::Table::blobs, owned_key(blob.owner, blob.digest.view()));
  transaction.views.blobs.erase(blob.owner, blob.digest);
  transaction.release(blob.owner, blob.digest);
}

}  // namespace vcp::server

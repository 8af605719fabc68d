// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include "engine/transaction.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::SetPtr;

Result<SetPtr> CreateSet::run(Transaction& transaction) const {
  VCP_TRY(transaction.views.may_store(spec.owner, 0, 1));
  SetPtr set = transaction.scheduler.create_set(transaction.now, spec);
  transaction.views.doubts.assume_sound(set->id);
  return set;
}

Result<SetPtr> CancelSet::run(Transaction& transaction) const {
  return transaction.scheduler.cancel_set(transaction.now, id);
}

Result<SetPtr> GetSet::run(Transaction& transaction) const {
  SetPtr set = transaction.scheduler.find_set(id);
  if (!set) return not_found("set");
  return set;
}

}  // namespace vcp::server

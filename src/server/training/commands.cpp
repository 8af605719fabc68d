// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include "engine/transaction.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

Result<FlJobView> CreateFlJob::run(Transaction& transaction) {
  return transaction.fl_jobs->create(transaction, std::move(owner), std::move(terms),
                                     std::move(plan));
}

bool CreateFlJob::still_exists(Transaction& transaction, const std::string& /*owner*/,
                               const OriginalResponse& original) {
  const auto id = FlJobId::parse(original.response.subject);
  return id && transaction.fl_jobs->find(*id);
}

Result<FlJobView> SetFlModel::run(Transaction& transaction) const {
  return transaction.fl_jobs->set_model(transaction, id, model);
}

Result<Stored<FlUpdate>> AcceptFlUpdate::run(Transaction& transaction) const {
  VCP_TRY_ASSIGN(const bool repeated, transaction.fl_jobs->accept(transaction, id, update));
  return Stored<FlUpdate>{.record = update, .is_new = !repeated};
}

bool AcceptFlUpdate::replay(Transaction& transaction, const OriginalResponse& original) const {
  return transaction.fl_jobs->find(id) && original.response.subject == update.client;
}

Result<FlJobView> PauseFlJob::run(Transaction& transaction) const {
  return transaction.fl_jobs->pause(transaction, id);
}

Result<FlJobView> ResumeFlJob::run(Transaction& transaction) const {
  return transaction.fl_jobs->resume(transaction, id);
}

Result<> DeleteFlJob::run(Transaction& transaction) const {
  return transaction.fl_jobs->erase(transaction, id);
}

}  // namespace vcp::server

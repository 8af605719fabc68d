// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include "engine/transaction.hpp"
#include "records/keys.hpp"
#include "state/recovery.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Updates an existing module, which must include its description.
void change_module(Transaction& transaction, Module module) {
  transaction.batch.put(store::Table::modules, owned_key(module.owner, module.digest.view()),
                        encode(module));
  transaction.views.modules.put(in_memory(std::move(module)));
}

/// Assigns the name to `module` and removes it from its previous holder. `module` must include its
/// description.
Result<> name_module(Transaction& transaction, Module& module, const PutModule::Naming& naming) {
  if (naming.name.empty() || naming.name == module.name) return {};
  if (!module.name.empty() && !naming.replaces) {
    return fail(Code::conflict, "the module already has the name " + module.name +
                                    "; to change it, add replace=true");
  }
  if (const auto holder = transaction.views.modules.find_named(module.owner, naming.name)) {
    if (!naming.replaces) {
      return fail(Code::conflict, "the name " + naming.name + " already belongs to " +
                                      holder->digest.to_string() +
                                      "; to give it to this module, add replace=true");
    }
    VCP_TRY_ASSIGN(auto description, transaction.views.description_of(*holder));
    Module nameless = *holder;
    nameless.description = std::move(description);
    nameless.name.clear();
    change_module(transaction, std::move(nameless));
  }
  module.name = naming.name;
  return {};
}

}  // namespace

Result<Stored<Module>> PutModule::run(Transaction& transaction) {
  const auto known = transaction.views.modules.find(module.owner, module.digest);
  if (known) {
    module.created_at = known->created_at;
    module.name = known->name;
    module.file_name = known->file_name;
  } else {
    VCP_TRY(transaction.views.may_store(module.owner, {module.digest, module.size}, 1));
  }
  VCP_TRY(name_module(transaction, module, naming));
  if (!naming.file_name.empty()) module.file_name = naming.file_name;
  if (!known) {
    put_module(transaction, module);
  } else if (known->name != module.name || known->file_name != module.file_name) {
    change_module(transaction, module);
  }
  return Stored<Module>{.record = std::move(module), .is_new = !known};
}

bool PutModule::still_exists(Transaction& transaction, const std::string& owner,
                             const OriginalResponse& original) {
  const auto digest = Digest::parse(original.response.subject);
  return digest && transaction.views.modules.find_usable(owner, *digest);
}

Result<> DeleteModule::run(Transaction& transaction) const {
  const auto module = transaction.views.modules.find(owner, digest);
  if (!module) return not_found("module");
  if (transaction.views.fl_jobs.uses_module(*module)) {
    return fail(Code::conflict, "unfinished federated learning jobs need this module");
  }
  const scheduler::Scheduler& scheduler = transaction.scheduler;
  if (module->is_published() ? scheduler.uses_content(digest)
                             : scheduler.uses_content(owner, digest)) {
    return fail(Code::conflict, "unfinished tasks need this module");
  }
  erase_module(transaction, *module);
  return {};
}

void put_module(Transaction& transaction, Module module) {
  transaction.refer(module.owner, module.digest, module.size);
  change_module(transaction, std::move(module));
}

void erase_module(Transaction& transaction, const Module& module) {
  transaction.batch.erase(store::Table::modules, owned_key(module.owner, module.digest.view()));
  transaction.views.modules.erase(module.owner, module.digest);
  transaction.release(module.owner, module.digest);
  transaction.forget_lookups();
}

}  // namespace vcp::server

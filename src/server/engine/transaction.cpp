// SPDX-License-Identifier: Apache-2.0
#include "transaction.hpp"

#include <algorithm>

#include "consumer.hpp"
#include "records/keys.hpp"
#include "vcp/base/check.hpp"

namespace vcp::server {

using store::Table;

Consumer& Transaction::find_consumer(const std::type_info& type) const {
  const auto found =
      std::ranges::find_if(consumers_, [&type](Consumer* each) { return typeid(*each) == type; });
  VCP_CHECK(found != consumers_.end());
  return **found;
}

Result<> Transaction::check_token(const std::optional<TokenId>& id) {
  if (!id || id == last_token_) return {};
  Result<> valid = views.tokens.check(*id, now);
  if (valid) last_token_ = id;
  return valid;
}

bool Transaction::has_module(const std::string& owner, const Digest& digest) {
  const bool is_cached = last_module_ && last_module_->digest == digest &&
                         (last_module_->owner == owner || last_module_->is_published());
  if (!is_cached) last_module_ = views.modules.find_usable(owner, digest);
  return last_module_ != nullptr;
}

void Transaction::refer(const std::string& owner, const Digest& digest, std::uint64_t size) {
  services.contents.refer(batch, commit, digest, size);
  const Holding before = views.usage.holding(owner, digest);
  const Holding after{
      .size = size, .references = before.references + 1, .used_at = std::max(before.used_at, now)};
  views.usage.put(batch, commit, owner, digest, before, after);
}

void Transaction::release(const std::string& owner, const Digest& digest, Time used_at) {
  if (services.contents.release(batch, commit, digest).last) unreferenced.push_back(digest);
  const Holding before = views.usage.holding(owner, digest);
  if (before.references == 0) return;
  Holding after = before;
  --after.references;
  after.used_at = std::max(before.used_at, used_at);
  views.usage.put(batch, commit, owner, digest, before, after);
}

void Transaction::record_new(const model::Task& task) {
  const model::TaskSpec& spec = *task.spec;
  if (spec.repairs_row()) {
    note_replaced(batch, spec.set->set, task.id);  // It stays outside the index until it succeeds.
  } else if (spec.set) {
    batch.put(Table::set_tasks, place_key(*spec.set), task.id.view());
  }
  if (spec.set && spec.set->segment && spec.lineage->previous) {
    note_replaced(batch, spec.set->set, spec.lineage->previous->task);
  }
  for (const model::Payload* payload : spec.payloads()) {
    refer(spec.owner, *payload->content, payload->size);
  }
}

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#include "restored.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "records/training/records.hpp"
#include "state/events/event_log.hpp"
#include "state/recovery.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

constexpr std::string_view kCopiedAtKey = "copied_at";  // in Table::meta

}  // namespace

void mark_as_copy(store::Batch& batch, Time now) {
  batch.put(Table::meta, kCopiedAtKey, to_rfc3339(now));
}

Result<> mark_as_rewound(store::Batch& batch, const store::Backend& store, Time now) {
  spdlog::warn(
      "the store has gone back in time, so nodes that were caught since are trusted again, and "
      "their results no longer show as suspect. Run `vcp nodes distrust NODE` for each that you "
      "know of, and `vcp sets check ID --sample 300` on the results that matter");
  batch.put(Table::meta, kFlRewoundKey, to_rfc3339(now));
  VCP_TRY_ASSIGN(const auto last, stored_epoch(store));
  const std::chrono::microseconds since_1970 = now.time_since_epoch();
  const auto first = static_cast<std::uint64_t>(since_1970.count());
  put_epoch(batch, std::max(last.value_or(Epoch{}), Epoch{first}));
  return EventLog::renumber(store, batch, first);
}

Result<> adopt_copy(store::Backend& store, Time now) {
  VCP_TRY_ASSIGN(const auto copied_at, store.get(Table::meta, kCopiedAtKey));
  if (!copied_at) return {};
  store::Batch batch;
  VCP_TRY(mark_as_rewound(batch, store, now));
  batch.erase(Table::meta, kCopiedAtKey);
  const Result<> committed = store.commit(batch);
  if (committed) spdlog::warn("this store was restored from a backup made at {}", *copied_at);
  return committed;
}

}  // namespace vcp::server

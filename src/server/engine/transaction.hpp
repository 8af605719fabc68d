// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <typeinfo>
#include <vector>

#include "command.hpp"
#include "idempotency_key.hpp"
#include "records/records.hpp"
#include "state/events/event_log.hpp"
#include "state/services.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/scheduler/scheduler.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

class Consumer;

/// The context in which commands run during one commit cycle. A command calls the scheduler, or
/// changes a view and adds the same change to the batch, which the writer then commits.
class Transaction {
 public:
  Transaction(scheduler::Scheduler& mesh_scheduler, Time at, std::uint64_t number,
              store::Batch& changes, UuidSource& source, Services& shared,
              std::span<Consumer* const> consumers)
      : scheduler(mesh_scheduler),
        now(at),
        commit(number),
        batch(changes),
        services(shared),
        views(shared.views),
        ids_(source),
        consumers_(consumers) {}

  scheduler::Scheduler& scheduler;
  const Time now;
  const std::uint64_t commit;
  store::Batch& batch;
  Services& services;
  Views& views;

  /// Returns the consumer of this class, for the commands of its own feature.
  template <class C>
  [[nodiscard]] C& consumer() const {
    return static_cast<C&>(find_consumer(typeid(C)));
  }

  template <class Id>
  [[nodiscard]] Id next_id() {
    return ids_.next<Id>(now);
  }

  /// These look up a token or a module in the views. The last hit is cached to avoid locking, since
  /// a cycle often handles many similar submissions.
  [[nodiscard]] Result<> check_token(const std::optional<TokenId>& id);  ///< passes if unset

  /// Returns whether the module is the owner's own, or published.
  [[nodiscard]] bool has_module(const std::string& owner, const Digest& digest);

  /// Clears that cache. Call this when a token or a module changes.
  void forget_lookups() {
    last_token_.reset();
    last_module_.reset();
  }

  /// Records a new task's position in its set, and its references to content.
  void record_new(const model::Task& task);

  /// Adds an event, which subscribers see once this commit is durable.
  void announce(decltype(Event::subject) subject) {
    announced.push_back({.at = now, .subject = std::move(subject)});
  }

  /// Adds a reference to content, and charges the content to `owner`.
  void refer(const std::string& owner, const Digest& digest, std::uint64_t size);

  /// Removes a reference to content. An unreferenced file is deleted once this commit is durable.
  /// `used_at` is when the record last used the content, if known.
  void release(const std::string& owner, const Digest& digest, Time used_at = {});

  Events announced = {};
  std::uint64_t forgotten = 0;             ///< the number of deleted tasks
  bool has_forgotten_checkpoints = false;  ///< some of these tasks had checkpoints
  bool has_changed_repairs = false;        ///< a task was given a repair, or deleted with one
  std::vector<Contents::Pin> pins = {};    ///< keep content until the consumers have counted it
  std::vector<Digest> unreferenced = {};   ///< content to remove once this commit is durable

 private:
  [[nodiscard]] Consumer& find_consumer(const std::type_info& type) const;

  UuidSource& ids_;
  std::span<Consumer* const> consumers_;
  std::optional<TokenId> last_token_;
  Catalog<Module>::Ptr last_module_;
};

}  // namespace vcp::server

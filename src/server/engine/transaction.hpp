// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "command.hpp"
#include "idempotency_key.hpp"
#include "records/records.hpp"
#include "state/events/event_log.hpp"
#include "state/services.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/scheduler/scheduler.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// The context in which commands run during one commit cycle. Commands use it to call the scheduler
/// and to read and change records. The writer commits the changes.
class Transaction {
 public:
  Transaction(scheduler::Scheduler& mesh_scheduler, Time at, std::uint64_t number,
              store::Batch& changes, UuidSource& source, Services& services)
      : scheduler(mesh_scheduler),
        now(at),
        commit(number),
        batch(changes),
        views(services.views),
        ids_(source),
        services_(services) {}

  scheduler::Scheduler& scheduler;
  const Time now;
  const std::uint64_t commit;
  store::Batch& batch;
  const Views& views;

  [[nodiscard]] bool has_fl_jobs() const { return services_.fl_jobs != nullptr; }

  /// Returns the FL jobs, which must have been attached to the coordinator.
  [[nodiscard]] FlJobs& fl_jobs() const {
    VCP_CHECK(has_fl_jobs());
    return *services_.fl_jobs;
  }

  [[nodiscard]] WebhookOutbox& webhooks() const { return *services_.webhooks; }

  template <class Id>
  [[nodiscard]] Id next_id() {
    return ids_.next<Id>(now);
  }

  /// These look up a token or a module in the views. The last hit is cached to avoid locking, since
  /// a cycle often handles many similar submissions.
  [[nodiscard]] Result<> check_token(const std::optional<TokenId>& id);  ///< passes if unset

  /// Returns whether the module is the owner's own, or published.
  [[nodiscard]] bool has_module(const std::string& owner, const Digest& digest);

  void put_token(Token token);
  void erase_token(const TokenId& id);
  void put_invitation(Invitation invitation);
  void erase_invitation(const InvitationId& id);
  [[nodiscard]] Result<> remove_node(const NodeId& id);  ///< also erases the node's token
  void put_module(Module module);
  void change_module(Module module);  ///< updates an existing module; needs the full description
  void erase_module(const Module& module);
  void put_blob(Blob blob);
  void renew_blob(const Blob& blob);  ///< records that the blob was uploaded again
  void erase_blob(const Blob& blob);
  void put_circuit(Circuit circuit);  ///< adds a circuit or replaces its files
  [[nodiscard]] TokenId next_token_id() { return ids_.next<TokenId>(now); }
  [[nodiscard]] InvitationId next_invitation_id() { return ids_.next<InvitationId>(now); }

  /// Calls Scheduler::submit and adds references to the task's content. Fails with `invalid` if a
  /// task or set that it depends on does not exist or ended without completing.
  [[nodiscard]] Result<model::TaskPtr> submit(
      model::TaskSpec&& spec, std::optional<model::TaskStatus> again = std::nullopt);

  /// Completes a task that is ready to run by reusing the result of an equal task, if there is one.
  void complete_by_reuse(const model::Task& task);

  /// Records a new task's position in its set, and its references to content.
  void record_new(const model::Task& task);

  /// Adds an event, which subscribers see once this commit is durable.
  void announce(Event::OfRound round) {
    announced.push_back({.at = now, .subject = std::move(round)});
  }

  /// Adds a receipt to the transparency log, stores it under `key`, and returns its digest.
  Digest issue_receipt(std::string_view key, std::string_view receipt) {
    return services_.receipts.issue(batch, key, receipt);
  }

  /// Adds a reference to content, and charges the content to `owner`.
  void refer(const std::string& owner, const Digest& digest, std::uint64_t size);

  /// Removes a reference to content. An unreferenced file is deleted once this commit is durable.
  /// `used_at` is when the record last used the content, if known.
  void release(const std::string& owner, const Digest& digest, Time used_at = {});

  /// Removes ended tasks from the views. The caller must erase their records.
  void forget_tasks(std::span<const TaskId> ids);

  Events announced = {};
  std::uint64_t forgotten = 0;            ///< the number of deleted tasks
  std::vector<Digest> unreferenced = {};  ///< content to remove once this commit is durable

 private:
  struct ReusableResult;
  [[nodiscard]] Result<std::optional<ReusableResult>> find_reusable(const model::TaskSpec& spec);
  [[nodiscard]] Result<model::TaskPtr> submit_or_reuse(model::TaskSpec&& spec,
                                                       std::optional<model::TaskStatus> again);
  void refer_to_results(const model::Task& task);

  UuidSource& ids_;
  Services& services_;
  std::optional<TokenId> last_token_;
  Catalog<Module>::Ptr last_module_;
};

}  // namespace vcp::server

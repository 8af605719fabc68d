// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "sim/promises/promises.hpp"
#include "webhooks/sender.hpp"

namespace vcp::sim {

/// The promises about webhooks. It derives what each receiver is owed from the durable records of
/// tasks, sets and jobs, and compares the calls with that.
class WebhookPromises final : public Watcher {
 public:
  explicit WebhookPromises(Promises& promises) : promises_(promises) {}

  void stored(const store::Batch& batch, const Durable& durable) override;
  void started(server::Assembly& parts) override;
  void look(server::Assembly& parts, bool disk_failed) override;

  /// Notes that a server has started, and returns the number by which its calls are known.
  [[nodiscard]] std::uint64_t new_caller() { return ++callers_; }

  void called(std::uint64_t caller, const server::WebhookCall& call);

  /// Notes that the caller is about to be told that its call has failed.
  void failed(std::uint64_t caller, const server::DeliveryId& id);

  /// Notes that the receiver has accepted the call.
  void received(const server::WebhookCall& call);

  /// Returns how many endings have yet to be received, or to be recorded as delivered.
  [[nodiscard]] std::size_t unfinished() const;

 private:
  /// The type of an event, and the id of its task, set or job.
  using Ending = std::pair<std::string, std::string>;

  /// A job can be paused several times, so all of these are counted.
  struct Account {
    std::size_t owed = 0;
    std::set<server::DeliveryId> called;
    std::set<server::DeliveryId> received;
  };

  struct Calls {
    std::string payload;
    std::set<std::uint64_t> satisfied;  ///< the callers whose last call has not failed
    bool last_failed = false;
  };

  void store_task(const model::Task& task);
  void store_set(const model::Set& set);
  void store_job(const server::FlJob& job);
  void store_delivery(const server::Delivery& delivery);
  void owe(const std::string& owner, const Ending& ending, bool is_set_member = false);
  [[nodiscard]] Account& account_of(const server::Delivery& delivery);
  void check_views(server::Assembly& parts);

  Promises& promises_;
  std::map<server::WebhookId, server::Webhook> webhooks_;
  std::set<TaskId> ended_tasks_;
  std::set<model::SetId> ended_sets_;
  std::map<FlJobId, server::FlState> job_states_;
  std::map<std::pair<server::WebhookId, Ending>, Account> accounts_;
  std::set<server::DeliveryId> pending_;  ///< in the store
  std::map<server::DeliveryId, Calls> calls_;
  std::uint64_t callers_ = 0;
  std::uint64_t leader_ = 0;  ///< the caller that serves requests
};

}  // namespace vcp::sim

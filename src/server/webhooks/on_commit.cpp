// SPDX-License-Identifier: Apache-2.0
#include "on_commit.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include "commands.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::server {

namespace {

/// Turns the changes of one cycle into deliveries for the webhooks that subscribe to them.
class WebhookFanOut {
 public:
  explicit WebhookFanOut(Transaction& transaction)
      : transaction_(transaction), outbox_(outbox_of(transaction)) {}

  void run(const scheduler::Changes& changes) {
    for (const auto& change : changes.tasks) on_task(*change.record);
    for (const auto& change : changes.sets) on_set(*change.record);
    for (const Event& event : transaction_.announced) {
      if (const auto* round = std::get_if<Event::OfRound>(&event.subject)) on_round(*round);
    }
    for (const auto& [id, count] : dropped_) outbox_.count_dropped(transaction_, id, count);
  }

 private:
  void on_task(const model::Task& task) {
    const model::TaskSpec& spec = *task.spec;
    // Training tasks and continued segments are only steps of what the owner has submitted.
    if (!is_final(task.status) || spec.training || task.next) return;
    const bool is_set_member = spec.set && !spec.is_set_a_run();
    for (const WebhookPtr& webhook : enabled_for(spec.owner)) {
      if (is_set_member && !webhook->spec.set_tasks) continue;
      if (!std::ranges::includes(*spec.tags, webhook->spec.tags)) continue;
      offer(*webhook, "task.", to_string(task.status), task);
    }
  }

  void on_set(const model::Set& set) {
    if (!set.has_ended()) return;
    // A retried set can end again within one cycle, or change without running anything.
    const model::SetPtr before = transaction_.views.sets.find(set.id);
    if (before && before->has_ended() && before->updated_at == set.updated_at) return;
    for (const WebhookPtr& webhook : enabled_for(set.spec.owner)) {
      offer(*webhook, "set.", to_string(set.status()), set);
    }
  }

  void on_round(const Event::OfRound& round) {
    const auto view = transaction_.views.fl_jobs.find(FlJobId::parse(round.job).value());
    if (!view) return;
    for (const WebhookPtr& webhook : enabled_for(round.owner)) {
      offer(*webhook, "fl_job.", round.state, *view->job);
    }
  }

  template <class Subject>
  void offer(const Webhook& webhook, std::string_view prefix, std::string_view outcome,
             const Subject& subject) {
    std::string type = std::string(prefix).append(outcome);
    if (std::ranges::count(webhook.spec.events, type) == 0) return;
    if (!outbox_.has_room(webhook.id)) {
      ++dropped_[webhook.id];
      return;
    }
    outbox_.add(transaction_, webhook.id,
                webhook_event(std::move(type), transaction_.now, subject));
  }

  const std::vector<WebhookPtr>& enabled_for(const std::string& owner) {
    const auto [entry, is_new] = enabled_.try_emplace(owner);
    if (is_new) {
      entry->second = outbox_.registry().list(owner);
      std::erase_if(entry->second, [this](const WebhookPtr& webhook) {
        return !outbox_.why_disabled(*webhook, transaction_.now).empty();
      });
    }
    return entry->second;
  }

  Transaction& transaction_;
  WebhookOutbox& outbox_;
  std::map<std::string, std::vector<WebhookPtr>> enabled_;  ///< by owner
  std::map<WebhookId, std::uint64_t> dropped_;
};

}  // namespace

void WebhookDispatcher::dispatch(const scheduler::Changes& changes, CommitCycle& cycle) {
  WebhookFanOut(cycle.transaction).run(changes);
  if (is_closed_) return;
  for (WebhookCall& due : outbox_.take_due(cycle.transaction.now)) {
    cycle.follow_up([this, call = std::move(due)] { start_call(call); });
  }
}

void WebhookDispatcher::start_call(const WebhookCall& call) {
  const auto done = [this, delivery = call.delivery, now = clock_.now(),
                     steady = clock_.steady()](Result<WebhookResponse> response) {
    queue_.send(RecordDeliveryAttempt{.delivery = delivery,
                                      .started_at = now,
                                      .duration = clock_.steady() - steady,
                                      .response = std::move(response)});
  };
  const Result<WebhookSender*> sender = outbox_.sender();
  if (!sender) return done(std::unexpected(sender.error()));
  (*sender)->send(call, done);
}

void WebhookDispatcher::roll_back(RecoveredState& /*stored*/) {
  if (const Result<> loaded = outbox_.load(); !loaded) {
    spdlog::error("the stored webhooks can no longer be read: {}", loaded.error().message);
  }
}

}  // namespace vcp::server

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
    for (const auto& [id, count] : dropped_) {
      outbox_.count_dropped(transaction_, id, count, "its queue is full (webhook_queue)");
    }
  }

 private:
  void on_task(const model::Task& task) {
    const model::TaskSpec& spec = *task.spec;
    // Training tasks and continued segments are only steps of what the owner has submitted.
    if (!is_final(task.status) || spec.training || task.next) return;
    for (const WebhookPtr& webhook : webhooks_of(spec.owner)) {
      if (!std::ranges::includes(*spec.tags, webhook->spec.tags)) continue;
      if (spec.set && !spec.is_set_a_run()) {
        const TaggedSet tagged{.webhook = webhook->id, .set = spec.set->set};
        if (webhook->tags_select_sets) outbox_.remember(transaction_, tagged);
        if (!webhook->spec.set_tasks) continue;
      }
      offer(*webhook, std::string("task.").append(to_string(task.status)), task);
    }
  }

  void on_set(const model::Set& set) {
    if (!set.has_ended()) return;
    // A retried set can end again within one cycle, or change without running anything.
    const model::SetPtr before = transaction_.views.sets.find(set.id);
    const bool is_news = !before || !before->has_ended() || before->updated_at != set.updated_at;
    for (const WebhookPtr& webhook : webhooks_of(set.spec.owner)) {
      const TaggedSet tagged{.webhook = webhook->id, .set = set.id};
      if (webhook->tags_select_sets ? outbox_.forget(transaction_, tagged) : is_news) {
        offer(*webhook, std::string("set.").append(to_string(set.status())), set);
      }
    }
  }

  void on_round(const Event::OfRound& round) {
    const std::string type = "fl_job." + round.state;
    const auto view = transaction_.views.fl_jobs.find(FlJobId::parse(round.job).value());
    for (const WebhookPtr& webhook : webhooks_of(round.owner)) {
      if (view) {
        offer(*webhook, type, *view->job);
      } else if (std::ranges::count(webhook->spec.events, type) > 0) {
        outbox_.count_dropped(transaction_, webhook->id, 1, "a job was deleted as it ended");
      }
    }
  }

  /// Queues the event also for a disabled webhook, which gets it once it is enabled.
  template <class Subject>
  void offer(const Webhook& webhook, const std::string& type, const Subject& subject) {
    if (std::ranges::count(webhook.spec.events, type) == 0) return;
    if (!outbox_.has_room(webhook.id)) {
      ++dropped_[webhook.id];
      return;
    }
    if (outbox_.registry().count(webhook.id, DeliveryStatus::pending) == 0)
      warn_if_disabled(webhook);
    outbox_.add(transaction_, webhook.id, webhook_event(type, transaction_.now, subject));
  }

  void warn_if_disabled(const Webhook& webhook) const {
    const std::string why = outbox_.why_disabled(webhook, transaction_.now);
    if (why.empty()) return;
    spdlog::warn("webhook {} of {} is disabled, because {}; its events wait until it is enabled",
                 webhook.id.to_string(), webhook.owner, why);
  }

  const std::vector<WebhookPtr>& webhooks_of(const std::string& owner) {
    const auto [entry, is_new] = by_owner_.try_emplace(owner);
    if (is_new) entry->second = outbox_.registry().list(owner);
    return entry->second;
  }

  Transaction& transaction_;
  WebhookOutbox& outbox_;
  std::map<std::string, std::vector<WebhookPtr>> by_owner_;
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
  const auto done = [this, call, now = clock_.now(),
                     steady = clock_.steady()](Result<WebhookResponse> response) {
    queue_.send(RecordDeliveryAttempt{.call = call,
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

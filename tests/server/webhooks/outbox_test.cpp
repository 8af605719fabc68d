// SPDX-License-Identifier: Apache-2.0
#include "webhooks/outbox.hpp"

#include <deque>

#include "server/fixture.hpp"
#include "webhooks/commands.hpp"

namespace vcp::server {
namespace {

/// Keeps each call open until the test answers it.
struct HeldWebhookSender final : WebhookSender {
  [[nodiscard]] Result<> check(std::string_view /*url*/) const override { return {}; }
  void send(WebhookCall call, Done done) override {
    calls.emplace_back(std::move(call), std::move(done));
  }

  std::deque<std::pair<WebhookCall, Done>> calls;
};

class Webhooks : public CoordinatorTest {
 protected:
  Webhooks() {
    parts_->consumers.webhooks.outbox().attach(sender_);
    id_ = subscribe("ann");
  }

  WebhookId subscribe(const std::string& owner) {
    const CreateWebhook command{{.owner = owner, .spec = {.events = {"task.cancelled"}}}};
    return await(parts_->coordinator.send(command)).value()->id;
  }

  void restart() {
    sender_.calls.clear();
    open();
    parts_->consumers.webhooks.outbox().attach(sender_);
  }

  DeliveryId ping(const WebhookId& id) {
    return await(parts_->coordinator.send(PingWebhook{id})).value()->id;
  }

  /// Lets time pass, and returns the number of open calls.
  std::size_t calls_after(Duration time = {}) {
    pass(time);
    settle();
    return sender_.calls.size();
  }

  /// Answers the oldest open call.
  void answer(std::uint32_t status, Duration retry_after = {}) {
    ASSERT_GT(calls_after(), 0U);
    sender_.calls.front().second(WebhookResponse{.status = status, .retry_after = retry_after});
    sender_.calls.pop_front();
    pass({});
  }

  const WebhookRegistry& registry() { return parts_->consumers.webhooks.outbox().registry(); }

  HeldWebhookSender sender_;
  WebhookId id_;
};

TEST_F(Webhooks, NobodyIsCalledBeforeTheChangeIsDurable) {
  const TaskId task = await(submit()).value()->id;
  backend_.hold();
  const auto cancelled = start(cancel(task));
  run_until_held();
  EXPECT_TRUE(sender_.calls.empty());
  backend_.release();
  EXPECT_EQ(calls_after(), 1U);
}

TEST_F(Webhooks, AFailedCommitLeavesNoDelivery) {
  const TaskId task = await(submit()).value()->id;
  backend_.fail({.code = Code::io, .message = "the disk has failed"});
  EXPECT_FALSE(await(cancel(task)).has_value());
  settle();
  EXPECT_TRUE(sender_.calls.empty());
  EXPECT_EQ(registry().count(id_, DeliveryStatus::pending), 0U);
}

TEST_F(Webhooks, TheDelayDoublesUntilTheDeliveryIsGivenUp) {
  const DeliveryId delivery = ping(id_);
  for (int failures = 0; failures < 19; ++failures) {
    answer(500);
    const Duration delay(5'000 << std::min(failures, 12));
    ASSERT_EQ(calls_after(delay * 9 / 10), 0U);
    ASSERT_EQ(calls_after(delay / 10), 1U);
  }
  answer(500);
  EXPECT_EQ(calls_after(std::chrono::days(1)), 0U);
  EXPECT_EQ(registry().find(id_, delivery)->status, DeliveryStatus::failed);
  EXPECT_EQ(registry().find(id_)->failed, 1U);

  ASSERT_TRUE(await(parts_->coordinator.send(RetryDelivery{id_, delivery})).has_value());
  answer(500);
  EXPECT_EQ(calls_after(std::chrono::seconds(5)), 1U);
  EXPECT_EQ(registry().find(id_, delivery)->attempts.size(), kMaxDeliveryAttempts);
}

TEST_F(Webhooks, FailedDeliveriesAreReplayedOrCountedAsDropped) {
  options_.webhooks.max_pending = 1;
  restart();
  const auto give_up = [this] {
    const DeliveryId delivery = ping(id_);
    for (std::uint32_t i = 0; i < kMaxDeliveryAttempts; ++i) {
      answer(500);
      pass(std::chrono::hours(6));
    }
    return delivery;
  };
  give_up();
  const DeliveryId kept = give_up();
  EXPECT_EQ(registry().find(id_)->dropped, 1U);

  const ReplayDeliveries replay{
      .webhook = id_, .created_after = Time::min(), .created_before = Time::max()};
  ping(id_);
  EXPECT_EQ(await(parts_->coordinator.send(replay)).value().remaining, 1U);
  answer(200);
  EXPECT_EQ(await(parts_->coordinator.send(replay)).value().replayed, 1U);
  ASSERT_EQ(calls_after(), 1U);
  EXPECT_EQ(sender_.calls.front().first.delivery->id, kept);
}

TEST_F(Webhooks, RetryAfterCountsUpToTheLongestDelay) {
  ping(id_);
  answer(429, std::chrono::days(30));
  EXPECT_EQ(calls_after(std::chrono::hours(5)), 0U);
  EXPECT_EQ(calls_after(std::chrono::hours(1)), 1U);
}

TEST_F(Webhooks, RetryAfterHoldsBackEveryDeliveryAlsoAfterARestart) {
  ping(id_);
  answer(503, std::chrono::minutes(1));
  ping(id_);
  ping(id_);
  EXPECT_EQ(calls_after(std::chrono::seconds(30)), 0U);
  restart();
  EXPECT_EQ(calls_after(std::chrono::seconds(29)), 0U);
  EXPECT_EQ(calls_after(std::chrono::seconds(1)), 3U);
}

TEST_F(Webhooks, TooManyRequestsWithoutRetryAfterPauseForTheFirstDelay) {
  ping(id_);
  answer(429);
  ping(id_);
  EXPECT_EQ(calls_after(std::chrono::seconds(4)), 0U);
  EXPECT_EQ(calls_after(std::chrono::seconds(1)), 2U);
}

TEST_F(Webhooks, AFormerReceiverNeitherDisablesNorPausesTheWebhook) {
  ping(id_);
  ASSERT_EQ(calls_after(), 1U);
  const SetWebhookUrl command{.id = id_, .url = "new", .token = std::nullopt};
  ASSERT_TRUE(await(parts_->coordinator.send(command)).has_value());
  answer(410, std::chrono::hours(1));
  ASSERT_EQ(calls_after(), 1U);
  EXPECT_EQ(sender_.calls.front().first.webhook->spec.url, "new");
}

TEST_F(Webhooks, ThePreviousSecretSignsOnlyDuringTheOverlap) {
  const RotateWebhookSecret command{.id = id_, .secret = "new", .overlap = std::chrono::hours(1)};
  const WebhookPtr rotated = await(parts_->coordinator.send(command)).value();
  EXPECT_TRUE(rotated->has_two_secrets(clock_.now() + std::chrono::minutes(59)));
  EXPECT_FALSE(rotated->has_two_secrets(clock_.now() + std::chrono::hours(1)));
}

TEST_F(Webhooks, SettingTheClockBackDelaysNoRetry) {
  ping(id_);
  answer(500);
  set_clock(-std::chrono::days(1));
  EXPECT_EQ(calls_after(std::chrono::seconds(5)), 1U);
}

TEST_F(Webhooks, ARestartRepeatsOpenCallsAndKeepsDelays) {
  ping(id_);
  answer(200);
  ping(id_);
  answer(500);
  const DeliveryId interrupted = ping(id_);
  restart();
  ASSERT_EQ(calls_after(), 1U);
  EXPECT_EQ(sender_.calls.front().first.delivery->id, interrupted);
  EXPECT_EQ(calls_after(std::chrono::seconds(5)), 2U);
}

TEST_F(Webhooks, ARetryDuringACallDoesNotStartAnother) {
  ASSERT_TRUE(await(parts_->coordinator.send(RetryDelivery{id_, ping(id_)})).has_value());
  EXPECT_EQ(calls_after(), 1U);
}

TEST_F(Webhooks, DeletionDuringACallLeavesNoRecord) {
  const std::size_t with_webhook = records(store::Table::meta);
  ping(id_);
  ASSERT_TRUE(await(parts_->coordinator.send(DeleteWebhook{id_})).has_value());
  answer(500);
  EXPECT_EQ(calls_after(std::chrono::minutes(1)), 0U);
  EXPECT_EQ(records(store::Table::meta), with_webhook - 1);
}

TEST_F(Webhooks, OldDeliveriesLeaveTheStore) {
  for (std::size_t i = 0; i < kKeepDelivered + 3; ++i) {
    ping(id_);
    answer(204);
  }
  restart();
  EXPECT_EQ(registry().count(id_, DeliveryStatus::delivered), kKeepDelivered);
  EXPECT_EQ(registry().find(id_)->delivered, kKeepDelivered + 3);
}

TEST_F(Webhooks, ManySlowReceiversLeaveACallForEveryOther) {
  for (std::size_t slow = 0; slow < kMaxSharedWebhookCalls / kMaxCallsPerWebhook; ++slow) {
    const WebhookId id = subscribe(std::to_string(slow));
    for (std::size_t i = 0; i <= kMaxCallsPerWebhook; ++i) ping(id);
  }
  ASSERT_EQ(calls_after(), kMaxSharedWebhookCalls);
  ping(id_);
  ping(id_);
  ASSERT_EQ(calls_after(), kMaxSharedWebhookCalls + 1);
  EXPECT_EQ(sender_.calls.back().first.webhook->id, id_);
}

TEST_F(Webhooks, AnExpiredTokenStopsRetriesUntilTheWebhookIsEnabled) {
  const Token token{.expires_at = clock_.now() + std::chrono::seconds(1)};
  ASSERT_TRUE(
      await(run([&](Transaction& transaction) { put_token(transaction, token); })).has_value());
  ASSERT_TRUE(await(parts_->coordinator.send(EnableWebhook{id_, token.id})).has_value());
  ping(id_);
  answer(500);
  EXPECT_EQ(calls_after(std::chrono::minutes(1)), 0U);
  EXPECT_FALSE(parts_->consumers.webhooks.outbox().next_due().has_value());
  ASSERT_TRUE(await(parts_->coordinator.send(EnableWebhook{id_, std::nullopt})).has_value());
  EXPECT_EQ(calls_after(), 1U);
}

}  // namespace
}  // namespace vcp::server

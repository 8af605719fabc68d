// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "assembly/assembly.hpp"
#include "content/commands.hpp"
#include "engine/transaction.hpp"
#include "held_backend.hpp"
#include "lib/store/directory.hpp"
#include "modules/commands.hpp"
#include "nodes/commands.hpp"
#include "tasks/commands.hpp"
#include "tasks/submit.hpp"
#include "tokens/commands.hpp"

namespace vcp::server {

class ManualClock final : public Clock {
 public:
  [[nodiscard]] Time now() const override { return steady_ + ahead_; }
  [[nodiscard]] Time steady() const override { return steady_; }
  void pass(Duration time) { steady_ += time; }

  /// Somebody sets the wall clock forward by that.
  void set(Duration by) { ahead_ += by; }

 private:
  Time steady_{Duration(180'000)};
  Duration ahead_{1'700'000'000'000};
};

/// What an operation gave, once it has.
template <class T>
using Pending = std::shared_ptr<std::optional<T>>;

/// A command that runs a test's own code, to reach states that no real command leads to.
template <class T = void>
struct Custom {
  std::function<Result<T>(Transaction&)> run;
};

/// A coordinator over a store that can be held up and that outlives it. The test's thread runs the
/// io_context, and only where it says so.
class CoordinatorTest : public testing::Test {
 protected:
  using Offers = std::vector<scheduler::Offer>;

  CoordinatorTest() { open(); }
  ~CoordinatorTest() override { backend_.release(); }

  /// Ends the coordinator as a restart of the process does, and opens another.
  [[nodiscard]] Result<> try_open() {
    parts_.reset();
    if (options_.receipts.keys.empty()) {
      options_.receipts.keys = {log::SignerKey::generate("log.example", random_).value()};
    }
    auto opened = Assembly::open(backend_, files_, clock_, random_, options_);
    if (!opened) return std::unexpected(opened.error());
    parts_ = std::move(*opened);
    parts_->io.get_executor().on_work_started();  // The loop must not stop when it runs dry.
    return {};
  }
  void open() { ASSERT_TRUE(try_open().has_value()); }

  // --- Running

  template <class T>
  Pending<T> start(Async<T> operation) {
    auto outcome = std::make_shared<std::optional<T>>();
    asio::co_spawn(parts_->io.get_executor(), keep(std::move(operation), outcome), asio::detached);
    return outcome;
  }

  /// Runs all that is ready.
  void settle() { parts_->io.poll(); }

  /// Runs until the condition holds; it must come to.
  template <class Condition>
  void run_until(Condition condition) {
    // What the committer does on its own thread posts nothing unless somebody waits for it.
    const auto too_late = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (!condition()) {
      if (std::chrono::steady_clock::now() > too_late) throw std::runtime_error("it never holds");
      parts_->io.run_one_for(std::chrono::milliseconds(10));
    }
  }

  template <class T>
  T await(const Pending<T>& pending) {
    run_until([&pending] { return pending->has_value(); });
    return std::move(**pending);
  }
  template <class T>
  T await(Async<T> operation) {
    return await(start(std::move(operation)));
  }

  /// Runs until the store holds up a commit, and what else is ready.
  void run_until_held() {
    settle();
    backend_.wait_until_held();
    settle();
  }

  /// Lets time pass, and a turn see it.
  void pass(Duration time) {
    clock_.pass(time);
    ASSERT_TRUE(await(look()).has_value());
  }

  /// Somebody sets the wall clock, and a turn sees it.
  void set_clock(Duration by) {
    clock_.set(by);
    ASSERT_TRUE(await(look()).has_value());
  }

  // --- Commands

  /// Runs `change` as a command.
  Async<Result<>> run(std::function<void(Transaction&)> change) {
    return parts_->coordinator.send(
        Custom<>{[change = std::move(change)](Transaction& transaction) {
          change(transaction);
          return Result<>();
        }});
  }

  /// A command that changes nothing.
  Async<Result<>> look() {
    return run([](Transaction&) {});
  }

  /// Returns a command that submits a task without checking its module, so that none is needed.
  static Custom<model::TaskPtr> submission(model::TaskSpec wanted) {
    return {[wanted = std::move(wanted)](Transaction& transaction) mutable {
      return submit_task(transaction, std::move(wanted));
    }};
  }

  Async<Result<model::TaskPtr>> submit(model::TaskSpec wanted) {
    return parts_->coordinator.send(submission(std::move(wanted)));
  }
  Async<Result<model::TaskPtr>> submit(const std::string& owner = "ann") {
    return submit(spec(owner));
  }

  /// Sends a command that yields a task as a creation. The response's body is the task's status.
  Async<Result<Created>> create(Result<Custom<model::TaskPtr>> command,
                                std::optional<IdempotencyKey> idempotency_key = std::nullopt) {
    co_return co_await parts_->coordinator.create(command, render_status, std::nullopt,
                                                  idempotency_key);
  }

  static StoredResponse render_status(const model::TaskPtr& task) {
    return {.status = 201,
            .body = std::string(to_string(task->status)),
            .subject = task->id.to_string()};
  }

  static model::Registration registration(const std::string& id, std::uint32_t slots = 4) {
    model::Registration node;
    node.id.value = id;
    node.owner = "ann";
    node.region = "eu";
    node.type = model::NodeType::compute;
    node.capabilities = {.bandwidth_mbps = 100, .cpu_cores = 4, .memory_gb = 16};
    node.slots = slots;
    return node;
  }

  /// Registers a new node that has no token.
  Async<Result<model::NodePtr>> add_node(const std::string& id, std::uint32_t slots = 4) {
    return parts_->coordinator.send(
        RegisterNode{.node = registration(id, slots), .kind = RegisterNode::Kind::local});
  }

  Async<Result<Offers>> lease(const std::string& node, Duration wait = Duration::zero()) {
    return parts_->consumers.polls.lease(NodeId{node}, 4, wait, client_.get_token());
  }

  template <class Id>
  auto wait_for_end(const Id& id, Duration wait) {
    return parts_->consumers.watches.ended(id, wait, client_.get_token());
  }

  Async<Result<model::TaskPtr>> report(const scheduler::Offer& offer,
                                       RunStatus outcome = RunStatus::ok) {
    scheduler::Report report;
    report.task = offer.task->id;
    report.node = offer.lease.node;
    report.epoch = offer.lease.epoch;
    report.outcome = outcome;
    return parts_->coordinator.send(ReportResult{.report = std::move(report)});
  }

  Async<Result<model::TaskPtr>> cancel(const TaskId& id) {
    return parts_->coordinator.send(CancelTask{id});
  }

  /// A task that was submitted and ran to its end.
  model::TaskPtr completed_task() {
    const model::TaskPtr task = await(submit()).value();
    const Offers offers = await(lease("node")).value();
    EXPECT_EQ(offers.size(), 1U);
    return await(report(offers.at(0))).value();
  }

  static model::TaskSpec spec(const std::string& owner) {
    model::TaskSpec spec;
    spec.owner = owner;
    return spec;
  }

  [[nodiscard]] std::size_t records(store::Table table) const {
    std::size_t count = 0;
    const auto visit = [&count](std::string_view, std::string_view) { return ++count > 0; };
    EXPECT_TRUE(backend_.scan(table, "", "", store::Order::ascending, visit).has_value());
    return count;
  }

  store::TemporaryDirectory directory_;
  SystemRandom file_names_;
  store::ContentStore files_ = store::ContentStore::open(directory_.path(), file_names_).value();
  SeededRandom random_{1};
  ManualClock clock_;
  HeldBackend backend_;
  Options options_;
  std::stop_source client_;  ///< stopped when the client of a poll or a wait disconnects
  std::unique_ptr<Assembly> parts_;

 private:
  template <class T>
  static Async<void> keep(Async<T> operation, Pending<T> outcome) {
    outcome->emplace(co_await std::move(operation));
  }
};

}  // namespace vcp::server

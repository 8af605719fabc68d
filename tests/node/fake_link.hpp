// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <boost/asio/basic_waitable_timer.hpp>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "vcp/base/try.hpp"
#include "vcp/node/link.hpp"

namespace vcp::testing {

/// A coordinator in memory: gives the leases that a test puts in, notes the results, and fails as
/// it is told. One thread, the same as the agent's.
class FakeLink final : public node::Link {
 public:
  explicit FakeLink(asio::io_context& io) : executor_(io.get_executor()) {}

  // What the test puts in.
  std::deque<node::Lease> pending;
  std::map<Digest, std::string> contents;
  std::deque<Error> registration_errors;
  std::optional<Error> error_of_registering_again;
  std::deque<Error> heartbeat_errors;
  std::deque<Error> report_errors;
  int answers_after_requests = 0;  ///< no results are answered before so many requests have come
  std::chrono::milliseconds pause{0};  ///< that it asks for
  std::vector<protocol::LeaseRef> cancelled;
  std::vector<node::FollowedLog> followed;

  // What the test looks at.
  int registrations = 0;
  bool has_left = false;  ///< by its last registration
  int heartbeats = 0;
  int downloads = 0;
  int report_requests = 0;
  std::vector<std::uint32_t> asked;
  std::vector<node::Report> reports;
  std::string log;  ///< that was shared while programs ran
  std::vector<node::Renewal> last_renewals;

  Async<Result<std::string>> register_node(const node::Registration& registration) override {
    if (auto error = next(registration_errors)) co_return std::unexpected(std::move(*error));
    if (registrations > 0 && error_of_registering_again) {
      co_return std::unexpected(*error_of_registering_again);
    }
    ++registrations;
    has_left = registration.leaving;
    co_return "n";
  }

  Async<Result<node::HeartbeatReply>> heartbeat(const node::Heartbeat& beat) override {
    ++heartbeats;
    last_renewals = beat.leases;
    if (auto error = next(heartbeat_errors)) co_return std::unexpected(std::move(*error));
    node::HeartbeatReply reply;
    reply.node_status = "online";
    reply.cancelled = std::exchange(cancelled, {});
    co_return reply;
  }

  Async<Result<std::vector<node::Lease>>> lease(std::uint32_t max, std::chrono::seconds) override {
    asked.push_back(max);
    interrupted_ = false;
    while (pending.empty() && !interrupted_) {
      Timer timer(executor_, std::chrono::milliseconds(1));
      co_await timer.async_wait(use_async);
    }
    std::vector<node::Lease> leases;
    while (!pending.empty() && leases.size() < max) {
      leases.push_back(std::move(pending.front()));
      pending.pop_front();
    }
    co_return leases;
  }

  [[nodiscard]] std::chrono::milliseconds retry_after() const override { return pause; }

  void interrupt() override { interrupted_ = true; }

  Async<Result<std::vector<node::Settlement>>> report(std::span<const node::Report> sent) override {
    if (auto error = next(report_errors)) co_return std::unexpected(std::move(*error));
    reports.insert(reports.end(), sent.begin(), sent.end());
    ++report_requests;
    while (report_requests < answers_after_requests) {
      Timer timer(executor_, std::chrono::milliseconds(1));
      co_await timer.async_wait(use_async);
    }
    co_return std::vector<node::Settlement>(sent.size(), node::Settlement::accepted);
  }

  Async<Result<std::vector<node::FollowedLog>>> share_logs(std::vector<node::LogPart> parts,
                                                           std::chrono::seconds) override {
    for (node::LogPart& part : parts) {
      log += part.text;
      for (node::FollowedLog& each : followed) {
        if (each.epoch == part.epoch) each.from = part.from + part.size;
      }
    }
    co_return followed;
  }

  Async<Result<std::uint64_t>> download(node::WantedContent wanted,
                                        const node::ByteSink& sink) override {
    ++downloads;
    auto content = contents.find(wanted.id);
    if (content == contents.end()) co_return fail(Code::not_found, "no such content");
    const std::string_view rest = std::string_view(content->second).substr(wanted.offset);
    VCP_CO_TRY(sink(rest));
    co_return rest.size();
  }

 private:
  using Timer = asio::basic_waitable_timer<std::chrono::steady_clock,
                                           asio::wait_traits<std::chrono::steady_clock>, Executor>;

  static std::optional<Error> next(std::deque<Error>& errors) {
    if (errors.empty()) return std::nullopt;
    Error error = std::move(errors.front());
    errors.pop_front();
    return error;
  }

  Executor executor_;
  bool interrupted_ = false;
};

}  // namespace vcp::testing

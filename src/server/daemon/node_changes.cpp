// SPDX-License-Identifier: Apache-2.0
#include "node_changes.hpp"

#include <boost/asio/basic_waitable_timer.hpp>
#include <chrono>
#include <cstddef>
#include <map>
#include <string_view>

#include "vcp/base/logging.hpp"
#include "vcp/model/node.hpp"

namespace vcp::daemon {
namespace {

using Timer = asio::basic_waitable_timer<std::chrono::steady_clock,
                                         asio::wait_traits<std::chrono::steady_clock>, Executor>;

constexpr std::chrono::seconds kInterval{1};
constexpr std::size_t kNamed = 5;
constexpr server::EventFilter kNodesOnly{.owner = {}, .tasks = false, .rounds = false};

std::string_view status_text(model::NodeStatus status) {
  switch (status) {
    case model::NodeStatus::online:
      return "online";
    case model::NodeStatus::safe_mode:
      return "in safe mode";
    case model::NodeStatus::draining:
      return "draining";
    case model::NodeStatus::offline:
      return "offline";
  }
  return "";
}

std::string line_for(model::NodeStatus status, const std::vector<std::string_view>& nodes) {
  std::string line = nodes.size() == 1 ? "node is " : std::to_string(nodes.size()) + " nodes are ";
  line += status_text(status);
  for (std::size_t i = 0; i < nodes.size() && i < kNamed; ++i) {
    line += i == 0 ? ": " : ", ";
    line += nodes[i];
  }
  if (nodes.size() > kNamed) line += " and " + std::to_string(nodes.size() - kNamed) + " more";
  return line;
}

}  // namespace

std::vector<std::string> describe_nodes(const NumberedEvents& events) {
  std::map<std::string_view, model::NodeStatus> latest;
  for (const auto& [number, event] : events) {
    const auto* const change = std::get_if<server::Event::OfNode>(&event.subject);
    if (change != nullptr) latest.insert_or_assign(change->node.value, change->status);
  }
  std::map<model::NodeStatus, std::vector<std::string_view>> by_status;
  for (const auto& [node, status] : latest) by_status[status].push_back(node);
  std::vector<std::string> lines;
  for (const auto& [status, nodes] : by_status) lines.push_back(line_for(status, nodes));
  return lines;
}

Async<void> log_nodes(const server::EventLog& events) {
  Timer timer(co_await asio::this_coro::executor);
  std::uint64_t seen = events.newest();
  while (true) {
    timer.expires_after(kInterval);
    co_await timer.async_wait(use_async);
    NumberedEvents changes;
    for (const std::uint64_t newest = events.newest(); seen < newest;) {
      auto page = events.read(seen, kNodesOnly, newest - seen);
      seen = page.reached;
      std::ranges::move(page.events, std::back_inserter(changes));
    }
    for (const std::string& line : describe_nodes(changes)) spdlog::info("{}", line);
  }
}

}  // namespace vcp::daemon

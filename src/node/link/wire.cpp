// SPDX-License-Identifier: Apache-2.0
#include "wire.hpp"

#include <algorithm>

#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_reader.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::node::wire {

template <class Visitor>
void describe(Visitor& visit, Is<Registered> auto& r) {
  visit(r.node_id, {.name = "node_id", .required = true});
  visit(r.token, {.name = "node_token"});
}

namespace {

using json::Value;

/// Requests may nest 32 levels deep, and responses embed parts of them a few levels deeper.
constexpr int kMaxDepth = 64;

/// Parses a response. Unknown members, which a newer coordinator may send, are ignored.
template <class Message>
Result<Message> read(std::string_view body) {
  json::Document document;
  VCP_TRY_ASSIGN(const auto value, document.parse(body, kMaxDepth));
  auto message = protocol::read_message<Message>(value, protocol::Strictness::lenient);
  if (message) return message;
  return fail(Code::malformed, "the coordinator's response is invalid: " + message.error().message);
}

void write_result(json::Writer& writer, std::string_view node_id, const Report& report) {
  writer.member("node_id", node_id);
  protocol::MemberWriter members(writer);
  describe(members, report);
}

Code code_of_problem(const Value& problem) {
  auto status = problem.find("status");
  switch (status ? status->as_uint64().value_or(0) : 0) {
    case 404:
    case 409:
      return Code::conflict;
    case 429:
    case 503:
    case 507:
      return Code::unavailable;
    default:
      return Code::invalid;
  }
}

Result<Settlement> parse_settlement(json::Document& document, std::string_view line) {
  VCP_TRY_ASSIGN(auto outcome, document.parse(line, kMaxDepth));
  if (!outcome.find("index"))
    return fail(Code::malformed, "the response lacks the outcome of a result");
  auto problem = outcome.find("problem");
  if (!problem || problem->is(json::Kind::null)) return Settlement::accepted;
  Code code = code_of_problem(*problem);
  if (code == Code::unavailable) return Settlement::deferred;
  return code == Code::conflict ? Settlement::stale : Settlement::refused;
}

}  // namespace

std::string registration_body(const Registration& registration) {
  return protocol::to_json(registration);
}

Result<Registered> parse_registered(std::string_view body) { return read<Registered>(body); }

std::string invitation_body(const std::string& secret) {
  return protocol::to_json(protocol::InvitationSecret{secret});
}

Result<protocol::InvitationTerms> parse_invitation_terms(std::string_view body) {
  return read<protocol::InvitationTerms>(body);
}

std::string redemption_body(const std::string& secret, const Registration& registration) {
  std::string body;
  json::Writer writer(body);
  writer.begin_object().member("secret", secret);
  protocol::MemberWriter members(writer);
  describe(members, registration);
  writer.end_object();
  return body;
}

Result<protocol::Departure> parse_departure(std::string_view body) {
  return read<protocol::Departure>(body);
}

std::string heartbeat_body(const Heartbeat& beat, bool plain) {
  if (!plain) return protocol::to_json(beat);
  Heartbeat known = beat;
  known.telemetry.paused.clear();
  for (Renewal& lease : known.leases) lease.preparing = false;
  return protocol::to_json(known);
}

Result<HeartbeatReply> parse_heartbeat_reply(std::string_view body) {
  return read<HeartbeatReply>(body);
}

std::string logs_body(std::vector<LogPart> parts) {
  return protocol::to_json(protocol::LogParts{.parts = std::move(parts)});
}

Result<std::vector<FollowedLog>> parse_followed_logs(std::string_view body) {
  VCP_TRY_ASSIGN(auto message, read<protocol::FollowedLogs>(body));
  return std::move(message.followed);
}

Result<protocol::ContentLocation> parse_location(std::string_view body) {
  return read<protocol::ContentLocation>(body);
}

Result<std::vector<Lease>> parse_leases(std::string_view body) {
  VCP_TRY_ASSIGN(auto message, read<protocol::Leases>(body));
  return std::move(message.leases);
}

std::string result_body(std::string_view node_id, const Report& report) {
  std::string body;
  json::Writer writer(body);
  writer.begin_object();
  write_result(writer, node_id, report);
  writer.end_object();
  return body;
}

std::string results_body(std::string_view node_id, std::span<const Report> reports) {
  std::string body;
  for (const Report& report : reports) {
    json::Writer writer(body);
    writer.begin_object().member("task_id", report.task_id);
    write_result(writer, node_id, report);
    writer.end_object();
    body += '\n';
  }
  return body;
}

Result<std::vector<Settlement>> parse_settlements(std::string_view body) {
  std::vector<Settlement> settlements;
  json::Document document;
  while (!body.empty()) {
    std::size_t end = std::min(body.find('\n'), body.size());
    std::string_view line = body.substr(0, end);
    body.remove_prefix(std::min(end + 1, body.size()));
    if (line.empty()) continue;
    VCP_TRY_ASSIGN(auto settlement, parse_settlement(document, line));
    settlements.push_back(settlement);
  }
  return settlements;
}

Result<Settlement> parse_settled_task(std::string_view body) {
  json::Document document;
  VCP_TRY_ASSIGN(auto task, document.parse(body, kMaxDepth));
  if (!task.find("task_id")) return fail(Code::malformed, "the response is not a task");
  return Settlement::accepted;
}

Result<Settlement> to_settlement(const Error& error) {
  const Settlement settlement = protocol::settlement_of(error.code);
  if (settlement == Settlement::deferred) return std::unexpected(error);
  return settlement;
}

}  // namespace vcp::node::wire

// SPDX-License-Identifier: Apache-2.0
#include "responses.hpp"

namespace vcp::load {

std::uint64_t count_in(const json::Value& object, std::string_view name) {
  const auto member = object.find(name);
  return member ? member->as_uint64().value_or(0) : 0;
}

std::string problem_in(std::string_view body) {
  json::Document document;
  const auto object = document.parse(body);
  return object ? object->find("problem").value_or(*object).string_at("detail") : "";
}

Failure unexpected_status(unsigned status, std::string_view body) {
  return {.reason = "status " + std::to_string(status), .example = problem_in(body)};
}

std::optional<TaskId> submitted_id(std::string_view body) {
  constexpr std::string_view kMember = R"("task_id":")";
  const std::size_t at = body.find(kMember);
  if (at == std::string_view::npos) return std::nullopt;
  body.remove_prefix(at + kMember.size());
  return TaskId::parse(body.substr(0, body.find('"')));
}

std::optional<Failure> failure_of(const json::Value& task, const std::optional<Digest>& output) {
  const auto because = [&task](std::string reason, const std::string& detail = "") {
    return Failure{
        .reason = std::move(reason),
        .example = "task " + task.string_at("task_id") + (detail.empty() ? "" : ": ") + detail};
  };
  const std::string status = task.string_at("status");
  if (status.empty()) return Failure{.reason = "a response without a task"};
  if (status == "cancelled") return because("task cancelled");
  if (status == "failed") {
    const json::Value failure = task.find("failure").value_or(task);
    return because("task failed: " + failure.string_at("reason"), failure.string_at("detail"));
  }
  if (status != "completed") {
    Failure failure = because("task still " + status, "if it needs more time, raise --timeout");
    failure.is_unfinished = true;
    return failure;
  }
  const json::Value result = task.find("result").value_or(task);
  if (output && Digest::parse(result.string_at("output_sha256")) != output) {
    return because(kWrongOutput, "compare every byte, also a last line break: " +
                                     json::quote(result.string_at("output_text")));
  }
  if (const auto suspect = task.find("suspect"); suspect && suspect->as_bool() == true) {
    return because("suspect result");
  }
  return std::nullopt;
}

}  // namespace vcp::load

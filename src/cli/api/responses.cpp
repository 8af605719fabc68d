// SPDX-License-Identifier: Apache-2.0
#include "responses.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/json/text.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp::cli {

namespace {

/// Returns a member, or nullptr if it is absent or null.
const Json* find_member(const Json& object, std::string_view name) {
  const auto member = object.find(std::string(name));
  return member == object.end() || member->is_null() ? nullptr : &*member;
}

template <class T>
void read_value(const Json& value, T& out) {
  value.get_to(out);
}

template <class T>
void read_value(const Json& value, std::optional<T>& out) {
  out = value.get<T>();
}

void read_value(const Json& /*value*/, std::optional<std::monostate>& out) { out.emplace(); }

template <class T>
void read_value(const Json& object, Members<T>& out) {
  for (const auto& [name, value] : object.get_ref<const Json::object_t&>()) {
    if (!value.is_null()) out.emplace_back(name, value.template get<T>());
  }
}

template <class T>
void read_value(const Json& object, Members<std::optional<T>>& out) {
  for (const auto& [name, value] : object.get_ref<const Json::object_t&>()) {
    out.emplace_back(name, std::nullopt);
    if (!value.is_null()) read_value(value, out.back().second);
  }
}

/// Reads members, given as pairs of a name and a variable. Throws if one has the wrong type.
template <class T, class... Rest>
void read_members(const Json& object, std::string_view name, T& out, Rest&... rest) {
  if (const Json* const member = find_member(object, name)) read_value(*member, out);
  if constexpr (sizeof...(rest) > 0) read_members(object, rest...);
}

}  // namespace

/// A type that lists its members with a function `describe`.
template <class T>
concept DescribedResponse = requires(T response) { response.describe(nullptr); };

// nlohmann/json finds this function by argument-dependent lookup.
template <DescribedResponse Response>
void from_json(const Json& object, Response& response) {
  response.describe([&object](auto&... members) { read_members(object, members...); });
}

template <class Response>
Result<Response> parse_response(std::string_view text) try {
  VCP_TRY_ASSIGN(const Json object, parse_json(text));
  return object.get<Response>();
} catch (const Json::exception& error) {
  const std::string_view reason = error.what();  // begins with an id in brackets
  return fail(Code::malformed, "the server's response has an unexpected form:" +
                                   std::string(reason.substr(reason.find(']') + 1)));
}

template Result<TaskInfo> parse_response(std::string_view);
template Result<TaskPage> parse_response(std::string_view);
template Result<CancelledIds> parse_response(std::string_view);
template Result<TaskExplanation> parse_response(std::string_view);
template Result<TaskTimeline> parse_response(std::string_view);
template Result<TaskEvent> parse_response(std::string_view);
template Result<BatchLine> parse_response(std::string_view);
template Result<SetInfo> parse_response(std::string_view);
template Result<RetriedStages> parse_response(std::string_view);
template Result<ModuleSummary> parse_response(std::string_view);
template Result<CircuitInfo> parse_response(std::string_view);
template Result<JobInfo> parse_response(std::string_view);
template Result<RoundInfo> parse_response(std::string_view);
template Result<DeletionCounts> parse_response(std::string_view);
template Result<NodeSummary> parse_response(std::string_view);
template Result<DemandInfo> parse_response(std::string_view);

Result<std::string> string_member(const Result<std::string>& response, std::string_view name) {
  VCP_TRY(response);
  VCP_TRY_ASSIGN(const Json object, parse_json(*response));
  const Json* const member = find_member(object, name);
  return member != nullptr && member->is_string() ? member->get<std::string>() : std::string();
}

std::string outcome_of(const TaskInfo& task) {
  const std::string& status = task.status;
  const TaskFailure& failure = task.failure;
  // The reason of a cancelled task only repeats its status, and its detail may begin with it.
  if (failure.reason == status && failure.detail.starts_with(status)) return failure.detail;
  std::string text = status;
  if (!failure.reason.empty() && failure.reason != status) text += ": " + failure.reason;
  if (!failure.detail.empty()) text += ": " + failure.detail;
  return text;
}

Result<std::string> output_of(const TaskInfo& task) {
  const auto& result = task.result;
  auto bytes = from_base64(result && result->output ? *result->output : std::string_view());
  if (!bytes) return fail(Code::malformed, "the server's response has no valid output");
  return std::move(*bytes);
}

bool may_import(const ModuleSummary& module, std::string_view function) {
  const std::string suffix = "." + std::string(function);
  return !module.imports ||
         std::ranges::any_of(*module.imports, [&suffix](const std::string& import) {
           return import.ends_with(suffix);
         });
}

}  // namespace vcp::cli

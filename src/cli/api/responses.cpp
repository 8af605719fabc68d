// SPDX-License-Identifier: Apache-2.0
#include "responses.hpp"

#include <algorithm>

#include "base/json/text.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp::cli {

namespace {

/// Copies JSON into the types of responses. A sweep reads a response for each of its tasks, so this
/// builds no tree of values. Each `read` returns false if the value has the wrong type.
class ResponseReader {
 public:
  /// Reads a type that lists its members with a function `describe`.
  template <class Response>
  bool read(json::Value object, Response& out) {
    for (const json::Item& member : object) {
      if (member.value.is(json::Kind::null)) continue;
      out.describe([this, &member](auto&... known) { this->read_if_known(member, known...); });
    }
    return wrong_member_.empty();
  }

  [[nodiscard]] std::string_view wrong_member() const { return wrong_member_; }

 private:
  /// Looks for a member among pairs of a name and a variable.
  template <class T, class... Rest>
  [[gnu::always_inline]] void read_if_known(const json::Item& member, std::string_view name, T& out,
                                            Rest&... rest) {
    if (member.name == name) {
      if (!read(member.value, out) && wrong_member_.empty()) wrong_member_ = name;
    } else if constexpr (sizeof...(rest) > 0) {
      read_if_known(member, rest...);
    }
  }

  template <class T>
  static bool take(std::optional<T> value, T& out) {
    if (value) out = std::move(*value);
    return value.has_value();
  }

  static bool read(json::Value value, bool& out) { return take(value.as_bool(), out); }
  static bool read(json::Value value, std::int64_t& out) { return take(value.as_int64(), out); }
  static bool read(json::Value value, std::uint64_t& out) { return take(value.as_uint64(), out); }
  static bool read(json::Value value, double& out) { return take(value.as_double(), out); }
  static bool read(json::Value value, std::string& out) { return take(value.as_string(), out); }
  static bool read(json::Value /*value*/, std::monostate& /*out*/) { return true; }

  template <class T>
  bool read(json::Value value, std::optional<T>& out) {
    return value.is(json::Kind::null) || read(value, out.emplace());
  }

  template <class T>
  bool read(json::Value array, std::vector<T>& out) {
    if (!array.is(json::Kind::array)) return false;
    for (const json::Item& item : array) {
      if (!read(item.value, out.emplace_back())) return false;
    }
    return true;
  }

  template <class T>
  bool read(json::Value object, Members<T>& out) {
    if (!object.is(json::Kind::object)) return false;
    for (const json::Item& item : object) {
      if (T value{}; read(item.value, value)) {
        out.emplace_back(item.name, std::move(value));
      } else if (!item.value.is(json::Kind::null)) {
        return false;
      }
    }
    return true;
  }

  std::string_view wrong_member_;
};

}  // namespace

template <class Response>
Result<Response> parse_response(std::string_view text) {
  json::Document document;
  VCP_TRY_ASSIGN(const json::Value object, document.parse(text, kMaxJsonDepth));
  Response response;
  ResponseReader reader;
  if (reader.read(object, response)) return response;
  return fail(Code::malformed, "the server's response has an unexpected form: " +
                                   json::quote(reader.wrong_member()) + " has the wrong type");
}

template Result<TaskInfo> parse_response(std::string_view);
template Result<PartialOutput> parse_response(std::string_view);
template Result<TaskSettings> parse_response(std::string_view);
template Result<TaskOrigin> parse_response(std::string_view);
template Result<TaskAssurance> parse_response(std::string_view);
template Result<TaskPage> parse_response(std::string_view);
template Result<CancelledIds> parse_response(std::string_view);
template Result<TaskExplanation> parse_response(std::string_view);
template Result<TaskTimeline> parse_response(std::string_view);
template Result<CheckInfo> parse_response(std::string_view);
template Result<DistrustedNode> parse_response(std::string_view);
template Result<TaskEvent> parse_response(std::string_view);
template Result<BatchLine> parse_response(std::string_view);
template Result<SetInfo> parse_response(std::string_view);
template Result<RetryResponse> parse_response(std::string_view);
template Result<RetryAdvice> parse_response(std::string_view);
template Result<RetriedStages> parse_response(std::string_view);
template Result<ModuleSummary> parse_response(std::string_view);
template Result<CircuitInfo> parse_response(std::string_view);
template Result<JobInfo> parse_response(std::string_view);
template Result<RoundInfo> parse_response(std::string_view);
template Result<DeletionCounts> parse_response(std::string_view);
template Result<NodeSummary> parse_response(std::string_view);
template Result<DemandInfo> parse_response(std::string_view);
template Result<ReportedLimits> parse_response(std::string_view);

Result<std::string> string_member(const Result<std::string>& response, std::string_view name) {
  VCP_TRY(response);
  json::Document document;
  VCP_TRY_ASSIGN(const json::Value object, document.parse(*response, kMaxJsonDepth));
  return object.string_at(name);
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

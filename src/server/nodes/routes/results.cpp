// SPDX-License-Identifier: Apache-2.0
#include "results.hpp"

#include "nodes/node_protocol.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "state_upload.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_reader.hpp"
#include "vcp/wasm/checkpoints.hpp"

namespace vcp::rest {

using protocol::Fields;

namespace {

void check_names(Fields& fields, ResultNames names, const ReportContext& known, SentReport& sent) {
  if (!names.trace.empty()) fields.fail("trace", "must be null");
  if (known.task) {
    sent.report.task_id = known.task->to_string();
    if (!names.task_id.empty() && names.task_id != sent.report.task_id) {
      fields.fail("task_id", "belongs to another task");
    }
  } else if (!fields.has("task_id")) {
    fields.fail("task_id", "missing");
  } else {
    sent.report.task_id = std::move(names.task_id);
    if (!TaskId::parse(sent.report.task_id)) fields.fail("task_id", "is not a task id");
  }
  if (known.node) {
    sent.node = *known.node;
    if (!names.node_id.empty() && names.node_id != known.node->value) {
      fields.fail("node_id", "belongs to another node");
    }
  } else {
    if (!fields.has("node_id")) fields.fail("node_id", "missing");
    sent.node.value = std::move(names.node_id);
  }
}

/// Parses a result for the task in the path, and checks that the caller may act for its node.
Result<SentReport> read_report(const http::Request& request, std::string_view text) {
  const auto id = kTaskId.in_path(request);
  if (!id) return not_found("task");
  json::Document document;
  VCP_TRY_ASSIGN(const auto body, document.parse(text));
  ReportContext known;
  known.task = *id;
  auto sent = parse_report(body, known);
  VCP_TRY(sent);
  VCP_TRY(check_acts_for(request.principal, sent->node.value));
  return sent;
}

Async<Handled> accept_report(State& api, const http::Principal& who, SentReport sent,
                             std::optional<server::ReceivedFiles> files) {
  VCP_CO_TRY_ASSIGN(auto prepared,
                    co_await server::prepare_report(api, std::move(sent.node),
                                                    std::move(sent.report), std::move(files)));
  const RunStatus reported = prepared.report.outcome;
  VCP_CO_TRY_ASSIGN(const auto task,
                    co_await api.coordinator.send(std::move(prepared), token_of(who)));
  co_return json_response(render_report_response(who, reported, *task));
}

/// Reads the first line of the body. Sets `rest` to any bytes that were read beyond it.
Async<Result<std::string>> read_line(http::Exchange& exchange, std::string_view& rest) {
  std::string line;
  while (line.size() <= kMaxResultBytes) {
    VCP_CO_TRY_ASSIGN(const auto part, co_await exchange.read());
    if (part.empty()) {
      co_return fail(Code::malformed, "the result must end with a newline, before its files");
    }
    const std::size_t end = part.find('\n');
    line += part.substr(0, end);
    if (end == std::string_view::npos) continue;
    rest = part.substr(end + 1);
    co_return line;
  }
  co_return fail(Code::too_large, "the result is too large, not counting its files");
}

/// The part of a request body that follows its first line.
class RemainingBody final : public server::IncomingBytes {
 public:
  RemainingBody(http::Exchange& exchange, std::string_view read)
      : exchange_(exchange), read_(read) {}

  Async<Result<std::string_view>> next() override {
    if (!read_.empty()) co_return std::exchange(read_, {});
    co_return co_await exchange_.read();
  }

 private:
  http::Exchange& exchange_;
  std::string_view read_;  // bytes that were read together with the first line
};

Async<Handled> post_result_files(State& api, http::Exchange& exchange) {
  std::string_view behind;
  VCP_CO_TRY_ASSIGN(const auto line, co_await read_line(exchange, behind));
  VCP_CO_TRY_ASSIGN(auto sent, read_report(exchange.request(), line));
  RemainingBody rest(exchange, behind);
  VCP_CO_TRY_ASSIGN(auto received,
                    co_await receive_state_or_files(api, sent.node, sent.report, rest));
  std::optional<server::ReceivedFiles> files(std::move(received));
  co_return co_await accept_report(api, exchange.request().principal, std::move(sent),
                                   std::move(files));
}

Async<Handled> post_result(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(auto sent, read_report(request, request.body));
  co_return co_await accept_report(api, request.principal, std::move(sent), std::nullopt);
}

/// Returns the size of the largest result with its files, or with a state that contains them.
std::uint64_t max_upload_bytes(const Limits& limits) {
  constexpr std::uint64_t kMaxMemoryBytes = std::uint64_t{4} << 30;
  return kMaxResultBytes + limits.blob_bytes + limits.scratch_bytes + kMaxMemoryBytes +
         wasm::kMaxStateExtraBytes;
}

constexpr std::string_view kReport =
    "How a lease ended. Needs a `node_id` when sent to a task's route, and a `task_id` when sent "
    "to a node's.";

}  // namespace

Result<SentReport> parse_report(json::Value body, const ReportContext& known) {
  const auto read = [&known](Fields& fields) {
    SentReport sent;
    ResultNames names;
    protocol::read_members(fields, names, sent.report);
    check_names(fields, std::move(names), known, sent);
    // For a zk_proof task, the public signals serve as the output.
    if (sent.report.status == RunStatus::ok && !fields.has("output") &&
        !fields.has("public_signals")) {
      fields.fail("output", "missing");
    }
    return sent;
  };
  return protocol::read_object(body, read, protocol::Strictness::nullable);
}

std::string render_report_response(const http::Principal& who, RunStatus reported,
                                   const model::Task& task) {
  model::TaskStatus told = task.status;
  if (who.role == http::Role::node) {
    told = reported == RunStatus::handed_back ? model::TaskStatus::pending
                                              : model::TaskStatus::completed;
  }
  std::string body;
  json::Writer writer(body);
  writer.begin_object()
      .member("task_id", task.id.text())
      .member("status", to_string(told))
      .end_object();
  return body;
}

void add_result_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::nodes);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/tasks/{id}/result",
                 .roles = kNodes,
                 .summary = "Report the result of a lease; 409 if the lease is no longer live",
                 .detail = "The body must have a `node_id`. Sending the same result twice is safe. "
                           "Whatever happens to the task, the node is told `completed`, or "
                           "`pending` after `handed_back`, so that it cannot learn which results "
                           "are verified.",
                 .parameters = {kTaskId},
                 .body = Body::json("TaskResultReport", kMaxResultBytes),
                 .success = {.schema = "TaskResultAnswer"},
                 .errors = {409},
                 .handler = post_result});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/tasks/{id}/result/files",
                 .roles = kNodes,
                 .summary = "Report a result with the files in `/out`, or with a paused state",
                 .detail = "The body is the result as a line of JSON (`TaskResultReport`), "
                           "followed by the bytes of its `files`, one after another, or with "
                           "`paused` by the state file. 409 if the lease is no longer live; "
                           "sending the same result twice is safe.",
                 .parameters = {kTaskId},
                 .body = Body::bytes(max_upload_bytes(endpoints.limits()), {kBytes}),
                 .success = {.schema = "TaskResultAnswer"},
                 .errors = {409},
                 .handler = post_result_files});

  endpoints.define("TaskResultReport", request_schema(kReport, ResultNames{}, protocol::Report{}));
  endpoints.define("TaskResultAnswer",
                   Schema::object()
                       .help("Always `completed`, or `pending` after `handed_back`.")
                       .required("task_id", Schema::named("TaskId"))
                       .required("status", Schema::named("TaskStatus")));
}

}  // namespace vcp::rest

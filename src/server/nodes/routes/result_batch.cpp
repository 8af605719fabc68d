// SPDX-License-Identifier: Apache-2.0

#include "nodes.hpp"
#include "nodes/commands.hpp"
#include "nodes/node_protocol.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/streams/ndjson.hpp"
#include "results.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/append.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using model::TaskPtr;

namespace {

constexpr std::uint64_t kResultsBody = 256ULL << 20;

Async<Result<server::ReportResult>> prepare_result_line(State& api, const ReportContext& known,
                                                        LineGroup::Line line) {
  if (line.too_long) co_return line_too_long();
  json::Document document;
  VCP_CO_TRY_ASSIGN(const auto body, document.parse(line.text));
  VCP_CO_TRY_ASSIGN(auto&& sent, parse_report(body, known));
  co_return co_await server::prepare_report(api, std::move(sent.node), std::move(sent.report));
}

Async<std::string> settle_group(State& api, const http::Principal& who, const ReportContext& known,
                                const LineGroup& group) {
  std::vector<Result<server::ReportResult>> prepared;
  prepared.reserve(group.size());
  for (std::size_t i = 0; i < group.size(); ++i) {
    auto line = co_await prepare_result_line(api, known, group[i]);
    prepared.push_back(std::move(line));
  }
  const server::ReportResults command{prepared};
  const auto settled = co_await api.coordinator.send(command, token_of(who));

  std::string text;
  for (std::size_t i = 0; i < group.size(); ++i) {
    const std::uint64_t index = group[i].index;
    if (!prepared[i]) {
      append_problem(text, index, prepared[i].error());
    } else if (!settled) {
      append_problem(text, index, settled.error());
    } else if (const Result<TaskPtr>& task = (*settled)[i]; !task) {
      append_problem(text, index, task.error());
    } else {
      const std::string answer = render_report_response(who, prepared[i]->report.outcome, **task);
      append(text, R"({"index":)", Numeral(index), ',', std::string_view(answer).substr(1), '\n');
    }
  }
  co_return text;
}

Async<Result<>> post_results(State& api, http::Exchange& exchange) {
  const http::Request& request = exchange.request();
  ReportContext known;
  known.node = node_in_path(request);
  VCP_CO_TRY(check_acts_for(request.principal, known.node->value));
  ProcessGroup process = [&api, &who = request.principal, &known](const LineGroup& group) {
    return settle_group(api, who, known, group);
  };
  co_await serve_lines(exchange, std::move(process), kMaxResultBytes, api.spool_directory);
  co_return Result<>();
}

Schema result_outcome_schema() {
  return Schema::any()
      .help("The outcome of one line.")
      .one_of(Schema::object()
                  .required("index", Schema::integer().at_least(0))
                  .required("task_id", Schema::named("TaskId"))
                  .required("status", Schema::named("TaskStatus")))
      .one_of(Schema::named("LineProblem"));
}

}  // namespace

void add_result_batch_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::nodes);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/nodes/{id}/results",
                 .roles = kNodes,
                 .summary = "Report many results, one per line",
                 .detail = "Returns a line for each result, in the same order.",
                 .parameters = {kNodeId},
                 .body = Body::json_lines("TaskResultReport", kResultsBody),
                 .success = {.schema = "ResultOutcome", .media_type = kJsonLines},
                 .handler = post_results});

  endpoints.define("ResultOutcome", result_outcome_schema());
}

}  // namespace vcp::rest

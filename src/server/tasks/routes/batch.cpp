// SPDX-License-Identifier: Apache-2.0
// The two routes that accept newline-delimited JSON.
#include <algorithm>
#include <map>
#include <memory>
#include <mutex>

#include "content/routes/content.hpp"
#include "nodes/node_protocol.hpp"
#include "nodes/routes/results.hpp"
#include "rest/handlers.hpp"
#include "rest/ndjson.hpp"
#include "rest/responses.hpp"
#include "submission.hpp"
#include "vcp/base/system/signal.hpp"
#include "vcp/base/text/append.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using model::TaskPtr;
using server::Created;
using server::IdempotencyKey;
using server::StoredResponse;

namespace {

std::unexpected<Error> line_too_long() {
  return fail(Code::too_large, "the line exceeds the size limit of a request body");
}

void append_problem(std::string& out, std::uint64_t index, const Error& error) {
  json::Writer writer(out);
  writer.begin_object()
      .member("index", index)
      .key("problem")
      .raw(http::problem_json(error))
      .end_object();
  out.push_back('\n');
}

// --- Submissions

/// Lets groups through in line order, however long each one takes to prepare.
class Sequencer {
 public:
  /// Completes once every line before `first` has passed.
  Async<void> wait_for_turn(std::uint64_t first) {
    std::shared_ptr<Signal> turn;
    {
      const std::lock_guard lock(mutex_);
      if (next_ >= first) co_return;
      turn = std::make_shared<Signal>();
      waiting_.emplace(first, turn);
    }
    co_await turn->wait();
  }

  /// Marks every line before `next` as passed. Idempotent.
  void pass(std::uint64_t next) {
    const std::lock_guard lock(mutex_);
    next_ = std::max(next_, next);
    while (!waiting_.empty() && waiting_.begin()->first <= next_) {
      waiting_.begin()->second->set();
      waiting_.erase(waiting_.begin());
    }
  }

 private:
  std::mutex mutex_;
  std::uint64_t next_ = 0;
  std::map<std::uint64_t, std::shared_ptr<Signal>> waiting_;
};

/// A scope guard that lets the next group through even if this one throws.
struct PassOnExit {
  Sequencer& order;
  std::uint64_t next;

  ~PassOnExit() { order.pass(next); }
};

struct BatchContext {
  State& api;
  http::Principal who;
  std::optional<IdempotencyKey>
      idempotency_key;  ///< each line's key is this key plus the line's index
  Sequencer order = {};
};

Result<Submission> read_submission(json::Document& document, const LineGroup::Line& line) {
  if (line.too_long) return line_too_long();
  VCP_TRY_ASSIGN(const auto body, document.parse(line.text));
  return parse_submission(body);
}

std::optional<IdempotencyKey> key_for_line(const BatchContext& context,
                                           const LineGroup::Line& line) {
  if (!context.idempotency_key || line.too_long) return std::nullopt;
  IdempotencyKey idempotency_key = *context.idempotency_key;
  idempotency_key.key += '\n' + std::to_string(line.index);
  idempotency_key.request = sha256(line.text);
  return idempotency_key;
}

/// Renders only the id, which is all that a line of the response needs.
constexpr auto kRenderTaskId = [](const TaskPtr& task) {
  return StoredResponse{.status = 201, .body = {}, .subject = task->id.to_string()};
};

/// The submissions of a group, prepared as far as possible without waiting.
struct ReadGroup {
  std::vector<Result<server::SubmitTask>> prepared;            ///< one for each line
  std::vector<std::pair<std::size_t, Submission>> unprepared;  ///< with their indexes in `prepared`
};

ReadGroup read_group(BatchContext& context, const LineGroup& group) {
  ReadGroup read;
  read.prepared.reserve(group.size());
  json::Document document;
  QuickPreparer prepare_quickly(context.api, context.who);
  for (std::size_t i = 0; i < group.size(); ++i) {
    auto submission = read_submission(document, group[i]);
    if (!submission) {
      read.prepared.emplace_back(std::unexpected(std::move(submission.error())));
    } else if (const Result<bool> is_ready = prepare_quickly(*submission); !is_ready) {
      read.prepared.emplace_back(std::unexpected(is_ready.error()));
    } else if (*is_ready) {
      read.prepared.emplace_back(std::in_place, std::move(submission->spec));
    } else {
      read.prepared.emplace_back();
      read.unprepared.emplace_back(i, std::move(*submission));
    }
  }
  return read;
}

/// Parses a group on an idle pool thread, or inline if there is none. Parsing is half of the work
/// and needs no ordering, so a batch uses several cores but never waits behind a compilation.
Async<ReadGroup> read_on_any_thread(BatchContext& context, const LineGroup& group) {
  constexpr std::size_t kLinesWorthAThread = 32;
  server::Pool& pool = context.api.coordinator().pools().quick;
  if (group.size() >= kLinesWorthAThread && pool.load() < pool.threads()) {
    std::move_only_function<Result<ReadGroup>()> work = [&context, &group] {
      return read_group(context, group);
    };
    auto read = co_await pool.run(std::move(work));
    if (read) co_return std::move(*read);
  }
  co_return read_group(context, group);
}

Async<std::string> submit_group(BatchContext& context, const LineGroup& group) {
  const PassOnExit pass{.order = context.order, .next = group.next_index()};
  ReadGroup read = co_await read_on_any_thread(context, group);
  std::vector<Result<server::SubmitTask>>& prepared = read.prepared;
  for (auto& line : read.unprepared) {
    auto waited = co_await prepare(context.api, context.who, std::move(line.second));
    prepared[line.first] = std::move(waited);
  }
  std::vector<server::Creation> creations;
  creations.reserve(group.size());
  for (std::size_t i = 0; i < group.size(); ++i) {
    creations.emplace_back(prepared[i], kRenderTaskId, token_of(context.who),
                           key_for_line(context, group[i]));
  }
  std::function<void()> let_next_through = [&pass] { pass.order.pass(pass.next); };
  co_await context.order.wait_for_turn(group[0].index);
  const auto outcomes = co_await context.api.coordinator().create_all(std::move(creations),
                                                                      std::move(let_next_through));

  constexpr std::size_t kTypicalResponseBytes = 72;
  std::string text;
  text.reserve(group.size() * kTypicalResponseBytes);
  for (std::size_t i = 0; i < group.size(); ++i) {
    const std::uint64_t index = group[i].index;
    if (!outcomes) {
      append_problem(text, index, outcomes.error());
    } else if (const Result<Created>& outcome = (*outcomes)[i]; !outcome) {
      append_problem(text, index, outcome.error());
    } else {
      append(text, R"({"index":)", Numeral(index), R"(,"task_id":")", outcome->response.subject,
             "\"}\n");
    }
  }
  co_return text;
}

// --- Results

Async<Result<server::ReportResult>> prepare_result_line(State& api, const ReportContext& known,
                                                        LineGroup::Line line) {
  if (line.too_long) co_return line_too_long();
  json::Document document;
  VCP_CO_TRY_ASSIGN(const auto body, document.parse(line.text));
  VCP_CO_TRY_ASSIGN(auto sent, parse_report(body, known));
  co_return co_await server::prepare_report(api.coordinator(), std::move(sent.node),
                                            std::move(sent.report));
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
  const auto settled = co_await api.coordinator().send(command, token_of(who));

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

}  // namespace

Async<void> post_batch(State& api, http::Exchange& exchange) {
  BatchContext context{.api = api, .who = exchange.request().principal, .idempotency_key = {}};
  auto idempotency_key = idempotency_key_of(exchange.request(), Digest{});
  if (!idempotency_key) {
    co_await send_problem(exchange, idempotency_key.error());
    co_return;
  }
  context.idempotency_key = std::move(*idempotency_key);
  ProcessGroup process = [&context](const LineGroup& group) {
    return submit_group(context, group);
  };
  co_await serve_lines(exchange, std::move(process), api.services.limits.body_bytes,
                       api.services.spool_directory);
}

Async<void> post_results(State& api, http::Exchange& exchange) {
  const http::Request& request = exchange.request();
  if (const Result<> own = check_acts_for(request.principal, request.param("id")); !own) {
    co_await send_problem(exchange, own.error());
    co_return;
  }
  ReportContext known;
  known.node = NodeId{std::string(request.param("id"))};
  ProcessGroup process = [&api, &who = request.principal, &known](const LineGroup& group) {
    return settle_group(api, who, known, group);
  };
  co_await serve_lines(exchange, std::move(process), kMaxResultBytes, api.services.spool_directory);
}

}  // namespace vcp::rest

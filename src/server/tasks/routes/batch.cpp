// SPDX-License-Identifier: Apache-2.0
// Submits many tasks in one request, as newline-delimited JSON.
#include <algorithm>
#include <map>
#include <memory>

#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/streams/ndjson.hpp"
#include "submission.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/system/signal.hpp"
#include "vcp/base/text/append.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using model::TaskPtr;
using server::Created;
using server::IdempotencyKey;
using server::StoredResponse;

namespace {

// This is optional because clients may expect a repeated batch to return the same bytes.
constexpr Parameter kMarkReplays{
    "mark_replays", param::Flag{},
    "Whether lines that were accepted before, with the same `Idempotency-Key`, say `replayed`."};

/// Lets groups through in line order, however long each one takes to prepare.
class Sequencer {
 public:
  /// Completes once every line before `first` has passed.
  Async<void> wait_for_turn(std::uint64_t first) {
    std::shared_ptr<Signal> turn;
    {
      const MutexLock lock(mutex_);
      if (next_ >= first) co_return;
      turn = std::make_shared<Signal>();
      waiting_.emplace(first, turn);
    }
    co_await turn->wait();
  }

  /// Marks every line before `next` as passed. Idempotent.
  void pass(std::uint64_t next) {
    const MutexLock lock(mutex_);
    next_ = std::max(next_, next);
    while (!waiting_.empty() && waiting_.begin()->first <= next_) {
      waiting_.begin()->second->set();
      waiting_.erase(waiting_.begin());
    }
  }

 private:
  Mutex mutex_;
  std::uint64_t next_ VCP_GUARDED_BY(mutex_) = 0;
  std::map<std::uint64_t, std::shared_ptr<Signal>> waiting_ VCP_GUARDED_BY(mutex_);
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
  bool marks_replays = false;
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
  server::Pool& pool = context.api.pools.quick;
  if (group.size() >= kLinesWorthAThread && pool.load() < pool.threads()) {
    auto read = co_await pool.run([&] { return Result<ReadGroup>(read_group(context, group)); });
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
  const auto outcomes = co_await context.api.coordinator.create_all(std::move(creations),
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
    } else if (outcome->replayed && context.marks_replays) {
      append(text, R"({"index":)", Numeral(index), R"(,"task_id":")", outcome->response.subject,
             R"(","replayed":true})", "\n");
    } else {
      append(text, R"({"index":)", Numeral(index), R"(,"task_id":")", outcome->response.subject,
             "\"}\n");
    }
  }
  co_return text;
}

Async<Result<>> post_batch(State& api, http::Exchange& exchange, Query query) {
  BatchContext context{.api = api, .who = exchange.request().principal, .idempotency_key = {}};
  VCP_CO_TRY_ASSIGN(context.idempotency_key, idempotency_key_of(exchange.request(), Digest{}));
  VCP_CO_TRY_ASSIGN(context.marks_replays, query.get(kMarkReplays));
  ProcessGroup process = [&context](const LineGroup& group) {
    return submit_group(context, group);
  };
  co_await serve_lines(exchange, std::move(process), api.limits.body_bytes, api.spool_directory);
  co_return Result<>();
}

Schema submission_outcome_schema() {
  return Schema::any()
      .help("The outcome of one line.")
      .one_of(Schema::object()
                  .required("index", Schema::integer().at_least(0))
                  .required("task_id", Schema::named("TaskId"))
                  .optional("replayed", Schema::boolean().help("Only with `mark_replays`.")))
      .one_of(Schema::named("LineProblem"));
}

}  // namespace

void add_batch_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/tasks/batch",
                 .roles = kSubmitters,
                 .summary = "Submit many tasks, one per line",
                 .detail =
                     "Returns one line per task, in request order, once the task is on disk. Each "
                     "line has `index` (the position among the non-blank lines, from 0) and either "
                     "`task_id` or `problem`. An invalid line does not affect the others. Line "
                     "endings may be LF or CRLF.",
                 .parameters = {kMarkReplays},
                 .lenient_query = true,
                 .body = Body::json_lines("TaskSubmission", endpoints.limits().batch_bytes),
                 .success = {.schema = "SubmissionOutcome", .media_type = kJsonLines},
                 .idempotency_key = true,
                 .handler = post_batch});

  endpoints.define("SubmissionOutcome", submission_outcome_schema());
}

}  // namespace vcp::rest

// SPDX-License-Identifier: Apache-2.0
#include "selection.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "base/json/exact.hpp"
#include "base/output/warning.hpp"
#include "manifest.hpp"
#include "parallel.hpp"
#include "sets/items.hpp"
#include "tasks/doubt.hpp"
#include "tasks/run_segments.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli::exports {

namespace {

constexpr std::size_t kReceiptsPerRequest = 100;

Result<TaskInfo> fetch_task_info(Session& session, const std::string& id) {
  return fetch<TaskInfo>(session, "/tasks/" + client::percent_encode(id));
}

std::string suffix_of(const TaskInfo& task) {
  if (!task.repaired_as.empty() || (!is_completed(task) && !task.retry_id.empty())) {
    return "-" + task.task_id;
  }
  if (!task.segment_index || !task_wants_next(task)) return "";
  return "-segment-" + std::to_string(segment_number(task));
}

class Selector {
 public:
  Selector(const Sessions& sessions, const Selection& selection, FolderWriter& writer)
      : sessions_(sessions), session_(*sessions.front()), selection_(selection), writer_(writer) {}

  Result<Rows> select() {
    if (has_log_key(selection_.trust) || !selection_.trust.witnesses.empty()) {
      VCP_TRY_ASSIGN(policy_, read_policy(session_, selection_.trust));
    }
    for (const std::string& id : selection_.ids) VCP_TRY(add_work(id));
    if (!selection_.tags.empty()) VCP_TRY(add_tagged());
    while (!waiting_.empty()) {
      const std::vector<Row*> stage = std::exchange(waiting_, {});
      VCP_TRY(load_stage(stage));
      for (Row* row : stage) {
        if (row->claims) VCP_TRY(add_linked(*row, *row->claims));
      }
    }
    for (auto& [id, row] : rows_) {
      if (!row.continues.empty() && !rows_.at(row.continues).claims) row.continues.clear();
    }
    return std::move(rows_);
  }

 private:
  /// Adds a set or a task. A segment stands for its whole run.
  Result<> add_work(const std::string& id) {
    Result<TaskInfo> task = fetch_task_info(session_, id);
    if (!task && task.error().code == Code::not_found) {
      Result<> added = add_set(id);
      if (added || added.error().code != Code::not_found) return added;
      return fail(Code::not_found, "there is no task or set '" + id + "'");
    }
    VCP_TRY(task);
    if (task->segments && !task->segment_index) return add_set(task->set_id);
    VCP_TRY(add_task(*task));
    if (!task->segments) return {};
    // The set lists the row's latest segment, whose receipt leads back to the earlier ones.
    return for_each_task(session_, task->set_id, "", [&](const TaskInfo& last) -> Result<> {
      if (last.set_index != task->set_index) return {};
      VCP_TRY(add_task(last));
      return is_completed(last) ? Result<>() : add_later_segments(*task);
    });
  }

  /// Follows a run forwards, because its latest segment has no receipt.
  Result<> add_later_segments(TaskInfo task) {
    while (!task.next_segment.empty() && !rows_.contains(task.next_segment)) {
      VCP_TRY(add_id(task.next_segment));
      VCP_TRY_ASSIGN(task, fetch_task_info(session_, task.next_segment));
    }
    return {};
  }

  Result<> add_set(const std::string& id) {
    if (!sets_.insert(id).second) return {};
    VCP_TRY_ASSIGN(const SetInfo set, fetch_set_info(session_, id));
    std::string before;
    VCP_TRY(for_each_task(session_, id, "", [&](const TaskInfo& task) {
      if (task.segments && !task.segment_index) {
        listed_before_[task.task_id] = std::exchange(before, task.task_id);
      }
      return add_task(task);
    }));
    if (set.failed == 0) return {};
    VCP_TRY_ASSIGN(const auto singles, find_sets_of_singles(session_, id));
    for (const std::string& each : singles) VCP_TRY(add_set(each));
    return {};
  }

  Result<> add_tagged() {
    std::string query;
    for (const std::string& tag : selection_.tags) {
      query += (query.empty() ? "?tag=" : "&tag=") + client::percent_encode(tag);
    }
    VCP_TRY_ASSIGN(const auto items, session_.list("/tasks" + query, kMaxEntries + 1));
    if (items.empty())
      return fail(Code::not_found, "no task is tagged " + list_names(selection_.tags));
    if (items.size() > kMaxEntries) return too_many();
    for (const std::string& item : items) {
      VCP_TRY_ASSIGN(const auto task, parse_response<TaskInfo>(item));
      if (task.repaired_as.empty()) VCP_TRY(add_task(task));
    }
    return {};
  }

  Result<> add_task(const TaskInfo& task) {
    if (rows_.contains(task.task_id)) return {};
    VCP_TRY(add_id(task.task_id));
    return describe_row(task, rows_.at(task.task_id));
  }

  Result<> add_id(const std::string& id) {
    if (!is_task_id(id)) return fail(Code::malformed, "the server names a task by an invalid id");
    const auto [place, is_new] = rows_.try_emplace(id);
    if (rows_.size() > kMaxEntries) return too_many();
    place->second.task_id = id;
    if (is_new) waiting_.push_back(&place->second);
    return {};
  }

  Result<> add_linked(Row& row, const Claims& claims) {
    for (const Link& source : claims.sources) VCP_TRY(add_id(source.task_id));
    if (claims.omits_sources) VCP_TRY(add_predecessors(row.task_id));
    if (claims.begins_run) return {};
    // Receipts from release 0.2.0 do not name the previous segment.
    if (!claims.previous) VCP_TRY(add_set(row.set_id));
    row.continues = claims.previous ? claims.previous->task_id : listed_before_[row.task_id];
    return row.continues.empty() ? Result<>() : add_id(row.continues);
  }

  /// Adds everything that a task waited for, which includes the sources that its receipt omits.
  Result<> add_predecessors(const std::string& id) {
    VCP_TRY_ASSIGN(const std::string text, session_.get("/tasks/" + id));
    json::Document document;
    VCP_TRY_ASSIGN(const json::Value task, read(document, text));
    const auto after = task.find("after");
    if (!after) return {};
    for (const json::Item work : *after) {
      Result<> added = add_work(work.value.as_string().value_or(""));
      if (!added && added.error().code != Code::not_found) return added;
    }
    return {};
  }

  Result<> describe_row(const TaskInfo& task, Row& row) const {
    row.status = task.status;
    row.task_name = task.name;
    row.set_id = task.set_id;
    row.set_index = task.set_index;
    row.suffix = suffix_of(task);
    row.failure = task.failure.reason;
    row.labels = task.parameters;
    row.reused_from = task.reused_from;
    row.is_doubtful = is_doubtful(task);
    if (task.unsafe_development_key) warn_of_development_key();
    if (!is_completed(task) || !task.result || !task.result->output) return {};
    // The response has the output, which saves a request.
    VCP_TRY_ASSIGN(const std::string output, output_of(task));
    return writer_.offer(output);
  }

  /// Completes rows with their receipts, in batches on all sessions.
  Result<> load_stage(std::span<Row* const> stage) const {
    const std::size_t size = std::min(kReceiptsPerRequest, stage.size() / sessions_.size() + 1);
    const Step load = [&](unsigned worker, std::size_t i) -> Result<> {
      const auto batch = stage.subspan(i * size, std::min(size, stage.size() - i * size));
      Session& session = *sessions_[worker];
      VCP_TRY_ASSIGN(auto fetched, fetch_batch(session, batch));
      for (Row* row : batch) VCP_TRY(load_row(session, *row, std::move(fetched[row->task_id])));
      return {};
    };
    return run_steps("saving batches of receipts", static_cast<unsigned>(sessions_.size()),
                     (stage.size() + size - 1) / size, load);
  }

  /// Returns those receipts that one request gives, by their tasks, and keeps the small inputs.
  Result<std::map<std::string, std::string>> fetch_batch(Session& session,
                                                         std::span<Row* const> batch) const {
    std::map<std::string, std::string> fetched;
    if (!policy_.witnesses.empty()) return fetched;  // Each receipt may have to wait for them.
    std::string target = "/receipts?tasks=";
    for (const Row* row : batch) target += row->task_id + (row == batch.back() ? "" : ",");
    const Result<std::string> text = session.get(target);
    if (!text && text.error().code == Code::not_found) return fetched;  // before release 0.6.0
    VCP_TRY(text);
    json::Document document;
    VCP_TRY_ASSIGN(const json::Value response, read(document, *text));
    const auto items = response.find("receipts");
    if (!items) return fail(Code::malformed, "the server's response has no receipts");
    for (const auto& [name, item] : *items) {
      fetched[text_at(item, "evidence.receipt.task_id")] = text_at(item, "evidence");
      VCP_TRY(writer_.offer(from_base64(text_at(item, "input")).value_or("")));
    }
    return fetched;
  }

  /// Fetches what the row still lacks. `evidence` is empty unless its batch had the receipt.
  Result<> load_row(Session& session, Row& row, std::string evidence) const {
    if (row.status.empty()) {
      const Result<TaskInfo> task = fetch_task_info(session, row.task_id);
      if (!task && task.error().code == Code::not_found) return {};
      VCP_TRY(task);
      VCP_TRY(describe_row(*task, row));
    }
    if (row.status != "completed") return {};
    Result<> saved = save_receipt(session, row, std::move(evidence));
    if (!saved) saved.error().message.insert(0, "the receipt of task " + row.task_id + ": ");
    return saved;
  }

  Result<> save_receipt(Session& session, Row& row, std::string evidence) const {
    if (evidence.empty()) {
      VCP_TRY_ASSIGN(evidence, fetch_receipt(session, row.task_id, selection_.trust, policy_));
    }
    if (!policy_.keys.empty()) VCP_TRY(run_receipt_check(evidence, policy_, {}, links_among({})));
    VCP_TRY_ASSIGN(row.claims, parse_claims(evidence));
    if (row.claims->task_id != row.task_id) return fail(Code::corrupt, "the server sent another");
    row.evidence_hash = sha256(evidence);
    return writer_.put(receipt_path(row.task_id), evidence);
  }

  static std::unexpected<Error> too_many() {
    return fail(Code::too_large, "a folder holds at most " + counted(kMaxEntries, "task"));
  }

  const Sessions& sessions_;
  Session& session_;
  const Selection& selection_;
  FolderWriter& writer_;
  log::TrustPolicy policy_;  // without keys, the receipts' evidence is saved unchecked
  Rows rows_;
  std::vector<Row*> waiting_;  // rows whose receipts have not been fetched
  std::set<std::string> sets_;
  std::map<std::string, std::string> listed_before_;  // each segment's predecessor in its run
};

}  // namespace

Result<Rows> select_rows(const Sessions& sessions, const Selection& selection,
                         FolderWriter& writer) {
  return Selector(sessions, selection, writer).select();
}

}  // namespace vcp::cli::exports

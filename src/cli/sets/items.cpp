// SPDX-License-Identifier: Apache-2.0
#include "items.hpp"

#include <iostream>
#include <set>
#include <utility>
#include <vector>

#include "base/output/warning.hpp"
#include "batch.hpp"
#include "frames.hpp"
#include "tasks/advice.hpp"
#include "tasks/task_log.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kPage = 200;
constexpr std::uint64_t kMaxListedItems = 10;

/// Returns the task that an item of a batch would be on its own, without a result.
TaskInfo task_of_item(const TaskInfo& task, const ItemBatch& batch, std::uint64_t offset) {
  TaskInfo item;
  item.task_id = task.task_id;
  item.status = task.status;
  item.failure = task.failure;
  item.set_index = batch.first + offset;
  if (!batch.names.empty()) item.parameters.emplace_back(batch.kind, batch.names[offset]);
  return item;
}

/// Says why a task has no result, with the program's last words.
std::string why_no_result(const TaskInfo& task) {
  const std::string words = last_log_line(task);
  return outcome_of(task) + (words.empty() ? "" : ": " + words) +
         advice_for(task.failure, words, task.checkpoints.has_value());
}

/// Returns the set in which the items of a failed batch ran singly, or "" if there is none.
Result<std::string> find_singles(Session& session, const TaskInfo& task, const ItemBatch& batch) {
  if (!needs_splitting(task, batch)) return "";
  const std::string tag = client::percent_encode(split_batch_tag(task));
  // The newest tasks with the tag can be retries outside any set.
  VCP_TRY_ASSIGN(const auto found, session.list("/tasks?tag=" + tag, batch.count + 1));
  for (const std::string& single : found) {
    VCP_TRY_ASSIGN(std::string set, string_member(single, "set_id"));
    if (!set.empty()) return set;
  }
  return "";
}

class ItemReader {
 public:
  ItemReader(Session& session, JobWatch& job, const VisitItem& visit)
      : session_(session), job_(job), visit_(visit) {}

  Result<> read_set(const std::string& set, const std::string& status, bool may_be_split) {
    VCP_TRY(job_.watch(set));
    return for_each_task(session_, set, status, [&](const TaskInfo& task) {
      job_.note(set, task);
      return read(task, may_be_split);
    });
  }

  /// Prints the counts, and returns the number of items that have completed.
  [[nodiscard]] std::uint64_t finish() const {
    if (unlisted_warnings_ > 0) {
      print_warning(std::to_string(unlisted_warnings_) + " more items have warnings");
    }
    if (failures_ > 0) std::cerr << "vcp: " << failures_ << " of " << total_ << " items failed\n";
    return completed_;
  }

 private:
  /// Counts a warning. Only repeated ones go unlisted, so that harmless ones cannot hide another.
  bool should_list(const std::string& warning) {
    ++warnings_;
    if (listed_warnings_.insert(warning).second || warnings_ <= kMaxListedItems) return true;
    ++unlisted_warnings_;
    return false;
  }

  Result<> read(const TaskInfo& task, bool may_be_split) {
    VCP_TRY_ASSIGN(const auto output, is_completed(task) ? output_of(task) : std::string());
    const std::optional<ItemBatch> batch = batch_of(task);
    if (!batch) return pass_on({.task = task, .output = output});
    if (may_be_split) {
      VCP_TRY_ASSIGN(const std::string singles, find_singles(session_, task, *batch));
      if (!singles.empty()) return read_set(singles, "", false);
    }
    return expand(task, *batch, output);
  }

  Result<> expand(const TaskInfo& task, const ItemBatch& batch, std::string_view output) {
    total_ = batch.total;
    const auto frames = read_frames(output, batch.count - batch.unread.size());
    const std::string no_result = is_completed(task) ? "" : why_no_result(task);
    std::size_t next = 0;
    for (std::uint64_t offset = 0; offset < batch.count; ++offset) {
      TaskInfo own = task_of_item(task, batch, offset);
      SetItem item{.task = own, .total = batch.total};
      const auto refuse = [&](const char* reason, const std::string& why) {
        own.status = "failed";
        own.failure = {.reason = reason, .detail = why, .causes = std::vector<std::string>()};
        item.error = "failed: " + why;
      };
      if (batch.unread.contains(offset)) {
        refuse("invalid_input", "it could not be read");
      } else if (!is_completed(task)) {
        item.error = no_result;
      } else if (!frames) {
        refuse("invalid_output", "task " + task.task_id + ": " + frames.error().message);
      } else if (const ResultFrame& frame = (*frames)[next++]; !frame.error.empty()) {
        refuse("exit_code", frame.error);  // as the task of this item alone would have failed
      } else {
        item.output = frame.content;
        item.header = frame.header;
        if (!frame.warning.empty() && should_list(frame.warning)) {
          print_warning(name_of_item(own.set_index, own.parameters) + ": " + frame.warning);
        }
      }
      // No task records an item's own error, so this is the only place to see it.
      const bool has_own_error = is_completed(task) && frames;
      if (own.status == "failed" && (++failures_ <= kMaxListedItems || has_own_error)) {
        const std::string name = name_of_item(own.set_index, own.parameters);
        std::cerr << "vcp: " << plain_text(name + " " + item.error) << '\n';
      }
      VCP_TRY(pass_on(item));
    }
    return {};
  }

  Result<> pass_on(const SetItem& item) {
    if (is_completed(item.task)) ++completed_;
    return visit_(item);
  }

  Session& session_;
  JobWatch& job_;
  const VisitItem& visit_;
  std::uint64_t completed_ = 0;

  // These count only the items of batches.
  std::uint64_t total_ = 0;
  std::uint64_t failures_ = 0;
  std::uint64_t warnings_ = 0;
  std::uint64_t unlisted_warnings_ = 0;
  std::set<std::string> listed_warnings_;
};

}  // namespace

Result<SetInfo> fetch_set_info(Session& session, const std::string& set) {
  return fetch<SetInfo>(session, "/sets/" + client::percent_encode(set));
}

Result<> for_each_task(Session& session, const std::string& set, const std::string& status,
                       const std::function<Result<>(const TaskInfo&)>& visit) {
  std::string target =
      "/sets/" + client::percent_encode(set) + "/tasks?limit=" + std::to_string(kPage);
  if (!status.empty()) target += "&status=" + client::percent_encode(status);
  for (std::string cursor;;) {
    VCP_TRY_ASSIGN(const auto page, fetch<TaskPage>(session, target + cursor));
    if (!page.items) return fail(Code::malformed, "the server's response is not a list");
    for (const TaskInfo& task : *page.items) VCP_TRY(visit(task));
    if (page.next_cursor.empty()) return {};
    cursor = "&cursor=" + client::percent_encode(page.next_cursor);
  }
}

std::uint64_t count_batched_items(Session& session, const std::string& set) {
  const auto page =
      fetch<TaskPage>(session, "/sets/" + client::percent_encode(set) + "/tasks?limit=1");
  if (!page || !page->items || page->items->empty()) return 0;
  const std::optional<ItemBatch> batch = batch_of(page->items->front());
  return batch ? batch->total : 0;
}

Result<std::vector<std::string>> find_sets_of_singles(Session& session, const std::string& set) {
  std::vector<std::string> sets;
  const auto add = [&](const TaskInfo& task) -> Result<> {
    const std::optional<ItemBatch> batch = batch_of(task);
    if (!batch) return {};
    VCP_TRY_ASSIGN(std::string singles, find_singles(session, task, *batch));
    if (!singles.empty()) sets.push_back(std::move(singles));
    return {};
  };
  VCP_TRY(for_each_task(session, set, "failed", add));
  return sets;
}

std::string name_of_item(std::uint64_t index, const Members<std::string>& parameters) {
  std::string text = "item " + std::to_string(index);
  if (parameters.empty()) return text;
  const auto& [kind, name] = parameters.front();
  // A line's number is enough. The lines of one file can run as several sets.
  return kind == "line" ? "line " + name : text + " (" + kind + "=" + name + ")";
}

Result<std::uint64_t> for_each_item(Session& session, JobWatch& job, const std::string& set,
                                    const std::string& status, const VisitItem& visit) {
  ItemReader reader(session, job, visit);
  VCP_TRY(reader.read_set(set, status, true));
  return reader.finish();
}

}  // namespace vcp::cli

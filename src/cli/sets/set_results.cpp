// SPDX-License-Identifier: Apache-2.0
#include "set_results.hpp"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "api/print.hpp"
#include "base/csv/csv.hpp"
#include "base/csv/json_columns.hpp"
#include "base/files/output_file.hpp"
#include "base/output/warning.hpp"
#include "base/signal_callback.hpp"
#include "creation.hpp"
#include "job_repair.hpp"
#include "replicates.hpp"
#include "tasks/advice.hpp"
#include "tasks/results/result_files.hpp"
#include "tasks/task_log.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxFileName = 100;
constexpr mode_t kFileMode = 0666;

/// The extension for a task's standard output if the task also has a folder of output files.
constexpr std::string_view kOutputExtension = ".stdout";

/// Ends text with a newline, so that the next task's output starts on a new line. Returns binary
/// output unchanged.
std::string with_final_newline(std::string output) {
  const bool open = !output.empty() && !output.ends_with('\n');
  if (open && is_utf8(output)) output += '\n';
  return output;
}

/// Returns the program's exit code, or "" if the task or item did not end with one.
std::string exit_code_cell(const TaskInfo& task) {
  if (!task.result) return {};
  const bool has_failed_with_it = task.failure.reason == "exit_code" && task.result->exit_code != 0;
  return is_completed(task) || has_failed_with_it ? std::to_string(task.result->exit_code) : "";
}

/// A CSV table with a row per task: its index, parameters, status, failure and one more column.
/// The exit code, if requested, and the members of outputs in JSON follow.
class TaskTable {
 public:
  TaskTable(std::string last, const SetTarget& target)
      : last_(std::move(last)), raw_(target.raw), has_exit_codes_(target.exit_codes) {}

  /// Adds a row. With `is_output`, the value is split into columns if it is a JSON object.
  void add(const TaskInfo& task, std::string value, bool is_output = false) {
    JsonColumns::Row members = is_output ? json_.read(value, task.set_index) : JsonColumns::Row();
    Row row{.head = {{0, std::to_string(task.set_index)}},
            .tail = {task.status, task.failure.reason, std::move(value)},
            .members = std::move(members)};
    if (has_exit_codes_) row.tail.push_back(exit_code_cell(task));
    for (const auto& [name, text] : task.parameters) row.head.emplace_back(column_of(name), text);
    std::ranges::sort(row.head);
    filled_cells_ += row.head.size();
    rows_.push_back(std::move(row));
  }

  /// Renders the table. Fails with `too_large` if it would have too many empty cells.
  [[nodiscard]] Result<std::string> take_text() {
    const std::uint64_t empty_cells = std::uint64_t{rows_.size()} * names_.size() - filled_cells_;
    if (empty_cells > kMaxEmptyCells) {
      return fail(Code::too_large,
                  "the tasks have " + std::to_string(columns_.size()) +
                      " different parameters, so their table would have more than a billion empty "
                      "cells; `vcp sets tasks` lists the parameters of each task");
    }
    Row heading{.head = {}, .tail = {"status", "failure", last_}, .members = {}};
    if (has_exit_codes_) heading.tail.emplace_back("exit_code");
    for (const std::string& name : names_) {
      heading.head.emplace_back(heading.head.size(), name);
      // Every sweep over a folder has the parameter `file`, and cannot rename it.
      if (name == "file" || std::ranges::count(heading.tail, name) == 0) continue;
      print_warning("the table of results has two columns called '" + name +
                    "': the first is the parameter");
    }
    std::set<std::string> taken(names_.begin(), names_.end());
    taken.insert(heading.tail.begin(), heading.tail.end());
    const std::vector<std::string> members = json_.headings(taken, rows_.size());
    for (const std::string& name : members)
      heading.members.emplace_back(heading.members.size(), name);
    std::string text;
    append(text, std::move(heading), members.size());
    for (Row& row : rows_) append(text, std::move(row), members.size());
    rows_.clear();
    return text;
  }

 private:
  static constexpr std::uint64_t kMaxEmptyCells = 1'000'000'000;

  struct Row {
    /// The index and the parameters, sorted by their columns. Tasks that were submitted through the
    /// API may each have different parameters, so most columns can be empty.
    std::vector<std::pair<std::size_t, std::string>> head;
    std::vector<std::string> tail;
    JsonColumns::Row members;
  };

  std::size_t column_of(std::string_view parameter) {
    const auto [entry, is_new] = columns_.try_emplace(std::string(parameter), names_.size());
    if (is_new) names_.emplace_back(parameter);
    return entry->second;
  }

  void append(std::string& text, Row row, std::size_t member_columns) const {
    std::size_t column = 0;
    for (auto& [next, cell] : row.head) {
      text.append(next - column, ',');
      column = next;
      append_csv_cell(text, raw_ ? cell : escape_formula(std::move(cell)));
    }
    text.append(names_.size() - column, ',');
    const std::size_t first_member = row.tail.size();
    row.tail.resize(first_member + member_columns);
    for (auto& [member, cell] : row.members) {
      if (member < member_columns) row.tail[first_member + member] = std::move(cell);
    }
    if (!raw_) {
      for (std::string& cell : row.tail) cell = escape_formula(std::move(cell));
    }
    append_csv(text, row.tail);
  }

  std::string last_;
  bool raw_;
  bool has_exit_codes_;
  std::vector<std::string> names_{"index"};
  std::unordered_map<std::string, std::size_t> columns_;  // each parameter's column
  JsonColumns json_;
  std::vector<Row> rows_;
  std::uint64_t filled_cells_ = 0;  // total size of all `head` vectors
};

/// Names a task's output after its padded index and its input file: "007" or "007-north.csv".
std::string file_name(const TaskInfo& task, std::size_t digits) {
  std::string name = std::to_string(task.set_index);
  name.insert(0, digits - std::min(digits, name.size()), '0');
  const auto file =
      std::ranges::find_if(task.parameters, [](const auto& each) { return each.first == "file"; });
  if (file == task.parameters.end()) return name;
  std::string read = std::filesystem::path(file->second).filename().string();
  std::ranges::replace_if(read, [](unsigned char c) { return std::iscntrl(c) != 0; }, '_');
  if (read.size() > kMaxFileName) read.erase(0, read.size() - kMaxFileName);
  while (!is_utf8(read)) read.erase(0, 1);  // the cut may have split a character
  return read.empty() ? name : name + "-" + read;
}

/// A model answers an array in .npy with safetensors, so the input's name alone would mislead.
std::string_view missing_extension(std::string_view name, std::string_view output) {
  constexpr std::string_view kExtension = ".safetensors";
  // These begin with the length of a JSON object, in eight bytes.
  const bool has_tensors = output.size() > 8 && output[7] == '\0' && output[8] == '{';
  return has_tensors && !name.ends_with(kExtension) ? kExtension : std::string_view();
}

/// Returns how many digits the last of this many indexes has.
std::size_t index_digits(std::uint64_t count) {
  return std::to_string(std::max<std::uint64_t>(count, 1) - 1).size();
}

/// The sandbox, or the loader of Python's packages, ends a log with a warning if a result is lost.
/// A set shows no logs, so this repeats the warning. Returns whether the task has one.
bool repeat_warning(const TaskInfo& task) {
  const std::string line = last_log_line(task);
  const auto warning = discarded_result_warning(line);
  if (warning) {
    print_warning("task " + task.task_id + ": " + std::string(*warning) + "; " +
                  kWorkingFolderAdvice);
  }
  return warning.has_value();
}

/// Returns whether there was a reason to warn.
bool warn_of_refused_memory(const TaskInfo& task) {
  if (!task.result || !task.result->memory_refused) return false;
  print_warning("task " + task.task_id + ", and perhaps others: " + std::string(kMemoryRefused));
  return true;
}

/// Warns if the folder had results for the tasks with these indexes, which have not completed.
void warn_of_lost_results(const ResultFolder& folder, const std::set<std::uint64_t>& unsuccessful) {
  std::set<std::uint64_t> losers;
  std::vector<std::string> paths;
  for (const std::string& path : folder.removed()) {
    const auto index = leading_number(path);
    if (!index || !unsuccessful.contains(*index)) continue;
    losers.insert(*index);
    paths.push_back(path);
  }
  if (losers.empty()) return;
  print_warning(counted(losers.size(),
                        "task that failed or was cancelled has lost its earlier result",
                        "tasks that failed or were cancelled have lost their earlier results") +
                ": " + list_names(paths));
}

/// Visits the items of one set, and returns how many have completed.
using ReadItems = std::function<Result<std::uint64_t>(const VisitItem&)>;

Result<std::uint64_t> write_folder(Session& session, const SetInfo& info, const SetTarget& target,
                                   const ReadItems& read_items) {
  ResultFolder folder(target.folder, target.inputs);
  TaskTable table("file", target);
  std::optional<TaskInfo> first_completed;
  bool has_results = false;
  std::set<std::uint64_t> unsuccessful;
  const auto write = [&](const SetItem& item) -> Result<> {
    const TaskInfo& task = item.task;
    const std::size_t digits = index_digits(item.total > 0 ? item.total : info.tasks);
    std::string name = is_completed(task) ? file_name(task, digits) : "";
    if (item.total > 0) name += missing_extension(name, item.output);
    table.add(task, name);
    if (!is_completed(task)) {
      unsuccessful.insert(task.set_index);
      return {};
    }
    const std::string_view output = item.output;
    if (!first_completed) first_completed = task;
    // Without /out, the folder is meant for what the tasks print.
    has_results |= keeps_files(task) ? !task.result->files.empty() : !output.empty();
    if (!keeps_files(task)) return folder.write_file(name, output);
    // A segment passes its files on to the next one.
    const bool has_files = task.next_segment.empty() || task.keep_state;
    const Result<> fetched =
        !has_files ? Result<>() : fetch_files(session, task, folder, name + "/");
    if (!fetched || output.empty()) return fetched;
    return folder.write_file(name.append(kOutputExtension), output);
  };
  VCP_TRY_ASSIGN(const std::uint64_t completed, read_items(write));
  if (!has_results && first_completed && may_have_lost_files(session, *first_completed)) {
    warn_of_no_kept_files(keeps_files(*first_completed) ? "" : ", and set out_mb");
  }
  VCP_TRY_ASSIGN(const std::string index, table.take_text());
  VCP_TRY(folder.write_file(kIndexFile, index));
  const bool supersedes_earlier = info.status != "running" && first_completed;
  VCP_TRY(folder.finish(supersedes_earlier ? EarlierResults::remove : EarlierResults::keep));
  warn_of_lost_results(folder, unsuccessful);
  return completed;
}

Result<std::uint64_t> write_table(const SetTarget& target, const ReadItems& read_items) {
  TaskTable table("output", target);
  const auto add = [&table](const SetItem& item) -> Result<> {
    const TaskInfo& task = item.task;
    std::string text(item.output);
    if (!is_utf8(text)) {
      return fail(Code::invalid, "the output of task " + std::to_string(task.set_index) +
                                     " is not text; write the outputs into a folder with --out");
    }
    while (text.ends_with('\n') || text.ends_with('\r')) text.pop_back();
    table.add(task, std::move(text), /*is_output=*/is_completed(task));
    return {};
  };
  VCP_TRY_ASSIGN(const std::uint64_t completed, read_items(add));
  VCP_TRY_ASSIGN(const std::string text, table.take_text());
  VCP_TRY(write_file(target.csv, text, kFileMode));
  return completed;
}

Result<> print_output(const SetItem& item) {
  if (item.output.empty()) return {};
  // The items of a batch end their own lines, and tensors can happen to be valid UTF-8.
  VCP_TRY(item.total > 0 ? print(item.output)
                         : print(with_final_newline(std::string(item.output))));
  return {};
}

}  // namespace

void declare(CLI::App& app, SetTarget& target) {
  auto* csv = app.add_option("--csv", target.csv,
                             "write the outputs to this CSV file, one row per task, or per item if "
                             "a model ran; the members of a JSON object get columns")
                  ->type_name("FILE");
  app.add_option("-o,--out", target.folder,
                 "write the outputs to this folder, with the files that the tasks have kept")
      ->type_name("FOLDER")
      ->excludes(csv);
  app.add_flag("--raw", target.raw,
               "do not put an apostrophe before cells that spreadsheets would treat as formulas");
  declare_repair(app, target.repair);
}

void declare_exit_codes(CLI::App& app, SetTarget& target) {
  app.add_flag("--exit-codes", target.exit_codes,
               "add the column exit_code to the table of --csv or --out");
}

Result<> warn_of_missing_outputs(Session& session, const std::string& set) {
  VCP_TRY_ASSIGN(const auto info, fetch_set_info(session, set));
  warn_if_incomplete(info);
  if (info.status == "completed" || (info.repairing > 0 && info.completed == info.tasks)) return {};
  const std::string unfinished =
      info.status == "running"
          ? ", " + std::to_string(info.tasks - info.completed - info.failed - info.cancelled) +
                " unfinished"
          : "";
  print_warning("the set's status is " + info.status +
                ", so outputs are missing: " + std::to_string(info.completed) + " of " +
                std::to_string(info.tasks + info.never_submitted) + " tasks completed, " +
                std::to_string(info.failed) + " failed, " + std::to_string(info.cancelled) +
                " cancelled" + unfinished + "; see `vcp sets tasks " + set + "`");
  return {};
}

Result<std::uint64_t> collect(Session& session, const std::string& set, const SetTarget& target,
                              const VisitItem& observe) {
  const BrokenPipeHold until_warned;
  JobWatch job(session);
  // The state is read first, because a set that ends during the listing is not written in full.
  VCP_TRY_ASSIGN(const auto info, job.watch(set));
  const bool prints = target.folder.empty() && target.csv.empty();
  if (prints && target.exit_codes) print_warning("--exit-codes needs the table of --csv or --out");
  // The items of a failed batch may have completed singly.
  const std::string status = prints && info.failed == 0 ? "completed" : "";
  bool has_warned = false;
  bool has_warned_of_memory = false;
  bool has_warned_of_replicates = false;
  const ReadItems read_items = [&](const VisitItem& write) {
    EqualReplicates replicates(target.unused_parameters);
    auto completed = for_each_item(session, job, set, status, [&](const SetItem& item) -> Result<> {
      if (observe) VCP_TRY(observe(item));
      has_warned = has_warned || repeat_warning(item.task);
      has_warned_of_memory = has_warned_of_memory || warn_of_refused_memory(item.task);
      replicates.add(item);
      return write(item);
    });
    has_warned_of_replicates = has_warned_of_replicates || replicates.warn();
    return completed;
  };
  Result<std::uint64_t> written = 0;
  if (prints) written = read_items(print_output);
  // A sweep can have both targets: one from its file, and one from a flag.
  if (!target.folder.empty()) written = write_folder(session, info, target, read_items);
  if (written && !target.csv.empty()) written = write_table(target, read_items);
  // Some rows may have been delivered even after an error.
  VCP_TRY(job.finish(target.repair && written.has_value()));
  return written;
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include "sweep_submitter.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>
#include <thread>
#include <utility>

#include "commands/modules.hpp"
#include "files/files.hpp"
#include "json/responses.hpp"
#include "json/text.hpp"
#include "output/progress.hpp"
#include "output/warning.hpp"
#include "signal_callback.hpp"
#include "submit/task_files.hpp"
#include "sweep_checks.hpp"
#include "sweep_files.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

/// Limits on one batch of submissions, in tasks and in bytes.
constexpr std::size_t kMaxBatch = 1'000;
constexpr std::size_t kMaxBatchBytes = std::size_t{8} << 20;

/// The delay before retrying when the server has no room for more tasks.
constexpr std::chrono::seconds kRetryDelay{2};

/// Reads the inputs of many tasks. Uploads each large file once, and caches the last small one.
class InputCache {
 public:
  explicit InputCache(Session& session) : session_(session) {}

  Result<Input> read(const std::string& path) {
    if (path.empty()) return Input();
    if (const auto known = blobs_.find(path); known != blobs_.end()) {
      return Input{.blob_id = known->second};
    }
    if (path != path_) {
      VCP_TRY_ASSIGN(auto bytes, read_file(path, kMaxInputBytes));
      if (bytes.size() > kMaxInlineInputBytes) return upload(path, bytes);
      bytes_ = std::move(bytes);
      path_ = path;
    }
    return Input{.bytes = bytes_};
  }

 private:
  Result<Input> upload(const std::string& path, const std::string& bytes) {
    VCP_TRY_ASSIGN(Input input, upload_input(session_, bytes));
    blobs_.emplace(path, input.blob_id);
    return input;
  }

  Session& session_;
  std::map<std::string, std::string> blobs_;
  std::string path_;   ///< the path of the last small input
  std::string bytes_;  ///< the content of the last small input
};

/// The result of submitting a batch: how many tasks were accepted, and why the next was rejected.
struct BatchResult {
  std::uint32_t tasks = 0;
  std::string refusal = {};
  bool is_temporary = false;  ///< whether the rejection is temporary
};

Result<BatchResult> submit_batch(Session& session, const std::string& lines) {
  VCP_TRY_ASSIGN(const auto response, session.post("/tasks/batch", lines, "application/x-ndjson"));
  BatchResult taken;
  for (std::string_view rest = response; !rest.empty();) {
    const std::size_t end = std::min(rest.find('\n'), rest.size() - 1);
    VCP_TRY_ASSIGN(const auto line, parse_response<BatchLine>(rest.substr(0, end)));
    rest.remove_prefix(end + 1);
    if (line.problem) {
      taken.refusal = line.problem->detail;
      taken.is_temporary = line.problem->status == 429 || line.problem->status == 503;
      return taken;
    }
    ++taken.tasks;
  }
  return taken;
}

/// Submits the tasks of a sweep as one set.
class SweepSubmitter {
 public:
  SweepSubmitter(Session& session, const SweepArguments& arguments, SweepPaths& paths,
                 const Combinations& all, std::uint32_t count)
      : session_(session),
        arguments_(arguments),
        paths_(paths),
        all_(all),
        count_(count),
        pattern_(arguments.pattern),
        inputs_(session),
        files_(session, paths, arguments.packages) {}

  /// Checks that every task can be built, before any is submitted.
  [[nodiscard]] Result<> check() {
    VCP_TRY(files_.take_shared(pattern_, all_.at(0)));
    ReplicateCheck replicates;
    RoundingCheck roundings(pattern_, all_.at(0));
    const bool writes_results = !arguments_.target.folder.empty() || !arguments_.target.csv.empty();
    bool lacks_input = false;
    for (std::uint32_t index = 0; index < count_; ++index) {
      auto task = task_at(index);
      if (!task) return refused(index, task.error().message);
      if (const Result<> good = check_values(task->parameters); !good) {
        return refused(index, good.error().message);
      }
      roundings.add(task->parameters, index);
      replicates.add(*task, index);
      const auto own = files_.map_own(*task);
      if (!own) return refused(index, own.error().message);
      if (writes_results && !own->empty()) sources_.merge(sources_of(*own, task->input));
      if (task->input.empty() && !arguments_.pattern.input.empty() &&
          !std::exchange(lacks_input, true)) {
        print_warning(describe(task->parameters, index) + " has no input: its path is empty");
      }
      if (task->input.empty() || task->input == "-") continue;
      std::error_code ignored;
      if (!fs::exists(task->input, ignored)) {
        return refused(index, task->input + ": there is no such file");
      }
      if (writes_results) sources_.insert(task->input);
    }
    has_twins_ = replicates.warn(all_);
    return {};
  }

  /// Returns the files on this machine that the tasks read, if the results go into files.
  [[nodiscard]] std::set<std::string> take_sources() { return std::move(sources_); }

  /// Creates the set, submits its tasks, and returns its id.
  Result<std::string> submit() {
    VCP_TRY_ASSIGN(const auto module, find_module(session_, arguments_.pattern.module));
    module_id_ = module.module_id;
    if (!has_twins_) warn_about_shared_seed(arguments_.pattern, module, count_, arguments_.count);
    sources_.merge(sources_of(files_.shared(), arguments_.table));
    sources_.insert({arguments_.file, arguments_.pattern.module});
    VCP_TRY(check_target());
    VCP_TRY(files_.share_packages(module_id_, pattern_));
    VCP_TRY(files_.send_shared());
    const SignalHold interruption(
        "\nvcp: cancelling the set, because not all of its tasks have been submitted\n");
    VCP_TRY(create());
    Progress progress;
    for (std::uint32_t next = 0;;) {
      if (interruption.signal_received()) {
        const Error end = give_up({.code = Code::io, .message = "interrupted"}).error();
        std::cerr << "vcp: " << end.message << '\n';
        return std::unexpected(end);
      }
      if (next == count_) return set_;
      progress.show("submitting", static_cast<double>(next) / count_, "");
      const auto taken = submit_from(next);
      if (!taken || (!taken->refusal.empty() && !taken->is_temporary)) {
        return give_up(taken ? refused(next + taken->tasks, taken->refusal).error()
                             : taken.error());
      }
      next += taken->tasks;
      if (taken->is_temporary) std::this_thread::sleep_for(kRetryDelay);
    }
  }

 private:
  /// Checks that the result table's folder exists, and that the table will not overwrite an input.
  [[nodiscard]] Result<> check_target() const {
    const SetTarget& target = arguments_.target;
    if (arguments_.no_wait) return {};
    if (!target.folder.empty()) {
      const fs::path index = fs::path(target.folder) / kIndexFile;
      VCP_TRY(check_not_an_input(index.string(), sources_));
    }
    const fs::path parent = fs::path(target.csv).parent_path();
    std::error_code ignored;
    if (!parent.empty() && !fs::is_directory(parent, ignored)) {
      return fail(Code::io,
                  target.csv + " cannot be written: there is no folder " + parent.string());
    }
    return check_not_an_input(target.csv, sources_);
  }

  Result<Submission> task_at(std::uint32_t index) {
    auto task = fill_in(pattern_, all_.at(index), index);
    VCP_TRY(task);
    task->input = arguments_.reads_folder ? (fs::path(arguments_.folder) / task->input).string()
                                          : paths_.find("input", task->input);
    return task;
  }

  [[nodiscard]] std::unexpected<Error> refused(std::uint32_t index, const std::string& why) const {
    return fail(Code::invalid,
                terminal::strip_controls(describe(all_.at(index), index)) + ": " + why);
  }

  Result<> create() {
    Json body{{"name", arguments_.pattern.name}, {"tasks", count_}};
    if (!arguments_.on_failure.empty()) body["on_failure"] = arguments_.on_failure;
    if (arguments_.copies) body["copies"] = true;
    const auto response = session_.post("/sets", to_text(body), "application/json");
    VCP_TRY_ASSIGN(set_, string_member(response, "set_id"));
    return {};
  }

  Result<BatchResult> submit_from(std::uint32_t first) {
    std::string lines;
    for (std::uint32_t index = first; index < count_; ++index) {
      if (index - first == kMaxBatch || lines.size() > kMaxBatchBytes) break;
      VCP_TRY_ASSIGN(auto task, task_at(index));
      task.set_id = set_;
      VCP_TRY_ASSIGN(const auto input, inputs_.read(task.input));
      VCP_TRY_ASSIGN(const auto files, files_.send(task));
      lines += submission_body(task, module_id_, input, files.sent) + '\n';
    }
    return submit_batch(session_, lines);
  }

  /// Cancels the incomplete set, which is useless, and adds the outcome to `error`.
  std::unexpected<Error> give_up(Error error) {
    const auto cancelled =
        session_.post("/sets/" + client::percent_encode(set_) + "/cancel", {}, {});
    error.message += cancelled ? "; the set is cancelled" : "; set " + set_ + " is incomplete";
    return std::unexpected(std::move(error));
  }

  Session& session_;
  const SweepArguments& arguments_;
  SweepPaths& paths_;
  const Combinations& all_;
  const std::uint32_t count_;
  Submission pattern_;  ///< without the files that all tasks share
  InputCache inputs_;
  SweepFiles files_;
  std::set<std::string> sources_;
  bool has_twins_ = false;
  std::string module_id_;
  std::string set_;
};

}  // namespace

Result<SubmittedSweep> submit_sweep(Session& session, const SweepArguments& arguments,
                                    SweepPaths& paths, const Combinations& all,
                                    std::uint32_t count) {
  SweepSubmitter submitter(session, arguments, paths, all, count);
  VCP_TRY(submitter.check());
  VCP_TRY_ASSIGN(std::string id, submitter.submit());
  return SubmittedSweep{.set_id = std::move(id), .sources = submitter.take_sources()};
}

}  // namespace vcp::cli

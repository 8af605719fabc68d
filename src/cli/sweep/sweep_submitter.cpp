// SPDX-License-Identifier: Apache-2.0
#include "sweep_submitter.hpp"

#include <filesystem>
#include <functional>
#include <map>
#include <utility>

#include "api/modules.hpp"
#include "api/responses.hpp"
#include "base/files/files.hpp"
#include "base/output/warning.hpp"
#include "kept_files.hpp"
#include "sets/creation.hpp"
#include "sweep_checks.hpp"
#include "sweep_files.hpp"
#include "tasks/run_ids.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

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
        runs_(session),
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
    if (!arguments_.keep_files.empty()) VCP_TRY(ask_to_keep_files(session_, module_id_, pattern_));
    if (!has_twins_) warn_about_shared_seed(arguments_.pattern, module, count_, arguments_.count);
    warn_about_shared_clock(arguments_.pattern, module, arguments_.count);
    sources_.merge(sources_of(files_.shared(), arguments_.table));
    sources_.insert({arguments_.file, arguments_.pattern.module});
    if (!arguments_.no_wait) VCP_TRY(check_target(arguments_.target, sources_));
    VCP_TRY(files_.share_packages(module_id_, pattern_));
    VCP_TRY(files_.send_shared());
    const SetTerms terms{.name = arguments_.pattern.name,
                         .tasks = count_,
                         .on_failure = arguments_.on_failure,
                         .copies = arguments_.copies};
    return create_set(session_, terms, std::bind_front(&SweepSubmitter::body_at, this),
                      std::bind_front(&SweepSubmitter::name_at, this));
  }

 private:
  Result<Submission> task_at(std::uint32_t index) {
    auto task = fill_in(pattern_, all_.at(index), index);
    VCP_TRY(task);
    task->input = arguments_.reads_folder ? (fs::path(arguments_.folder) / task->input).string()
                                          : paths_.find("input", task->input);
    return task;
  }

  Result<std::string> body_at(const std::string& set, std::uint32_t index) {
    VCP_TRY_ASSIGN(auto task, task_at(index));
    task.set_id = set;
    VCP_TRY(runs_.resolve(task));
    VCP_TRY_ASSIGN(const auto input, inputs_.read(task.input));
    VCP_TRY_ASSIGN(const auto files, files_.send(task));
    return submission_body(task, module_id_, input, files.sent);
  }

  [[nodiscard]] std::string name_at(std::uint32_t index) const {
    return terminal::strip_controls(describe(all_.at(index), index));
  }

  [[nodiscard]] std::unexpected<Error> refused(std::uint32_t index, const std::string& why) const {
    return fail(Code::invalid, name_at(index) + ": " + why);
  }

  Session& session_;
  const SweepArguments& arguments_;
  SweepPaths& paths_;
  const Combinations& all_;
  const std::uint32_t count_;
  Submission pattern_;  ///< without the files that all tasks share
  InputCache inputs_;
  RunResolver runs_;
  SweepFiles files_;
  std::set<std::string> sources_;
  bool has_twins_ = false;
  std::string module_id_;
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

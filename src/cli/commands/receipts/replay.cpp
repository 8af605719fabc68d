// SPDX-License-Identifier: Apache-2.0
// `vcp receipts replay`: verifies receipts, reruns their tasks, and checks that segments connect.
#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <iostream>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/files/temporary_folder.hpp"
#include "base/json/exact.hpp"
#include "commands/command.hpp"
#include "exported.hpp"
#include "exports/folder_replay.hpp"
#include "models/finding/replay_files.hpp"
#include "receipts/files.hpp"
#include "receipts/rerun.hpp"
#include "receipts/trust.hpp"
#include "tasks/run_segments.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/task_spec.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

struct ReplayArguments : CommonArguments {
  TrustArguments trust;
  std::vector<std::string> files;
  std::string model;  ///< a model whose files are added to `files`
  IntervalArguments intervals;
  std::string expected_hash;
  exports::ReplayOptions of_folder;
  const CLI::App* verb = nullptr;
};

/// A receipt that has passed its check.
struct CheckedReceipt {
  std::string evidence;
  log::ReceiptReport report;
  json::Document document;
  std::optional<json::Value> root;

  [[nodiscard]] const json::Value& receipt() const { return root.value(); }
  [[nodiscard]] std::string task() const { return text_at(receipt(), "task_id"); }
};

/// The parsed receipt points into its text, which therefore must not move.
using CheckedPtr = std::unique_ptr<CheckedReceipt>;

Result<Exit> print_verdict(const std::string& prefix, const Rerun& rerun) {
  const Result<Exit> printed = print(terminal::strip_controls(prefix + rerun.verdict) + "\n");
  return printed && !rerun.is_same ? Result<Exit>(Exit::failure) : printed;
}

class Replayer {
 public:
  Replayer(Session& session, const ReplayArguments& arguments, log::TrustPolicy policy,
           std::string directory, const wasm::CompilerProgram& program)
      : session_(session),
        arguments_(arguments),
        policy_(std::move(policy)),
        directory_(std::move(directory)),
        program_(program) {}

  Result<Exit> replay() {
    VCP_TRY_ASSIGN(const auto segments, list_segments(session_, arguments_.id));
    return segments.empty() ? replay_task() : replay_run(segments);
  }

 private:
  Result<Exit> replay_task() {
    VCP_TRY_ASSIGN(const auto own, check_with_chain(arguments_.id));
    const CheckedReceipt& checked = *own;
    if (checked.receipt().find("clock_ns")) {
      print_task_notes(session_, checked.task(), /*or_last=*/true);
    }
    Result<std::optional<RunSegment>> after = std::nullopt;
    if (receipt_wants_next(checked.receipt())) after = find_next_segment(session_, checked.task());
    VCP_TRY(after);
    VCP_TRY_ASSIGN(const auto next, check_next(checked, *after));
    VCP_TRY_ASSIGN(const auto files, local_files(checked));
    VCP_TRY_ASSIGN(const auto rerun, rerun_up_to(checked, files, *after, next.get()));
    return print_verdict("", rerun);
  }

  /// Replays the completed segments in order, up to the first difference.
  Result<Exit> replay_run(const std::vector<RunSegment>& segments) {
    if (!segments.front().is_completed()) {
      return std::unexpected(require_run_result({segments.front()}).error());
    }
    Result<CheckedPtr> own = check_with_chain(segments.front().task_id);
    VCP_TRY(own);
    const bool is_whole = text_at((*own)->receipt(), "previous").empty() &&
                          integer_at((*own)->receipt(), "clock_ns") == 0;
    std::size_t skipped = 0;
    bool has_ended = false;
    for (std::size_t number = 1; *own; ++number) {
      std::optional<RunSegment> after;
      if (number < segments.size()) after = segments[number];
      Result<CheckedPtr> next = check_next(**own, after);
      VCP_TRY(next);
      // Only the first segment uses local files; later segments' files come from the server.
      VCP_TRY_ASSIGN(const auto files,
                     number == 1 ? local_files(**own) : std::vector<std::string>());
      const auto rerun = rerun_up_to(**own, files, after, next->get());
      const std::string name = "segment " + std::to_string(number) + ", task " + (*own)->task();
      if (rerun) {
        if (auto exit = print_verdict(name + ": ", *rerun); !exit || !rerun->is_same) return exit;
      } else if (rerun.error().code == Code::conflict) {
        std::cerr << "vcp: " << terminal::strip_controls(name) << ": " << rerun.error().message
                  << '\n';
        ++skipped;
      } else {
        return std::unexpected(rerun.error());
      }
      has_ended = !receipt_wants_next((*own)->receipt());
      own = std::move(next);
    }
    VCP_TRY(require_run_result(segments));
    if (!has_ended) return fail(Code::corrupt, "the run's last receipt asks for another segment");
    if (!is_whole) return fail(Code::invalid, "the run continues another, which was not replayed");
    if (skipped == 0) return Exit::success;
    return fail(Code::conflict, std::to_string(skipped) + " of the " +
                                    std::to_string(segments.size()) +
                                    " segments could not be replayed, so the run is not confirmed");
  }

  /// Returns the values of `--file`, and those files of `--model` that the task had.
  [[nodiscard]] Result<std::vector<std::string>> local_files(const CheckedReceipt& own) const {
    if (arguments_.model.empty()) return arguments_.files;
    const auto with_given = [this](std::vector<std::string> files) {
      files.insert(files.end(), arguments_.files.begin(), arguments_.files.end());
      return files;
    };
    const HadFiles had = [&](const std::vector<std::string>& files) {
      const auto mapped = map_files(with_given(files));
      return mapped && files_match_receipt(own.receipt(), list_local_files(*mapped));
    };
    const auto listed = own.receipt().find("files");
    std::uint64_t size = listed ? integer_at(*listed, "size") : 0;
    VCP_TRY_ASSIGN(const auto given, map_files(arguments_.files));
    for (const LocalFile& file : given) {
      size -= std::min<std::uint64_t>(size, file.content.bytes().size());
    }
    VCP_TRY_ASSIGN(auto found, find_files_of_task(arguments_.model, size, had));
    return with_given(std::move(found));
  }

  Result<CheckedPtr> check(const std::string& task, const log::FetchReceipt& links) {
    VCP_TRY_ASSIGN(auto evidence, fetch_receipt(session_, task, arguments_.trust, policy_));
    VCP_TRY_ASSIGN(auto report, run_receipt_check(evidence, policy_, expect_task(task), links));
    auto checked = std::make_unique<CheckedReceipt>();
    checked->evidence = std::move(evidence);
    checked->report = std::move(report);
    VCP_TRY_ASSIGN(const auto root, read(checked->document, checked->report.verified.receipt));
    checked->root = root;
    return checked;
  }

  Result<CheckedPtr> check_with_chain(const std::string& task) {
    Result<CheckedPtr> checked = check(task, links_from_server(session_));
    VCP_TRY(checked);
    // The replay itself verifies this task, so its own assurance level does not matter.
    const log::ReceiptReport& report = (*checked)->report;
    if (report.links > 0 || report.weakest.level == log::Assurance::unknown) {
      print_assurance(report, policy_);
    }
    return checked;
  }

  /// Returns the receipt of the segment after `own`, or null if there is none.
  Result<CheckedPtr> check_next(const CheckedReceipt& own, const std::optional<RunSegment>& after) {
    if (!after || !after->is_completed()) return nullptr;
    Result<CheckedPtr> next = check(after->task_id, links_among({{own.task(), own.evidence}}));
    VCP_TRY(next);
    // Receipts from release 0.2.0 do not name the previous segment.
    const json::Value& receipt = (*next)->receipt();
    const bool follows =
        !receipt.find("previous") || text_at(receipt, "previous.task_id") == own.task();
    if (follows && receipt_wants_next(own.receipt())) return next;
    return fail(Code::corrupt, terminal::strip_controls("task " + after->task_id +
                                                        " does not continue " + own.task()));
  }

  /// Reruns a task, and compares its final state with the start of the following segment, `after`.
  /// `next` is that segment's receipt, or null if it has none.
  Result<Rerun> rerun_up_to(const CheckedReceipt& own, const std::vector<std::string>& files,
                            const std::optional<RunSegment>& after, const CheckedReceipt* next) {
    Result<Rerun> rerun =
        rerun_task(session_, own.receipt(), files, arguments_.intervals, directory_, program_);
    if (!rerun || !rerun->is_same || !after) return rerun;
    std::string flaw;
    if (next != nullptr) {
      flaw = find_handover_flaw(*rerun, next->receipt());
    } else {
      const auto given = list_given_files(session_, after->task_id);
      std::cerr << "vcp: the next segment has no receipt, so its clock "
                << (given ? "is" : "and its state are") << " not compared\n";
      if (given && *given != next_segment_files(*rerun)) flaw = kOtherState;
    }
    if (!flaw.empty()) return Rerun{.verdict = flaw};
    return rerun;
  }

  Session& session_;
  const ReplayArguments& arguments_;
  log::TrustPolicy policy_;
  std::string directory_;
  const wasm::CompilerProgram& program_;
};

/// Returns whether the argument stands for a folder. What could begin an id never does.
bool means_exported_folder(const std::string& argument) {
  std::error_code ignored;
  if (argument.find_first_not_of("0123456789abcdefABCDEF-") == std::string::npos) return false;
  return is_folder_or_zip(argument) ||
         (argument.contains('/') && !std::filesystem::exists(argument, ignored));
}

/// Decides like `means_exported_folder`, and tells the user if an id hides an exported folder.
bool choose_exported_folder(const std::string& argument) {
  if (means_exported_folder(argument)) return true;
  std::error_code ignored;
  if (std::filesystem::exists(argument + "/" + exports::kManifestFile, ignored)) {
    std::cerr << "vcp: " << argument << " is taken as an id; for the folder, write ./" << argument
              << '\n';
  }
  return false;
}

Result<Exit> replay_exported(Session& session, const ReplayArguments& arguments,
                             const wasm::CompilerProgram& program) {
  VCP_TRY_ASSIGN(auto folder,
                 check_exported(session, arguments.id, arguments.expected_hash, arguments.trust));
  exports::replay_folder(folder, arguments.of_folder, program);
  return exports::print_report(folder.report, arguments.json);
}

Result<Exit> replay_command(Session& session, const ReplayArguments& arguments,
                            const wasm::CompilerProgram& program) {
  const bool is_folder = means_exported_folder(arguments.id);
  const std::string unsuitable = find_unsuitable_option(*arguments.verb, is_folder, {});
  if (!unsuitable.empty()) return usage_error(unsuitable);
  if (is_folder) return replay_exported(session, arguments, program);
  VCP_TRY_ASSIGN(auto policy, read_policy(session, arguments.trust));
  return with_temporary_folder("vcp-replay", [&](const std::string& directory) {
    return Replayer(session, arguments, std::move(policy), directory, program).replay();
  });
}

void declare_intervals(CLI::App& verb, IntervalArguments& arguments) {
  const auto is_given = [](const std::string& value) {
    return value.empty() || value == "-" ? "must not be empty or -" : "";
  };
  CLI::Option* const interval =
      add_count(verb, "--interval", arguments.interval,
                "for a task with checkpoints: replay only this interval, counting from 1")
          ->check(is_given);
  add_path(verb, "--state", arguments.state,
           "the state before that interval, or an earlier one; without it, the "
           "coordinator's is used, or the earlier intervals are run too")
      ->check(is_given)
      ->needs(interval);
  add_path(verb, "--save-state", arguments.save_state,
           "save the state after that interval, if it is the same")
      ->check(is_given)
      ->needs(interval);
}

void declare_folder_replay(CLI::App& verb, ReplayArguments& arguments) {
  declare_expected_hash(verb, arguments.expected_hash);
  add_count(verb, "--sample", arguments.of_folder.sample,
            "replay only this many tasks, drawn at random; a run in segments counts as one")
      ->check(CLI::Range(std::size_t{1}, exports::kMaxEntries));
  add_seconds(verb, "--time-limit", arguments.of_folder.time_limit_sec,
              "how long each task may run (default: 1h, or 30d with checkpoints)")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{10} * model::kMaxRunSeconds));
  add_json(verb, arguments.json, "print the report as JSON");
}

}  // namespace

void add_receipts_replay(const Group& receipts, const wasm::CompilerProgram& compiler) {
  const auto arguments = std::make_shared<ReplayArguments>();
  CLI::App* verb = receipts.add(
      {"replay", "Run a task again on this machine, and compare the result with its receipt", kId,
       "--key log.pub --file data.csv"},
      arguments, [&compiler](Session& s, const ReplayArguments& given) {
        return replay_command(s, given, compiler);
      });
  arguments->verb = verb;
  receipts.commands.back().needs_no_session = [arguments] {
    return choose_exported_folder(arguments->id);
  };
  verb->get_option("id")->description(
      "a completed task, the set id of a run, or an exported folder");
  declare_files(*verb, arguments->files);
  verb->add_option("--model", arguments->model,
                   "the model of a task from `vcp models`: its name on huggingface.co, its folder "
                   "or its .onnx file");
  begin_options(*verb, "Long runs");
  declare_intervals(*verb, arguments->intervals);
  declare_folder_replay(*verb, *arguments);
  begin_options(*verb, "Trust in the log");
  declare_trust(*verb, arguments->trust);
  declare_witness_wait(*verb, arguments->trust);
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include "call.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <numeric>

#include "api/print.hpp"
#include "base/files/files.hpp"
#include "base/files/folder_entry.hpp"
#include "base/output/warning.hpp"
#include "local_changes.hpp"
#include "mesh.hpp"
#include "origin_check.hpp"
#include "piped_arguments.hpp"
#include "released_words.hpp"
#include "sandbox_files.hpp"
#include "standard_output.hpp"
#include "tasks/advice.hpp"
#include "tasks/doubt.hpp"
#include "tasks/run_ids.hpp"
#include "tasks/scripts/packages.hpp"
#include "tasks/task_log.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/task_spec.hpp"
#include "verdict.hpp"
#include "write_check.hpp"

namespace vcp::cli::exec {
namespace {

/// How long a pipe may be silent before a module without a journal is tried without it.
constexpr std::chrono::seconds kWaitForInput{2};

bool names_standard_input(const std::string& argument) {
  return argument == "-" || argument.ends_with("/dev/stdin");
}

/// Returns a text that is equal for two tasks that did the same.
Result<std::string> outline_of_result(Session& session, const TaskInfo& task) {
  VCP_TRY_ASSIGN(const std::string text, session.get("/tasks/" + task.task_id));
  json::Document document;
  VCP_TRY_ASSIGN(const json::Value whole, document.parse(text));
  const auto result = whole.find("result");
  std::string outline = task.status;
  for (const char* name : {"gas_used", "exit_code", "output_sha256", "files_sha256"}) {
    if (const auto value = result ? result->find(name) : std::nullopt)
      outline.append(" ").append(value->source());
  }
  return outline;
}

struct Attempt {
  Snapshot snapshot;
  TaskInfo task;
  TaskResult result;
};

class Execution {
 public:
  Execution(const Call& call, Mesh& mesh, ModuleSummary module)
      : call_(call),
        mesh_(mesh),
        session_(mesh.session()),
        module_(std::move(module)),
        has_journal_(std::ranges::count(module_.exports, kJournalExport) > 0) {}

  Result<Exit> run() {
    if (has_journal_ && !call_.packages.empty())
      return fail(Code::invalid, "--package is for Python, and this program is from vcp-build");
    warn_of_missing_journal();
    if (call_.accept.empty()) VCP_TRY(take_early_input());
    VCP_TRY_ASSIGN(Attempt attempt, make_attempt());
    if (call_.accept.empty() && input_.is_withheld()) {
      VCP_TRY_ASSIGN(const bool runs_again, take_late_input(attempt));
      if (runs_again) {
        forget(attempt.task);
        VCP_TRY_ASSIGN(attempt, make_attempt());
      }
    }
    return deliver(attempt);
  }

 private:
  [[nodiscard]] bool is_command() const { return module_.abi == "wasi-command"; }
  [[nodiscard]] bool may_read_input() const {
    return is_command() ? may_import(module_, "fd_read") : module_.abi == "reactor";
  }

  void warn_of_missing_journal() const {
    if (has_journal_ || !is_command() || !may_import(module_, "path_open")) return;
    print_warning(tool_name(call_.task.module) +
                  " has no journal, which only vcp-build 0.6.0 and later add. A file that it "
                  "misses goes unnoticed, so declare such files with --file. Only what it writes "
                  "as /out/NAME is delivered. That starts empty, and replaces NAME");
  }

  Result<> take_early_input() {
    if (!call_.task.input.empty()) return input_.take(session_);
    if (has_journal_) return input_.is_whole_file() ? input_.take(session_) : Result<>();
    if (!may_read_input()) return {};
    if (std::ranges::any_of(call_.task.argv, names_standard_input)) return input_.take(session_);
    return input_.take_if_offered(session_, kWaitForInput);
  }

  /// Returns whether the program must run again, with the input that it lacked.
  Result<bool> take_late_input(Attempt& attempt) {
    if (attempt.result.journal.wants_input) {
      VCP_TRY(input_.take(session_));
      return true;
    }
    if (has_journal_ || !may_read_input() || !has_standard_input()) return false;
    VCP_TRY(input_.take_if_offered(session_, {}));
    if (input_.is_withheld()) {
      VCP_TRY_ASSIGN(const bool reads, reads_input(attempt));
      if (reads) VCP_TRY(input_.take(session_));
    }
    const auto& content = input_.content();
    return content && !(content->bytes.empty() && content->blob_id.empty());
  }

  /// Finds out whether a module without a journal reads its input, by repeating a run with some.
  /// Each byte that it reads costs gas, and all else is deterministic.
  Result<bool> reads_input(Attempt& attempt) {
    VCP_TRY_ASSIGN(const TaskInfo trial, submit(attempt.snapshot, Content{.bytes = "\n"}));
    VCP_TRY_ASSIGN(const std::string without, outline_of_result(session_, attempt.task));
    VCP_TRY_ASSIGN(const std::string with, outline_of_result(session_, trial));
    forget(trial);
    return with != without;
  }

  /// Deletes a trial run, so that it is not exported with the workflow.
  void forget(const TaskInfo& task) { (void)session_.remove("/tasks/" + task.task_id); }

  Result<Attempt> make_attempt() {
    VCP_TRY_ASSIGN(Snapshot snapshot, take_snapshot(call_.task.argv, call_.paths));
    const std::string accepted = call_.accept.substr(0, call_.accept.find('@'));
    VCP_TRY_ASSIGN(TaskInfo task, call_.accept.empty() ? submit(snapshot, input_.content())
                                                       : mesh_.wait_for(accepted));
    if (!is_completed(task) || !task.result) return failure_of(task);
    auto result = download_result(session_, task, snapshot.rules.folder(), has_journal_);
    if (!result) return about(task, result.error());
    if (!call_.accept.empty()) {
      const auto checked =
          check_origin(session_, call_, module_.module_id, task.task_id, snapshot, *result);
      if (!checked) return about(task, checked.error());
    }
    return Attempt{std::move(snapshot), std::move(task), *std::move(result)};
  }

  Result<TaskInfo> submit(Snapshot& snapshot, const std::optional<Content>& input) {
    Mesh::Request request{.task = call_.task, .module_id = module_.module_id};
    Submission& task = request.task;
    // A trial with input and a run with more memory must get the first run's random numbers.
    const bool may_repeat = !task.memory_mb || (!has_journal_ && input_.is_withheld());
    if (may_repeat && !task.seed && !task.reuse) task.seed = shared_seed_;
    VCP_TRY(RunResolver(session_).resolve(task));
    const bool is_extended = std::ranges::count(module_.exports, kExtendedJournalExport) > 0;
    VCP_TRY_ASSIGN(const SandboxFiles files,
                   has_journal_ ? lay_out_with_setup(session_, snapshot, input_, is_extended, task)
                                : lay_out_at_root(session_, snapshot, task));
    if (!has_journal_) warn_of_unsent_files(snapshot, mesh_.limits());
    std::vector<LocalFile> packages;
    VCP_TRY(add_packages(session_, call_.packages, module_.module_id, task, packages));
    VCP_TRY_ASSIGN(request.files, send_files(session_, packages, 0));
    for (const auto& [path, content] : files)
      request.files.push_back({.path = path, .bytes = content.bytes, .blob_id = content.blob_id});
    if (input && !(has_journal_ && input_.is_file())) {
      request.input.blob_id = input->blob_id;
      if (!input->bytes.empty()) request.input.bytes = input->bytes;
    }
    if (is_command()) {
      task.running_clock = true;
      task.success_codes.resize(model::kMaxSuccessCode);
      std::iota(task.success_codes.begin(), task.success_codes.end(), 1U);
      request.wants_out = !task.out_mb;
      // Any other module would write its results into scratch space, and lose them without an
      // error.
      request.wants_scratch = has_journal_ && !task.scratch_mb;
    }
    return mesh_.run(std::move(request));
  }

  static std::unexpected<Error> about(const TaskInfo& task, const Error& error) {
    return fail(error.code, "task " + task.task_id + ": " + error.message);
  }

  /// Prints the log of a task that has no result, and returns the reason.
  [[nodiscard]] std::unexpected<Error> failure_of(const TaskInfo& task) const {
    const std::string log = task.result ? shown_log(task) : "";
    std::cerr << PrintedLog(STDERR_FILENO).next(log);
    std::string advice = advice_for(task.failure, log, task.checkpoints.has_value());
    if (has_journal_ && task.failure.reason == "output_too_large")
      advice = "; to allow more, use --out-mb";
    if (advice.empty() && task.failure.reason == "trap" &&
        !names_cause_of_trap(task.failure.detail, last_log_line(task)))
      advice = "; in case it lacked a file, --dry-run lists those that are sent";
    return fail(Code::conflict, "task " + task.task_id + ' ' + outcome_of(task) + advice);
  }

  /// With --package or --scratch-mb, a module without a journal can write outside /out. If that
  /// counted as a success, a workflow would go on with the old file.
  [[nodiscard]] Result<> check_nothing_was_discarded(const TaskInfo& task) const {
    if (has_journal_ || !call_.accept.empty()) return {};
    const std::string line = last_log_line(task);
    const auto warning = discarded_result_warning(line);
    if (!warning) return {};
    // The warning's own advice is meant for vcp submit.
    const std::string loss(warning->substr(0, warning->rfind(';')));
    return fail(Code::conflict, loss + ", so nothing was delivered. Let the program write " +
                                    "/out/NAME, or take the rest with --accept " + task.task_id);
  }

  Result<Exit> deliver(Attempt& attempt) {
    auto& [snapshot, task, result] = attempt;
    ::alarm(0);  // The wait is over, and --timeout must not cut the delivery short.
    if (result.journal.wants_input)
      return about(task, {Code::malformed, "it stopped for lack of input"});
    VCP_TRY(check_nothing_was_discarded(task));
    const std::vector<std::string> dropped = drop_temporary_files(snapshot.rules, result);
    if (!approve(call_, snapshot, result, task.task_id, mesh_.limits())) return kNotDelivered;
    // Files come first, so that a reader who closes the pipe early cannot lose them.
    if (const auto applied = apply_changes(snapshot, result, task.task_id); !applied)
      return about(task, applied.error());
    input_.consume(result.journal.input_position.value_or(0));
    if (!dropped.empty())
      print_warning("discarded as temporary, unless --writes names them: " + list_names(dropped));
    if (task.result->memory_refused) print_warning(kMemoryRefused);
    warn_of_renamed_pipes(call_, result);
    warn_of_failed_seek(result.journal);
    warn_if_doubtful(session_, task);
    if (const auto written = write_streams(task, result); !written)
      return about(task, written.error());
    return static_cast<Exit>(task.result->exit_code);
  }

  Result<> write_streams(const TaskInfo& task, const TaskResult& result) {
    if (has_journal_) {
      std::cerr << result.errors;
      return write_output(result);
    }
    std::cerr << shown_log(task);
    VCP_TRY(save(session_, "/tasks/" + task.task_id + "/output", {}));
    return {};
  }

  const Call& call_;
  Mesh& mesh_;
  Session& session_;
  ModuleSummary module_;
  bool has_journal_;
  StandardInput input_;
  std::uint64_t shared_seed_ = SystemRandom().below(std::uint64_t{1} << 53);
};

/// Makes the file of --input the standard input, so that both are treated alike.
Result<> redirect_input(const Submission& task) {
  const std::string path = task.inputs.empty() ? task.input : "/dev/null";
  if (path.empty() || path == "-") return {};
  const OwnedDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file && ::dup2(file.get(), STDIN_FILENO) >= 0) return {};
  return fail(Code::io, "--input: " + path + ": " + std::generic_category().message(errno));
}

}  // namespace

Result<Exit> run_call(const client::SessionOptions& connection, Call call) {
  VCP_TRY(redirect_input(call.task));
  VCP_TRY_ASSIGN(Mesh mesh, Mesh::connect(connection, call.waiting));
  // This follows the connection, which starts --timeout.
  VCP_TRY(take_piped_arguments(call));
  VCP_TRY_ASSIGN(ModuleSummary module, send_module(mesh.session(), call.task.module));
  return Execution(call, mesh, std::move(module)).run();
}

}  // namespace vcp::cli::exec

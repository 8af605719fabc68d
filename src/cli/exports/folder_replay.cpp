// SPDX-License-Identifier: Apache-2.0
#include "folder_replay.hpp"

#include <fcntl.h>

#include <algorithm>
#include <condition_variable>
#include <iterator>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/files/temporary_folder.hpp"
#include "base/json/exact.hpp"
#include "parallel.hpp"
#include "receipts/intervals.hpp"
#include "receipts/rerun.hpp"
#include "tasks/local/compilation.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/rules.hpp"
#include "vcp/model/task_spec.hpp"
#include "vcp/node/machine.hpp"
#include "vcp/node/wasm_execute.hpp"

namespace vcp::cli::exports {

namespace {

/// Linux allows a process about twice as many mappings.
constexpr std::uint64_t kMaxMappedFiles = 30'000;

/// A resource that concurrent replays share. One that needs more than all of it runs alone.
class Budget {
 public:
  explicit Budget(std::uint64_t total) : total_(total) {}

  /// Waits for a part of the budget, and holds it until it is destroyed.
  class Share {
   public:
    Share(Budget& budget, std::uint64_t size) : budget_(budget), size_(size) {
      MutexLock lock(budget.mutex_);
      while (budget.used_ > 0 && budget.used_ + size > budget.total_) budget.freed_.wait(lock);
      budget.used_ += size;
    }
    ~Share() {
      const MutexLock lock(budget_.mutex_);
      budget_.used_ -= size_;
      budget_.freed_.notify_all();
    }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

   private:
    Budget& budget_;
    std::uint64_t size_;
  };

 private:
  std::uint64_t total_;
  Mutex mutex_;
  std::condition_variable freed_;
  std::uint64_t used_ VCP_GUARDED_BY(mutex_) = 0;
};

/// Without a key, nothing shows that a coordinator has ever accepted these limits.
bool has_possible_limits(const node::Lease& lease) {
  const model::RunLimits& limits = lease.limits;
  return limits.memory_mb <= model::kMaxMemoryMb && lease.size <= model::kMaxRanks &&
         limits.gas <= model::kMaxCheckpointedGas &&
         limits.checkpoint_interval.value_or(0) <= model::kMaxCheckpointedGas &&
         limits.output_bytes <= model::kMaxOutputBytes &&
         limits.files_bytes.value_or(0) <= model::kMaxFilesBytes &&
         limits.scratch_bytes.value_or(0) <= model::kMaxFilesBytes;
}

/// Keeps the content of one task in memory maps, each content once.
class MappedContent {
 public:
  explicit MappedContent(const FolderReader& reader) : reader_(reader) {}

  /// Adds the files that the previous segment wrote, by way of a temporary file at `path`.
  Result<> add_state(const Rerun& before, const std::string& path) {
    VCP_TRY_ASSIGN(File file, File::open(path, O_WRONLY | O_CREAT | O_TRUNC));
    VCP_TRY(copy_state(before.written_bytes,
                       [&file](std::string_view part) { return file.write(part); }));
    VCP_TRY_ASSIGN(MappedFile state, MappedFile::open(path));
    std::string_view rest = maps_.emplace_back(std::move(state)).bytes();
    for (const ListedFile& written : before.written) {
      views_[written.sha256] = rest.substr(0, written.size);
      rest.remove_prefix(written.size);
    }
    return remove_path(path);
  }

  Result<std::string_view> find(const Digest& hash) {
    if (const auto known = views_.find(hash); known != views_.end()) return known->second;
    VCP_TRY_ASSIGN(MappedFile file, reader_.map(hash));
    return views_[hash] = maps_.emplace_back(std::move(file)).bytes();
  }

 private:
  const FolderReader& reader_;
  std::vector<MappedFile> maps_;
  std::map<Digest, std::string_view> views_{{sha256(""), {}}};
};

/// The outcome of a task, or of all segments of a run.
struct RunOutcome {
  std::size_t tasks = 0;
  std::size_t equal = 0;
  std::vector<Finding> findings;
};

class FolderReplay {
 public:
  FolderReplay(const CheckedFolder& folder, const ReplayOptions& options,
               const wasm::Engine& engine, wasm::ModuleCache& modules, const std::string& directory,
               bool is_single)
      : folder_(folder),
        options_(options),
        engine_(engine),
        modules_(modules),
        directory_(directory),
        is_single_(is_single),
        execute_(node::wasm_execute(engine, modules, directory)) {}

  /// Replays a task and the segments that continue it. Thread-safe.
  RunOutcome replay_run(std::size_t first) {
    RunOutcome outcome;
    std::optional<Rerun> before;
    for (std::optional<std::size_t> at = first; at; at = folder_.tasks[*at].next) {
      const CheckedTask& task = folder_.tasks[*at];
      const auto add = [&](Kind kind, const std::string& detail) {
        outcome.findings.push_back({kind, subject_of(task.entry), detail});
      };
      Result<Rerun> rerun =
          replay_task(task, before, [&add](const std::string& text) { add(Kind::note, text); });
      before.reset();
      ++outcome.tasks;
      if (!rerun) {
        const bool is_late = rerun.error().code == Code::timed_out;
        add(Kind::gap, "not replayed: " + rerun.error().message +
                           (is_late ? "; --time-limit allows more time" : ""));
      } else if (!rerun->is_same) {
        add(Kind::difference, rerun->verdict);
      } else {
        ++outcome.equal;
        before = std::move(*rerun);
      }
    }
    return outcome;
  }

 private:
  /// Fails if the task cannot be replayed. `before` is the replay of the previous segment.
  Result<Rerun> replay_task(const CheckedTask& task, const std::optional<Rerun>& before,
                            const ReplayNote& note) {
    if (!task.is_intact) return fail(Code::not_found, "a file that it needs is missing or differs");
    if (task.breaks_run || (task.entry.continues && !before)) {
      return fail(Code::not_found, "it needs the state from the previous segment");
    }
    json::Document document;
    VCP_TRY_ASSIGN(const json::Value receipt, document.parse(task.claims.value().receipt));
    VCP_TRY_ASSIGN(Replay replay, plan(receipt, note));
    std::vector<ListedFile> given;
    if (task.given) given = task.given->files;
    if (before) {
      const std::string flaw = find_handover_flaw(*before, receipt);
      if (!flaw.empty()) return Rerun{.verdict = "at the end of the previous segment, " + flaw};
      given = next_segment_files(*before);
    }
    const model::RunLimits& limits = replay.lease.limits;
    const std::uint64_t output_bytes = limits.output_bytes + replay.recorded.result.output.size;
    const std::uint64_t needed_mb = limits.memory_mb + (output_bytes >> 20);
    if (needed_mb > machine_mb_) {
      return fail(Code::no_space, "it may need " + std::to_string(needed_mb) +
                                      " MiB of memory, but this machine has " +
                                      std::to_string(machine_mb_));
    }
    const Budget::Share memory(memory_mb_, needed_mb);
    const Budget::Share mappings(mappings_, given.size());
    MappedContent content(folder_.reader);
    if (before) VCP_TRY(content.add_state(*before, directory_ + "/" + task.entry.task_id));
    Result<Rerun> rerun = run(replay, receipt, given, content);
    if (rerun && rerun->obstacle) return std::unexpected(*rerun->obstacle);
    if (rerun && !rerun->is_same && model::rules_of(replay.engine).has_other_nans) {
      return fail(Code::conflict, "the other bits of NaNs may explain " + rerun->verdict);
    }
    if (rerun) rerun->given = std::move(given);
    return rerun;
  }

  Result<Replay> plan(const json::Value& receipt, const ReplayNote& note) const {
    VCP_TRY_ASSIGN(Replay replay, read_replay(receipt, note));
    if (!has_possible_limits(replay.lease)) {
      return fail(Code::too_large, "its limits are higher than any task's can be");
    }
    allow_for_rules(replay, engine_);
    if (options_.time_limit_sec) {
      replay.lease.max_execution_time = std::chrono::seconds(*options_.time_limit_sec);
    }
    return replay;
  }

  Result<Rerun> run(Replay& replay, const json::Value& receipt,
                    const std::vector<ListedFile>& given, MappedContent& content) {
    const model::RunInputs& inputs = replay.recorded.inputs;
    VCP_TRY_ASSIGN(const auto module, content.find(inputs.module_id));
    VCP_TRY_ASSIGN(const auto input, content.find(inputs.input.sha256));
    node::Job job{.lease = replay.lease, .module = module, .input = input, .stop = {}};
    for (const ListedFile& file : given) {
      VCP_TRY_ASSIGN(const auto bytes, content.find(file.sha256));
      job.files.push_back({.path = file.path, .bytes = bytes});
    }
    if (const MutexLock lock(mutex_); announced_.insert(inputs.module_id).second) {
      announce_long_compilation(modules_, inputs.module_id, module, replay.variant());
    }
    if (!replay.lease.limits.checkpoint_interval) return rerun_ranks(replay, execute_, job);
    return replay_unlisted_intervals(receipt, {execute_, job, replay, is_single_});
  }

  const CheckedFolder& folder_;
  const ReplayOptions& options_;
  const wasm::Engine& engine_;
  wasm::ModuleCache& modules_;
  std::string directory_;
  bool is_single_;
  node::Execute execute_;
  std::uint64_t machine_mb_ = node::Machine().memory_mb();
  Budget memory_mb_{machine_mb_ / 2};  // The rest is for the compiler and for other programs.
  Budget mappings_{kMaxMappedFiles};
  Mutex mutex_;
  std::set<Digest> announced_ VCP_GUARDED_BY(mutex_);
};

bool can_replay_run(const CheckedFolder& folder, std::size_t first) {
  for (std::optional<std::size_t> at = first; at; at = folder.tasks[*at].next) {
    const CheckedTask& task = folder.tasks[*at];
    if (!task.is_intact || !task.claims.value().is_replayable) return false;
  }
  return true;
}

/// Returns the first task of each run to try. The author cannot know a sample in advance, and runs
/// that cannot be replayed are always chosen, so that their gaps are reported.
std::vector<std::size_t> choose_runs(const CheckedFolder& folder, const ReplayOptions& options) {
  std::vector<std::size_t> chosen;
  std::vector<std::size_t> candidates;
  for (std::size_t i = 0; i < folder.tasks.size(); ++i) {
    if (folder.tasks[i].entry.continues) continue;
    (options.sample && can_replay_run(folder, i) ? candidates : chosen).push_back(i);
  }
  std::mt19937_64 random(SystemRandom().next());
  std::sample(candidates.begin(), candidates.end(), std::back_inserter(chosen),
              std::size_t{options.sample.value_or(0)}, random);
  return chosen;
}

}  // namespace

void replay_folder(CheckedFolder& folder, const ReplayOptions& options,
                   const wasm::CompilerProgram& program) {
  const std::vector<std::size_t> runs = choose_runs(folder, options);
  std::vector<RunOutcome> outcomes(runs.size());
  const auto replay_in = [&](const std::string& directory) -> Result<> {
    VCP_TRY_ASSIGN(auto engine, wasm::Engine::create());
    VCP_TRY_ASSIGN(auto modules, open_replay_cache(engine, program, folder.largest_module_bytes,
                                                   directory + "/code"));
    FolderReplay replay(folder, options, engine, modules, directory, runs.size() == 1);
    return run_steps("replaying", node::Machine().cores(), runs.size(),
                     [&](unsigned, std::size_t i) {
                       outcomes[i] = replay.replay_run(runs[i]);
                       return Result<>();
                     });
  };
  Report& report = folder.report;
  // A failure of this machine says nothing against the folder.
  if (const Result<> ran = with_temporary_folder("vcp-replay", replay_in); !ran) {
    report.add(Kind::gap, folder.reader.path(), "the replay stopped: " + ran.error().message);
  }
  std::size_t equal = 0;
  std::size_t tried = 0;
  for (RunOutcome& outcome : outcomes) {
    equal += outcome.equal;
    tried += outcome.tasks;
    std::ranges::move(outcome.findings, std::back_inserter(report.findings));
  }
  report.replayed = equal;
  if (options.sample) report.outside_sample = report.tasks - tried;
}

}  // namespace vcp::cli::exports

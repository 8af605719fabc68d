// SPDX-License-Identifier: Apache-2.0
#include "launcher.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cmath>
#include <iostream>
#include <thread>

#include "base/output/warning.hpp"
#include "base/signal_callback.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

constexpr Duration kLongestLaunchPause = std::chrono::minutes(15);
constexpr std::chrono::days kJobLogLifetime{7};
constexpr std::size_t kMaxListedNodes = 100'000;
constexpr std::uint64_t kMostJobsInVain = 3;

void print_launch_event(std::string_view text) {
  std::cerr << to_rfc3339(SystemClock().now()) << ' ' << plain_text(text) << '\n';
}

void print_end_of_job_log(const std::filesystem::path& path) {
  static constexpr std::size_t kShownBytes = 1'000;
  const auto read_end = [&path]() -> Result<std::string> {
    VCP_TRY_ASSIGN(const File file, File::open(path, O_RDONLY));
    VCP_TRY_ASSIGN(const std::uint64_t size, file.size());
    return file.read_at(size - std::min<std::uint64_t>(size, kShownBytes), kShownBytes);
  };
  const Result<std::string> end = read_end();
  if (!end) {
    return print_warning(end.error().message + "; the compute nodes must see this folder too");
  }
  for (std::string_view rest = *end; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    std::cerr << "  " << plain_text(line) << '\n';
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
  }
}

/// Removes the logs that nothing has written to for long, except those that `is_in_use` accepts.
void remove_old_job_logs(const std::filesystem::path& directory, auto is_in_use) {
  namespace fs = std::filesystem;
  const auto oldest = fs::file_time_type::clock::now() - kJobLogLifetime;
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    std::error_code ignored;
    if (at->path().extension() == ".log" && at->last_write_time(ignored) < oldest &&
        !is_in_use(at->path())) {
      fs::remove(at->path(), ignored);
    }
  }
}

std::string_view label_of_node(const NodeSummary& node, std::string_view name) {
  for (const auto& [key, value] : node.labels) {
    if (key == name) return value;
  }
  return {};
}

/// Describes the tasks that the pool cannot run, or returns "" if there are none.
std::string describe_unfit_tasks(const DemandInfo& demand) {
  std::uint64_t threads = 0;
  for (const DemandGroup& group : demand.groups) threads += group.fits_pool ? 0 : group.threads;
  if (threads == 0) return {};
  return "tasks for " + std::to_string(threads) +
         " threads do not fit these jobs, and start none: compare their needs with --label, "
         "--region, --gpu, the memory, --time-limit and --max-jobs";
}

}  // namespace

Result<> Launcher::run() {
  VCP_TRY(follow_jobs());  // A Slurm that is missing from the start is a mistake, not an outage.
  const SignalHold hold("vcp: withdrawing the queued jobs; running ones end when they are idle\n");
  Result<> outcome;
  while (outcome && !hold.signal_received()) {
    outcome = step();
    const auto next = std::chrono::steady_clock::now() + settings_.interval;
    while (outcome && !hold.signal_received() && std::chrono::steady_clock::now() < next) {
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
  }
  Result<> withdrawn = follow_jobs();
  if (withdrawn) withdrawn = withdraw_beyond(0);
  if (!withdrawn) print_warning(withdrawn.error().message + "; jobs may still be queued");
  return outcome;
}

Result<std::string> Launcher::forecast(std::optional<std::uint64_t> job_memory_mb) {
  VCP_TRY(follow_jobs());
  VCP_TRY(follow_nodes());
  VCP_TRY_ASSIGN(const DemandInfo demand, ask_demand());
  if (const std::string unfit = describe_unfit_tasks(demand); !unfit.empty()) print_warning(unfit);
  std::uint64_t largest = 0;
  for (const DemandGroup& group : demand.groups) {
    if (group.fits_pool) largest = std::max(largest, group.memory_mb);
  }
  if (job_memory_mb && largest > *job_memory_mb) {
    print_warning("some tasks need " + std::to_string(largest) + " MiB of memory, but a job has " +
                  std::to_string(*job_memory_mb));
  }
  return "the demand is " + std::to_string(demand.threads) + " threads; " +
         std::to_string(jobs_.size()) + " jobs exist, and " +
         std::to_string(jobs_to_queue(demand)) + " would be queued now";
}

/// Fails only if trying again cannot help.
Result<> Launcher::step() {
  const auto adjust = [this]() -> Result<> {
    if (!jobs_.empty()) VCP_TRY(follow_jobs());
    VCP_TRY(follow_nodes());
    VCP_TRY_ASSIGN(const DemandInfo demand, ask_demand());
    // An idle launcher leaves Slurm alone, but must look before it submits.
    if (jobs_.empty() && demand.waiting_threads > 0) VCP_TRY(follow_jobs());
    watch_progress(demand);
    const std::uint64_t wanted = jobs_to_queue(demand);
    VCP_TRY(withdraw_beyond(wanted));
    report(demand);
    submit(wanted - queued().size());
    return {};
  };
  Result<> adjusted = adjust();
  if (adjusted) return {};
  const Code code = adjusted.error().code;
  if (code == Code::unauthenticated || code == Code::forbidden || code == Code::invalid ||
      code == Code::not_found) {
    return adjusted;
  }
  const std::string problem = adjusted.error().message + "; trying again";
  if (std::exchange(last_report_, problem) != problem) print_launch_event(problem);
  return {};
}

Result<> Launcher::follow_jobs() {
  VCP_TRY_ASSIGN(const std::vector<SlurmJob> listed, slurm_.list());
  std::map<std::uint64_t, Job> gone = std::exchange(jobs_, {});
  for (const SlurmJob& job : listed) {
    const auto known = gone.extract(job.id);
    if (!job.has_ended()) {
      jobs_[job.id] = {.listed = job, .has_joined = !known.empty() && known.mapped().has_joined};
      processors_ = std::max(processors_, job.processors);
    } else if (!known.empty()) {
      note_end(known.mapped(), &job);
    }
  }
  for (const auto& [id, job] : gone) note_end(job, nullptr);
  return {};
}

/// Reports a job that has ended. `end` is null if Slurm has already forgotten how.
void Launcher::note_end(const Job& job, const SlurmJob* end) {
  const SlurmJob::Stage stage = end != nullptr ? end->stage : SlurmJob::Stage::timed_out;
  const std::string text = "job " + std::to_string(job.listed.id) + " has ended" +
                           (end != nullptr ? " as " + end->state : "");
  if (stage == SlurmJob::Stage::over || (stage == SlurmJob::Stage::timed_out && job.has_joined)) {
    if (end != nullptr && end->state == "COMPLETED" && ended_in_vain_ < kMostJobsInVain)
      pause_ = {};
    ++ended_in_vain_;
    has_new_end_ = true;
    return print_launch_event(text);
  }
  const std::filesystem::path log = slurm_.log_of(job.listed.id);
  back_off(text + ", see " + log.string());
  print_end_of_job_log(log);
}

/// Learns which of the running jobs have joined the mesh, and what their nodes offer.
Result<> Launcher::follow_nodes() {
  std::map<std::string, Job*, std::less<>> starting;
  for (auto& [id, job] : jobs_) {
    if (job.listed.stage == SlurmJob::Stage::running && !job.has_joined) {
      starting[std::to_string(id)] = &job;
    }
  }
  if (starting.empty()) return {};
  VCP_TRY_ASSIGN(const auto items, session_.list("/nodes", kMaxListedNodes));
  const std::uint64_t memory_before = memory_mb();
  for (const std::string& item : items) {
    VCP_TRY_ASSIGN(const auto node, parse_response<NodeSummary>(item));
    const auto job = starting.find(label_of_node(node, kSlurmJobLabel));
    if (job == starting.end() || label_of_node(node, kLauncherLabel) != settings_.name) continue;
    job->second->has_joined = true;
    if (ended_in_vain_ < kMostJobsInVain) pause_ = {};
    const double megabytes = std::clamp(node.capabilities.memory_gb * 1024, 1.0, 1e9);
    node_memory_mb_ = std::max(node_memory_mb_, static_cast<std::uint64_t>(megabytes));
    node_threads_ = std::max(node_threads_, node.threads);
  }
  if (memory_mb() != memory_before) {
    print_launch_event("a job has " + std::to_string(memory_mb()) +
                       " MiB for tasks; larger tasks start no further jobs");
  }
  return {};
}

Result<DemandInfo> Launcher::ask_demand() {
  const std::string memory = memory_mb() > 0 ? "&memory_mb=" + std::to_string(memory_mb()) : "";
  Result<DemandInfo> demand =
      fetch<DemandInfo>(session_, "/cluster/demand?" + settings_.pool + memory);
  if (!demand && demand.error().code == Code::not_found) {
    demand.error().message = "the coordinator reports no demand: it must be release 0.4.0 or later";
  }
  return demand;
}

/// Returns how many jobs should be in Slurm's queue, including those that are there already.
std::uint64_t Launcher::jobs_to_queue(const DemandInfo& demand) const {
  if (demand.waiting_threads == 0) return 0;
  const std::uint64_t threads = node_threads_ > 0 ? node_threads_ : processors_;
  if (threads == 0) return 1;  // The first job shows how large they are.

  const auto real = [](std::uint64_t count) { return static_cast<double>(count); };
  double by_memory = 0;
  for (const DemandGroup& group : demand.groups) {
    if (!group.fits_pool) continue;
    const std::uint64_t fitting = memory_mb() / std::max<std::uint64_t>(group.memory_mb, 1);
    by_memory += real(group.threads) / real(fitting > 0 ? std::min(fitting, threads) : threads);
  }
  const double for_all = std::max(by_memory, real(demand.threads) / real(threads));
  const double for_waiting = for_all * real(demand.waiting_threads) /
                             real(std::max(demand.threads, demand.waiting_threads));
  // Tasks that run on other nodes need no job, and a job that is still starting will take some.
  const std::uint64_t running = count_jobs(SlurmJob::Stage::running);
  const double useful = std::min({for_all, real(running) + for_waiting, real(settings_.max_jobs)});
  constexpr double kRoundingError = 1e-9;
  const std::uint64_t total =
      std::max(static_cast<std::uint64_t>(std::ceil(useful - kRoundingError)), demand.min_nodes);
  // Suspended and ending jobs take no tasks, but count against the limit.
  const std::uint64_t started = jobs_.size() - queued().size();
  const std::uint64_t room = settings_.max_jobs - std::min(settings_.max_jobs, started);
  return std::min({total - std::min(total, running), room, settings_.backlog});
}

void Launcher::submit(std::uint64_t count) {
  if (count == 0 || std::chrono::steady_clock::now() < resume_at_) return;
  if (pause_ > Duration::zero()) {  // After a failure, one job at a time finds out if it is over.
    const auto is_on_trial = [](const auto& job) {
      return !job.second.has_joined && job.second.listed.stage != SlurmJob::Stage::suspended;
    };
    if (std::ranges::any_of(jobs_, is_on_trial)) return;
    count = 1;
  }
  for (; count > 0; --count) {
    const Result<std::uint64_t> id = slurm_.submit();
    if (!id) return back_off(id.error().message);
    jobs_[*id].listed.id = *id;
    print_launch_event("submitted job " + std::to_string(*id));
  }
  remove_old_job_logs(slurm_.directory, [this](const std::filesystem::path& log) {
    return std::ranges::any_of(jobs_,
                               [&](const auto& job) { return slurm_.log_of(job.first) == log; });
  });
}

/// Withdraws the newest queued jobs, since the oldest are the closest to starting.
Result<> Launcher::withdraw_beyond(std::uint64_t kept) {
  std::vector<std::uint64_t> ids = queued();
  if (ids.size() <= kept) return {};
  ids.erase(ids.begin(), ids.begin() + static_cast<std::ptrdiff_t>(kept));
  VCP_TRY(slurm_.withdraw(ids));
  for (const std::uint64_t id : ids) {
    jobs_.erase(id);  // If it has just started, the next list has it again.
    print_launch_event("withdrew job " + std::to_string(id));
  }
  return {};
}

void Launcher::back_off(const std::string& why) {
  const auto now = std::chrono::steady_clock::now();
  if (now >= resume_at_) {  // Jobs that fail together count once.
    pause_ = std::min(2 * std::max(pause_, settings_.interval), kLongestLaunchPause);
    resume_at_ = now + pause_;
  }
  const auto left = std::chrono::ceil<std::chrono::seconds>(resume_at_ - now);
  print_launch_event(why + "; submitting nothing for " + std::to_string(left.count()) + " s");
}

/// Backs off if jobs keep ending without touching the waiting tasks, until the demand changes.
void Launcher::watch_progress(const DemandInfo& demand) {
  const std::pair now(demand.threads, demand.waiting_threads);
  const bool has_new_end = std::exchange(has_new_end_, false);
  if (std::exchange(last_demand_, now) != now || demand.waiting_threads == 0) {
    if (std::exchange(ended_in_vain_, 0) >= kMostJobsInVain) {
      pause_ = {};
      resume_at_ = {};
    }
  } else if (has_new_end && ended_in_vain_ >= kMostJobsInVain) {
    back_off(std::to_string(ended_in_vain_) +
             " jobs have ended without changing the demand, see their logs and why the tasks wait");
  }
}

/// Prints the state of the jobs when it changes. The demand alone changes too often for that.
void Launcher::report(const DemandInfo& demand) {
  const std::string unfit = describe_unfit_tasks(demand);
  if (std::exchange(has_unfit_tasks_, !unfit.empty()) == unfit.empty()) {
    print_launch_event(unfit.empty() ? "no task is left that does not fit these jobs" : unfit);
  }
  const std::vector<std::uint64_t> ids = queued();
  std::string text = std::to_string(count_jobs(SlurmJob::Stage::running)) + " jobs running, " +
                     std::to_string(ids.size()) + " queued";
  if (!ids.empty()) text += " (" + jobs_.at(ids.front()).listed.reason + ")";
  if (const std::uint64_t suspended = count_jobs(SlurmJob::Stage::suspended); suspended > 0) {
    text += ", " + std::to_string(suspended) + " suspended";
  }
  if (std::exchange(last_report_, text) == text) return;
  print_launch_event(text + "; the demand is " + std::to_string(demand.threads) + " threads");
}

/// Returns the ids of the queued jobs, oldest first.
std::vector<std::uint64_t> Launcher::queued() const {
  std::vector<std::uint64_t> ids;
  for (const auto& [id, job] : jobs_) {
    if (job.listed.stage == SlurmJob::Stage::queued) ids.push_back(id);
  }
  return ids;
}

std::uint64_t Launcher::count_jobs(SlurmJob::Stage stage) const {
  return static_cast<std::uint64_t>(std::ranges::count_if(
      jobs_, [stage](const auto& job) { return job.second.listed.stage == stage; }));
}

std::uint64_t Launcher::memory_mb() const {
  return settings_.memory_mb > 0 ? settings_.memory_mb : node_memory_mb_;
}

}  // namespace vcp::cli

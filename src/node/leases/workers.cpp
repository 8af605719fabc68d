// SPDX-License-Identifier: Apache-2.0
#include "workers.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <exception>

#include "vcp/base/system/threads.hpp"
#include "vcp/base/text/released_words.hpp"

namespace vcp::node {

namespace {

/// The nice value of worker threads. It gives them a third of the weight of a normal thread.
constexpr int kNiceness = 5;

Job job_of(const LeaseEntry& held) {
  const Lease& lease = held.lease;
  const auto bytes = [&held](const Digest& id) { return held.files.at(id)->bytes(); };
  Job job{.lease = lease,
          .module = bytes(lease.module_id),
          .input = lease.input_blob ? bytes(*lease.input_blob) : std::string_view(lease.input),
          .stop = held.stop.get_token()};
  std::vector<std::string_view> contents;
  for (const protocol::LeasedContent& content : lease.file_contents) {
    contents.push_back(content.blob_id ? bytes(*content.blob_id) : content.bytes);
  }
  job.files = files_of(lease, contents);
  if (lease.proof) {
    job.witness_generator = bytes(*lease.proof->witness_generator);
    const auto& key = held.files.at(*lease.proof->proving_key);
    job.proving_key = {.bytes = key->bytes(), .owner = key};
  }
  return job;
}

/// Runs the job, and turns exceptions such as std::bad_alloc into a `node_error`.
Report attempt(const Execute& execute, const Job& job) {
  try {
    return execute(job);
  } catch (const std::exception& error) {
    return {.status = RunStatus::node_error,
            .detail = std::string("this node could not run it: ") + error.what()};
  }
}

/// Returns the status, unless the run was cancelled or may have failed through its program's fault.
std::optional<RunStatus> sign_of_health(const Report& report) {
  if (report.status == RunStatus::cancelled ||
      has_cause(report.status, report.detail, FailureCause::native_stack_full)) {
    return std::nullopt;
  }
  return report.status;
}

}  // namespace

Workers::Workers(Options options, LeaseTable& lease_table, KeptStates& states, Execute execute,
                 OnFinished on_finished, OnLog on_log)
    : options_(options),
      lease_table_(lease_table),
      states_(states),
      execute_(std::move(execute)),
      on_finished_(std::move(on_finished)),
      on_log_(std::move(on_log)) {
  for (std::uint32_t i = 0; i < options_.threads; ++i) {
    threads_.emplace_back([this](const std::stop_token& stop) { work(stop); });
  }
}

void Workers::work(const std::stop_token& stop) {
  setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), kNiceness);  // this thread only
  while (LeaseEntryPtr held = lease_table_.take()) {
    auto begin = LeaseEntry::Clock::now();
    Report report = run(*held);
    Load::Seconds busy = LeaseEntry::Clock::now() - begin;
    const std::optional<RunStatus> status = sign_of_health(report);
    bool first = lease_table_.finish(held, std::move(report), busy * (1 + options_.rest));
    on_finished_(status, first);
    if (options_.rest > 0) {
      const auto rest =
          std::chrono::duration_cast<LeaseEntry::Clock::duration>(busy * options_.rest);
      sleep_for(rest, stop);
    }
  }
}

/// Runs a lease. Training logs are not streamed, because they could reveal the node's data.
Report Workers::run(LeaseEntry& held) {
  Job job = job_of(held);
  job.available_scratch_bytes = lease_table_.file_bytes_per_thread();
  if (!held.lease.training) {
    job.on_log = [this, &held](std::string_view part) {
      if (held.log.append(part)) on_log_();
    };
  }
  job.on_preparing = [this, &held](bool preparing) { lease_table_.set_preparing(held, preparing); };
  Report report = held.stretch ? run_stretch(held, job) : attempt(execute_, job);
  report.task_id = held.lease.task_id;
  report.epoch = held.lease.epoch;
  report.rank = held.lease.rank;
  return report;
}

/// Runs a stretch within the node's disk space, and keeps the state at which it pauses.
Report Workers::run_stretch(LeaseEntry& held, Job& job) {
  const Lease& lease = held.lease;
  if (const auto* from = start_of(lease)) states_.drop_up_to(lease.task_id, checkpoint_of(*from));
  // The job only borrows the old state, so that its space is free for the new one.
  ByteSource& start = held.stretch->start;
  job.state = {.size = start.size,
               .read = [&start](std::uint64_t offset, std::span<char> out) -> Result<std::size_t> {
                 if (!start.read) return fail(Code::internal, "the starting state is gone");
                 return start.read(offset, out);
               }};
  const KeptStates::Room room = states_.empty_room();
  Result<> has_room;
  job.make_room = [&](std::uint64_t bytes) {
    start = {};
    has_room = states_.resize(room, bytes);
    return has_room.has_value();
  };
  job.hand_over = held.stretch->hand_over.get_token();
  job.on_checkpoint = [this, &held](const Checkpoint&) { lease_table_.passed_checkpoint(held); };

  Report report = attempt(execute_, job);
  start = {};
  if (report.status == RunStatus::paused && !report.checkpoints.empty()) {
    report.file_bytes =
        states_.keep(lease.task_id, report.checkpoints.back(), std::move(report.file_bytes), room);
  } else if (report.status == RunStatus::handed_back && !has_room) {
    report.unfit = has_room.error().code == Code::too_large;
    report.detail = "cannot store its state: " + has_room.error().message;
  }
  return report;
}

}  // namespace vcp::node

// SPDX-License-Identifier: Apache-2.0
#include "dependencies.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <new>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "member_path.hpp"
#include "nodes/node_protocol.hpp"
#include "records/payload.hpp"
#include "submit.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/try.hpp"
#include "vcp/scheduler/predecessors.hpp"
#include "vcp/wasm/scratch.hpp"

namespace vcp::server {

using model::BorrowedFiles;
using model::Payload;
using model::TaskFile;
using model::TaskFiles;
using model::TaskPtr;

namespace {

constexpr std::size_t kPart = 1 << 20;

/// The number of a set's tasks that are read at a time.
constexpr std::size_t kPage = 100;

/// A receipt names at most this many tasks, which keeps it below 2 MB.
constexpr std::size_t kMaxSources = kMaxTaskFiles;

/// Returns the error for a file that a task was expected to write.
std::unexpected<Error> missing_file(const TaskPtr& lender, const std::string& name,
                                    std::string_view path) {
  const std::string missing(kMissingFileDetail);
  if (!lender || lender->status == model::TaskStatus::completed) {
    return fail(Code::not_found, missing + name + " left no file " + json::quote(path));
  }
  const std::string status(to_string(lender->status));
  return fail(Code::not_found, scheduler::stopped_by_predecessor(missing + json::quote(path) +
                                                                 " from " + status + " " + name));
}

/// Collects all input files of a task, and pins new content until it is recorded. Small files share
/// one payload. Blocks on disk I/O.
class FileCollector {
 public:
  FileCollector(const TaskStore& tasks, Contents& contents) : tasks_(tasks), contents_(contents) {}

  /// Adds the task's own files and those it borrows from its predecessors. Fails with `not_found`
  /// if a file is missing, and with `invalid` if there are too many files or a path is invalid.
  Result<> add_borrowed(const model::TaskSpec& spec, const SetRegistry& sets) try {
    if (!spec.borrowed) return {};
    on_failure_ = spec.after->on_failure;
    if (spec.files) files_ = *spec.files;
    known_ = files_.contents.size();
    files_.contents.emplace_back();
    VCP_TRY(keep_deleted_sources(*spec.lineage));
    // Each task or set is read once, because a record can list thousands of files.
    std::map<model::WorkId, Wanted> by_lender;
    for (const BorrowedFiles& wanted : *spec.borrowed) by_lender[wanted.from].push_back(&wanted);
    for (const auto& [id, wanted] : by_lender) {
      const model::SetPtr set = sets.find({id.bytes});
      VCP_TRY(set ? add_set(*set, wanted) : add_task(id, wanted));
    }
    requested_ = *spec.borrowed;
    std::ranges::sort(files_.list, {}, &TaskFile::path);
    if (spec.has_scratch()) {
      std::string problem = wasm::scratch_input_problem(files_.list);
      if (!problem.empty()) return fail(Code::invalid, std::move(problem));
    }
    return keep_small();
  } catch (const std::bad_alloc&) {
    // Return an error so that the caller retries. Otherwise the task would stay pending.
    return fail(Code::unavailable, "out of memory");
  }

  [[nodiscard]] const TaskFiles& files() const { return files_; }

  /// Returns the tasks that files were requested from, including tasks that wrote none.
  [[nodiscard]] model::Lineage lineage() const {
    model::Lineage lineage{.sources_omitted = sources_omitted_,
                           .borrowed = requested_,
                           .all_completed = !has_incomplete_source_};
    for (const auto& [task, receipt] : sources_) lineage.sources.push_back({task, receipt});
    return lineage;
  }

  /// Returns the payloads that the task did not have before.
  [[nodiscard]] std::span<const Payload> fresh() const {
    return std::span(files_.contents).subspan(known_);
  }

 private:
  using Wanted = std::vector<const BorrowedFiles*>;

  /// A retry still has the files of its deleted sources, so its receipt must name them.
  Result<> keep_deleted_sources(const model::Lineage& earlier) {
    for (const model::Link& source : earlier.sources) {
      VCP_TRY_ASSIGN(const TaskPtr task, tasks_.find(source.task));
      if (!task) sources_[source.task] = source.receipt;
    }
    return {};
  }

  Result<> add_task(const model::WorkId& id, const Wanted& wanted) {
    VCP_TRY_ASSIGN(const TaskPtr lender, tasks_.find({id.bytes}));
    if (lender && lender->next && !lender->spec->keep_state) {
      const model::SetPosition& place = *lender->spec->set;
      const std::string heir =
          place.segment ? "task " + std::to_string(place.index) + " of set " : "the run ";
      return fail(Code::not_found, "task " + id.to_string() +
                                       " was continued; its files are those of " + heir +
                                       place.set.to_string());
    }
    if (lender) add_source(*lender);
    for (const BorrowedFiles* const files : wanted) {
      VCP_TRY(add_of_task(lender, "task " + id.to_string(), files->from_path, files->path));
    }
    return {};
  }

  /// Adds one file of a task, or all of them if `from_path` is empty. `name` is for errors.
  Result<> add_of_task(const TaskPtr& lender, const std::string& name, std::string_view from_path,
                       const std::string& path) {
    if (from_path.empty()) return add_all(lender, path);
    const TaskFile* const file = lender ? lender->written_file(from_path) : nullptr;
    if (file == nullptr) return missing_file(lender, name, from_path);
    return add_file(*lender, *file, path);
  }

  Result<> add_set(const model::Set& set, const Wanted& wanted) {
    if (set.submitted > 0) {
      VCP_TRY_ASSIGN(const TaskPtr last,
                     tasks_.find_in_set({.set = set.id, .index = set.submitted - 1}));
      if (last && last->spec->is_set_a_run()) return add_run(set, last, wanted);
    }
    Wanted whole;
    std::map<std::uint32_t, Wanted> by_index;
    for (const BorrowedFiles* const files : wanted) {
      const auto member = split_member_path(files->from_path);
      (member ? by_index[member->index] : whole).push_back(files);
    }
    for (const auto& [index, of_member] : by_index) {
      VCP_TRY(add_member({.set = set.id, .index = index}, of_member));
    }
    return whole.empty() ? Result<>() : add_whole_set(set.id, whole);
  }

  /// Adds files of a run in segments, which are those of its last segment.
  Result<> add_run(const model::Set& run, const TaskPtr& last, const Wanted& wanted) {
    const std::string name = "run " + run.id.to_string();
    if (!run.has_ended()) return fail(Code::unavailable, name + " is being retried");
    if (run.status() != model::SetStatus::completed && on_failure_ == model::AfterFailure::cancel) {
      return fail(Code::not_found, scheduler::stopped_by_predecessor(
                                       name + " " + std::string(to_string(run.status()))));
    }
    add_source(*last);
    for (const BorrowedFiles* const files : wanted) {
      VCP_TRY(add_of_task(last, name, files->from_path, files->path));
    }
    return {};
  }

  /// Adds files of one task of a set. The scheduler has only waited for the set, so the task's own
  /// outcome is checked here.
  Result<> add_member(const model::SetPosition& place, const Wanted& wanted) {
    const std::string name =
        "task " + std::to_string(place.index) + " of set " + place.set.to_string();
    VCP_TRY_ASSIGN(const TaskPtr lender, tasks_.find_in_set(place));
    if (!lender) return fail(Code::not_found, name + ", whose files it needs, was not submitted");
    if (!is_final(lender->status)) return fail(Code::unavailable, name + " is being retried");
    if (lender->status != model::TaskStatus::completed &&
        on_failure_ == model::AfterFailure::cancel) {
      return fail(Code::not_found, scheduler::stopped_by_predecessor(
                                       name + " " + std::string(to_string(lender->status))));
    }
    add_source(*lender);
    for (const BorrowedFiles* const files : wanted) {
      const MemberPath member = split_member_path(files->from_path).value_or(MemberPath());
      VCP_TRY(add_of_task(lender, name, member.path, files->path));
    }
    return {};
  }

  Result<> add_whole_set(const model::SetId& id, const Wanted& wanted) {
    for (std::optional<std::uint32_t> next = 0; next;) {
      VCP_TRY_ASSIGN(const auto page, tasks_.list_set(id, *next, {}, kPage));
      for (const TaskPtr& task : page.tasks) {
        VCP_TRY(add_of_set(task, wanted));
      }
      next = page.next;
    }
    return {};
  }

  Result<> add_of_set(const TaskPtr& task, const Wanted& wanted) {
    if (task->next) return {};  // the next segment has its files
    if (!is_final(task->status)) return fail(Code::unavailable, "a set is being retried");
    add_source(*task);
    const model::TaskResult* const result = task->result();
    if (result == nullptr || !result->written || result->written->files.list.empty()) return {};
    const std::string below = "/" + std::to_string(task->spec->set->index);
    for (const BorrowedFiles* const files : wanted) {
      VCP_TRY(add_all(task, files->path + below));
    }
    return {};
  }

  void add_source(const model::Task& lender) {
    has_incomplete_source_ |= lender.status != model::TaskStatus::completed;
    if (sources_.contains(lender.id)) return;
    if (sources_.size() == kMaxSources) {
      ++sources_omitted_;
    } else {
      sources_[lender.id] = lender.receipt ? std::optional(*lender.receipt) : std::nullopt;
    }
  }

  Result<> add_all(const TaskPtr& lender, const std::string& folder) {
    const model::TaskResult* const result = lender ? lender->result() : nullptr;
    if (result == nullptr || !result->written) return {};
    for (const TaskFile& file : result->written->files.list) {
      VCP_TRY(add_file(*lender, file, folder + "/" + file.path));
    }
    return {};
  }

  Result<> add_file(const model::Task& lender, const TaskFile& written, std::string path) {
    if (files_.list.size() == kMaxTaskFiles) {
      return fail(Code::invalid, "it would have more than " + std::to_string(kMaxTaskFiles) +
                                     " files, including those from other tasks");
    }
    if (const std::string_view flaw = path_problem(path); !flaw.empty()) {
      return fail(Code::invalid, "the path " + json::quote(path) + " " + std::string(flaw));
    }
    const Payload& content = lender.result()->written->files.contents[written.content];
    TaskFile file{.path = std::move(path), .size = written.size, .sha256 = written.sha256};
    const Result<> added = written.size > kMaxRecordBytes ? add_large(written, content, file)
                                                          : add_small(written, content, file);
    if (added) files_.list.push_back(std::move(file));
    return added;
  }

  Result<> add_small(const TaskFile& written, const Payload& content, TaskFile& file) {
    VCP_TRY_ASSIGN(const auto bytes,
                   read_payload(content, contents_.files(), written.offset, written.size));
    Payload& shared = files_.contents[known_];
    file.content = static_cast<std::uint32_t>(known_);
    file.offset = shared.bytes.size();
    shared.bytes += bytes;
    return {};
  }

  Result<> keep_small() {
    Payload& shared = files_.contents[known_];
    shared.size = shared.bytes.size();
    if (shared.size <= kMaxRecordBytes) return {};
    VCP_TRY_ASSIGN(auto pin, contents_.put(std::exchange(shared.bytes, {})));
    shared.content = pin.digest();
    pins_.push_back(std::move(pin));
    return {};
  }

  Result<> add_large(const TaskFile& written, const Payload& content, TaskFile& file) {
    VCP_TRY_ASSIGN(auto pin, extract(written, *content.content));
    file.content = static_cast<std::uint32_t>(files_.contents.size());
    files_.contents.push_back({.bytes = {}, .content = pin.digest(), .size = written.size});
    pins_.push_back(std::move(pin));
    return {};
  }

  /// Extracts `file` from `content` and stores it as separate content.
  Result<Contents::Pin> extract(const TaskFile& file, const Digest& content) {
    if (auto known = contents_.pin(file.sha256)) return known;  // already stored separately
    VCP_TRY_ASSIGN(const auto kept, contents_.files().keep_intact(content));
    VCP_TRY_ASSIGN(auto writer, contents_.create());
    for (std::uint64_t done = 0; done < file.size;) {
      const auto length =
          static_cast<std::size_t>(std::min<std::uint64_t>(file.size - done, kPart));
      VCP_TRY_ASSIGN(const auto part, contents_.files().read(content, file.offset + done, length));
      if (part.empty()) return fail(Code::corrupt, file.path + " is too short on disk");
      VCP_TRY(writer.append(part));
      done += part.size();
    }
    auto pin = contents_.finish(std::move(writer));
    if (pin && pin->digest() != file.sha256) {
      return fail(Code::corrupt, file.path + " is damaged on disk");
    }
    return pin;
  }

  const TaskStore& tasks_;
  Contents& contents_;
  model::AfterFailure on_failure_ = model::AfterFailure::cancel;
  TaskFiles files_;
  std::size_t known_ = 0;  // the task's original payload count; also indexes the small files
  std::vector<Contents::Pin> pins_;
  std::map<TaskId, std::optional<Digest>> sources_;  // with their receipts
  std::uint64_t sources_omitted_ = 0;
  bool has_incomplete_source_ = false;
  std::vector<BorrowedFiles> requested_;
};

/// Returns whether retrying cannot fix the error.
bool is_permanent(const Error& error) {
  return error.code == Code::not_found || error.code == Code::invalid;
}

/// Gives a task its collected files, and queues it for placement.
struct BeginTask {
  TaskId id;
  std::unique_ptr<FileCollector> collected;

  void run(Transaction& transaction) const {
    const TaskPtr task =
        transaction.scheduler.begin(transaction.now, id, collected->files(), collected->lineage());
    if (!task) return;
    for (const Payload& content : collected->fresh()) {
      if (content.content) transaction.refer(task->spec->owner, *content.content, content.size);
    }
    if (task->spec->reuse) complete_by_reuse(transaction, *task);
  }
};

/// Cancels a task whose files cannot be collected.
struct AbandonTask {
  TaskId id;
  std::string reason;

  void run(Transaction& transaction) const {
    const auto cancelled = transaction.scheduler.cancel(transaction.now, id, reason);
    static_cast<void>(cancelled);  // the task may have ended in the meantime
  }
};

}  // namespace

void DependentTasks::start(const scheduler::Changes& changes) {
  for (const TaskPtr& task : changes.to_begin) collect_files(task);
}

void DependentTasks::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  // A set's tasks are listed from the store, so this commit must be durable first.
  for (const TaskPtr& task : changes.to_begin)
    cycle.follow_up([this, task] { collect_files(task); });
}

void DependentTasks::collect_files(TaskPtr task, unsigned failures) {
  services_.pools.for_content().post([this, task = std::move(task), failures] {
    auto collector = std::make_unique<FileCollector>(services_.views.tasks, services_.contents);
    const Result<> done = collector->add_borrowed(*task->spec, services_.views.sets);
    if (done) return queue_.send(BeginTask{task->id, std::move(collector)});
    const Error& failure = done.error();
    if (is_permanent(failure)) return queue_.send(AbandonTask{task->id, failure.message});
    if (failures == 0) {
      spdlog::warn("cannot prepare the files of task {}; will retry: {}", task->id.to_string(),
                   failure.message);
    }
    retry_.after(failures + 1, [this, task, failures] { collect_files(task, failures + 1); });
  });
}

}  // namespace vcp::server

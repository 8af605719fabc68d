// SPDX-License-Identifier: Apache-2.0
#include "written_files.hpp"

#include <algorithm>

#include "claims.hpp"
#include "engine/transaction.hpp"
#include "node_protocol.hpp"
#include "result_storage.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Yields Scheduler::unjudged_bytes. Changes nothing.
struct CountUnjudgedBytes {
  std::string owner;
  NodeId except;

  [[nodiscard]] Result<std::uint64_t> run(Transaction& transaction) const {
    return transaction.scheduler.unjudged_bytes(owner, except);
  }
};

using store::ContentStore;

/// Validates a node's file list: paths must be valid and sorted, and the sizes must not overflow.
Result<std::vector<ListedFile>> check_list(const std::vector<protocol::WrittenFile>& written) {
  std::vector<ListedFile> files;
  std::uint64_t left = UINT64_MAX;
  for (const auto& [path, size] : written) {
    const std::string pointer = json::pointer("/files", files.size()) + "/path";
    if (const std::string_view flaw = path_problem(path); !flaw.empty()) {
      return fail_field(pointer, std::string(flaw));
    }
    if (!files.empty() && files.back().path >= path) {
      return fail_field(pointer, "must come after the previous path in byte order");
    }
    if (size > left) return fail_field("/files", "are too large");
    left -= size;
    files.push_back({.path = path, .size = size, .sha256 = {}});
  }
  return files;
}

/// Stores the received bytes: in memory if they fit in the task's record, and on disk otherwise.
class PayloadSink {
 public:
  [[nodiscard]] static Result<PayloadSink> begin(Contents& contents, std::uint64_t size) {
    PayloadSink kept(contents);
    kept.payload_.size = size;
    if (size <= kMaxRecordBytes) return kept;
    VCP_TRY_ASSIGN(auto writer, contents.create());
    kept.writer_.emplace(std::move(writer));
    return kept;
  }

  [[nodiscard]] Result<> append(std::string_view bytes) {
    if (writer_) return writer_->append(bytes);
    payload_.bytes += bytes;
    return {};
  }

  /// Returns the payload. If it is on disk, also sets `pin`.
  [[nodiscard]] Result<model::Payload> finish(std::optional<Contents::Pin>& pin) {
    if (writer_) {
      VCP_TRY_ASSIGN(auto finished, contents_->finish(std::move(*writer_)));
      payload_.content = finished.digest();
      pin.emplace(std::move(finished));
    }
    return std::move(payload_);
  }

 private:
  explicit PayloadSink(Contents& contents) : contents_(&contents) {}

  Contents* contents_;
  model::Payload payload_;
  std::optional<ContentStore::Writer> writer_;
};

model::WrittenFiles to_written(const std::vector<ListedFile>& files, model::Payload content) {
  model::WrittenFiles written{.files = {}, .sha256 = sha256(to_json(files))};
  std::uint64_t offset = 0;
  for (const ListedFile& file : files) {
    written.files.list.push_back({.path = file.path,
                                  .content = 0,
                                  .offset = offset,
                                  .size = file.size,
                                  .sha256 = file.sha256});
    offset += file.size;
  }
  written.files.contents.push_back(std::move(content));
  return written;
}

/// Returns whether the node already has a result for this lease. A node that missed the response
/// sends its result again.
bool has_reported(const model::Task& task, const NodeId& node, Epoch epoch) {
  return std::ranges::any_of(task.node_results, [&](const model::NodeResult& node_result) {
    return node_result.lease.epoch == epoch && node_result.lease.node == node;
  });
}

/// Discards the remaining bytes, and returns their number.
Async<Result<std::uint64_t>> skip(IncomingBytes& bytes) {
  for (std::uint64_t count = 0;;) {
    VCP_CO_TRY_ASSIGN(const auto part, co_await bytes.next());
    if (part.empty()) co_return count;
    count += part.size();
  }
}

ReceivedFiles refused_for_quota(const Error& error) {
  return {.files = {}, .pin = {}, .refusal = error.message, .over_quota = true};
}

/// Discards files of `size` bytes that exceed the task's limit. Honest nodes up to release 0.2.0
/// send such files, because they count a file with several hard links only once.
Async<Result<ReceivedFiles>> refuse_over_limit(IncomingBytes& bytes, std::uint64_t size,
                                               std::uint64_t limit) {
  const std::string excess = "larger than the task's limit of " + std::to_string(limit) + " bytes";
  VCP_CO_TRY_ASSIGN(const auto sent, co_await skip(bytes));
  if (sent != size) co_return fail_field("/files", "are " + excess);
  co_return ReceivedFiles{.files = {}, .pin = {}, .refusal = "they are " + excess};
}

}  // namespace

Async<bool> fits_if_refuted(const Core& core, const model::Task& task, const NodeId& node,
                            std::uint64_t size) {
  const std::string& owner = task.spec->owner;
  CountUnjudgedBytes count{.owner = owner, .except = node};
  const Result<std::uint64_t> counted = co_await core.coordinator.send(std::move(count));
  const std::uint64_t unjudged = counted.value_or(0);
  if (task.stretches)
    co_return check_room_for_stretch(core.views, task, size, unjudged).has_value();
  const std::uint64_t stored = core.views.usage.of(owner);
  const std::uint64_t certain = stored - std::min(stored, unjudged);
  co_return certain + size <= core.views.policy(owner).max_stored_bytes;
}

Result<model::TaskPtr> find_reported_task(const Core& core, const NodeId& node,
                                          const protocol::Report& report) {
  const auto id = TaskId::parse(report.task_id);
  VCP_TRY_ASSIGN(model::TaskPtr task, id ? core.views.tasks.find(*id) : Result<model::TaskPtr>());
  if (!task) return fail(Code::not_found, "no such task");
  if (!holds(*task, node, report.epoch) && !has_reported(*task, node, report.epoch)) {
    return fail(Code::conflict, "the node does not hold this lease");
  }
  return task;
}

Async<Result<ReceivedFiles>> refuse_over_quota(IncomingBytes& bytes, Error error) {
  VCP_CO_TRY(co_await skip(bytes));
  co_return refused_for_quota(error);
}

Async<Result<ReceivedFiles>> receive_files(const Core& core, const NodeId& node,
                                           const protocol::Report& report, IncomingBytes& bytes) {
  VCP_CO_TRY_ASSIGN(const auto task, find_reported_task(core, node, report));
  const model::TaskSpec& spec = *task->spec;
  if (!spec.keeps_files()) co_return fail_field("/files", "the task keeps no files");
  VCP_CO_TRY_ASSIGN(auto listed, check_list(report.files));
  std::uint64_t size = 0;
  for (const ListedFile& file : listed) size += file.size;
  if (size > spec.limits.files_bytes) {
    co_return co_await refuse_over_limit(bytes, size, spec.limits.files_bytes);
  }

  // Small files stay in the task's record, so they cannot be content that the owner has already.
  const Views& views = core.views;
  const Result<> may = size > kMaxRecordBytes ? views.may_receive(spec.owner, size)
                                              : views.may_store(spec.owner, size);
  bool is_excused = false;
  if (!may) is_excused = co_await fits_if_refuted(core, *task, node, size);
  if (!may && !is_excused) co_return co_await refuse_over_quota(bytes, may.error());
  const Result<> disk = core.contents.has_room(size);
  if (!disk) co_await excuse_if_disk_is_full(core, node);
  VCP_CO_TRY(disk);
  auto kept =
      co_await core.pools.quick.run([&] { return PayloadSink::begin(core.contents, size); });
  VCP_CO_TRY(kept);
  FileHasher hasher(std::move(listed));
  for (std::uint64_t left = size;;) {
    VCP_CO_TRY_ASSIGN(const auto part, co_await bytes.next());
    if (part.empty()) break;
    if (part.size() > left) co_return fail_field("/files", "have fewer bytes than were sent");
    left -= part.size();
    hasher.update(part);
    // Appending only copies to memory or the page cache, so it is not worth using the pool.
    VCP_CO_TRY(kept->append(part));
  }
  if (!hasher.done()) co_return fail_field("/files", "have more bytes than were sent");

  ReceivedFiles received;
  const auto finish = [&] { return kept->finish(received.pin); };
  auto storing =
      size > kMaxRecordBytes ? store_result(core, node, finish) : core.pools.quick.carry_on(finish);
  VCP_CO_TRY_ASSIGN(auto content, co_await std::move(storing));
  if (content.content) {
    const Result<> fits = views.may_store(spec.owner, StoredFile{*content.content, size});
    if (!fits) is_excused = co_await fits_if_refuted(core, *task, node, size);
    if (!fits && !is_excused) co_return refused_for_quota(fits.error());
  }
  received.files = to_written(hasher.take(), std::move(content));
  co_return received;
}

}  // namespace vcp::server

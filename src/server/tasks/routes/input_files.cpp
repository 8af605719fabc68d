// SPDX-License-Identifier: Apache-2.0
#include "input_files.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>
#include <unordered_set>

#include "nodes/node_protocol.hpp"
#include "tasks/member_path.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/scratch.hpp"

namespace vcp::rest {

using http::Principal;
using model::BorrowedFiles;
using model::TaskFile;
using server::Contents;

namespace {

/// A builder for a task's input files. The first payload holds all inline files; the rest are
/// blobs.
class GivenFiles {
 public:
  explicit GivenFiles(const server::Catalog<server::Blob>& blobs) : blobs_(blobs) {}

  Result<> add(const std::string& owner, GivenFile given, const std::string& pointer) {
    if (!given.blob) {
      add_bytes(std::move(given.path), given.text ? *given.text : *given.bytes);
      return {};
    }
    const auto blob = blobs_.find(owner, *given.blob);
    if (!blob) return fail_field(pointer + "/blob_id", "there is no such blob");
    const auto [content, fresh] =
        known_.try_emplace(blob->digest, static_cast<std::uint32_t>(files_.contents.size()));
    if (fresh) {
      files_.contents.push_back({.bytes = {}, .content = blob->digest, .size = blob->size});
    }
    files_.list.push_back({.path = std::move(given.path),
                           .content = content->second,
                           .size = blob->size,
                           .sha256 = blob->digest});
    return {};
  }

  [[nodiscard]] bool empty() const { return files_.list.empty(); }

  [[nodiscard]] model::TaskFiles take() {
    std::ranges::sort(files_.list, {}, &TaskFile::path);
    return std::move(files_);
  }

 private:
  void add_bytes(std::string path, const std::string& bytes) {
    model::Payload& sent = files_.contents.front();
    files_.list.push_back({.path = std::move(path),
                           .content = 0,
                           .offset = sent.size,
                           .size = bytes.size(),
                           .sha256 = sha256(bytes)});
    sent.bytes += bytes;
    sent.size = sent.bytes.size();
  }

  const server::Catalog<server::Blob>& blobs_;
  std::unordered_map<Digest, std::uint32_t> known_;  // each blob's index in `files_.contents`
  model::TaskFiles files_{.list = {}, .contents = std::vector<model::Payload>(1)};
};

Result<> check_keeps_files(const model::Task& lender, const std::string& pointer) {
  if (lender.spec->keeps_files()) return {};
  return fail_field(pointer + "/from", "keeps no files: it was submitted without files_bytes");
}

/// Checks that a set has the task that `path` begins with, unless its index is in `checked`. That
/// task's outcome is not checked, because refusing one task would stop a whole sweep.
Result<> check_set_lender(const server::Views& views, const model::SetId& id,
                          const std::string& path, const std::string& pointer,
                          std::set<std::optional<std::uint32_t>>& checked) {
  if (path.empty()) return {};
  const auto member = server::split_member_path(path);
  if (!checked.insert(member ? std::optional(member->index) : std::nullopt).second) return {};
  const std::uint32_t index = member ? member->index : 0;
  VCP_TRY_ASSIGN(const auto task, views.tasks.find_in_set({.set = id, .index = index}));
  // The paths of a run in segments have no index, but may begin with a number.
  VCP_TRY_ASSIGN(const auto any, task ? Result<model::TaskPtr>(task)
                                      : views.tasks.find_in_set({.set = id, .index = 0}));
  if (any && any->spec->is_set_a_run()) return {};
  const std::string field = pointer + "/from_path";
  if (!member) return fail_field(field, "must begin with the index of one of the set's tasks");
  const model::SetPtr set = views.sets.find(id);
  if (!set || index >= set->spec.tasks) {
    return fail_field(field, "the set has no task " + std::to_string(index));
  }
  return task ? check_keeps_files(*task, pointer) : Result<>();
}

/// Checks that `task` can provide the file. An empty `path` means all of its files.
Result<> check_lender(const model::TaskPtr& task, const std::string& path,
                      const std::string& pointer) {
  VCP_TRY(check_keeps_files(*task, pointer));
  if (path.empty() || !is_final(task->status) || task->written_file(path) != nullptr) return {};
  return fail_field(pointer + "/from_path", "the task left no such file");
}

/// Finds the task that files come from. Returns null if `id` names a set.
Result<model::TaskPtr> find_lender(State& api, const std::string& owner, const model::WorkId& id,
                                   const std::string& pointer) {
  const auto set = api.views.sets.find({id.bytes});
  auto task = set ? Result<model::TaskPtr>() : api.views.tasks.find({id.bytes});
  VCP_TRY(task);
  const bool is_known =
      set ? set->spec.owner == owner : *task != nullptr && (*task)->spec->owner == owner;
  if (!is_known) return fail_field(pointer + "/from", "there is no such task or set");
  return task;
}

model::WorkId lender_id(const GivenFile& file) {
  return model::WorkId::parse(*file.from).value_or(model::WorkId());
}

/// Checks the files that come from other tasks. Each of those tasks is read only once, because its
/// record can list thousands of files.
Result<> check_borrowed(State& api, const std::string& owner, const std::vector<GivenFile>& files) {
  std::map<model::WorkId, std::vector<std::size_t>> by_lender;
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (files[i].from) by_lender[lender_id(files[i])].push_back(i);
  }
  for (const auto& [id, indexes] : by_lender) {
    VCP_TRY_ASSIGN(const auto lender,
                   find_lender(api, owner, id, json::pointer("/files", indexes.front())));
    std::set<std::optional<std::uint32_t>> checked;
    for (const std::size_t i : indexes) {
      const std::string& path = files[i].from_path;
      const std::string pointer = json::pointer("/files", i);
      VCP_TRY(lender ? check_lender(lender, path, pointer)
                     : check_set_lender(api.views, {id.bytes}, path, pointer, checked));
    }
  }
  return {};
}

/// Makes the task wait for the tasks and sets whose files it reads.
void borrow(const server::SetRegistry& sets, std::vector<BorrowedFiles> files,
            model::TaskSpec& spec) {
  if (files.empty()) return;
  model::After after = *spec.after;
  std::unordered_set<model::WorkId> known(after.work.begin(), after.work.end());
  std::unordered_set<model::WorkId> wholly_needed = known;
  for (const BorrowedFiles& each : files) {
    if (each.from_path.empty()) wholly_needed.insert(each.from);
  }
  for (const BorrowedFiles& each : files) {
    if (!known.insert(each.from).second) continue;
    after.work.push_back(each.from);
    if (!wholly_needed.contains(each.from) && sets.find({each.from.bytes})) {
      after.partly_needed.push_back(each.from);
    }
  }
  spec.after = std::move(after);
  spec.borrowed = std::move(files);
}

}  // namespace

Result<> resolve_files(State& api, const Principal& who, Submission& submission) {
  VCP_TRY(check_borrowed(api, who.owner, submission.files));
  GivenFiles files(api.views.blobs);
  std::vector<BorrowedFiles> borrowed;
  for (std::size_t i = 0; i < submission.files.size(); ++i) {
    GivenFile& given = submission.files[i];
    const std::string pointer = json::pointer("/files", i);
    if (given.from) {
      const model::WorkId from = lender_id(given);
      borrowed.push_back(
          {.path = std::move(given.path), .from = from, .from_path = std::move(given.from_path)});
    } else if (const Result<> added = files.add(who.owner, std::move(given), pointer); !added) {
      return added;
    }
  }
  if (!files.empty()) submission.spec.files = files.take();
  borrow(api.views.sets, std::move(borrowed), submission.spec);
  return {};
}

Result<std::vector<Contents::Pin>> store_files(Contents& contents, model::TaskFiles& files) {
  std::vector<Contents::Pin> pins;
  for (model::Payload& content : files.contents) {
    if (!content.content && content.bytes.size() <= server::kMaxRecordBytes) continue;
    VCP_TRY_ASSIGN(auto pin,
                   content.content ? contents.pin(*content.content) : contents.put(content.bytes));
    content.content = pin.digest();
    content.bytes.clear();
    pins.push_back(std::move(pin));
  }
  return pins;
}

Result<> check_files(const State& api, const wasm::ModuleInfo& info, const model::TaskSpec& spec) {
  const bool has_files = spec.files || spec.borrowed;
  if (!has_files && !spec.keeps_files()) return {};
  if (info.abi != wasm::Abi::wasi_command) {
    return has_files ? fail_field("/files", "only WASI programs can read files")
                     : fail_field("/limits/files_bytes", "only WASI programs can write files");
  }
  const std::uint64_t most = api.limits.blob_bytes;
  if (spec.limits.files_bytes <= most) return {};
  return fail_field("/limits/files_bytes",
                    "this server keeps at most " + std::to_string(most) + " bytes for a task");
}

Result<> check_scratch(const State& api, const wasm::ModuleInfo* info,
                       const model::TaskSpec& spec) {
  const bool is_command = info != nullptr && info->abi == wasm::Abi::wasi_command;
  if (spec.limits.dev_null > 0 && !is_command) {
    return fail_field("/limits/dev_null", "only WASI programs can open files");
  }
  if (!spec.has_scratch()) return {};
  std::string problem = is_command ? api.limits.scratch_problem(spec.limits.scratch_bytes)
                                   : "only WASI programs can write files";
  if (problem.empty() && spec.files) problem = wasm::scratch_input_problem(spec.files->list);
  if (problem.empty()) return {};
  auto refusal = fail_field("/limits/scratch_bytes", std::move(problem));
  if (is_command && spec.limits.scratch_bytes > api.limits.scratch_bytes) {
    refusal.error().fields.push_back(
        cause_entry(Cause::scratch_over_limit, std::to_string(api.limits.scratch_bytes)));
  }
  return refusal;
}

}  // namespace vcp::rest

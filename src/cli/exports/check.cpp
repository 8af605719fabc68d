// SPDX-License-Identifier: Apache-2.0
#include "check.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "base/files/files.hpp"
#include "doubt_counter.hpp"
#include "file_names.hpp"
#include "lineage.hpp"
#include "parallel.hpp"
#include "receipts/trust.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"
#include "vcp/node/machine.hpp"

namespace vcp::cli::exports {

namespace {

Result<Manifest> load_manifest(CheckedFolder& folder, const std::optional<Digest>& expected) {
  const Result<std::string> text = folder.reader.load(kManifestFile, kMaxManifestBytes);
  if (!text && text.error().code == Code::not_found) {
    return fail(Code::invalid,
                "it is missing, so this is no folder from `vcp receipts export`, or its export is "
                "unfinished");
  }
  VCP_TRY(text);
  const Digest hash = sha256(*text);
  if (expected && hash != *expected) {
    return fail(Code::corrupt, "its hash is " + hash.to_string() + ", not the one of --expect");
  }
  folder.report.hash = hash;
  folder.report.is_expected = expected.has_value();
  return parse_manifest(*text);
}

/// Sets the task's claims if its receipt is sound, even if it then fails under the policy.
Result<> load_receipt(const FolderReader& reader, const std::optional<log::TrustPolicy>& policy,
                      CheckedTask& task) {
  const Entry& entry = task.entry;
  VCP_TRY_ASSIGN(const std::string evidence,
                 reader.load(receipt_path(entry.task_id), entry.sha256, log::kMaxReceiptBytes));
  VCP_TRY_ASSIGN(Claims claims, parse_claims(evidence));
  if (claims.task_id != entry.task_id) return fail(Code::corrupt, "it is another task's receipt");
  task.claims = std::move(claims);
  if (!policy) return {};
  const auto logged = log::check_receipt(evidence, *policy, {}, links_among({}));
  if (logged) return {};
  return fail(Code::invalid, "it is not logged as required: " + logged.error().message);
}

Result<> check_receipts(CheckedFolder& folder, const std::optional<log::TrustPolicy>& policy) {
  std::vector<Result<>> outcomes(folder.tasks.size());
  const Step load = [&](unsigned, std::size_t i) {
    outcomes[i] = load_receipt(folder.reader, policy, folder.tasks[i]);
    return Result<>();
  };
  VCP_TRY(run_steps("checking receipts", node::Machine().cores(), outcomes.size(), load));
  std::size_t passed = 0;
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    if (outcomes[i]) {
      ++passed;
    } else {
      folder.report.add(receipt_path(folder.tasks[i].entry.task_id), outcomes[i].error());
    }
  }
  if (policy) folder.report.logged = passed;
  return {};
}

/// Repeats the author's marks. A changed index is a difference already, and its marks mean nothing.
void note_rows_in_doubt(CheckedFolder& folder, const Manifest& manifest) {
  const char* const index = kDocumentFiles[kIndexDocument];
  DoubtCounter counter;
  Sha256 hash;
  const Result<> read = folder.reader.stream(index, kMaxDocumentBytes, [&](std::string_view part) {
    counter.read(part);
    hash.update(part);
    return Result<>();
  });
  if (!read || hash.finish() != manifest.documents[kIndexDocument]) return;
  folder.report.in_doubt = counter.count();
  if (counter.count() == 0) return;
  folder.report.add(Kind::note, index,
                    "the folder itself marks " + counted(counter.count(), "row") +
                        " as in doubt, which is the author's word and changes no verdict");
}

/// Checks the files that the receipts call for, each only once, and then looks for others.
class FileCheck {
 public:
  explicit FileCheck(CheckedFolder& folder) : folder_(folder), report_(folder.report) {
    for (const CheckedTask& task : folder.tasks) {
      if (!task.claims) continue;
      for (const Link& source : task.claims->sources) sources_.insert(source.task_id);
    }
  }

  Result<> run(const Manifest& manifest) {
    for (std::size_t i = 0; i < kDocumentFiles.size(); ++i) {
      measure(kDocumentFiles[i], manifest.documents[i], kMaxDocumentBytes);
    }
    VCP_TRY(run_steps("checking files", 1, folder_.tasks.size(), [this](unsigned, std::size_t i) {
      check_task(folder_.tasks[i]);
      return Result<>();
    }));
    report_others();
    return {};
  }

 private:
  void check_task(CheckedTask& task) {
    listed_.insert(receipt_path(task.entry.task_id));
    if (!task.claims) {
      with_unknown_results_.insert(task.entry.name);
      return;
    }
    const bool can_run = !task.claims->is_replayable || has_inputs(task);
    task.is_intact = has_results(task) && can_run;
    if (task.is_intact) ++report_.intact;
  }

  bool has_inputs(CheckedTask& task) {
    const Claims& claims = task.claims.value();
    bool has_all = has_module(claims.module_id);
    has_all &= has_content(claims.input);
    if (!claims.files || task.entry.continues) return has_all;
    task.given = find_list(*claims.files);
    return has_all && task.given && task.given->is_intact;
  }

  bool has_results(CheckedTask& task) {
    const Claims& claims = task.claims.value();
    const std::string& name = task.entry.name;
    bool has_all = has_content(claims.output);
    if (claims.output.size > 0) has_all &= has_file(output_path(name), claims.output);
    if (!claims.output_files || (task.next && !sources_.contains(claims.task_id))) return has_all;
    task.written = find_list(*claims.output_files);
    if (!task.written) {
      with_unknown_results_.insert(name);
      return false;
    }
    for (const ListedFile& file : task.written->files) {
      has_all &= has_file(result_path(name, file.path), {file.sha256, file.size});
    }
    return has_all && task.written->is_intact;
  }

  bool has_module(const Digest& hash) {
    const auto [known, is_new] = modules_.try_emplace(hash);
    if (!is_new) return known->second;
    const auto size = measure(content_path(hash), hash, kMaxModuleBytes);
    folder_.largest_module_bytes = std::max(folder_.largest_module_bytes, size.value_or(0));
    known->second = size.has_value();
    return known->second;
  }

  bool has_content(const HashedContent& content) {
    if (content.size == 0) return true;
    const auto [known, is_new] = contents_.try_emplace({content.sha256, content.size});
    if (is_new) known->second = has_file(content_path(content.sha256), content);
    return known->second;
  }

  bool has_file(const std::string& path, const HashedContent& content) {
    const auto size = measure(path, content.sha256, content.size);
    return size && has_size(path, *size, content.size);
  }

  bool has_size(const std::string& path, std::uint64_t size, std::uint64_t stated) {
    if (size == stated) return true;
    report_.add(Kind::difference, path,
                "its size is " + std::to_string(size) + ", not " + std::to_string(stated));
    return false;
  }

  /// Returns the size of a file if it has this hash, and otherwise reports it.
  std::optional<std::uint64_t> measure(const std::string& path, const Digest& hash,
                                       std::uint64_t max_bytes) {
    listed_.insert(path);
    const Result<std::uint64_t> size = folder_.reader.check(path, hash, max_bytes);
    if (size) return *size;
    report_.add(path, size.error());
    return std::nullopt;
  }

  std::shared_ptr<const FileList> find_list(const HashedContent& stated) {
    const std::string path = content_path(stated.sha256);
    const auto [known, is_new] = lists_.try_emplace(stated.sha256);
    if (is_new) {
      listed_.insert(path);
      const auto list = load_list(stated.sha256);
      if (!list) report_.add(path, list.error());
      known->second = list.value_or(nullptr);
    }
    return known->second && has_size(path, known->second->size, stated.size) ? known->second
                                                                             : nullptr;
  }

  Result<std::shared_ptr<FileList>> load_list(const Digest& hash) {
    VCP_TRY_ASSIGN(const auto text, folder_.reader.load(content_path(hash), hash, kMaxListBytes));
    auto list = std::make_shared<FileList>();
    VCP_TRY_ASSIGN(list->files, parse_file_list(text));
    for (const ListedFile& file : list->files) {
      list->is_intact &= has_content({file.sha256, file.size});
      list->hashes.insert(file.sha256);
      list->size += file.size;
    }
    return list;
  }

  [[nodiscard]] bool passes_for_result(std::string_view path) const {
    constexpr std::string_view kResults = "results/";
    if (!path.starts_with(kResults) || is_litter(path, listed_)) return false;
    path.remove_prefix(kResults.size());
    const std::string name(path.substr(0, path.find_first_of("/.", path.find('/') + 1)));
    return !with_unknown_results_.contains(name);
  }

  void report_others() {
    const auto others = folder_.reader.find_others(listed_);
    if (!others) return report_.add(folder_.reader.path(), others.error());
    for (const std::string& path : *others) {
      if (passes_for_result(path)) {
        report_.add(Kind::difference, path, "no receipt lists this result");
      } else {
        report_.add(Kind::note, path, "the folder does not list it, so it was not checked");
      }
    }
  }

  CheckedFolder& folder_;
  Report& report_;
  std::set<std::string> sources_;
  std::set<std::string> listed_{kManifestFile, kGitAttributesFile};
  std::set<std::string> with_unknown_results_;  // names of tasks
  std::map<Digest, bool> modules_;
  std::map<std::pair<Digest, std::uint64_t>, bool> contents_;
  std::map<Digest, std::shared_ptr<const FileList>> lists_;
};

}  // namespace

Result<CheckedFolder> check_folder(const std::string& path, const std::optional<Digest>& expected,
                                   const std::optional<log::TrustPolicy>& policy) {
  VCP_TRY_ASSIGN(FolderReader reader, FolderReader::open(path));
  CheckedFolder folder{.reader = std::move(reader)};
  const Result<Manifest> manifest = load_manifest(folder, expected);
  if (!manifest) {
    return fail(Code::invalid,
                plain_text(path + "/" + kManifestFile + ": " + manifest.error().message));
  }
  for (const Entry& entry : manifest->tasks) {
    if (entry.continues) folder.tasks[*entry.continues].next = folder.tasks.size();
    folder.tasks.push_back({.entry = entry});
  }
  folder.report.tasks = folder.tasks.size();
  for (const RowWithoutResult& row : manifest->without_result) {
    folder.report.add(Kind::note, subject_of(row), "it has no result: " + row.status);
  }
  VCP_TRY(check_receipts(folder, policy));
  VCP_TRY(FileCheck(folder).run(*manifest));
  check_lineage(folder.tasks, folder.report);
  note_rows_in_doubt(folder, *manifest);
  return folder;
}

}  // namespace vcp::cli::exports

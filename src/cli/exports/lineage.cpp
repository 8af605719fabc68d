// SPDX-License-Identifier: Apache-2.0
#include "lineage.hpp"

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "vcp/log/receipt_rules.hpp"

namespace vcp::cli::exports {

namespace {

bool is_next_segment(const Claims& after, const Claims& before) {
  json::Document later;
  json::Document earlier;
  const json::Value receipt = later.parse(after.receipt).value();
  // Receipts from release 0.2.0 do not name the previous segment.
  const bool is_named =
      after.previous ? after.previous->task_id == before.task_id : !receipt.find("previous");
  return is_named && log::continues_run(receipt, earlier.parse(before.receipt).value());
}

/// Adds the hashes that are in both lists to `common`. Returns whether there are any.
bool add_common(const FileList& one, const FileList& other, std::set<Digest>& common) {
  if (one.hashes.size() > other.hashes.size()) return add_common(other, one, common);
  bool has_any = false;
  for (const Digest& hash : one.hashes) {
    if (!other.hashes.contains(hash)) continue;
    common.insert(hash);
    has_any = true;
  }
  return has_any;
}

/// The task that first wrote each content.
class FirstWriters {
 public:
  void add(const Digest& content, const Claims& writer) {
    const Claims*& first = first_.try_emplace(content, &writer).first->second;
    if (writer.completed_at < first->completed_at) first = &writer;
  }

  /// Returns null unless it completed before the reader. A later one may only have copied it.
  [[nodiscard]] const Claims* before(const Claims& reader, const Digest& content) const {
    const auto found = first_.find(content);
    if (found == first_.end()) return nullptr;
    return found->second->completed_at < reader.completed_at ? found->second : nullptr;
  }

 private:
  std::map<Digest, const Claims*> first_;
};

class LineageCheck {
 public:
  LineageCheck(std::span<CheckedTask> tasks, Report& report) : tasks_(tasks), report_(report) {
    for (const CheckedTask& task : tasks) {
      if (!task.claims) continue;
      by_id_.emplace(task.entry.task_id, &task);
      outputs_.add(task.claims->output.sha256, *task.claims);
      if (!task.written) continue;
      for (const Digest& hash : task.written->hashes) files_.add(hash, *task.claims);
    }
  }

  void run() {
    for (CheckedTask& task : tasks_) {
      weaken(task.claims ? task.claims->level : log::Assurance::unknown, task);
      if (!task.claims) continue;
      check_segment(task, *task.claims);
      const std::set<Digest> matched = match_sources(task, *task.claims);
      if (!task.entry.continues) count_inputs(task, *task.claims, matched);
    }
  }

 private:
  void check_segment(CheckedTask& task, const Claims& claims) {
    if (claims.wants_next && !task.next) {
      note(task, "this segment asked for another one, so the folder lacks the run's result");
    }
    const bool has_previous = claims.previous && follow(task, *claims.previous) != nullptr;
    if (task.entry.continues) {
      const std::optional<Claims>& before = tasks_[*task.entry.continues].claims;
      if (before && !is_next_segment(claims, *before)) {
        task.breaks_run = true;
        differ(task, "it does not continue task " + before->task_id);
      }
    } else if (has_previous) {
      differ(task, "the manifest does not say that it continues task " + claims.previous->task_id);
    } else if (!claims.begins_run) {
      note_unknown(task, "the earlier segments of its run are not in the folder");
    }
  }

  /// Returns the hashes of those input files that the task's sources wrote.
  std::set<Digest> match_sources(const CheckedTask& task, const Claims& claims) {
    if (claims.omits_sources) note_unknown(task, "its receipt omits some sources");
    std::set<Digest> matched;
    for (const Link& link : claims.sources) {
      const CheckedTask* const source = follow(task, link);
      if (source == nullptr) {
        note_unknown(task, "the folder has no receipt of its source, task " + link.task_id);
      } else if (!task.entry.continues && !(task.given && source->written &&
                                            add_common(*task.given, *source->written, matched))) {
        note(task, "its source " + subject_of(source->entry) + " matches none of its inputs");
      }
    }
    return matched;
  }

  void count_inputs(const CheckedTask& task, const Claims& claims,
                    const std::set<Digest>& matched) {
    if (claims.input.size > 0) add_authors_input("standard input", claims.input, claims);
    if (!task.given) return;
    for (const ListedFile& file : task.given->files) {
      if (matched.contains(file.sha256) ||
          (claims.omits_sources && files_.before(claims, file.sha256) != nullptr)) {
        ++report_.matched_inputs;
      } else {
        add_authors_input("/" + file.path, {file.sha256, file.size}, claims);
      }
    }
  }

  /// Steps of `vcp exec` pass files and output through the author's disk, which no receipt records.
  void add_authors_input(std::string path, const HashedContent& content, const Claims& reader) {
    const Claims* writer = files_.before(reader, content.sha256);
    if (writer == nullptr) writer = outputs_.before(reader, content.sha256);
    const auto [input, is_new] = report_.authors_inputs.try_emplace(
        {std::move(path), content.sha256}, AuthorsInput{content.size});
    if (writer == nullptr || content.size == 0) {
      input->second.equal_to.clear();
    } else if (is_new) {
      input->second.equal_to = writer->task_id;
    }
  }

  /// Returns the task with the linked receipt, or null if the folder has none.
  const CheckedTask* follow(const CheckedTask& task, const Link& link) {
    const auto found = by_id_.find(link.task_id);
    if (found == by_id_.end() || !link.receipt_id) return nullptr;
    if (found->second->claims.value().receipt_id == *link.receipt_id) return found->second;
    differ(task, "it names another receipt than " + receipt_path(link.task_id));
    return nullptr;
  }

  void differ(const CheckedTask& task, const std::string& detail) {
    report_.add(Kind::difference, receipt_path(task.entry.task_id), detail);
    weaken(log::Assurance::unknown, task);
  }

  void note(const CheckedTask& task, const std::string& detail) {
    report_.add(Kind::note, subject_of(task.entry), detail);
  }

  void note_unknown(const CheckedTask& task, const std::string& detail) {
    note(task, detail);
    weaken(log::Assurance::unknown, task);
  }

  void weaken(log::Assurance level, const CheckedTask& task) {
    if (!report_.weakest.task_id.empty() && level >= report_.weakest.level) return;
    report_.weakest = {.level = level, .task_id = task.entry.task_id};
  }

  std::span<CheckedTask> tasks_;
  Report& report_;
  std::map<std::string_view, const CheckedTask*> by_id_;  // only tasks with sound receipts
  FirstWriters files_;
  FirstWriters outputs_;
};

}  // namespace

void check_lineage(std::span<CheckedTask> tasks, Report& report) {
  LineageCheck(tasks, report).run();
}

}  // namespace vcp::cli::exports

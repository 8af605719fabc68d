// SPDX-License-Identifier: Apache-2.0
#include "exporter.hpp"

#include <algorithm>
#include <cctype>
#include <chrono>
#include <iostream>
#include <iterator>
#include <set>
#include <utility>

#include "api/print.hpp"
#include "base/output/warning.hpp"
#include "documents.hpp"
#include "downloads.hpp"
#include "sets/items.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exports {

namespace {

struct ExportedSet {
  SetInfo info;
  std::string folder;
};

void warn_of_lacking_rows(const std::string& id, const SetInfo& set) {
  if (set.status == "running") {
    print_warning("set " + id + " has not ended: " + std::to_string(set.completed) + " of its " +
                  counted(set.tasks, "row") + " have results");
  }
  if (set.never_submitted > 0) {
    print_warning("set " + id + " was stopped, and lacks " + counted(set.never_submitted, "row"));
  }
}

/// Returns "" if a folder's name would keep nothing of the set's.
std::string folder_for(const SetInfo& set) {
  std::string folder = set.name.substr(0, kMaxNamePartBytes);
  // Lower case keeps names apart on file systems that ignore case.
  for (char& c : folder) c = is_name_character(c) ? static_cast<char>(std::tolower(c)) : '_';
  return folder.find_first_not_of('_') == std::string::npos ? "" : folder;
}

/// Pads a row's index with zeros, so that the names of a set sort in its order.
std::string padded_index(const Row& row) {
  const std::size_t digits = std::to_string(std::max<std::uint64_t>(row.rows_in_set, 1) - 1).size();
  const std::string index = std::to_string(row.set_index);
  return std::string(digits - std::min(digits, index.size()), '0') + index;
}

/// Names a row of a set like "fit/007", and any other task "tasks/ID".
Result<> name_rows(Session& session, Rows& rows) {
  std::map<std::string, ExportedSet> sets;
  std::set<std::string> taken{"tasks"};
  std::map<std::string, Row*> holders;
  for (auto& [id, row] : rows) {
    row.name = "tasks/" + id;
    if (row.set_id.empty()) continue;
    ExportedSet& set = sets[row.set_id];
    if (set.folder.empty()) {
      VCP_TRY_ASSIGN(set.info, fetch_set_info(session, row.set_id));
      warn_of_lacking_rows(row.set_id, set.info);
      set.folder = folder_for(set.info);
      if (set.folder.empty() || !taken.insert(set.folder).second) set.folder = row.set_id;
    }
    row.set_name = set.info.name;
    row.rows_in_set = set.info.tasks;
    row.name = set.folder + "/" + padded_index(row) + row.suffix;
    const auto [holder, is_new] = holders.try_emplace(row.name, &row);
    if (is_new) continue;
    // A tag selects all attempts of a row. The name goes to the latest one that has a result.
    Row& other = row.claims || !holder->second->claims ? *std::exchange(holder->second, &row) : row;
    other.name += "-" + other.task_id;
    if (other.status == "failed" || other.status == "cancelled") other.status = "superseded";
  }
  return {};
}

/// Orders the rows by their names, but with each segment after the one that it continues.
std::vector<Row> order_rows(Rows rows) {
  std::map<std::string, std::string> by_name;
  for (const auto& [id, row] : rows) by_name.emplace(row.name, id);
  std::vector<Row> ordered;
  ordered.reserve(rows.size());
  for (const auto& [name, id] : by_name) {
    const std::ptrdiff_t begin = std::ssize(ordered);
    for (auto row = rows.extract(id); !row.empty(); row = rows.extract(ordered.back().continues)) {
      ordered.push_back(std::move(row.mapped()));
    }
    std::reverse(ordered.begin() + begin, ordered.end());
  }
  return ordered;
}

/// Says which rows have no result, and which results a reader should not rely on.
void print_shortcomings(const Rows& rows) {
  std::vector<Finding> notes;
  std::vector<std::string> doubtful;
  for (const auto& [id, row] : rows) {
    if (row.is_doubtful) doubtful.push_back(row.name);
    if (row.status.empty()) {
      notes.push_back(
          {Kind::note, "task " + id, "this source was deleted, so its files count as your inputs"});
    } else if (!row.claims) {
      const std::string reason = row.failure.empty() ? "" : " (" + row.failure + ")";
      notes.push_back({Kind::note, subject_of(row), "it has no result: " + row.status + reason});
    } else if (!row.claims->is_replayable) {
      notes.push_back(
          {Kind::note, subject_of(row), "proofs, private calls and training cannot be replayed"});
    }
  }
  std::cerr << render_findings(notes);
  if (doubtful.empty()) return;
  print_warning("these results are suspect, rest on suspect ones, or were replaced by a repair: " +
                list_names(std::move(doubtful)));
}

Result<Manifest> list_rows(std::span<const Row> rows) {
  Manifest manifest;
  std::map<std::string_view, std::size_t> positions;
  for (const Row& row : rows) {
    if (!row.claims) {
      manifest.without_result.push_back({row.task_id, row.name, row.status});
      continue;
    }
    Entry entry{.task_id = row.task_id, .name = row.name, .sha256 = row.evidence_hash};
    if (const auto before = positions.find(row.continues); before != positions.end()) {
      entry.continues = before->second;
    }
    positions.emplace(row.task_id, manifest.tasks.size());
    manifest.tasks.push_back(std::move(entry));
  }
  if (manifest.tasks.empty()) return fail(Code::conflict, "none of these tasks has completed");
  // The names come from the server and will become paths, so they pass a reader's checks first.
  const std::string text = render_manifest(manifest);
  if (text.size() > kMaxManifestBytes)
    return fail(Code::too_large, "these are too many tasks for one folder");
  Result<Manifest> checked = parse_manifest(text);
  if (!checked) checked.error().message.insert(0, "these tasks cannot share a folder: ");
  return checked;
}

Result<> write_documents(const FolderWriter& writer, std::span<const Row> rows,
                         Manifest& manifest) {
  const auto now = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
  const auto documents = render_documents(rows, now);
  for (std::size_t i = 0; i < documents.size(); ++i) {
    if (documents[i].size() > kMaxDocumentBytes) {
      return fail(Code::too_large, "the labels of these tasks are too large for one folder");
    }
    VCP_TRY(writer.put(kDocumentFiles[i], documents[i]));
    manifest.documents[i] = sha256(documents[i]);
  }
  return {};
}

Result<Exit> fill_folder(const Sessions& sessions, const Selection& selection,
                         FolderWriter& writer) {
  VCP_TRY_ASSIGN(Rows found, select_rows(sessions, selection, writer));
  VCP_TRY(name_rows(*sessions.front(), found));
  print_shortcomings(found);
  std::erase_if(found, [](const auto& each) { return each.second.status.empty(); });
  const std::vector<Row> rows = order_rows(std::move(found));
  VCP_TRY_ASSIGN(Manifest manifest, list_rows(rows));
  VCP_TRY_ASSIGN(const auto gaps, save_content(sessions, rows, writer));
  VCP_TRY(write_documents(writer, rows, manifest));
  const std::string text = render_manifest(manifest);
  VCP_TRY_ASSIGN(const std::uint64_t size, writer.finish(text));
  std::cerr << render_findings(gaps) << render_disclosure(rows) << "exported "
            << counted(manifest.tasks.size(), "task") << " with " << counted(size, "byte")
            << " of content" << (gaps.empty() ? "" : ", but with gaps")
            << "; the hash to cite is\n";
  VCP_TRY(print(sha256(text).to_string() + '\n'));
  return exit_after(gaps);
}

}  // namespace

Result<Exit> export_folder(const Sessions& sessions, const Selection& selection,
                           const std::string& path) {
  VCP_TRY_ASSIGN(const auto writer, FolderWriter::open(path));
  Result<Exit> exit = fill_folder(sessions, selection, *writer);
  if (!exit) exit.error().message = plain_text(exit.error().message);
  return exit;
}

}  // namespace vcp::cli::exports

// SPDX-License-Identifier: Apache-2.0
#include "manifest.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "vcp/base/ids.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exports {

namespace {

constexpr std::uint64_t kFormat = 1;

Result<Digest> hash_in(const json::Value& object, const std::string& name) {
  if (const auto hash = Digest::parse(object.string_at(name))) return *hash;
  return fail(Code::invalid, name + " must be a hash");
}

Result<json::Value> array_in(const json::Value& object, const std::string& name) {
  const auto member = object.find(name);
  if (member && member->is(json::Kind::array)) return *member;
  return fail(Code::invalid, name + " must be a list");
}

bool is_name_part(std::string_view part) {
  return !part.empty() && part.size() <= kMaxNamePartBytes &&
         std::ranges::all_of(part, is_name_character);
}

bool is_name(std::string_view name) {
  const std::size_t slash = name.find('/');
  return slash != std::string_view::npos && is_name_part(name.substr(0, slash)) &&
         is_name_part(name.substr(slash + 1));
}

class ManifestParser {
 public:
  Result<Manifest> parse(const json::Value& root) {
    const auto documents = root.find("documents");
    if (!documents) return fail(Code::invalid, "documents is missing");
    for (std::size_t i = 0; i < kDocumentFiles.size(); ++i) {
      VCP_TRY_ASSIGN(manifest_.documents[i], hash_in(*documents, kDocumentFiles[i]));
    }
    VCP_TRY_ASSIGN(const auto tasks, array_in(root, "tasks"));
    VCP_TRY_ASSIGN(const auto others, array_in(root, "without_result"));
    if (tasks.size() == 0) return fail(Code::invalid, "it lists no task");
    if (tasks.size() + others.size() > kMaxEntries) {
      return fail(Code::too_large, "it has more than " + std::to_string(kMaxEntries) + " entries");
    }
    for (const json::Item task : tasks) VCP_TRY(add_task(task.value));
    for (const json::Item row : others) VCP_TRY(add_row_without_result(row.value));
    return std::move(manifest_);
  }

 private:
  Result<> add_task(const json::Value& task) {
    VCP_TRY_ASSIGN(const Digest hash, hash_in(task, "sha256"));
    Entry entry{
        .task_id = task.string_at("task_id"), .name = task.string_at("name"), .sha256 = hash};
    VCP_TRY(claim(entry.task_id, entry.name));
    if (task.find("continues")) {
      const auto before = not_continued_.extract(task.string_at("continues"));
      if (before.empty()) {
        return fail(Code::invalid, "task " + entry.task_id +
                                       " must continue an earlier task that no other continues");
      }
      entry.continues = before.mapped();
    }
    not_continued_.emplace(entry.task_id, manifest_.tasks.size());
    manifest_.tasks.push_back(std::move(entry));
    return {};
  }

  Result<> add_row_without_result(const json::Value& object) {
    RowWithoutResult row{.task_id = object.string_at("task_id"),
                         .name = object.string_at("name"),
                         .status = object.string_at("status")};
    VCP_TRY(claim(row.task_id, row.name));
    if (!is_name_part(row.status)) {
      return fail(Code::invalid, "task " + row.task_id + " has an invalid status");
    }
    manifest_.without_result.push_back(std::move(row));
    return {};
  }

  Result<> claim(const std::string& id, const std::string& name) {
    if (!is_task_id(id)) return fail(Code::invalid, "a task_id is not a UUID in lower case");
    if (!is_name(name)) return fail(Code::invalid, "task " + id + " has an invalid name");
    for (const std::string& each : {id, name}) {
      if (!taken_.insert(each).second) return fail(Code::invalid, each + " occurs twice");
    }
    return {};
  }

  Manifest manifest_;
  std::set<std::string> taken_;  // ids and names
  std::map<std::string, std::size_t> not_continued_;
};

}  // namespace

Result<Manifest> parse_manifest(std::string_view text) {
  json::Document document;
  VCP_TRY_ASSIGN(const json::Value root, document.parse(text));
  const auto member = root.find("format");
  const std::uint64_t format = member ? member->as_uint64().value_or(0) : 0;
  if (format == kFormat) return ManifestParser().parse(root);
  if (format == 0) return fail(Code::invalid, "it names no format of `vcp receipts export`");
  return fail(Code::invalid, "format " + std::to_string(format) + " needs a newer release of vcp");
}

std::string render_manifest(const Manifest& manifest) {
  std::string text;
  json::Writer writer(text);
  writer.begin_object().member("format", kFormat).key("documents").begin_object();
  for (std::size_t i = 0; i < kDocumentFiles.size(); ++i) {
    writer.member(kDocumentFiles[i], manifest.documents[i].text());
  }
  writer.end_object().key("tasks").begin_array();
  for (const Entry& entry : manifest.tasks) {
    writer.begin_object().member("task_id", entry.task_id).member("name", entry.name);
    if (entry.continues) writer.member("continues", manifest.tasks[*entry.continues].task_id);
    writer.member("sha256", entry.sha256.text()).end_object();
  }
  writer.end_array().key("without_result").begin_array();
  for (const RowWithoutResult& row : manifest.without_result) {
    writer.begin_object().member("task_id", row.task_id).member("name", row.name);
    writer.member("status", row.status).end_object();
  }
  writer.end_array().end_object();
  return text + '\n';
}

bool is_task_id(const std::string& text) {
  const std::optional<TaskId> id = TaskId::parse(text);
  return id && id->to_string() == text;
}

bool is_name_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         c == '-';
}

}  // namespace vcp::cli::exports

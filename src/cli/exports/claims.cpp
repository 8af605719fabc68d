// SPDX-License-Identifier: Apache-2.0
#include "claims.hpp"

#include <algorithm>
#include <utility>

#include "base/json/exact.hpp"
#include "manifest.hpp"
#include "vcp/base/try.hpp"
#include "vcp/log/canonical_json.hpp"
#include "vcp/log/receipt_rules.hpp"

namespace vcp::cli::exports {

namespace {

std::optional<HashedContent> as_content(const json::Value& object) {
  const auto hash = Digest::parse(text_at(object, "sha256"));
  const auto size = object.find("size").value_or(object).as_uint64();
  if (!hash || !size || *size > kMaxContentBytes) return std::nullopt;
  return HashedContent{.sha256 = *hash, .size = *size};
}

/// Empty content has no file, so a false size of 0 could hide a result. The size of a list is that
/// of its files, to which this does not apply.
bool has_false_size(const HashedContent& content) {
  static const Digest kEmpty = sha256("");
  return (content.size == 0) != (content.sha256 == kEmpty);
}

Result<HashedContent> content_in(const json::Value& receipt, const std::string& name) {
  const auto content = receipt.find(name).and_then(as_content);
  const bool is_list = name == "files" || name == "output_files";
  if (content && (is_list || !has_false_size(*content))) return *content;
  return fail(Code::invalid, name + " has no valid hash and size");
}

Result<> read_contents(const json::Value& receipt, Claims& claims) {
  VCP_TRY_ASSIGN(claims.output, content_in(receipt, "output"));
  if (receipt.find("output_files")) {
    VCP_TRY_ASSIGN(claims.output_files, content_in(receipt, "output_files"));
  }
  const std::string type = text_at(receipt, "task_type");
  claims.is_replayable =
      type != "zk_proof" && type != "federated_learning" && !receipt.find("commitment");
  if (!claims.is_replayable) return {};
  VCP_TRY_ASSIGN(const model::RecordedRun run, model::read_run(receipt));
  claims.module_id = run.inputs.module_id;
  VCP_TRY_ASSIGN(claims.input, content_in(receipt, "input"));
  if (receipt.find("files")) {
    VCP_TRY_ASSIGN(claims.files, content_in(receipt, "files"));
  }
  return {};
}

Result<Link> read_link(const json::Value& object) {
  const std::string hash = text_at(object, "receipt_id");
  Link link{.task_id = text_at(object, "task_id"), .receipt_id = Digest::parse(hash)};
  if (is_task_id(link.task_id) && (link.receipt_id || hash.empty())) return link;
  return fail(Code::invalid, "a link to another task is malformed");
}

Result<> read_links(const json::Value& receipt, Claims& claims) {
  if (const auto sources = receipt.find("sources")) {
    if (!sources->is(json::Kind::array)) return fail(Code::invalid, "sources must be a list");
    for (const json::Item source : *sources) {
      VCP_TRY_ASSIGN(Link link, read_link(source.value));
      claims.sources.push_back(std::move(link));
    }
  }
  claims.omits_sources = integer_at(receipt, "sources_omitted") > 0;
  if (const auto previous = receipt.find("previous"); previous && !previous->is(json::Kind::null)) {
    VCP_TRY_ASSIGN(claims.previous, read_link(*previous));
  }
  claims.begins_run = !claims.previous && log::begins_run(receipt);
  claims.wants_next = log::wants_next_segment(receipt);
  return {};
}

}  // namespace

Result<Claims> parse_claims(std::string_view evidence) {
  json::Document document;
  VCP_TRY_ASSIGN(const json::Value whole, document.parse(evidence));
  const auto stated = whole.find("receipt");
  if (!stated || !stated->is(json::Kind::object)) return fail(Code::invalid, "it has no receipt");
  Claims claims;
  VCP_TRY_ASSIGN(claims.receipt, log::canonical_json(*stated));
  VCP_TRY_ASSIGN(const json::Value receipt, document.parse(claims.receipt));
  VCP_TRY_ASSIGN(claims.level, log::check_stated_level(receipt));
  claims.receipt_id = sha256(claims.receipt);
  claims.task_id = text_at(receipt, "task_id");
  claims.completed_at = text_at(receipt, "completed_at");
  VCP_TRY(read_contents(receipt, claims));
  VCP_TRY(read_links(receipt, claims));
  return claims;
}

Result<std::vector<ListedFile>> parse_file_list(std::string_view text) {
  json::Document document;
  VCP_TRY_ASSIGN(const json::Value list, document.parse(text));
  if (!list.is(json::Kind::array) || list.size() > kMaxTaskFiles) {
    return fail(Code::invalid,
                "it is not a list of at most " + std::to_string(kMaxTaskFiles) + " files");
  }
  std::vector<ListedFile> files;
  for (const json::Item item : list) {
    std::string path = text_at(item.value, "path");
    if (const std::string_view problem = path_problem(path); !problem.empty()) {
      return fail(Code::invalid, "a path in the list " + std::string(problem));
    }
    if (!files.empty() && files.back().path >= path) {
      return fail(Code::invalid, "the paths in the list do not ascend");
    }
    const auto content = as_content(item.value);
    if (!content || has_false_size(*content)) {
      return fail(Code::invalid, json::quote(path) + " has no valid hash and size");
    }
    files.push_back({.path = std::move(path), .size = content->size, .sha256 = content->sha256});
  }
  for (const ListedFile& file : files) {
    const std::string folder = file.path + "/";
    const auto inner = std::ranges::lower_bound(files, folder, {}, &ListedFile::path);
    if (inner != files.end() && inner->path.starts_with(folder)) {
      return fail(Code::invalid, json::quote(file.path) + " is both a file and a folder");
    }
  }
  if (vcp::to_json(files) != text) return fail(Code::invalid, "the list is not in canonical form");
  return files;
}

}  // namespace vcp::cli::exports

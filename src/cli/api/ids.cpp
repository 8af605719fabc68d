// SPDX-License-Identifier: Apache-2.0
#include "ids.hpp"

#include <algorithm>
#include <filesystem>

#include "base/files/files.hpp"
#include "base/output/warning.hpp"
#include "responses.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

constexpr std::string_view kHash = "sha256:";

/// The number of list entries that are searched for a prefix. Later entries are ignored.
constexpr std::size_t kMaxSearchedIds = 10'000;

constexpr std::size_t kMaxListedMatches = 5;

std::string_view without_prefix(std::string_view id) {
  if (id.starts_with(kHash)) id.remove_prefix(kHash.size());
  return id;
}

bool is_full_id(Session& session, const IdKind& kind, const std::string& typed) {
  if (kind.type == "NODE") {  // Node ids are names, and one may be a prefix of another.
    return session.get("/nodes/" + client::percent_encode(typed)).has_value();
  }
  return TaskId::parse(typed) || Digest::parse(typed);
}

/// Returns the id of the module in a file, which is the hash of its binary form.
Result<std::string> id_of_file(const std::string& path, const wasm::CompilerProgram& compiler) {
  auto bytes = read_file(path, kMaxModuleBytes);
  if (bytes && !bytes->starts_with(std::string_view("\0asm", 4))) {
    bytes = wasm::Compiler(compiler).wat_to_wasm(*bytes);
  }
  VCP_TRY(bytes);
  return sha256(*bytes).to_string();
}

/// Asks the server for the task or set with this prefix, which finds it however many there are.
/// Returns "" if it names none, or cannot look up this kind or so short a prefix.
Result<std::string> ask_server(Session& session, const IdKind& kind, std::string_view id_prefix) {
  constexpr std::size_t kShortestPrefix = 8;
  const bool is_task = kind.list == "/tasks";
  if ((!is_task && kind.list != "/sets") || id_prefix.size() < kShortestPrefix) return "";
  std::string target = std::string(kind.list) + '/' + client::percent_encode(id_prefix);
  if (is_task) target += "/timeline?logs=false";  // The task itself may have a large output.
  Result<std::string> id = string_member(session.get(target), kind.member);
  if (id || id.error().code != Code::not_found) return id;
  if (cause_of(id.error()) == Cause::ambiguous_id) return fail(Code::invalid, id.error().message);
  return "";
}

/// Returns all ids with this prefix among the first kMaxSearchedIds entries of the list.
Result<std::vector<std::string>> search(Session& session, const IdKind& kind,
                                        std::string_view id_prefix) {
  VCP_TRY_ASSIGN(const std::string known, ask_server(session, kind, id_prefix));
  if (!known.empty()) return std::vector<std::string>{known};
  std::string list(kind.list);
  if (kind.list == "/tasks") {
    const auto span = creation_time_range(id_prefix);
    if (!span) return std::vector<std::string>();
    list += "?created_after=" + client::percent_encode(to_rfc3339(span->from)) +
            "&created_before=" + client::percent_encode(to_rfc3339(span->until));
  }
  VCP_TRY_ASSIGN(const auto listing, session.list_with_cursor(list, kMaxSearchedIds));
  if (!listing.next_cursor.empty()) {
    print_warning("only " + std::to_string(kMaxSearchedIds) + " ids were searched for '" +
                  std::string(id_prefix) + "'; give the whole id to find any other");
  }
  std::vector<std::string> found;
  for (const std::string& item : listing.items) {
    VCP_TRY_ASSIGN(std::string id, string_member(item, kind.member));
    if (without_prefix(id).starts_with(without_prefix(id_prefix))) found.push_back(std::move(id));
  }
  // A list can have an upload twice: from two owners, or as an owner's and as a published module.
  std::ranges::sort(found);
  found.erase(std::ranges::unique(found).begin(), found.end());
  return found;
}

std::string name_of(const IdKind& kind) {
  std::string name(kind.type);
  std::ranges::transform(name, name.begin(),
                         [](char c) { return c == '_' ? ' ' : static_cast<char>(c + 32); });
  return name;
}

Result<std::string> resolve_id(Session& session, const IdKind& kind, const std::string& typed,
                               const wasm::CompilerProgram& compiler) {
  if (typed.empty()) return fail(Code::invalid, "the id of the " + name_of(kind) + " is empty");
  if (is_full_id(session, kind, typed)) return typed;
  std::error_code ignored;
  if (kind.type == "MODULE" && std::filesystem::is_regular_file(typed, ignored)) {
    return id_of_file(typed, compiler);
  }
  if (kind.type == "MODULE") {
    auto id = string_member(session.get("/modules/" + client::percent_encode(typed)), "module_id");
    if (id) return id;
  }
  Result<std::string> id = find_id(session, kind, typed);
  if (!id && id.error().code == Code::not_found &&
      std::filesystem::is_regular_file(typed, ignored)) {
    id.error().message += "; this command takes a " + name_of(kind) + " id, not a file";
  }
  return id;
}

}  // namespace

Result<std::string> find_id(Session& session, const IdKind& kind, const std::string& typed) {
  VCP_TRY_ASSIGN(auto found, search(session, kind, typed));
  if (found.empty() && !kind.fallback.empty()) {
    VCP_TRY_ASSIGN(auto others, search(session, *id_kind(kind.fallback), typed));
    found = std::move(others);
  }
  if (found.empty()) {
    return fail(Code::not_found, "there is no " + name_of(kind) + " '" + typed + "'");
  }
  if (found.size() == 1) return std::move(found.front());
  std::string message = std::to_string(found.size()) + " ids begin with '" + typed + "':";
  for (std::size_t i = 0; i < std::min(found.size(), kMaxListedMatches); ++i)
    message += "\n  " + found[i];
  if (found.size() > kMaxListedMatches) message += "\n  ...";
  return fail(Code::invalid, std::move(message));
}

Result<> complete_ids(Session& session, CLI::App& verb, const wasm::CompilerProgram& compiler) {
  for (CLI::Option* const option : verb.get_options()) {
    const IdKind* const kind = id_kind(option->get_type_name());
    if (kind == nullptr || option->count() == 0) continue;
    const std::string typed = option->results().front();
    VCP_TRY_ASSIGN(auto id, resolve_id(session, *kind, typed, compiler));
    if (id == typed) continue;
    option->clear();
    option->add_result(std::move(id));
    option->run_callback();
  }
  return {};
}

}  // namespace vcp::cli

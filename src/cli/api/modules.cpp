// SPDX-License-Identifier: Apache-2.0
#include "modules.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>

#include "base/files/files.hpp"
#include "base/shared_lists.hpp"
#include "ids.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/system/child_process.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

/// Looks up one of the interpreters that come with the Python package, which uploads them without
/// a name. `missing` begins the message if this machine does not have it either.
Result<std::string> get_interpreter(Session& session, const Interpreter& interpreter,
                                    const std::string& missing) {
  const std::string name(interpreter.name);
  // The current folder is taken off the path, because the user's files could hide modules.
  const auto folder = output_of_program(
      {"python3", "-c",
       "import sys; sys.path[:] = filter(None, sys.path); import importlib.util; "
       "found = importlib.util.find_spec('ambient_vcp'); "
       "print(*found.submodule_search_locations[:1] if found and found.origin else (), end='')"});
  const std::string file = folder.value_or("") + "/" + name + ".wasm";
  std::error_code ignored;
  if (!folder || folder->empty() || !std::filesystem::is_regular_file(file, ignored)) {
    return fail(Code::not_found, missing + ", and python3 has no package ambient_vcp with this " +
                                     "interpreter" + publishing_advice(name));
  }
  VCP_TRY_ASSIGN(const auto bytes, read_file(file, kMaxModuleBytes));
  auto known = session.get("/modules/" + sha256(bytes).to_string() + "?own=true");
  return known ? known : upload_module(session, file);
}

Result<std::string> get_module(Session& session, const std::string& module) {
  if (Digest::parse(module)) return session.get("/modules/" + module);
  std::error_code ignored;
  if (std::filesystem::is_regular_file(module, ignored)) return upload_module(session, module);
  auto named = session.get("/modules/" + client::percent_encode(module));
  if (named || named.error().code != Code::not_found) return named;
  const std::size_t prefix = module.starts_with("sha256:") ? 7 : 0;
  const bool is_hash = module.find_first_not_of("0123456789abcdef", prefix) == std::string::npos;
  if (!is_hash) {
    const std::string missing = "there is neither a file nor a module called '" + module + "'";
    if (const Interpreter* const interpreter = find_interpreter(module)) {
      return get_interpreter(session, *interpreter, missing);
    }
    return fail(Code::not_found, missing);
  }
  const auto id = find_id(session, *id_kind("MODULE"), module);
  return id ? session.get("/modules/" + *id) : id;
}

}  // namespace

Result<std::string> upload_module(Session& session, const std::string& path,
                                  const std::string& query) {
  VCP_TRY_ASSIGN(auto bytes, read_file(path, kMaxModuleBytes));
  bool is_binary = bytes.starts_with(std::string_view("\0asm", 4));
  const std::string_view type = is_binary ? "application/wasm" : "text/wat";
  const std::string target = "/modules" + query;
  const std::string name = plain_text(std::filesystem::path(path).filename().string());
  // The server validates the whole module before it responds.
  const auto timeout = std::chrono::minutes(1) + std::chrono::seconds(bytes.size() >> 20);
  auto added = session.post(
      target + (query.empty() ? "?" : "&") + "file_name=" + client::percent_encode(name), bytes,
      type, timeout);
  // The name is only for display, and servers up to release 0.3.0 refuse it.
  const auto blames_name = [](const auto& field) { return field.pointer == "?file_name"; };
  if (added || std::ranges::none_of(added.error().fields, blames_name)) return added;
  return session.post(target, bytes, type, timeout);
}

Result<ModuleSummary> find_module(Session& session, const std::string& module) {
  VCP_TRY_ASSIGN(const std::string response, get_module(session, module));
  return parse_response<ModuleSummary>(response);
}

std::string publishing_advice(const std::string& name) {
  return "; to publish it, run `python3 -m ambient_vcp.publish " + name +
         " --from FOLDER` with the folder of a release, or with a checkout to build it in";
}

}  // namespace vcp::cli

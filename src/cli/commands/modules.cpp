// SPDX-License-Identifier: Apache-2.0
#include "modules.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <memory>

#include "api/ids.hpp"
#include "api/print.hpp"
#include "base/files/files.hpp"
#include "base/interpreters.hpp"
#include "command.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/system/child_process.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

struct ModuleArguments {
  std::string id;
  std::string file;
  std::string name;
  bool replace = false;
  ListArguments list;
  bool json = false;
};

std::string path_of(const ModuleArguments& arguments) {
  return "/modules/" + client::percent_encode(arguments.id);
}

Result<std::string> upload(Session& session, const std::string& path,
                           const std::string& query = "") {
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

std::string naming_query(const ModuleArguments& arguments) {
  std::string query;
  if (!arguments.name.empty()) query = "?name=" + client::percent_encode(arguments.name);
  if (arguments.replace) query += "&replace=true";
  return query;
}

/// Deletes a published module, given its name, its id or the start of its id.
Result<> unpublish(Session& session, const std::string& module) {
  const auto remove = [&session](const std::string& id) {
    return session.remove("/modules/" + client::percent_encode(id) + "?published=true");
  };
  Result<> removed = remove(module);
  if (removed || removed.error().code != Code::not_found) return removed;
  const auto id = find_id(session, *id_kind("MODULE"), module);
  return id ? remove(*id) : removed;
}

constexpr auto kModuleColumns = std::to_array<Column>({
    {"MODULE", "/module_id"},
    {"ABI", "/abi"},
    {"SIZE", "/size"},
    {"AGE", "/created_at", as_age},
    {"NAME", "/name"},
    {"PUBLISHED", "/published"},
});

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
                                     "interpreter; build it with clients/python/interpreter/build" +
                                     (interpreter.build_option.empty() ? "" : " ") +
                                     std::string(interpreter.build_option) +
                                     ", then run `vcp modules add " + name + ".wasm --name " +
                                     name + "`");
  }
  VCP_TRY_ASSIGN(const auto bytes, read_file(file, kMaxModuleBytes));
  auto known = session.get("/modules/" + sha256(bytes).to_string() + "?own=true");
  return known ? known : upload(session, file);
}

Result<std::string> get_module(Session& session, const std::string& module) {
  if (Digest::parse(module)) return session.get("/modules/" + module);
  std::error_code ignored;
  if (std::filesystem::is_regular_file(module, ignored)) return upload(session, module);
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

/// Declares the arguments that `add` and `publish` share, and returns the option for the name.
CLI::Option* declare_upload(CLI::App& verb, ModuleArguments& arguments) {
  verb.add_option("file", arguments.file, "WebAssembly file, binary or text")->required();
  auto* name =
      verb.add_option("--name", arguments.name, "a name to submit tasks with, such as python");
  verb.add_flag("--replace", arguments.replace,
                "take the name even if another module already has it")
      ->needs(name);
  verb.add_flag("--json", arguments.json, "print JSON");
  return name;
}

void add_publishing(CLI::App& modules, Commands& commands) {
  auto arguments = std::make_shared<ModuleArguments>();
  CLI::App* publish_app = modules.add_subcommand(
      "publish", "Upload a module that all owners can run by its name (administrators only)");
  declare_upload(*publish_app, *arguments)->required();
  commands.push_back({publish_app, [arguments](Session& s) -> Result<Exit> {
                        if (arguments->name.empty()) return usage_error("--name: is empty");
                        const std::string query = naming_query(*arguments) + "&published=true";
                        return print_member(upload(s, arguments->file, query), "module_id",
                                            arguments->json);
                      }});

  CLI::App* unpublish_app = modules.add_subcommand(
      "unpublish", "Remove a published module that no task needs (administrators only)");
  unpublish_app->add_option("name", arguments->id, "the published module's name or id")->required();
  commands.push_back(
      {unpublish_app, [arguments](Session& s) { return to_exit(unpublish(s, arguments->id)); }});
}

}  // namespace

Result<ModuleSummary> find_module(Session& session, const std::string& module) {
  VCP_TRY_ASSIGN(const std::string response, get_module(session, module));
  return parse_response<ModuleSummary>(response);
}

void add_modules(CLI::App& app, Commands& commands) {
  CLI::App* modules = app.add_subcommand("modules", "Upload, publish, list and remove modules");
  auto arguments = std::make_shared<ModuleArguments>();

  CLI::App* add_app = modules->add_subcommand("add", "Upload a module and print its id");
  declare_upload(*add_app, *arguments);
  commands.push_back({add_app, [arguments](Session& s) {
                        const auto added = upload(s, arguments->file, naming_query(*arguments));
                        return print_member(added, "module_id", arguments->json);
                      }});
  add_publishing(*modules, commands);

  CLI::App* show_app = modules->add_subcommand("show", "Show a module");
  show_app->add_option("id", arguments->id, "the module, or its file")
      ->type_name("MODULE")
      ->required();
  show_app->add_flag("--json", arguments->json, "print JSON");
  commands.push_back({show_app, [arguments](Session& s) {
                        return print_object(s.get(path_of(*arguments)), arguments->json);
                      }});

  CLI::App* remove_app = modules->add_subcommand("rm", "Remove a module that no task needs");
  remove_app->add_option("id", arguments->id, "the module, or its file")
      ->type_name("MODULE")
      ->required();
  commands.push_back(
      {remove_app, [arguments](Session& s) { return to_exit(s.remove(path_of(*arguments))); }});

  add_list(
      *modules, "List modules", commands,
      [arguments](CLI::App& verb) { declare_list(verb, arguments->list); },
      [arguments](Session& s) {
        return print_list(s, "/modules", arguments->list, kModuleColumns);
      });
}

}  // namespace vcp::cli

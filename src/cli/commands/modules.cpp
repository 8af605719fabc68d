// SPDX-License-Identifier: Apache-2.0
#include "api/modules.hpp"

#include <array>

#include "api/ids.hpp"
#include "command.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

struct ModuleArguments : CommonArguments {
  std::string file;
  std::string name;
  bool replace = false;
};

std::string naming_query(const ModuleArguments& arguments) {
  std::string query;
  if (!arguments.name.empty()) query = "?name=" + client::percent_encode(arguments.name);
  if (arguments.replace) query += "&replace=true";
  return query;
}

Result<Exit> add_module(Session& session, const ModuleArguments& arguments) {
  const auto added = upload_module(session, arguments.file, naming_query(arguments));
  return print_member(added, "module_id", arguments.json);
}

Result<Exit> publish(Session& session, const ModuleArguments& arguments) {
  if (arguments.name.empty()) return usage_error("--name: is empty");
  const std::string query = naming_query(arguments) + "&published=true";
  return print_member(upload_module(session, arguments.file, query), "module_id", arguments.json);
}

/// Deletes a published module, given its name, its id or the start of its id.
Result<Exit> unpublish(Session& session, const ModuleArguments& arguments) {
  const auto remove = [&session](const std::string& id) {
    return to_exit(session.remove("/modules/" + client::percent_encode(id) + "?published=true"));
  };
  Result<Exit> removed = remove(arguments.id);
  if (removed || removed.error().code != Code::not_found) return removed;
  const auto id = find_id(session, *id_kind("MODULE"), arguments.id);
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

/// Declares the arguments that `add` and `publish` share, and returns the option for the name.
CLI::Option* declare_upload(CLI::App& verb, ModuleArguments& arguments) {
  verb.add_option("file", arguments.file, "WebAssembly file, binary or text")->required();
  auto* name =
      verb.add_option("--name", arguments.name, "a name to submit tasks with, such as python");
  verb.add_flag("--replace", arguments.replace,
                "take the name even if another module already has it")
      ->needs(name);
  return name;
}

}  // namespace

void add_modules(const Group& root) {
  const Group modules = root.add_group("modules", "Upload, publish, list and remove modules",
                                       {"MODULE", "the module, or its file", "fit.wasm"});
  auto arguments = std::make_shared<ModuleArguments>();

  CLI::App* verb =
      modules.add({"add", "Upload a module and print its id", kJson, "fit.wasm --name fit"},
                  arguments, add_module);
  declare_upload(*verb, *arguments);
  verb = modules.add(
      {"publish", "Upload a module that all owners can run by its name (administrators only)",
       kJson, "python.wasm --name python"},
      arguments, publish);
  declare_upload(*verb, *arguments)->required();
  verb = modules.add(
      {"unpublish", "Remove a published module that no task needs (administrators only)", kPlain,
       "python"},
      arguments, unpublish);
  verb->add_option("name", arguments->id, "the published module's name or id")->required();
  modules.add({"show", "Show a module", kId | kJson}, arguments, show_resource);
  modules.add({"rm", "Remove a module that no task needs", kId}, arguments, remove_resource);
  modules.add_list("List modules", arguments, list_resources(kModuleColumns));
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include "api/modules.hpp"

#include <array>

#include "api/ids.hpp"
#include "base/files/files.hpp"
#include "base/output/warning.hpp"
#include "command.hpp"
#include "vcp/base/system/trusted_installation.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/wasm/installed_code.hpp"

namespace vcp::cli {

namespace {

struct ModuleArguments : CommonArguments {
  std::string file;
  std::string name;
  std::string folder;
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

Result<Exit> compile_module(const ModuleArguments& arguments) {
  const auto compiler = wasm::CompilerProgram::at("/proc/self/exe");
  VCP_TRY_ASSIGN(std::string binary, read_file(arguments.file, kMaxModuleBytes));
  if (!wasm::is_binary(binary)) {
    VCP_TRY_ASSIGN(binary, wasm::Compiler(compiler).wat_to_wasm(binary));
  }
  VCP_TRY_ASSIGN(const auto file, wasm::install_code(compiler, binary, arguments.folder));
  if (const auto trusted = find_installed_folder(file.parent_path()); !trusted) {
    print_warning("your programs will not load code from this folder: " + trusted.error().message);
  }
  return print(file.string() + "\n");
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
  verb = modules.add({"compile", "Compile a module ahead of time, for installing with the programs",
                      kPlain, "fit.wasm --out vcp-machine-code"},
                     arguments, compile_module);
  add_path(*verb, "file", arguments->file, "WebAssembly file, binary or text")->required();
  add_path(*verb, "-o,--out", arguments->folder, "folder for the machine code")
      ->type_name("FOLDER")
      ->required();
  modules.add({"show", "Show a module", kId | kJson}, arguments, show_resource);
  modules.add({"rm", "Remove a module that no task needs", kId}, arguments, remove_resource);
  modules.add_list("List modules", arguments, list_resources(kModuleColumns));
}

}  // namespace vcp::cli

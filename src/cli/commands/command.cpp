// SPDX-License-Identifier: Apache-2.0
#include "command.hpp"

#include "api/id_kinds.hpp"
#include "vcp/base/check.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

std::string CommonArguments::path() const { return collection + "/" + client::percent_encode(id); }

Group Group::add_group(const std::string& name, const std::string& summary,
                       IdArgument its_id) const {
  return {*app.add_subcommand(name, summary), commands, std::move(its_id)};
}

CLI::App* Group::declare(const Verb& verb, CommonArguments* common) const {
  const auto has = [&verb](unsigned traits) { return (verb.traits & traits) != 0; };
  VCP_CHECK(common != nullptr || !has(kId | kJson | kList));
  CLI::App* const parser = app.add_subcommand(verb.name, verb.summary);
  parser->footer(has(kId) ? id.example + " " + verb.example : verb.example);
  if (common != nullptr && !id.type.empty()) common->collection = id_kind(id.type)->list;
  if (has(kId)) parser->add_option("id", common->id, id.help)->type_name(id.type)->required();
  if (has(kJson)) add_json(*parser, common->json);
  if (has(kList)) declare_list(*parser, common->list);
  return parser;
}

void Group::declare_list(CLI::App& verb, ListArguments& arguments) {
  add_bounded(verb, "--limit", arguments.limit, std::size_t{1}, ListArguments::kMaxLimit,
              "maximum number of entries to show");
  add_json(verb, arguments.json);
}

Result<Exit> show_resource(Session& session, const CommonArguments& arguments) {
  return print_object(session.get(arguments.path()), arguments.json);
}

Result<Exit> remove_resource(Session& session, const CommonArguments& arguments) {
  return to_exit(session.remove(arguments.path()));
}

CommonHandler post_action(const std::string& action) {
  return [action](Session& session, const CommonArguments& arguments) {
    return print_object(session.post(arguments.path() + "/" + action, {}, {}), arguments.json);
  };
}

CommonHandler list_resources(Columns columns) {
  return [columns](Session& session, const CommonArguments& arguments) {
    return print_list(session, arguments.collection, arguments.list, columns);
  };
}

}  // namespace vcp::cli

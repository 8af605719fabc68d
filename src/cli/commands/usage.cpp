// SPDX-License-Identifier: Apache-2.0
#include "usage.hpp"

#include <memory>

#include "json/exact.hpp"
#include "output/print.hpp"

namespace vcp::cli {

void add_usage(CLI::App& app, Commands& commands) {
  CLI::App* usage = app.add_subcommand("usage", "Show how much each owner stores");
  auto arguments = std::make_shared<ListArguments>();
  declare_list(*usage, *arguments);
  commands.push_back({usage, [arguments](Session& session) {
                        const Columns columns{
                            .header = {"OWNER", "BYTES", "LIMIT"},
                            .row = [](const json::Value& owner) -> std::vector<std::string> {
                              return {text_at(owner, "owner"), text_at(owner, "stored_bytes"),
                                      text_at(owner, "max_stored_bytes")};
                            }};
                        return print_list(session, "/usage", *arguments, columns);
                      }});
}

}  // namespace vcp::cli

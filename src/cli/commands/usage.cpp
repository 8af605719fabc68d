// SPDX-License-Identifier: Apache-2.0

#include <array>
#include <memory>

#include "api/print.hpp"
#include "command.hpp"

namespace vcp::cli {

void add_usage(CLI::App& app, Commands& commands) {
  static constexpr auto kUsageColumns = std::to_array<Column>({
      {"OWNER", "/owner"},
      {"BYTES", "/stored_bytes"},
      {"LIMIT", "/max_stored_bytes"},
  });
  CLI::App* usage = app.add_subcommand("usage", "Show how much each owner stores");
  auto arguments = std::make_shared<ListArguments>();
  declare_list(*usage, *arguments);
  commands.push_back({usage, [arguments](Session& session) {
                        return print_list(session, "/usage", *arguments, kUsageColumns);
                      }});
}

}  // namespace vcp::cli

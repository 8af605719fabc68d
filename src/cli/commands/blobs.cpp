// SPDX-License-Identifier: Apache-2.0

#include <array>
#include <memory>
#include <string>

#include "api/print.hpp"
#include "command.hpp"

namespace vcp::cli {

namespace {

std::string blob_status(const Json& blob) {
  if (cell(blob, "/in_use") == "true") return "in use";
  return cell(blob, "/orphaned") == "true" ? "orphaned" : "unused";
}

constexpr auto kBlobColumns = std::to_array<Column>({
    {"BLOB", "/blob_id", as_short_hash},
    {"OWNER", "/owner"},
    {"SIZE", "/size"},
    {"AGE", "/created_at", as_age},
    {"LAST USED", "/used_at", as_age},
    {"STATUS", "", blob_status},
});

}  // namespace

void add_blobs(CLI::App& app, Commands& commands) {
  CLI::App* blobs = app.add_subcommand("blobs", "List and delete the files uploaded for tasks");
  add_blobs_rm(*blobs, commands);
  auto arguments = std::make_shared<ListArguments>();
  add_list(
      *blobs, "List blobs", commands,
      [arguments](CLI::App& verb) { declare_list(verb, *arguments); },
      [arguments](Session& s) { return print_list(s, "/blobs", *arguments, kBlobColumns); });
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include "blobs.hpp"

#include <memory>
#include <string>
#include <vector>

#include "deletion.hpp"
#include "json/exact.hpp"
#include "output/print.hpp"
#include "vcp/base/time.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

std::string blob_status(const json::Value& blob) {
  if (text_at(blob, "in_use") == "true") return "in use";
  return text_at(blob, "orphaned") == "true" ? "orphaned" : "unused";
}

Columns blob_columns() {
  const Time now = SystemClock().now();
  return {.header = {"BLOB", "OWNER", "SIZE", "AGE", "LAST USED", "STATUS"},
          .row = [now](const json::Value& blob) -> std::vector<std::string> {
            return {terminal::short_hash(text_at(blob, "blob_id")),
                    text_at(blob, "owner"),
                    text_at(blob, "size"),
                    terminal::age(text_at(blob, "created_at"), now),
                    terminal::age(text_at(blob, "used_at"), now),
                    blob_status(blob)};
          }};
}

}  // namespace

void add_blobs(CLI::App& app, Commands& commands) {
  CLI::App* blobs = app.add_subcommand("blobs", "List and delete the files uploaded for tasks");
  add_blobs_rm(*blobs, commands);
  auto arguments = std::make_shared<ListArguments>();
  add_list(
      *blobs, "List blobs", commands,
      [arguments](CLI::App& verb) { declare_list(verb, *arguments); },
      [arguments](Session& s) { return print_list(s, "/blobs", *arguments, blob_columns()); });
}

}  // namespace vcp::cli

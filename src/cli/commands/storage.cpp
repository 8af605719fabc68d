// SPDX-License-Identifier: Apache-2.0
// `vcp blobs` and `vcp usage`.

#include <array>
#include <string>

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

constexpr auto kUsageColumns = std::to_array<Column>({
    {"OWNER", "/owner"},
    {"BYTES", "/stored_bytes"},
    {"LIMIT", "/max_stored_bytes"},
});

}  // namespace

void add_blobs(const Group& root) {
  const Group blobs =
      root.add_group("blobs", "List and delete the files uploaded for tasks", {"BLOB", "the blob"});
  add_blobs_rm(blobs);
  blobs.add_list("List blobs", std::make_shared<CommonArguments>(), list_resources(kBlobColumns));
}

void add_usage(const Group& root) {
  auto arguments = std::make_shared<CommonArguments>();
  arguments->collection = "/usage";
  root.add({"usage", "Show how much each owner stores", kList}, arguments,
           list_resources(kUsageColumns));
}

}  // namespace vcp::cli

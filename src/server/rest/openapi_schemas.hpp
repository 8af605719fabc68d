// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace vcp::rest {

/// A JSON Schema (draft 2020-12) and the name by which routes refer to it.
struct Schema {
  std::string_view name;
  std::string json;
};

/// Returns every schema of the API. Request schemas allow only the members that the parsers accept.
/// Response schemas are open, because responses may gain members.
///
/// The schemas use only constructs that client generators understand. Dependencies between members
/// are stated in the descriptions. So are defaults, because some generators treat a member with
/// `default` as required, and others always send it.
[[nodiscard]] std::span<const Schema> schemas();

// The parts of `schemas()`. Where possible, each is defined next to the code that it describes.
[[nodiscard]] std::vector<Schema> task_schemas();
[[nodiscard]] std::vector<Schema> task_response_schemas();
[[nodiscard]] Schema explanation_schema();
[[nodiscard]] std::vector<Schema> set_schemas();
[[nodiscard]] std::vector<Schema> node_schemas();
[[nodiscard]] std::vector<Schema> token_schemas();
[[nodiscard]] std::vector<Schema> usage_schemas();
[[nodiscard]] std::vector<Schema> blob_schemas();
[[nodiscard]] std::vector<Schema> deletion_schemas();
[[nodiscard]] std::vector<Schema> system_schemas();
[[nodiscard]] std::vector<Schema> circuit_schemas();
[[nodiscard]] std::vector<Schema> proof_schemas();
[[nodiscard]] std::vector<Schema> fl_schemas();

}  // namespace vcp::rest

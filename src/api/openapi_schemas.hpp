// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace vcp::api {

/// A JSON Schema (draft 2020-12) under the name that routes refer to it by.
struct Schema {
  std::string_view name;
  std::string json;
};

/// Every schema of the API. What a request may hold is what the parsers accept; answers may gain
/// members, so theirs stay open.
///
/// Shapes are kept to what generators of clients understand: what depends on other members is said
/// in words, and so are defaults, as some take a member that has one for required and others send
/// it.
[[nodiscard]] std::span<const Schema> schemas();

// Its parts, each from the file that reads or writes what it describes, as far as there is one.
[[nodiscard]] std::vector<Schema> task_schemas();
[[nodiscard]] std::vector<Schema> task_answer_schemas();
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

}  // namespace vcp::api

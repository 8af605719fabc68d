// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "connection.hpp"
#include "rocksdb/checks/inspection.hpp"

namespace vcp::store {

/// The version of the database's tables and records, which equals the store format. A new leader
/// raises the stored version, after which older coordinators stop using the database.
inline constexpr std::uint64_t kSchema = kFormat;

/// Stored instead of the version while a mesh is being moved in, and after it has been moved out.
inline constexpr std::uint64_t kIncompleteSchema = 0;

/// The message for a partial restore: pg_restore fills tables one by one and adds keys last.
inline constexpr std::string_view kBeingRestored =
    "the tables in the database are incomplete, as they are during a restore: wait for it to "
    "finish, or repeat it if it failed";

/// Creates the tables if they do not exist. Fails with a message for the operator if the database
/// is unsuitable (`invalid`) or the role lacks privileges (`forbidden`).
[[nodiscard]] Result<> prepare_schema(Connection& connection);

/// Fails with `conflict` if a newer version wrote the database or its mesh is incomplete.
[[nodiscard]] Result<> check_schema(std::uint64_t schema);

}  // namespace vcp::store

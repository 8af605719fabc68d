// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "inspection.hpp"
#include "postgresql/connection.hpp"

namespace vcp::store {

/// Version of the tables in the database and of the records in them: that of all stores. Whoever
/// leads raises it; older coordinators then stand aside.
inline constexpr std::uint64_t kSchema = kFormat;

/// In its place while a mesh is being moved in, and after it was moved out.
inline constexpr std::uint64_t kNotWhole = 0;

/// pg_restore fills the tables one after the other, and adds their keys last.
inline constexpr std::string_view kBeingRestored =
    "the tables in the database are incomplete, as they are during a restore: wait for its end, or "
    "repeat it if it failed";

/// Creates the tables if they are not there. Fails, with words for a person, if the database is not
/// one to work with (`invalid`), or may not be (`forbidden`).
[[nodiscard]] Result<> prepare_schema(Connection& connection);

/// `conflict` if a newer version wrote the database, or it has no whole mesh.
[[nodiscard]] Result<> check_schema(std::uint64_t schema);

}  // namespace vcp::store

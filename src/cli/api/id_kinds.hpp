// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string_view>

#include "vcp/base/time.hpp"

/// An id argument is declared by its type name: `add_option(…)->type_name("TASK")`. Users can then
/// abbreviate it, and shells can complete it.
namespace vcp::cli {

/// A kind of resource that has ids, and how to list it.
struct IdKind {
  std::string_view type;           ///< the option's type name
  std::string_view list;           ///< the route that lists the resources
  std::string_view member;         ///< the JSON member that holds the id
  std::string_view description;    ///< the JSON member shown next to a completion
  std::string_view fallback = {};  ///< the type to search if no id of this one matches
};

/// Returns the kind with this type name, or null if there is none.
[[nodiscard]] const IdKind* id_kind(std::string_view type);

struct TimeRange {
  Time from;
  Time until;
};

/// Returns the period in which a version 7 UUID with this prefix must have been created, or nullopt
/// if the text is not a UUID prefix.
[[nodiscard]] std::optional<TimeRange> creation_time_range(std::string_view id_prefix);

}  // namespace vcp::cli

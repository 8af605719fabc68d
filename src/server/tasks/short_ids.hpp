// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "state/services.hpp"
#include "vcp/base/result.hpp"
#include "vcp/model/set.hpp"

/// Short ids: the first characters of the id of a task or set, which stand for the whole id.
namespace vcp::server {

/// Returns whether the text is the start of an id, with at least eight characters but not all.
[[nodiscard]] bool is_short_id(std::string_view text);

/// The tasks and sets that a short id may stand for.
struct IdScope {
  std::optional<std::string> owner = {};  ///< unset for all owners
  bool tasks = true;
  bool sets = true;
  std::optional<model::SetId> older_than = {};
};

/// Returns the id that begins with `text`, which must be a short id. Fails with `not_found` unless
/// exactly one id in the scope does.
[[nodiscard]] Result<model::WorkId> expand_id(const Views& views, std::string_view text,
                                              const IdScope& scope);

}  // namespace vcp::server

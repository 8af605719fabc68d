// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "base/exit.hpp"

namespace vcp::cli {

/// Waits for a set to end, even across server restarts, and shows its progress. If the wait is
/// interrupted, `way_back` is printed as a further line.
[[nodiscard]] Result<SetInfo> wait_for_set_end(Session& session, const std::string& set,
                                               const std::string& way_back = {});

/// Does the same, and lists the first failed tasks on standard error. Returns Exit::failure unless
/// all tasks completed.
[[nodiscard]] Result<Exit> wait_for_set(Session& session, const std::string& set,
                                        const std::string& way_back = {});

/// Like wait_for_set(), but judges a set of batches by its items, and warns of results that are in
/// doubt. With `is_strict`, those are an error.
[[nodiscard]] Result<Exit> wait_for_any_set(Session& session, const std::string& set,
                                            bool is_strict);

}  // namespace vcp::cli

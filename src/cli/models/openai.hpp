// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "api/session.hpp"
#include "base/exit.hpp"
#include "inputs.hpp"
#include "preparation.hpp"

namespace vcp::cli {

/// Answers a file of requests in the format of OpenAI's batch API, with a line for each in
/// `output`, or on standard output. `common.model`, if set, replaces the model that each request
/// names. `repairs` is the option `--repair`.
[[nodiscard]] Result<Exit> run_request_file(Session& session, ModelRequest common,
                                            const ItemSource& requests, const std::string& output,
                                            std::optional<std::uint32_t> per_task, bool repairs);

}  // namespace vcp::cli

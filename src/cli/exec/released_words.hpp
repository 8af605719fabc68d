// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

/// Reads the sentences of released programs that only `vcp exec` reacts to. The others are read in
/// vcp/base/text/released_words.hpp.
namespace vcp::cli::exec {

/// Returns the limit in bytes from a refusal of `files_bytes` or `scratch_bytes`. This is only for
/// coordinators that do not report their limits.
[[nodiscard]] std::optional<std::uint64_t> limit_in_older_refusal(std::string_view detail);

/// Returns whether the sandbox or the runtime of vcp-build has said why a program trapped.
[[nodiscard]] bool names_cause_of_trap(std::string_view detail, std::string_view last_log_line);

}  // namespace vcp::cli::exec

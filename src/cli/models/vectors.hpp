// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "sets/set_results.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"

/// Converts embeddings to binary forms.
namespace vcp::cli {

/// Returns the numbers of a JSON array as little-endian floats of 32 bits. Fails with `malformed`
/// if it is anything else, or empty.
[[nodiscard]] Result<std::string> packed_vector(const json::Value& vector);

CLI::Option* declare_npy(CLI::App& app, std::string& npy);

/// Like collect(), but if `npy` names a file, saves the embeddings there instead of printing them.
/// An item without a result gets a row of NaN, so that no other row moves.
[[nodiscard]] Result<std::uint64_t> collect_with_vectors(Session& session, const std::string& set,
                                                         const SetTarget& target,
                                                         const std::string& npy);

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/wasm2r1cs/call.hpp"
#include "vcp/zk/field.hpp"

// The opening of a commitment consists of its salt and the private arguments.

namespace vcp::wasm2r1cs {

/// Generates a salt. `random` must be unpredictable.
[[nodiscard]] zk::Fr random_salt(Random& random);

/// Parses a number below the field order r, in decimal or 0x hexadecimal. Larger numbers are
/// rejected, not reduced. The `invalid` error begins with "must" and never quotes `text`.
[[nodiscard]] Result<zk::Fr> read_field_element(std::string_view text);

/// Parses a user-supplied salt, like read_field_element(). Also rejects numbers below 2^96, which
/// could be guessed together with the arguments that they should hide.
[[nodiscard]] Result<zk::Fr> read_salt(std::string_view text);

/// Returns the commitment's index among the public signals, or nothing if no argument is private.
[[nodiscard]] std::optional<std::size_t> commitment_signal(const ProvedFunction& function);

}  // namespace vcp::wasm2r1cs

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace vcp {

/// The kind of error. The API maps each to an HTTP status.
enum class Code : std::uint8_t {
  malformed,         ///< cannot be parsed at all
  invalid,           ///< well-formed, but a field is invalid
  unauthenticated,   ///< missing, invalid or expired token
  forbidden,         ///< the token does not allow this
  not_found,         ///< does not exist, or belongs to another owner
  conflict,          ///< conflicts with the current state
  too_large,         ///< exceeds a size limit
  unsupported_type,  ///< unsupported media type or content coding
  timed_out,         ///< the peer took too long
  rate_limited,      ///< over a rate limit or quota; a retry may succeed
  unavailable,       ///< temporarily unavailable; a retry may succeed
  no_space,          ///< the disk is full, or a memory limit is reached
  corrupt,           ///< stored data is damaged
  io,                ///< the operating system reported an error
  internal,          ///< a bug
};

/// An invalid field: a JSON pointer (RFC 6901) into the request, and what is wrong with it.
struct FieldError {
  std::string pointer;
  std::string detail;

  friend bool operator==(const FieldError&, const FieldError&) = default;
};

/// An error: its kind, a human-readable message, and the affected fields, if any.
struct Error {
  Code code = Code::internal;
  std::string message;
  std::vector<FieldError> fields = {};
};

template <class T = void>
using Result = std::expected<T, Error>;

/// Creates an error result: `return fail(Code::not_found, "no such task");`
[[nodiscard, gnu::cold]] std::unexpected<Error> fail(Code code, std::string message);

/// Creates an `invalid` error for the field at `pointer`.
[[nodiscard, gnu::cold]] std::unexpected<Error> fail_field(std::string pointer, std::string detail);

/// Returns the code's name as used in the `error` member of API responses, such as "not_found".
[[nodiscard]] std::string_view to_string(Code code);

}  // namespace vcp

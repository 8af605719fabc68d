// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

// Functions that keep the passwords in settings out of error messages and logs.
namespace vcp {

/// Returns whether the text looks like a database URL or connection string, however malformed, or
/// like any other URL with a password.
[[nodiscard]] bool may_have_password(std::string_view text);

/// Returns the value, redacted down to its scheme if it may contain a password. In a malformed URL,
/// there is no way to tell where the password begins and ends.
[[nodiscard]] std::string without_password(std::string_view value);

/// Redacts any of `values` that may contain a password from the error message.
void hide_passwords(Error& error, const std::vector<std::string>& values);

/// Redacts command-line arguments that may contain a password. The shell splits a URL at a space in
/// its password, so the arguments between such a value and the next flag are redacted too.
void hide_passwords_in_arguments(Error& error, const std::vector<std::string>& arguments);

}  // namespace vcp

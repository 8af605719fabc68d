// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <set>
#include <string>

#include "exports/check.hpp"
#include "receipts/trust.hpp"

/// Code that `vcp receipts verify` and `replay` share for exported folders.
namespace vcp::cli {

/// Returns whether a path may be an export. A zip file counts, whatever its name, so that the error
/// tells the user to unpack it.
[[nodiscard]] bool is_folder_or_zip(const std::string& path);

/// Begins the options that apply only to a folder, and declares `--expect`.
void declare_expected_hash(CLI::App& verb, std::string& hash);

/// Returns why a given option does not suit the argument, or "". The options of trust and those in
/// `common` suit both a folder and the verb's other kind of argument.
[[nodiscard]] std::string find_unsuitable_option(const CLI::App& verb, bool is_folder,
                                                 std::set<std::string> common);

/// Checks a folder under the user's keys, if there are any. Sends no request.
[[nodiscard]] Result<exports::CheckedFolder> check_exported(Session& session,
                                                            const std::string& path,
                                                            const std::string& expected_hash,
                                                            const TrustArguments& trust);

}  // namespace vcp::cli

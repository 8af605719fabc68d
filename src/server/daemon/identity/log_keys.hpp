// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "formats.hpp"
#include "vcp/base/random.hpp"
#include "vcp/log/note.hpp"

/// Maps logs to their signing keys. The keys in `log.key` sign the log with the same name. When
/// that log ends because commits were lost, its successors' keys are derived from them, so that
/// every coordinator has the new keys without any secret passing through the database.
namespace vcp::daemon {

/// Returns a unique log name, for a mesh whose operator has not chosen one.
[[nodiscard]] std::string random_log_name(Random& random);

/// Returns a unique name for the successor of the log `log_name`.
[[nodiscard]] std::string next_log_name(std::string_view log_name, Random& random);

/// Returns the name under which this log's keys appear in `log.key`.
[[nodiscard]] std::string_view key_name_of(std::string_view log_name);

/// Returns the keys that sign this log, or none if the file is for another log.
[[nodiscard]] std::vector<log::SignerKey> signers_of(std::string_view log_name,
                                                     const KeyFile& file);

[[nodiscard]] std::vector<log::VerifierKey> verifiers_of(const std::vector<log::SignerKey>& keys);

/// Returns the keys in `wanted` whose secret key is neither in the file nor derivable from it.
[[nodiscard]] std::vector<log::VerifierKey> missing_keys(
    const std::vector<log::VerifierKey>& wanted, const KeyFile& file);

}  // namespace vcp::daemon

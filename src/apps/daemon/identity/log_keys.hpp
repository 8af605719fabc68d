// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "daemon/identity/formats.hpp"
#include "vcp/base/random.hpp"
#include "vcp/log/note.hpp"

/// Which keys sign which log. The keys in `log.key` sign the log of their own name. When that log
/// ends because commits were lost, the keys of its successors are derived from them, so that every
/// coordinator has the new keys although no secret passes through the database.
namespace vcp::daemon {

/// A name that no other log has, for a mesh whose operator has chosen none.
[[nodiscard]] std::string random_log_name(Random& random);

/// A name that no other log has, for the successor of this one.
[[nodiscard]] std::string next_log_name(std::string_view log_name, Random& random);

/// The name that the keys of this log have in `log.key`.
[[nodiscard]] std::string_view key_name_of(std::string_view log_name);

/// Returns the keys that sign this log, or none if the file is for another log.
[[nodiscard]] std::vector<log::SignerKey> signers_of(std::string_view log_name,
                                                     const KeyFile& file);

[[nodiscard]] std::vector<log::VerifierKey> verifiers_of(const std::vector<log::SignerKey>& keys);

/// Returns those of `wanted` whose secret key the file does not give.
[[nodiscard]] std::vector<log::VerifierKey> missing_keys(
    const std::vector<log::VerifierKey>& wanted, const KeyFile& file);

}  // namespace vcp::daemon

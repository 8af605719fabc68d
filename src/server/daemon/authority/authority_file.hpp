// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>

#include "authority_keys.hpp"
#include "daemon/identity/formats.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

/// The rules for `authority.key` in a data directory. The store records only the fingerprint of the
/// mesh's authority, which shows whether the file is missing or is the wrong one.
namespace vcp::daemon {

/// Returns the keys, and labels them with `mesh` if that is known. Creates the first key only if no
/// authority is `recorded`. Fails, naming the remedy, if the keys are not this mesh's.
[[nodiscard]] Result<AuthorityKeys> open_authority(const std::filesystem::path& data_dir,
                                                   const std::optional<Digest>& recorded,
                                                   const MeshId& mesh);

/// Adds a key that succeeds the authority `old`, whose own key may be lost. Returns the new
/// fingerprint.
[[nodiscard]] Result<Digest> replace_authority(const std::filesystem::path& data_dir,
                                               const Digest& old);

/// Removes the key of the replaced authority `old`. Returns the fingerprint that remains.
[[nodiscard]] Result<Digest> retire_authority(const std::filesystem::path& data_dir,
                                              const Digest& old);

}  // namespace vcp::daemon

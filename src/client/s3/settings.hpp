// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "profiles.hpp"
#include "signer.hpp"
#include "vcp/client/s3.hpp"
#include "vcp/client/url.hpp"

namespace vcp::client::s3 {

/// How to reach one bucket.
struct Settings {
  Url server = {};        ///< without a path
  std::string path = {};  ///< of the bucket; empty if the host's name selects it
  std::string region = {};
  std::string ca_file = {};
  std::optional<int> attempts = {};
  Keys keys = {};
  std::optional<Profile> source_of_keys = {};  ///< empty if the keys come from variables
};

/// Takes each setting from its variable, or else from the profile, as AWS's own tools do.
[[nodiscard]] Result<Settings> read_settings(const std::string& bucket,
                                             const Environment& environment);

/// Reads the keys that a profile has now.
[[nodiscard]] Result<Keys> read_keys(const Profile& profile);

}  // namespace vcp::client::s3

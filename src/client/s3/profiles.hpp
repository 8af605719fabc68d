// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "signer.hpp"
#include "vcp/base/result.hpp"

namespace vcp::client::s3 {

/// The sections of a file by their names, such as "default" or "profile work". A setting that is
/// indented below another has both names: "s3.addressing_style".
using Sections = std::map<std::string, Fields>;

/// Parses AWS's config or credentials file. An error gives the number of the line, never its text.
[[nodiscard]] Result<Sections> parse_sections(std::string_view text);

/// A named profile, and the two files that may have it. A file that does not exist has nothing.
struct Profile {
  std::string name = {};
  std::string credentials_file = {};
  std::string config_file = {};

  /// Reads the settings, including those of the `services` section that the profile names. Fails
  /// with `invalid` if neither file has the profile, unless it is the default one.
  [[nodiscard]] Result<Fields> read() const;
};

}  // namespace vcp::client::s3

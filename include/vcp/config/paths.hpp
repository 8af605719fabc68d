// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/config/config.hpp"

namespace CLI {
class App;
}  // namespace CLI

// Paths in settings. No shell has seen those in a file, in a service's environment or after
// `--flag=`, so the programs find the home directory themselves.
namespace vcp {

/// Replaces a first component `~`, `~USER`, `$HOME` or `${HOME}` with that home directory. A path
/// that exists as it is written stays as it is, because releases up to 0.3.0 took it literally.
/// Fails with `invalid` if this user has no home directory. parse_settings() applies this to
/// `--config`, and to all options with a type name such as FILE or DIR.
[[nodiscard]] Result<std::string> expand_home(const std::string& path);

enum class DataDirRisk : std::uint8_t {
  none,
  odd_name,        ///< The directory would be new, and its name looks like a mistake.
  data_elsewhere,  ///< It would be new, although the program's data may be in another place.
};

struct DataDirChoice {
  std::string path;
  std::string warning = {};  ///< explains the risk, or that the working directory matters
  DataDirRisk risk = DataDirRisk::none;
};

/// Chooses the directory for the value of `--data-dir` in the parsed `app`. Any of `marks` in a
/// directory shows that the program has used it.
///
/// A wrong choice would not fail, but begin again with no data. The data may be in a folder
/// named `~` below an earlier working directory, or beside the settings file. The caller decides
/// which risks to take. An empty directory has none.
[[nodiscard]] Result<DataDirChoice> choose_data_dir(const CLI::App& app, const std::string& given,
                                                    std::initializer_list<std::string_view> marks);

/// Returns a warning if the settings file names another data directory than `used`, which a flag or
/// a variable has chosen.
[[nodiscard]] std::optional<std::string> data_dir_override(const UnusedSettings& unused,
                                                           const std::string& used);

}  // namespace vcp

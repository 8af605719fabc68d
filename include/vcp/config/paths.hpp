// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace CLI {
class App;
class Option;
}  // namespace CLI

// Paths in settings. No shell has seen those in a file, in a service's environment or after
// `--flag=`, so the programs find the home directory themselves.
namespace vcp {

/// Replaces a first component `~`, `~USER`, `$HOME` or `${HOME}` with that home directory. A path
/// that exists as it is written stays as it is, because releases up to 0.3.0 took it literally.
/// Fails with `invalid` if this user has no home directory.
[[nodiscard]] Result<std::string> expand_home(const std::string& path);

/// Makes the option apply expand_home() to its values, before any check. parse_settings() does this
/// for `--config`, and for options with a type name such as FILE or FOLDER.
CLI::Option* as_path(CLI::Option* option);

/// Does the same for values of the form PATH or NAME=PATH, and for the type name PATH.
CLI::Option* as_named_path(CLI::Option* option);

struct DataDirChoice {
  std::string path;
  std::string warning = {};  ///< empty unless another working directory would change the choice
};

/// Chooses the directory for the value of `--data-dir` in the parsed `app`. Any of `marks` in a
/// directory shows that the program has used it.
///
/// A wrong choice would not fail, but begin again with no data. So this fails with `invalid` if the
/// directory would be new although the data may be elsewhere: in a folder named `~` below an
/// earlier working directory, or beside the settings file. An empty directory is always accepted.
[[nodiscard]] Result<DataDirChoice> choose_data_dir(const CLI::App& app, const std::string& given,
                                                    std::initializer_list<std::string_view> marks);

}  // namespace vcp

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <iosfwd>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/base/system/environment.hpp"

namespace CLI {
class App;
}

// A program declares its settings once, as CLI11 options with long names, checks and defaults:
//
//   CLI::App app{"The coordinator"};
//   app.set_version_flag("--version", "1.0");
//   app.add_option("--config", config.file, "TOML file");
//   app.add_option("--lease-ttl-ms", config.lease_ttl_ms, "...")->check(CLI::Range(1000, 600000));
//
// The same declaration also lets each setting be read from the environment and the TOML file.
namespace vcp {

/// The program's next step after parsing its settings.
enum class Outcome : std::uint8_t {
  run,
  exit,  ///< help or the version was requested and has been printed; exit with status 0
};

/// The values of settings as flags would give them, by their keys.
using SettingValues = std::map<std::string, std::vector<std::string>>;

/// The entries of a settings file that had no effect.
struct UnusedSettings {
  SettingValues overridden;                    ///< a flag or a variable took precedence
  std::map<std::string, std::string> invalid;  ///< the error message for each key
  std::set<std::string> empty_tables;  ///< of options that take JSON, for which they may mean {}
};

/// Sets each option of `app` from the first source below that provides it. Options that no source
/// provides keep their values.
///
/// 1. The flag: `--lease-ttl-ms 5000` or `--lease-ttl-ms=5000`. `--region=` gives an empty value.
/// 2. The environment: `VCP_LEASE_TTL_MS=5000`. An empty variable counts as unset. Trailing white
///    space and surrounding quotes, which env files often leave in, are removed. Multiple values
///    are separated by commas.
/// 3. The TOML file named by `--config` or `VCP_CONFIG`, if the program declares that option:
///    `lease_ttl_ms = 5000`. A prefix may be written as a table: `--tls-certificate` is either
///    `tls_certificate = "..."` or `certificate = "..."` under `[tls]`. Multiple values are written
///    as an array, or as a table if the help calls them K=V. Unknown keys are errors.
///
/// Only the options of `app` itself are settings, not those of its subcommands. Any source can
/// satisfy `required()`, which is enforced only if no subcommand is given. `needs()` and
/// `excludes()` apply to flags only. App callbacks run before the environment and the file are
/// read, so check `parsed()` afterwards instead of using them.
///
/// Fails with `invalid`, or for the file also with `io`, `too_large` or `malformed`. The message
/// names the source: the flag, the variable, or `vcpd.toml:12: lease_ttl_ms`. The caller should
/// print it and exit with status 2. Failing to write the help or version is also an error.
/// `unused` is filled even after a failure, unless the file cannot be read as TOML.
[[nodiscard]] Result<Outcome> parse_settings(CLI::App& app, int argc, const char* const* argv,
                                             const Environment& environment, std::ostream& out,
                                             UnusedSettings* unused = nullptr);

/// The keys and values of a TOML table that accepts arbitrary keys, in file order.
using FreeTable = std::vector<std::pair<std::string, std::vector<std::string>>>;

/// Reads a TOML file and sets the options of `app` that no flag has set, as parse_settings() does
/// for `--config`. Returns the table named by `free`, whose keys are not treated as options.
/// The options in `json_keys` take JSON, which the file may write as a table or an array.
[[nodiscard]] Result<FreeTable> read_settings_file(CLI::App& app, const std::string& path,
                                                   std::string_view free,
                                                   std::vector<std::string> json_keys = {},
                                                   UnusedSettings* unused = nullptr);

/// Formats the options that have been set as a TOML file that sets them again. `replaced` gives
/// other values for some keys, whether they were set or not; an empty list leaves the key out.
[[nodiscard]] std::string format_settings_file(CLI::App& app, const SettingValues& replaced);

/// Formats the options that parse_settings() has set, for logging: `lease_ttl_ms=5000
/// listen=0.0.0.0:8443`. Multiple values are separated by commas.
[[nodiscard]] std::string describe_settings(CLI::App& app);

/// Returns the value of every setting, whether it was set or is the default. These may be secret.
[[nodiscard]] SettingValues values_of_settings(CLI::App& app);

}  // namespace vcp

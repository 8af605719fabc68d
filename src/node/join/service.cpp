// SPDX-License-Identifier: Apache-2.0
#include "service.hpp"

#include <unistd.h>

#include <cstdlib>
#include <system_error>
#include <vector>

#include "embedded_units.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/system/child_process.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/node_defaults.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

constexpr std::string_view kUnitName = "vcp-node.service";
constexpr std::size_t kMaxUnitBytes = 64 << 10;

/// The characters that have a meaning in a unit even between quotes.
constexpr std::string_view kSpecialInUnits = "\"'\\$%*?[";

/// The lines of the packaged unit that name its files.
constexpr std::string_view kPackagedStart =
    "ExecStart=/usr/bin/vcp-node --config /etc/vcp/vcp-node.toml";
constexpr std::string_view kPackagedEnvironment = "Environment=VCP_TOKEN_FILE=%d/node.token";

/// The line of the packaged unit that suits the default grace period.
constexpr std::string_view kPackagedStop = "TimeoutStopSec=60";

/// The packaged unit needs privileges from this line on, so a user's unit ends differently.
constexpr std::string_view kPrivilegedPart = "# The token for the first registration";
constexpr std::string_view kUserPart = R"(
UMask=0077
LimitCORE=0
NoNewPrivileges=yes

# Other people's work gives way to the owner's.
Nice=10
CPUWeight=20

[Install]
WantedBy=default.target
)";

/// Replaces a part of the packaged unit, which must have it.
void replace_in_unit(std::string& unit, std::string_view part, std::string_view replacement) {
  const std::size_t at = unit.find(part);
  VCP_CHECK(at != std::string::npos);
  unit.replace(at, part.size(), replacement);
}

fs::path user_unit_file() {
  const char* const config = std::getenv("XDG_CONFIG_HOME");
  const char* const home = std::getenv("HOME");
  if (config != nullptr && *config == '/') return fs::path(config) / "systemd/user" / kUnitName;
  if (home != nullptr && *home == '/') return fs::path(home) / ".config/systemd/user" / kUnitName;
  return {};
}

/// Returns the proxies with which this process reached the coordinator, as an EnvironmentFile.
std::string proxy_variables() {
  std::string text;
  for (const char* const name : {"http_proxy", "https_proxy", "all_proxy", "no_proxy", "HTTP_PROXY",
                                 "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"}) {
    const char* const value = std::getenv(name);
    if (value == nullptr) continue;
    text += std::string(name) + "=\"";
    for (const char c : std::string_view(value)) {
      if (std::string_view("\"\\$`").contains(c)) text += '\\';
      text += c;
    }
    text += "\"\n";
  }
  return text;
}

Result<std::string> loginctl(std::string_view verb, std::string_view option) {
  return output_of_program(
      {"loginctl", std::string(verb), std::to_string(::getuid()), std::string(option)});
}

}  // namespace

Service::Service(const Installation& installation)
    : installation_(installation),
      unit_file_(installation.is_system() ? fs::path("/etc/systemd/system") / kUnitName
                                          : user_unit_file()) {}

bool Service::is_installed() const {
  return read_text_file(unit_file_, kMaxUnitBytes).value_or("").contains(start_line());
}

Result<> Service::check_can_install() const {
  std::error_code ignored;
  if (!VCP_WITH_SYSTEMD) {
    return fail(Code::invalid, "this vcp-node was built without systemd; leave out --service");
  }
  if (!fs::is_directory("/run/systemd/system", ignored)) {
    return fail(Code::invalid, "this machine does not run systemd; leave out --service");
  }
  const std::string folder = installation_.folder().string();
  if (folder.find_first_of(kSpecialInUnits) != std::string::npos || plain_text(folder) != folder) {
    return fail(Code::invalid, "systemd cannot run a program from " + plain_text(folder) +
                                   "; choose a plainer path with --data-dir");
  }
  if (unit_file_.empty()) return fail(Code::invalid, "a user's service needs HOME to be set");
  if (fs::exists(unit_file_, ignored) && !is_installed()) {
    return fail(Code::conflict,
                unit_file_.string() + " runs another node; remove it, or leave out --service");
  }
  if (systemctl({"show", "--property=Version"})) return {};
  return fail(Code::unavailable,
              installation_.is_system()
                  ? "cannot reach systemd; leave out --service"
                  : "cannot reach your user's systemd. Log in directly rather than with su, or put "
                    "sudo in front of the line to install a system service");
}

Result<> Service::install(std::chrono::seconds grace) const {
  // A proxy's address may hold a password, and anyone can read a unit.
  if (const std::string proxies = proxy_variables(); !proxies.empty()) {
    VCP_TRY(replace_file(installation_.environment_file(), proxies));
  }
  VCP_TRY(make_directory(unit_file_.parent_path()));
  VCP_TRY(installation_.write(unit_file_, unit(grace)));
  VCP_TRY(systemctl({"daemon-reload"}));
  VCP_TRY(systemctl({"enable", kUnitName}));
  if (systemctl({"start", kUnitName})) return {};
  return fail(Code::unavailable, "the service did not start; see " + std::string(log_command()));
}

bool Service::keep_running_after_logout() const {
  if (installation_.is_system()) return true;
  if (loginctl("show-user", "--property=Linger") == "Linger=yes\n") return true;
  return loginctl("enable-linger", "--no-ask-password") &&
         replace_file(installation_.linger_file(), "");
}

Result<> Service::stop() const { return systemctl({"stop", kUnitName}); }

Result<> Service::remove() const {
  VCP_TRY(systemctl({"disable", kUnitName}));
  VCP_TRY(remove_path(unit_file_));
  VCP_TRY(systemctl({"daemon-reload"}));
  std::error_code ignored;
  if (fs::exists(installation_.linger_file(), ignored)) {
    static_cast<void>(loginctl("disable-linger", "--no-ask-password"));  // It prints its own error.
  }
  return {};
}

std::string_view Service::log_command() const {
  return installation_.is_system() ? "sudo journalctl -u vcp-node"
                                   : "journalctl --user-unit vcp-node";
}

Result<> Service::systemctl(std::initializer_list<std::string_view> arguments) const {
  std::vector<std::string> words{"systemctl", installation_.is_system() ? "--system" : "--user",
                                 "--quiet"};
  for (const std::string_view argument : arguments) words.emplace_back(argument);
  VCP_TRY(output_of_program(words));
  return {};
}

std::string Service::start_line() const {
  return "ExecStart=\"" + installation_.program().string() + "\" --config \"" +
         installation_.settings_file().string() + "\"";
}

/// Derives the unit from the packaged one, so that both restart and confine a node in the same way.
std::string Service::unit(std::chrono::seconds grace) const {
  std::string unit(embedded_units().front().content);
  const std::string environment = "EnvironmentFile=-" + installation_.environment_file().string();
  const std::string token = (installation_.folder() / "node.token").string();
  replace_in_unit(unit, "Documentation=man:vcp-node(8)\n", "");
  replace_in_unit(unit, "/etc/vcp/node.token", token);
  if (grace > node_defaults::kGrace) {
    const std::chrono::seconds timeout = grace + 2 * node_defaults::kHandOverTime;
    replace_in_unit(unit, kPackagedStop, "TimeoutStopSec=" + std::to_string(timeout.count()));
  }
  if (!installation_.is_system()) {
    replace_in_unit(unit, kPackagedStart, start_line());
    return unit.substr(0, unit.find(kPrivilegedPart)) + environment + std::string(kUserPart);
  }
  // This variable works since systemd 247, and the specifier %d only since 251.
  replace_in_unit(unit, kPackagedStart,
                  start_line() + " --token-file ${CREDENTIALS_DIRECTORY}/node.token");
  replace_in_unit(unit, "/etc/vcp/node.token", token);
  replace_in_unit(unit, kPackagedEnvironment, environment);
  return unit;
}

}  // namespace vcp::node

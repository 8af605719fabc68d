// SPDX-License-Identifier: Apache-2.0
// The two functions of libsystemd that the programs call, because Debian has no static libsystemd.
// They follow sd_notify(3) and sd_watchdog_enabled(3), whose protocol systemd keeps stable. The
// programs never ask them to unset the environment.
#include <sys/socket.h>
#include <sys/un.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <string_view>
#include <system_error>

namespace {

std::string_view variable(const char* name) {
  const char* const value = std::getenv(name);
  return value != nullptr ? value : "";
}

std::optional<std::uint64_t> to_number(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc() || end != text.end()) return std::nullopt;
  return number;
}

}  // namespace

int sd_notify(int /*unset_environment*/, const char* state) {
  const std::string_view name = variable("NOTIFY_SOCKET");
  if (name.empty()) return 0;
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  if ((name[0] != '/' && name[0] != '@') || name.size() >= sizeof address.sun_path) return -EINVAL;
  name.copy(address.sun_path, name.size());
  if (name[0] == '@') address.sun_path[0] = '\0';  // an abstract socket
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());

  const int sender = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (sender < 0) return -errno;
  const ssize_t sent =
      TEMP_FAILURE_RETRY(::sendto(sender, state, std::strlen(state), MSG_NOSIGNAL,
                                  reinterpret_cast<const sockaddr*>(&address), length));
  const int result = sent < 0 ? -errno : 1;
  ::close(sender);
  return result;
}

int sd_watchdog_enabled(int /*unset_environment*/, std::uint64_t* usec) {
  const std::optional<std::uint64_t> timeout = to_number(variable("WATCHDOG_USEC"));
  const std::string_view watched = variable("WATCHDOG_PID");
  const bool is_for_us =
      watched.empty() || to_number(watched) == static_cast<std::uint64_t>(::getpid());
  if (!timeout || *timeout == 0 || !is_for_us) return 0;
  if (usec != nullptr) *usec = *timeout;
  return 1;
}

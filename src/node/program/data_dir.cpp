// SPDX-License-Identifier: Apache-2.0
#include "data_dir.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <optional>
#include <system_error>
#include <utility>

#include "machine_mark.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

/// Records the machine id, host name and network cards of the user of a directory that was chosen
/// without a node id, since home directories may be shared between machines.
constexpr const char* kMachineFile = "machine";

Result<fs::path> default_parent() {
  const char* state = std::getenv("XDG_STATE_HOME");
  const char* home = std::getenv("HOME");
  if (state != nullptr && *state == '/') return fs::path(state) / "vcp-node";
  if (home != nullptr && *home == '/') return fs::path(home) / ".local/state/vcp-node";
  return fail(Code::invalid, "--data-dir: required when HOME is not set");
}

/// Returns the name of the host that last used the directory, which releases up to 0.3.0 omitted.
std::optional<std::string> recorded_host(const fs::path& directory) {
  std::ifstream file(directory / kMachineFile);
  std::string machine;
  std::string host;
  return file >> machine >> host ? std::optional(host) : std::nullopt;
}

/// Falls back on the directory's name, which is that of the host that created it.
std::string host_of(const fs::path& directory) {
  return recorded_host(directory).value_or(directory.filename().string());
}

/// Returns false for what a start leaves behind if the node cannot register.
bool has_identity(const fs::path& directory) {
  std::error_code ignored;
  return fs::exists(directory / "node.token", ignored) ||
         fs::exists(directory / kMachineMarkFile, ignored);
}

/// Returns the name for this host's node if another host has adopted the one of its own name.
std::string second_node_id() { return default_node_id().substr(0, 62) + "_2"; }

/// Returns the candidate directories for this machine's node: first the ones that it used before,
/// then the one named after the host.
std::vector<fs::path> machine_dirs(const fs::path& parent, bool can_join) {
  const std::string host = default_node_id();
  const std::string machine = hash_of_machine_id();
  std::vector<fs::path> found;
  std::vector<fs::path> of_other_hosts;
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator(parent, ignored)) {
    const fs::path& path = entry.path();
    if (first_line(path / kMachineFile) != machine || is_marked_by_another_machine(path)) continue;
    const bool has_joined_here = !can_join && fs::exists(path / kMachineMarkFile, ignored);
    const bool is_own = has_joined_here || host_of(path) == host || !has_machine_id();
    (is_own ? found : of_other_hosts).push_back(path);
  }
  std::ranges::sort(found, {},
                    [](const fs::path& path) { return std::pair(!has_identity(path), path); });
  // A renamed host can look exactly like a new one with the same image and home directory. It
  // adopts a directory of release 0.3.0, as that release did. Otherwise, it is taken for renamed
  // only if it cannot be new, for lack of a join token, and if its network cards do not prove it to
  // be another machine.
  const bool has_own = std::ranges::any_of(found, has_identity);
  const bool may_be_renamed =
      of_other_hosts.size() == 1 && !has_own && !has_identity(parent / host);
  if (may_be_renamed && !recorded_host(of_other_hosts.front())) {
    found.insert(found.begin(), of_other_hosts.front());
  } else if (may_be_renamed && found.empty() && !fs::exists(parent / host, ignored)) {
    const fs::path& other = of_other_hosts.front();
    if (can_join) {
      spdlog::warn("this host becomes a new node; if it is the renamed {}, use --data-dir {}",
                   host_of(other), other.string());
    } else if (!names_only_other_cards(other / kMachineFile)) {
      return of_other_hosts;
    }
  }
  if (std::ranges::find(found, parent / host) == found.end()) found.push_back(parent / host);
  if (can_join && host_of(parent / host) != host && !has_own) {
    found.push_back(parent / second_node_id());
  }
  return found;
}

/// Locks the directory in `parent` that belongs to this machine. If the machine has no id, as in
/// containers, any unlocked directory of a machine without an id may be used.
Result<fs::path> lock_machine_dir(const fs::path& parent, bool can_join) {
  Result<> taken;
  for (const fs::path& directory : machine_dirs(parent, can_join)) {
    taken = lock_data_dir(directory);
    if (taken) taken = mark_as_this_machines(directory);
    if (taken) return directory;
    if (taken.error().code != Code::conflict) break;
  }
  return std::unexpected(taken.error());
}

}  // namespace

bool is_id_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
         c == '_';
}

std::string default_node_id() {
  std::array<char, 256> name{};
  gethostname(name.data(), name.size() - 1);
  std::string id(name.data());
  id.resize(std::min<std::size_t>(id.size(), 64));
  std::ranges::replace_if(id, std::not_fn(is_id_character), '-');
  return id.empty() ? "node" : id;
}

std::string default_node_id(const fs::path& directory) {
  std::error_code ignored;
  const bool is_second =
      directory.filename() == second_node_id() && fs::exists(directory / kMachineFile, ignored);
  return is_second ? second_node_id() : default_node_id();
}

Result<fs::path> default_data_dir(const std::string& node_id) {
  VCP_TRY_ASSIGN(auto parent, default_parent());
  if (!node_id.empty()) return parent / node_id;
  return machine_dirs(parent, false).front();
}

Result<> mark_as_this_machines(const fs::path& directory) {
  return replace_file(directory / kMachineFile,
                      hash_of_machine_id() + "\n" + default_node_id() + "\n" + mark_of_cards());
}

Result<> lock_data_dir(const fs::path& directory) {
  std::error_code ec;
  bool is_new = fs::create_directories(directory, ec);
  if (!ec && is_new) fs::permissions(directory, fs::perms::owner_all, ec);
  if (ec) return fail(Code::io, directory.string() + ": " + ec.message());
  fs::path path = directory / "lock";
  int lock = open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (lock < 0) {
    return fail(Code::io, path.string() + ": " + std::generic_category().message(errno));
  }
  if (flock(lock, LOCK_EX | LOCK_NB) != 0) {
    close(lock);
    return fail(Code::conflict, directory.string() + ": another vcp-node is using it");
  }
  return {};
}

bool is_locked(const fs::path& directory) {
  const int lock = open((directory / "lock").c_str(), O_RDONLY | O_CLOEXEC);
  if (lock < 0) return false;
  const bool taken = flock(lock, LOCK_SH | LOCK_NB) != 0;
  close(lock);
  return taken;
}

Result<fs::path> lock_node_dir(const std::string& data_dir, const std::string& node_id,
                               bool can_join) {
  if (data_dir.empty() && node_id.empty()) {
    const auto parent = default_parent();
    return parent ? lock_machine_dir(*parent, can_join) : parent;
  }
  auto directory = data_dir.empty() ? default_data_dir(node_id) : Result<fs::path>(data_dir);
  VCP_TRY(directory);
  VCP_TRY(lock_data_dir(*directory));
  return directory;
}

}  // namespace vcp::node

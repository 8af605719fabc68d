// SPDX-License-Identifier: Apache-2.0
#include "data_dir.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <functional>
#include <system_error>

#include "vcp/base/hash.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

/// Records which machine uses a directory that was chosen without a node id, since home directories
/// may be shared between machines.
constexpr const char* kMachineFile = "machine";

/// Returns the contents of that file. The machine id is confidential, so only its hash is stored.
std::string hash_of_machine_id(const std::string& machine_id) {
  return sha256("vcp-node " + machine_id).hex();
}

Result<> write_machine_file(const fs::path& directory, const std::string& machine_id) {
  return replace_file(directory / kMachineFile, hash_of_machine_id(machine_id) + "\n");
}

std::string machine_id() { return first_line("/etc/machine-id").value_or(""); }

Result<fs::path> default_parent() {
  const char* state = std::getenv("XDG_STATE_HOME");
  const char* home = std::getenv("HOME");
  if (state != nullptr && *state == '/') return fs::path(state) / "vcp-node";
  if (home != nullptr && *home == '/') return fs::path(home) / ".local/state/vcp-node";
  return fail(Code::invalid, "--data-dir: required when HOME is not set");
}

/// Returns the candidate directories for this machine's node: first the ones that it used before,
/// then the one named after the host.
std::vector<fs::path> machine_dirs(const fs::path& parent, const std::string& host,
                                   const std::string& machine) {
  std::vector<fs::path> found;
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator(parent, ignored)) {
    const auto mark = first_line(entry.path() / kMachineFile);
    if (mark && *mark == hash_of_machine_id(machine)) found.push_back(entry.path());
  }
  std::ranges::sort(found);
  if (std::ranges::find(found, parent / host) == found.end()) found.push_back(parent / host);
  return found;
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

Result<fs::path> default_data_dir(const std::string& node_id) {
  VCP_TRY_ASSIGN(auto parent, default_parent());
  if (!node_id.empty()) return parent / node_id;
  return machine_dirs(parent, default_node_id(), machine_id()).front();
}

Result<> mark_as_this_machines(const fs::path& directory) {
  return write_machine_file(directory, machine_id());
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

Result<fs::path> lock_machine_dir(const fs::path& parent, const std::string& host,
                                  const std::string& machine_id) {
  Result<> taken;
  for (const fs::path& directory : machine_dirs(parent, host, machine_id)) {
    taken = lock_data_dir(directory);
    if (taken) taken = write_machine_file(directory, machine_id);
    if (taken) return directory;
    if (taken.error().code != Code::conflict) break;
  }
  return std::unexpected(taken.error());
}

Result<fs::path> lock_node_dir(const std::string& data_dir, const std::string& node_id) {
  if (data_dir.empty() && node_id.empty()) {
    const auto parent = default_parent();
    return parent ? lock_machine_dir(*parent, default_node_id(), machine_id()) : parent;
  }
  auto directory = data_dir.empty() ? default_data_dir(node_id) : Result<fs::path>(data_dir);
  VCP_TRY(directory);
  VCP_TRY(lock_data_dir(*directory));
  return directory;
}

}  // namespace vcp::node

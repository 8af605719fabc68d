// SPDX-License-Identifier: Apache-2.0
#include "scratch_dir.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <system_error>

#include "data_dir.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

/// Written once the directory is locked, so a directory with this file and no lock is abandoned.
constexpr const char* kEphemeralMark = "ephemeral";

void remove_scratch(const fs::path& directory) {
  if (const auto removed = remove_path(directory); !removed) {
    spdlog::warn("{}", removed.error().message);
  }
}

void remove_abandoned(const fs::path& parent, const std::string& prefix) {
  std::error_code error;
  for (fs::directory_iterator at(parent, error), end; !error && at != end; at.increment(error)) {
    const fs::path& path = at->path();
    struct stat status{};
    const bool is_ours = path.filename().native().starts_with(prefix) &&
                         ::lstat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode) &&
                         status.st_uid == ::geteuid();
    if (is_ours && ::access((path / kEphemeralMark).c_str(), F_OK) == 0 && !is_locked(path)) {
      remove_scratch(path);
    }
  }
}

}  // namespace

Result<ScratchDir> ScratchDir::create(const std::string& parent) {
  const char* const temporary = std::getenv("TMPDIR");
  fs::path place = parent;
  if (place.empty()) place = temporary != nullptr && *temporary != '\0' ? temporary : "/tmp";
  VCP_TRY(make_directory(place));
  // A shared file system may not show the locks of other hosts, so each host tidies only its own.
  const std::string prefix = "vcp-node." + default_node_id() + ".";
  remove_abandoned(place, prefix);
  std::string name = place / (prefix + "XXXXXX");
  if (::mkdtemp(name.data()) == nullptr) {
    return fail(Code::io, "cannot create a directory in " + place.string() + ": " +
                              std::generic_category().message(errno) +
                              "; choose another place with --data-dir");
  }
  ScratchDir scratch(name);
  // On a file system without locks the node still works, but nobody can tell when it was killed.
  if (lock_data_dir(scratch.path_)) VCP_TRY(replace_file(scratch.path_ / kEphemeralMark, ""));
  return scratch;
}

ScratchDir::~ScratchDir() {
  if (!path_.empty()) remove_scratch(path_);
}

}  // namespace vcp::node

// SPDX-License-Identifier: Apache-2.0
#include "output_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

mode_t current_umask() {
  const mode_t mask = ::umask(0);
  ::umask(mask);
  return mask;
}

}  // namespace

OutputFile::OutputFile(std::string path, mode_t mode) : path_(std::move(path)), mode_(mode) {}

OutputFile::~OutputFile() {
  if (descriptor_ > STDERR_FILENO) ::close(descriptor_);
  if (!unfinished_.empty()) ::unlink(unfinished_.c_str());
}

std::unexpected<Error> OutputFile::failed() const {
  const bool is_output = descriptor_ == STDOUT_FILENO;
  return fail(Code::io, (is_output ? "standard output" : path_) +
                            " cannot be written: " + std::generic_category().message(errno));
}

Result<> OutputFile::open() {
  if (descriptor_ >= 0) return {};
  if (path_.empty() || path_ == "-") {
    descriptor_ = STDOUT_FILENO;
    return {};
  }
  struct stat old{};
  const bool exists = ::stat(path_.c_str(), &old) == 0;
  if (!exists || S_ISREG(old.st_mode)) {
    std::error_code ignored;
    const std::string target = std::filesystem::weakly_canonical(path_, ignored).string();
    target_ = target.empty() ? path_ : target;
    unfinished_ = target_ + ".XXXXXX";
    // A signal can arrive as soon as the file exists.
    cleanup_.emplace([this] { ::unlink(unfinished_.c_str()); });
    descriptor_ = ::mkostemp(unfinished_.data(), O_CLOEXEC);
    if (descriptor_ >= 0) {
      if (exists)
        mode_ = old.st_mode & 07777;
      else
        mode_ &= ~current_umask();
      // Keep the previous owner if possible. Only root may change the owner, so ignore a failure.
      if (exists && ::fchown(descriptor_, old.st_uid, old.st_gid) != 0) errno = 0;
      return {};
    }
    cleanup_.reset();
    unfinished_.clear();
    if (!exists) return failed();
  }
  // Write directly to a device, or to a file in a directory where files cannot be created.
  descriptor_ = ::open(path_.c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC);
  if (descriptor_ < 0) return failed();
  return {};
}

Result<> OutputFile::write(std::string_view bytes) {
  VCP_TRY(open());
  if (!write_fully(descriptor_, bytes)) return failed();
  return {};
}

Result<> OutputFile::finish() {
  VCP_TRY(open());
  if (descriptor_ == STDOUT_FILENO) return {};
  if (!unfinished_.empty() && ::fchmod(descriptor_, mode_) != 0) return failed();
  // Without the sync, a power cut could leave an empty file under the new name.
  if (!unfinished_.empty() && ::fsync(descriptor_) != 0) return failed();
  if (::close(std::exchange(descriptor_, -1)) != 0) return failed();
  if (unfinished_.empty()) return {};
  if (::rename(unfinished_.c_str(), target_.c_str()) != 0) return failed();
  unfinished_.clear();
  cleanup_.reset();
  return {};
}

bool write_fully(int descriptor, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(descriptor, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

Result<> write_file(const std::string& path, std::string_view bytes, mode_t mode) {
  OutputFile file(path, mode);
  VCP_TRY(file.write(bytes));
  return file.finish();
}

Result<> make_folder(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return fail(Code::io, path + ": " + error.message());
  return {};
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/claim.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <tuple>

#include "vcp/base/system/threads.hpp"

namespace vcp {
namespace {

/// Waiters look less and less often, because hundreds of them may ask one file server.
constexpr std::chrono::milliseconds kFirstClaimPause{10};
constexpr std::chrono::milliseconds kLongestClaimPause{500};

/// A claim's inode and time, which change when it gets another holder or is renewed.
using SignOfLife = std::tuple<ino_t, time_t, long>;

SignOfLife sign_of_life(const std::filesystem::path& file) {
  // Opening makes NFS ask the server, whereas stat() may answer from a cache.
  const int descriptor = ::open(file.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  if (descriptor < 0) return {};
  struct stat status{};
  ::fstat(descriptor, &status);
  ::close(descriptor);
  return {status.st_ino, status.st_mtim.tv_sec, status.st_mtim.tv_nsec};
}

}  // namespace

FileClaim FileClaim::await(const Terms& terms, const std::stop_token& stop) {
  const auto began = std::chrono::steady_clock::now();
  auto heard = began;
  SignOfLife last;
  FileClaim claim;
  claim.file_ = terms.file;
  for (auto pause = kFirstClaimPause;
       !stop.stop_requested() && ::access(terms.product.c_str(), F_OK) != 0;
       pause = std::min(2 * pause, kLongestClaimPause)) {
    claim.descriptor_ =
        ::open(terms.file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (claim.is_held() || errno != EEXIST) break;
    const auto now = std::chrono::steady_clock::now();
    if (now - began >= terms.patience) break;
    const SignOfLife sign = sign_of_life(terms.file);
    if (std::exchange(last, sign) != sign) heard = now;
    if (now - heard < terms.silence) {
      sleep_for(pause, stop);
    } else if (::unlink(terms.file.c_str()) != 0 && errno != ENOENT) {
      break;
    }
  }
  return claim;
}

FileClaim& FileClaim::operator=(FileClaim&& other) noexcept {
  std::swap(file_, other.file_);
  std::swap(descriptor_, other.descriptor_);
  return *this;
}

FileClaim::~FileClaim() {
  if (!is_held()) return;
  struct stat own{};
  // After a takeover, the file of this name is another process's.
  const bool is_own =
      ::fstat(descriptor_, &own) == 0 && own.st_ino == std::get<0>(sign_of_life(file_));
  ::close(descriptor_);
  if (is_own) ::unlink(file_.c_str());
}

void FileClaim::renew() {
  const auto now = std::chrono::steady_clock::now();
  if (!is_held() || now - renewed_ < kRenewal) return;
  renewed_ = now;
  ::futimens(descriptor_, nullptr);
}

}  // namespace vcp

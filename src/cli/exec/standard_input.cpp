// SPDX-License-Identifier: Apache-2.0
#include "standard_input.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "base/files/files.hpp"
#include "base/files/folder_entry.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exec {
namespace {

/// Waits for one of the events, or for the writer to close the input, and returns what happened.
int poll_input(short events, std::chrono::milliseconds limit = {}) {
  pollfd input{.fd = STDIN_FILENO, .events = events, .revents = 0};
  return ::poll(&input, 1, static_cast<int>(limit.count())) > 0 ? input.revents : 0;
}

/// Returns all that is in the pipe, without removing it.
std::optional<std::string> peek_at_input() {
  int size = 0;
  std::array<int, 2> ends{};
  if (::ioctl(STDIN_FILENO, FIONREAD, &size) != 0 || ::pipe2(ends.data(), O_CLOEXEC) != 0)
    return {};
  const OwnedDescriptor reader(ends[0]);
  const OwnedDescriptor writer(ends[1]);
  std::string bytes(static_cast<std::size_t>(size), '\0');
  if (::tee(STDIN_FILENO, writer.get(), bytes.size(), SPLICE_F_NONBLOCK) != size ||
      ::read(reader.get(), bytes.data(), bytes.size()) != size) {
    return {};
  }
  return bytes;
}

}  // namespace

StandardInput::StandardInput()
    : stamp_(FileStamp::of(STDIN_FILENO).value_or(FileStamp())),
      start_(::lseek(STDIN_FILENO, 0, SEEK_CUR)) {
  const bool is_empty =
      stamp_.is_same_file(FileStamp::of("/dev/null")) || poll_input(POLLIN) == POLLHUP;
  if (is_empty || !(has_standard_input() || S_ISCHR(stamp_.mode))) content_.emplace();
}

Result<> StandardInput::take(Session& session) {
  if (content_) return {};
  if (is_whole_file() && stamp_.size > kMaxInlineInputBytes) {
    if (auto sent = send_file(session, "/dev/stdin", stamp_, 0)) {
      content_ = *std::move(sent);
      return {};
    }
  }
  // Reading soon prints a hint, which would be noise while an earlier tool of a pipeline runs.
  if (::isatty(STDIN_FILENO) == 0) poll_input(POLLIN, std::chrono::minutes(5));
  VCP_TRY_ASSIGN(std::string bytes, read_standard_input(kMaxInputBytes));
  VCP_TRY_ASSIGN(content_, send_bytes(session, std::move(bytes)));
  return {};
}

Result<> StandardInput::take_if_offered(Session& session, std::chrono::milliseconds limit) {
  if (content_ || !has_standard_input()) return {};
  if (!is_file() && poll_input(POLLRDHUP, limit) != 0) {
    if (auto bytes = peek_at_input()) {
      VCP_TRY_ASSIGN(content_, send_bytes(session, *std::move(bytes)));
    }
  }
  return poll_input(POLLIN) != 0 ? take(session) : Result<>();
}

void StandardInput::consume(std::uint64_t count) const {
  if (!is_file() || is_withheld()) return;
  ::lseek(STDIN_FILENO, start_ + static_cast<off_t>(std::min(count, stamp_.size)), SEEK_SET);
}

}  // namespace vcp::cli::exec

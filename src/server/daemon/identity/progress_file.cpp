// SPDX-License-Identifier: Apache-2.0
#include "progress_file.hpp"

#include <fcntl.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "data_directory.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"
#include "vcp/store/committer.hpp"

namespace vcp::daemon {
namespace {

/// How often commits without receipts are recorded. Losing them cannot fork the log.
constexpr std::chrono::seconds kCommitInterval{1};

/// A disk writes one sector completely or not at all.
constexpr std::size_t kSectorBytes = 512;

}  // namespace

Result<> ProgressFile::load() {
  VCP_TRY_ASSIGN(const auto text, read_short_file(path_));
  if (!text) return {};
  Result<Progress> progress = parse_progress(*text);
  if (!progress) {
    return fail(Code::corrupt,
                path_.string() + " is damaged: " + progress.error().message +
                    ". Remove it. If the store may have lost commits, then run `vcpd --new-log`");
  }
  seen_ = std::move(*progress);
  return {};
}

Result<> ProgressFile::remember(const Progress& progress) {
  if (is_written_ && seen_ == progress) return {};
  seen_ = progress;
  Result<> written = write(to_text(progress));
  is_written_ = written.has_value();
  return written;
}

void ProgressFile::try_to_remember(const Progress& progress) {
  const Result<> written = remember(progress);
  if (!written && !has_logged_failure_) {
    spdlog::error("after a restart, this coordinator may not notice lost commits: {}",
                  written.error().message);
  }
  has_logged_failure_ = !written;
}

void ProgressFile::offer(Checkpoint checkpoint) {
  const MutexLock lock(mutex_);
  offer_ = std::move(checkpoint);
  offered_.notify_one();
}

std::jthread ProgressFile::publish(server::ReceiptLog& receipts, const store::Backend& records) {
  offer(nullptr);  // An earlier term may have left a checkpoint behind.
  return std::jthread([this, &receipts, &records](const std::stop_token& stop) {
    Progress progress = seen_.value_or(Progress());
    for (bool is_last = false; !is_last;) {
      const Checkpoint next = wait_for_offer(stop);
      is_last = stop.stop_requested();
      if (next) progress.checkpoint.tree = next->tree.head();
      progress.commit = store::last_commit(records).value_or(progress.commit);
      try_to_remember(progress);
      if (next) receipts.publish(next);
    }
  });
}

/// Overwrites the file in place if possible, which needs one sync instead of two and works on a
/// full disk.
Result<> ProgressFile::write(const std::string& text) const {
  const std::size_t head = std::min(text.size(), kSectorBytes);
  Result<File> file = File::open(path_, O_RDWR);
  if (!file || file->size() != text.size() ||
      file->read_at(head, text.size()) != text.substr(head)) {
    return replace_file(path_, text);
  }
  const Result<> written = file->write_at(0, std::string_view(text).substr(0, head));
  return written ? file->sync() : written;
}

ProgressFile::Checkpoint ProgressFile::wait_for_offer(const std::stop_token& stop) {
  MutexLock lock(mutex_);
  offered_.wait_for(lock, stop, kCommitInterval,
                    [this]() VCP_REQUIRES(mutex_) { return offer_ != nullptr; });
  return std::exchange(offer_, nullptr);
}

}  // namespace vcp::daemon

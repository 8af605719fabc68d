// SPDX-License-Identifier: Apache-2.0
#include "shared_downloads.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "vcp/base/logging.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/signal.hpp"
#include "vcp/base/try.hpp"

namespace vcp::node {

namespace {

/// Claims have this suffix too, so that those of killed nodes are evicted in the end.
constexpr const char* kUnfinishedSuffix = ".part";

/// How long a node waits for another one whose download is slow, but has not stalled.
constexpr std::chrono::minutes kDownloadPatience{5};

constexpr std::size_t kCopyStepBytes = 1 << 20;

/// Listing a shared directory is slow, so it is trimmed once for each such part of its size that is
/// added. Chance decides when, because no node knows what the others have added.
constexpr std::uint64_t kTrimmedParts = 64;

/// Runs `work` on a thread of its own, so that a slow file server does not delay heartbeats.
Async<void> run_on_own_thread(const std::function<void()>& work) {
  Signal done;
  std::future<void> ended = std::async(std::launch::async, [&work, &done] {
    const std::shared_ptr<void> at_end(nullptr, [&done](void*) { done.set(); });
    work();
  });
  co_await done.wait();
  ended.get();
}

}  // namespace

SharedDownloads::SharedDownloads(std::filesystem::path directory, std::uint64_t max_bytes,
                                 DiskCache& cache)
    : files_(std::move(directory), {.temporary_suffix = kUnfinishedSuffix}),
      max_bytes_(max_bytes),
      cache_(cache) {}

Async<Result<>> SharedDownloads::fetch(Digest id, Download download) {
  FileClaim claim;
  bool is_copied = false;
  const std::function<void()> copy_or_claim = [&] {
    is_copied = copy_to_cache(id);
    if (is_copied) return;
    claim = FileClaim::await({.file = files_.root() / (id.hex() + kUnfinishedSuffix),
                              .product = files_.path(id),
                              .patience = kDownloadPatience},
                             stop_.get_token());
    is_copied = copy_to_cache(id);
  };
  co_await run_on_own_thread(copy_or_claim);
  if (is_copied) co_return Result<>();
  if (stop_.stop_requested()) co_return fail(Code::unavailable, "the node is shutting down");
  VCP_CO_TRY(co_await download(claim));
  const std::function<void()> share = [&] {
    if (const auto shared = publish(id, claim); !shared) {
      spdlog::warn("cannot share a download with other nodes: {}", shared.error().message);
    }
  };
  co_await run_on_own_thread(share);
  co_return Result<>();
}

bool SharedDownloads::copy_to_cache(const Digest& id) {
  const std::filesystem::path path = files_.path(id);
  const auto file = File::open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  if (!file) return false;
  ::utimensat(AT_FDCWD, path.c_str(), nullptr, AT_SYMLINK_NOFOLLOW);  // marks it as recently used
  auto incoming = cache_.begin();
  if (!incoming) return false;
  for (std::uint64_t offset = 0;; offset += kCopyStepBytes) {
    const auto part = file->read_at(offset, kCopyStepBytes);
    if (!part || stop_.stop_requested() || !incoming->append(*part)) return false;
    if (part->size() < kCopyStepBytes) break;
  }
  const Result<> admitted = cache_.admit(id, *incoming);
  if (!admitted && admitted.error().code == Code::corrupt) {
    spdlog::warn("{} has the wrong hash; downloading it again", path.string());
    (void)files_.remove(id);
  }
  return admitted.has_value();
}

Result<> SharedDownloads::publish(const Digest& id, FileClaim& claim) {
  const auto content = cache_.find(id);
  if (!content) return {};  // it has been evicted already
  const std::string_view bytes = content->bytes();
  SystemRandom random;
  if (random.below(max_bytes_ / kTrimmedParts + 1) <= bytes.size()) {
    (void)files_.evict(max_bytes_ - std::min<std::uint64_t>(max_bytes_, bytes.size()));
  }
  VCP_TRY_ASSIGN(TemporaryFile file, TemporaryFile::create(files_.temporary_path(random)));
  for (std::size_t offset = 0; offset < bytes.size(); offset += kCopyStepBytes) {
    if (stop_.stop_requested()) return {};
    VCP_TRY(file.append(bytes.substr(offset, kCopyStepBytes)));
    claim.renew();
  }
  VCP_TRY(file.sync());  // Other hosts must not see the name before the bytes.
  return files_.publish(file.path(), id);
}

}  // namespace vcp::node

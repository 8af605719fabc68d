// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::rest {

/// Limits the downloads that clients without a token can run at a time. Thread-safe.
class DownloadSlots {
  using Peers = std::multiset<std::string, std::less<>>;

 public:
  static constexpr std::size_t kSlots = 16;
  static constexpr std::size_t kSlotsPerAddress = 4;

  /// The right to one download, which ends on destruction.
  class Slot {
   public:
    Slot(DownloadSlots& slots, Peers::iterator peer) : slots_(&slots), peer_(peer) {}
    Slot(Slot&& other) noexcept
        : slots_(std::exchange(other.slots_, nullptr)), peer_(other.peer_) {}
    Slot& operator=(Slot&&) = delete;
    ~Slot() {
      if (slots_ == nullptr) return;
      const MutexLock lock(slots_->mutex_);
      slots_->peers_.erase(peer_);
    }

   private:
    DownloadSlots* slots_;
    Peers::iterator peer_;
  };

  /// Takes a slot for the client at `address`. Fails with `rate_limited` if it may not have one.
  [[nodiscard]] Result<Slot> take(std::string_view address) {
    const MutexLock lock(mutex_);
    if (peers_.size() >= kSlots || peers_.count(address) >= kSlotsPerAddress) {
      return fail(Code::rate_limited, "too many downloads are in progress; try again soon");
    }
    return Slot(*this, peers_.emplace(address));
  }

 private:
  Mutex mutex_;
  Peers peers_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::rest

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "engine/coordinator.hpp"
#include "retries/stages.hpp"
#include "vcp/base/system/mutex.hpp"

/// Searches an owner's tasks for the later stages of a pipeline.
namespace vcp::server {

/// Adds the stages that were cancelled because of a predecessor to `stopped`.
[[nodiscard]] Async<Result<>> find_stopped_stages(const Core& core, const std::string& owner,
                                                  StoppedStages& stopped);

/// The search for the stages that read the files of one stage, directly or not.
class ReaderSearch {
 public:
  ReaderSearch(const Views& views, const OwnedStage& first) : first_(first), stages_(views) {}

  [[nodiscard]] const Stage& first() const { return first_.stage; }

  /// Returns the pipeline as it is now. The first call reads all of the owner's tasks since the
  /// first stage, and a later one only those that can have received files meanwhile.
  [[nodiscard]] Async<Result<Pipeline>> update(const Core& core);

 private:
  OwnedStage first_;
  ReadingStages stages_;
  model::WorkId settled_ = {};  ///< All older tasks have been added with their final sources.
};

/// Keeps the searches of a few repairs between their steps. A repair whose search has been dropped
/// or lost in a restart only takes longer. Thread-safe.
class RecentSearches {
 public:
  /// Removes the search that begins at this stage and returns it, or returns null.
  [[nodiscard]] std::unique_ptr<ReaderSearch> take(const Stage& first);

  void put(std::unique_ptr<ReaderSearch> search);

 private:
  Mutex mutex_;
  std::deque<std::unique_ptr<ReaderSearch>> searches_ VCP_GUARDED_BY(mutex_);  // The oldest first.
};

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>

#include "api/responses.hpp"
#include "api/session.hpp"

namespace vcp::cli {

/// Watches the sets of one job while their rows are delivered, so that the job gets one warning for
/// all results that are in doubt. A node can be caught, or a row repaired, after the row was read.
class JobWatch {
 public:
  explicit JobWatch(Session& session) : session_(session) {}

  /// Returns the set as it was at the first call, which must come before its rows are read.
  [[nodiscard]] Result<SetInfo> watch(const std::string& set);

  /// Watches a set that the caller has just read.
  void watch(const std::string& set, const SetInfo& info) { sets_[set].before = info; }

  /// Notes a row that is delivered. It may be noted again.
  void note(const std::string& set, const TaskInfo& row);

  /// Reads the sets once more, and warns of any doubt. With `is_strict`, fails instead.
  [[nodiscard]] Result<> finish(bool is_strict);

 private:
  struct WatchedSet {
    SetInfo before;
    SetInfo noted;  ///< only the counts and the sources of doubt among the noted rows
  };

  [[nodiscard]] std::string find_doubt();

  Session& session_;
  std::map<std::string, WatchedSet> sets_;
  std::set<std::string> doubtful_rows_;
  std::string replacement_;  ///< the task that has replaced a segment of a run
  bool has_batches_ = false;
};

}  // namespace vcp::cli

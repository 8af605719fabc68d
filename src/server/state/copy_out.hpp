// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <string_view>
#include <vector>

namespace vcp::server {

/// The cost of copying records for one reader.
struct CopyOut {
  std::string_view kind;  ///< "nodes" or "tasks"
  std::size_t records = 0;
  std::size_t bytes = 0;  ///< the size of the copied pointers
  double seconds = 0;     ///< including the wait for the lock
};
using ObserveCopy = std::function<void(const CopyOut&)>;

/// Measures one copy, starting at the timer's construction.
class CopyTimer {
 public:
  template <class Ptr>
  [[nodiscard]] CopyOut finish(std::string_view kind, const std::vector<Ptr>& copied) const {
    const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - start_;
    return {.kind = kind,
            .records = copied.size(),
            .bytes = copied.size() * sizeof(Ptr),
            .seconds = elapsed.count()};
  }

 private:
  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

}  // namespace vcp::server

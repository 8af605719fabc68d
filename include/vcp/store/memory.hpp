// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>

#include "vcp/base/system/mutex.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::store {

/// An in-memory store with fault injection, for tests and simulations. Thread-safe, but `scan`
/// holds a lock while it calls the visitor, so the visitor must not commit.
class MemoryBackend final : public Backend {
 public:
  [[nodiscard]] Result<> commit(const Batch& batch) override;
  [[nodiscard]] Result<std::optional<std::string>> get(Table table,
                                                       std::string_view key) const override;
  [[nodiscard]] Result<> scan(
      Table table, std::string_view first, std::string_view last, Order order,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override;

  /// Makes all future commits fail with `error`.
  void fail_commits(Error error);

 private:
  using Records = std::map<std::string, std::string, std::less<>>;

  [[nodiscard]] const Records& records(Table table) const VCP_REQUIRES_SHARED(mutex_);

  mutable SharedMutex mutex_;
  std::array<Records, kTables> tables_ VCP_GUARDED_BY(mutex_);
  std::optional<Error> failure_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::store

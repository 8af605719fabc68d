// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "rewrite/pause/sites.hpp"

namespace vcp::wasm {

/// The types of the words in which values are saved. None is v128.
using WordTypes = std::vector<ValueType>;

[[nodiscard]] WordTypes word_types(std::span<const ValueType> values);

/// The shape of the frames at one site.
struct FrameShape {
  SiteKind kind = SiteKind::entry;
  std::uint32_t offset = 0;
  std::uint32_t function = 0;
  std::uint32_t number = 0;  ///< the site's place among those of its function
  WordTypes saved = {};
  std::vector<ValueType> results = {};  ///< those that a call still has to deliver
  bool has_handlers = false;
};

/// Finds sites by their offsets. A function is analysed when it is first needed. Not thread-safe.
class SiteCatalog {
 public:
  /// The plan must be that of a module which has been rewritten, and must outlive the catalog.
  explicit SiteCatalog(const PausePlan& plan) : plan_(plan) {}

  /// Returns null if no frame can stop at this offset. The result lives as long as the catalog.
  [[nodiscard]] const FrameShape* find(std::uint64_t offset);

  [[nodiscard]] const PausePlan& plan() const { return plan_; }

 private:
  const PausePlan& plan_;
  std::map<std::uint32_t, std::vector<FrameShape>> by_function_;
};

}  // namespace vcp::wasm

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "chain.hpp"
#include "member.hpp"
#include "vcp/base/hash.hpp"

/// The rules that compare a receipt with the user's request and the result they received.
namespace vcp::log {

enum class Comparison : std::uint8_t { matches, differs, impossible };

/// The inputs to a rule.
struct Subject {
  std::string_view name;
  Member given;  ///< the request or result that has the member `name`
  Member receipt;
  Digest receipt_id;
  const Run* run = nullptr;

  [[nodiscard]] Member value() const { return given[name]; }
};

struct Rule {
  std::string_view name;
  Comparison (*compare)(const Subject&) = nullptr;
  bool expected = true;  ///< whether the name is reported as not compared if no value is given
};

[[nodiscard]] std::span<const Rule> request_rules();
[[nodiscard]] std::span<const Rule> result_rules();

}  // namespace vcp::log

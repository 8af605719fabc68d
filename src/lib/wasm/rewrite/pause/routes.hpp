// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "sites.hpp"

namespace vcp::wasm {

/// The ways from a site to those directly inside it, for a frame that resumes.
///
/// A branch can only leave a block. So at the head of a function, a loop or a `try_table`, a new
/// block is opened for each inner site, which ends at that site. The program's blocks around those
/// sites are *hoisted*: they are opened there too, which changes nothing but their nesting. A
/// hoisted `if` becomes two blocks.
struct Routes {
  bool is_entered = false;                ///< whether a frame can resume at this site or inside it
  std::uint32_t last = 0;                 ///< the number of the last site inside it, or its own
  std::vector<std::uint32_t> inner = {};  ///< the numbers of the sites that it leads to
  /// The blocks to open, in the order in which they end. Each is named by an instruction: an inner
  /// site, a hoisted block, or the `else` or `end` to which a hoisted `if` skips.
  std::vector<std::uint32_t> blocks = {};
};

struct FunctionRoutes {
  std::vector<Routes> of_site;
  std::vector<bool> is_hoisted;  ///< by instruction
};

/// Finds the ways to all sites of one kind.
[[nodiscard]] FunctionRoutes find_routes(const DecodedFunction& function,
                                         std::span<const Site> sites, SiteKind targets);

}  // namespace vcp::wasm

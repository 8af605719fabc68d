// SPDX-License-Identifier: Apache-2.0
#include "routes.hpp"

#include <algorithm>
#include <utility>

#include "rewrite/opcodes.hpp"

namespace vcp::wasm {
namespace {

class RouteFinder {
 public:
  RouteFinder(const DecodedFunction& function, std::span<const Site> sites, SiteKind targets)
      : code_(function.code),
        sites_(sites),
        found_{std::vector<Routes>(sites.size()), std::vector<bool>(code_.size())} {
    for (const Site& site : sites) {
      if (site.kind == targets) targets_.push_back(site.instruction);
    }
  }

  FunctionRoutes run() {
    for (std::uint32_t i = 0; i + 1 < code_.size(); ++i) {
      const std::uint16_t opcode = code_[i].opcode;
      if (next_ < sites_.size() && sites_[next_].instruction == i) add_site(i);
      if (op::opens_block(opcode)) openers_.push_back(i);
      if (opcode == op::block || opcode == op::if_then) {
        found_.is_hoisted[i] = has_target(i, code_[i].end);
      }
      if (opcode == op::if_else && found_.is_hoisted[openers_.back()]) outer().blocks.push_back(i);
      if (opcode == op::end) close(i);
    }
    return std::move(found_);
  }

 private:
  void add_site(std::uint32_t index) {
    const bool is_call = sites_[next_].kind == SiteKind::call;
    Routes& routes = found_.of_site[next_];
    routes.is_entered = has_target(index, is_call ? index : code_[index].end);
    routes.last = next_;
    if (routes.is_entered) {
      outer().inner.push_back(next_);
      outer().blocks.push_back(index);
    }
    if (!is_call) open_sites_.push_back(next_);
    ++next_;
  }

  void close(std::uint32_t end) {
    const std::uint32_t opener = openers_.back();
    openers_.pop_back();
    if (found_.is_hoisted[opener]) {
      const bool lacks_else =
          code_[opener].opcode == op::if_then && code_[opener].else_index == end;
      if (lacks_else) outer().blocks.push_back(end);
      outer().blocks.push_back(opener);
    } else if (open_sites_.size() > 1 && sites_[open_sites_.back()].instruction == opener) {
      outer().last = next_ - 1;
      open_sites_.pop_back();
    }
  }

  [[nodiscard]] bool has_target(std::uint32_t first, std::uint32_t last) const {
    const auto found = std::ranges::lower_bound(targets_, first);
    return found != targets_.end() && *found <= last;
  }

  Routes& outer() { return found_.of_site[open_sites_.back()]; }

  const std::vector<Instruction>& code_;
  std::span<const Site> sites_;
  FunctionRoutes found_;
  std::vector<std::uint32_t> targets_;  ///< their instructions
  std::vector<std::uint32_t> openers_;
  std::vector<std::uint32_t> open_sites_{0};
  std::uint32_t next_ = 1;  ///< the number of the next site
};

}  // namespace

FunctionRoutes find_routes(const DecodedFunction& function, std::span<const Site> sites,
                           SiteKind targets) {
  return RouteFinder(function, sites, targets).run();
}

}  // namespace vcp::wasm

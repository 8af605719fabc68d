// SPDX-License-Identifier: Apache-2.0
#include "build.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "vcp/wasm/reader.hpp"

namespace vcp::wasm2r1cs {
namespace {

/// The number of iterations for which a loop is followed to see whether it ends.
constexpr std::uint32_t kMaxFollowedRounds = 4'096;

/// Once this many loops have been followed without ending, no further loops are followed.
constexpr std::size_t kMaxUnboundedLoops = 4;

bool is_cut(const std::pair<const std::uint32_t, Loops::Record>& loop) {
  return loop.second.is_cut;
}

class Builder {
 public:
  Builder(Module& module, const wasm::ModuleInfo& info, const Options& options,
          std::uint64_t max_steps)
      : module_(module), info_(info), options_(options), max_steps_(max_steps) {}

  BuildResult first_revision() {
    Loops loops({.max_rounds = options_.max_rounds});
    return attempt(1, loops);
  }

  /// Compiles with revision 2. If a followed loop does not end, restarts and cuts that loop.
  BuildResult second_revision() {
    Loops::Policy policy{.max_rounds = options_.max_rounds, .counts_every_round = true};
    if (options_.finishes_bounded_loops()) {
      const bool takes_bytes = info_.abi == wasm::Abi::reactor && options_.function == "run";
      policy.max_followed = std::max(kMaxFollowedRounds, takes_bytes ? options_.input_bytes : 0);
    }
    for (;;) {
      Loops loops(policy);
      std::optional<std::uint32_t> unbounded;
      try {
        return attempt(2, loops);
      } catch (const Loops::LimitExceeded& exceeded) {
        unbounded = exceeded.loop;
      } catch (const wasm::Refusal& refusal) {
        if (refusal.error.code != Code::too_large || !loops.has_followed()) throw;
        unbounded = loops.followed();
      }
      if (unbounded && policy.unbounded.size() < kMaxUnboundedLoops) {
        policy.unbounded.insert(*unbounded);
      } else {
        policy.max_followed = 0;
      }
    }
  }

  BuildResult either_revision() {
    // Revision 1 must be stopped only by its own limits: it can spend thousands of iterations on an
    // unreachable path and still produce a circuit.
    auto first = unless_refused([this] { return first_revision(); });
    if (!first) return second_revision();
    if (!first->lowered.may_cut_output && std::ranges::none_of(first->loops, is_cut)) {
      return std::move(*first);
    }
    auto second = unless_refused([this] { return second_revision(); });
    if (!second) return std::move(*first);
    return choose(std::move(*first), std::move(*second));
  }

 private:
  BuildResult attempt(std::uint32_t revision, Loops& loops) {
    Options options = options_;
    options.revision = revision;
    Lowered lowered = lower(module_, info_, options, loops, max_steps_);
    Constraints constraints = constrain(lowered.network, lowered.signals, options.max_constraints);
    return {.revision = revision,
            .lowered = std::move(lowered),
            .constraints = std::move(constraints),
            .loops = loops.records()};
  }

  template <class Attempt>
  static std::optional<BuildResult> unless_refused(const Attempt& attempt) {
    try {
      return attempt();
    } catch (const wasm::Refusal&) {
      return std::nullopt;
    }
  }

  /// Picks the build to use. Revision 1 also cuts loops that no run can take to the limit; revision
  /// 2 can often show this, and the warning is then dropped.
  [[nodiscard]] BuildResult choose(BuildResult first, BuildResult second) const {
    // Revision 2's findings hold only for the runs that it does not cut itself.
    const bool covers_all_runs = std::ranges::none_of(second.loops, is_cut);
    for (auto& [loop, record] : first.loops) {
      const Loops::Record& other = second.loops[loop];
      if (!record.is_cut || other.is_cut) continue;
      if (other.max_repeats <= options_.max_rounds) {
        record.is_cut = !covers_all_runs;
      } else if (options_.finishes_bounded_loops()) {
        second.replaces_revision_1 = true;
        return second;
      }
    }
    if (covers_all_runs && !second.lowered.may_cut_output) first.lowered.may_cut_output = false;
    return first;
  }

  Module& module_;
  const wasm::ModuleInfo& info_;
  const Options& options_;
  std::uint64_t max_steps_;
};

}  // namespace

BuildResult build(Module& module, const wasm::ModuleInfo& info, const Options& options,
                  std::uint64_t max_steps) {
  Builder builder(module, info, options, max_steps);
  if (options.revision == 0) return builder.either_revision();
  if (options.revision == 1) return builder.first_revision();
  if (options.revision == 2) return builder.second_revision();
  wasm::refuse(fmt::format("there is no revision {} of the compiler", options.revision));
}

std::vector<std::string> warnings(const BuildResult& built, Module& module,
                                  const Options& options) {
  std::vector<std::string> found;
  for (const auto& [loop, record] : built.loops) {
    if (!record.is_cut) continue;
    found.push_back(
        fmt::format("the loop in {} is cut after {} rounds: a call that needs more cannot be "
                    "proved. Set the limit with --max-rounds",
                    module.block_location(record.function, loop), options.max_rounds));
  }
  if (built.lowered.may_cut_output) {
    found.push_back(
        fmt::format("a call that returns more than {} bytes cannot be proved. Set the limit with "
                    "--output-bytes",
                    options.output_bytes));
  }
  if (built.replaces_revision_1) {
    found.emplace_back(
        "this circuit differs from the one that vcp 0.2.0 made, which could not prove all calls. "
        "For a key made with 0.2.0, add --revision 1");
  }
  return found;
}

}  // namespace vcp::wasm2r1cs

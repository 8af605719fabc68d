// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "network.hpp"
#include "program.hpp"
#include "sim/promises/promises.hpp"

namespace vcp::sim {

class StretchPromises;

/// What everybody in the simulation works with.
struct Stage {
  Schedule& schedule;
  Random& random;
  Network& network;
  Promises& promises;
  StretchPromises& stretches;

  [[nodiscard]] bool chance(double probability) const { return random.uniform() < probability; }
  [[nodiscard]] Duration up_to(std::uint64_t milliseconds) const {
    return Duration(1 + random.below(milliseconds));
  }
};

/// How a node answers.
struct Character {
  enum class Lies {
    never,
    always_so,
    at_random,
    in_league,
    of_failures,   ///< says that the program failed, in any way that programs do
    of_overflows,  ///< says that its stack overflowed
    of_exit_codes,
    of_gas,
  };
  Lies lies = Lies::never;
  double how_often = 0;    ///< it lies
  double fails = 0;        ///< of its runs, by its own fault
  double dawdles = 0;      ///< of its runs take longer than they may, or never end
  double silent = 0;       ///< of its runs it tells nothing until they are done, if it ever does
  double quick = 0;        ///< of its runs take almost no time, so that it may prefetch
  bool overheats = false;  ///< now and then
  Engine engine = Engine::current;
  bool forges = false;                  ///< reports for leases that it does not have
  bool lies_only_in_stretches = false;  ///< so that other tasks do not put it on probation first
};

/// A node: registers, tells that it lives, asks for leases, runs tasks and reports, tries again
/// what was not answered. It can be switched off, and stopped for a while.
class Machine {
 public:
  Machine(const Stage& stage, model::Registration registration, Character character);

  void switch_on();
  void switch_off();
  void freeze(Duration time);
  void turn_honest() { character_ = {.engine = character_.engine}; }

  [[nodiscard]] bool is_on() const { return on_; }
  [[nodiscard]] const NodeId& id() const { return registration_.id; }

 private:
  struct Run {
    scheduler::Offer offer;
    bool told = true;  ///< in heartbeats
  };

  /// Makes it happen in this life of the machine only, and not while it is frozen.
  template <class... Args>
  [[nodiscard]] auto mine(std::function<void(Args...)> action);
  void later(Duration delay, std::function<void()> action);

  void sign_up();
  void end_job();
  void beat();
  void ask();
  void begin(const scheduler::Offer& offer);
  void finish(Epoch epoch);
  void forge(const scheduler::Offer& offer);
  void tell(const scheduler::Report& report, bool is_claim, int tries);
  [[nodiscard]] scheduler::Report answer(const scheduler::Offer& offer);
  [[nodiscard]] model::Telemetry measure() const;

  const Stage& stage_;
  model::Registration registration_;
  Character character_;
  bool on_ = false;
  bool known_ = false;  ///< to the server, as far as this node can tell
  bool signed_up_ = false;
  bool asking_ = false;
  std::uint64_t life_ = 0;
  Time frozen_until_;
  std::map<Epoch, Run> runs_;
};

}  // namespace vcp::sim

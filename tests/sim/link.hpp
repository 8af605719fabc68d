// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "postgresql/election/boot_clock.hpp"
#include "sim/site/database.hpp"
#include "vcp/base/random.hpp"
#include "worker.hpp"

namespace vcp::sim {

/// The faults that affect a machine. Its clocks keep running during them.
struct Outage {
  Time stopped_until;  ///< simulates SIGSTOP or sleep
  Time cut_until;      ///< cut off from the database, though connections look alive
};

/// A thread of a process, and the clock that it reads.
class Thread final : public store::BootClock {
 public:
  Thread(Schedule& schedule, const Outage& outage)
      : schedule_(schedule), outage_(outage), worker_(schedule) {}

  [[nodiscard]] time_point now() const override {
    return time_point(schedule_.steady().time_since_epoch());
  }
  void sleep(duration time) const override { wait_until(schedule_.steady() + time); }

  /// Returns early if `wake` is called, and immediately if the thread is stopping.
  void wait_until(Time when) const {
    if (!ending_) worker_.wait_until(when);
    while (!ending_ && schedule_.steady() < outage_.stopped_until) {
      worker_.wait_until(outage_.stopped_until);
    }
  }
  void wake() { worker_.go_on(); }

  void start(std::function<void()> work, std::function<void()> done) {
    ending_ = false;
    worker_.start(std::move(work), std::move(done));
  }
  [[nodiscard]] bool busy() const { return worker_.busy(); }

  /// Lets the work finish without the database, and calls `done`.
  void end() {
    ending_ = true;
    while (worker_.busy()) worker_.go_on();
  }
  [[nodiscard]] bool ending() const { return ending_; }

 private:
  Schedule& schedule_;
  const Outage& outage_;
  mutable Worker worker_;  // mutable because waiting does not change the clock
  bool ending_ = false;
};

/// The fault rates of the link to the database, as probabilities per transaction.
struct LinkWeather {
  double lost = 0;     ///< the request or its response is lost
  double doubled = 0;  ///< the request is duplicated
  double slow = 0;     ///< the transaction takes seconds
};

/// A thread's connection to the database, which may respond late, twice or never. It outlives all
/// messages in flight.
class Link final : public store::SharedTables {
 public:
  using Patience = std::function<bool(Duration silence)>;

  Link(Schedule& schedule, Random& random, Database& database, const LinkWeather& weather,
       const Outage& outage, Thread& thread, Patience patience)
      : schedule_(schedule),
        random_(random),
        database_(database),
        weather_(weather),
        outage_(outage),
        thread_(thread),
        patience_(std::move(patience)) {}

  [[nodiscard]] Result<store::Leader> leader() override;
  [[nodiscard]] Result<Outcome> take_over(const store::Leader& last, std::uint64_t term,
                                          const std::string& url) override;
  [[nodiscard]] Result<Outcome> renew(std::uint64_t term) override;
  [[nodiscard]] Result<Outcome> resign(std::uint64_t term) override;
  [[nodiscard]] Result<Outcome> append(store::Position row, std::string_view batch) override;
  [[nodiscard]] Result<Outcome> settle(store::Position row, std::string_view batch) override;
  [[nodiscard]] Result<bool> has(store::Position row) override;
  [[nodiscard]] Result<> rows_after(std::uint64_t number, const VisitRow& visit) override;

  /// The simulated log is never truncated, so the initial state has no records.
  [[nodiscard]] Result<store::Position> snapshot(
      const std::function<Result<>(store::Position)>& begin,
      const std::function<Result<>(std::string_view batch)>& visit) override;

 private:
  template <class T>
  struct Exchange {
    std::optional<Result<T>> answer;
    bool waits = false;
  };

  /// Sends a transaction to the database and waits for the response.
  template <class T>
  [[nodiscard]] Result<T> ask(std::function<Result<T>()> transaction);

  void carry(Schedule::Action message);

  Schedule& schedule_;
  Random& random_;
  Database& database_;
  const LinkWeather& weather_;
  const Outage& outage_;
  Thread& thread_;
  const Patience patience_;
};

}  // namespace vcp::sim

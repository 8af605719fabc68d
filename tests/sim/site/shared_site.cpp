// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "sharer.hpp"
#include "site.hpp"

namespace vcp::sim {
namespace {

/// Longer than any database outage and a leader's lease.
constexpr Duration kSlowestCommit{30'000};

LinkWeather make_weather(Random& random) {
  const auto up_to = [&random](double most) { return random.uniform() * most; };
  return {.lost = up_to(0.03), .doubled = up_to(0.03), .slow = up_to(0.03)};
}

class SharedSite final : public Site {
 public:
  explicit SharedSite(const Ground& ground)
      : ground_(ground),
        weather_(make_weather(ground.random)),
        database_([this](const store::Batch& batch) { stored(batch); }) {
    ground_.promises.allow_commits(kSlowestCommit);
    for (auto& sharer : sharers_) {
      sharer = std::make_unique<Sharer>(ground_, &sharer == sharers_.data() ? "a" : "b", database_,
                                        weather_, [this](Sharer& leader) {
                                          check_leaders();
                                          ground_.promises.started(leader.server().parts(),
                                                                   database_.safe_records());
                                        });
    }
  }

  void start() override {
    for (const auto& sharer : sharers_) sharer->start();
  }

  /// Clients find the leader by trying every server, and keep using it even if it is paused.
  void deliver(std::function<void(Server&)> act) override {
    Sharer& sharer = *sharers_[ground_.random.below(sharers_.size())];
    Sharer& other = *sharers_[&sharer == sharers_[0].get() ? 1 : 0];
    Sharer& asked = sharer.is_leader() ? sharer : other;
    ground_.schedule.at(asked.stopped_until(), [this, &asked, act = std::move(act)] {
      check_leaders();
      if (asked.answers()) act(asked.server());
    });
  }

  void fail() override {
    Sharer& leader = sharers_[0]->is_leader() ? *sharers_[0] : *sharers_[1];
    Sharer& sharer = ground_.random.below(3) == 0 ? *sharers_[ground_.random.below(2)] : leader;
    switch (ground_.random.below(6)) {
      case 0:
        return kill(sharer);
      case 1:
        return sharer.resign();
      case 2:
        return sharer.stop_for(ground_.up_to(10'000));
      case 3:
        return sharer.cut_off_for(ground_.up_to(10'000));
      case 4:
        database_.set_up(false);
        return ground_.schedule.after(ground_.up_to(6'000), [this] { database_.set_up(true); });
      default:
        return lose_standby();
    }
  }

  void calm_down() override { weather_ = {}; }

  Server* serving() override {
    for (const auto& sharer : sharers_) {
      if (sharer->answers()) return &sharer->server();
    }
    return nullptr;
  }

  void restart() override {
    for (const auto& sharer : sharers_) kill(*sharer);
  }
  [[nodiscard]] std::size_t crashes() const override { return crashes_; }

 private:
  void stored(const store::Batch& batch) {
    const auto read = [this](const Digest& digest) -> Result<std::string> {
      if (ground_.bucket) return ground_.bucket->read(digest);
      if (!database_.content().contains(digest)) return server::not_found("content");
      return database_.content().at(digest);
    };
    ground_.promises.became_durable(batch,
                                    {.records = database_.safe_records(), .read_content = read});
  }

  void check_leaders() {
    ground_.promises.require(!sharers_[0]->answers() || !sharers_[1]->answers(),
                             "two coordinators lead");
  }

  void kill(Sharer& sharer) {
    if (!sharer.is_up()) return;
    ++crashes_;
    sharer.kill();
    ground_.schedule.after(ground_.up_to(3'000), [&sharer] { sharer.start(); });
  }

  /// Either the standby returns, or the primary fails too and the standby is promoted.
  void lose_standby() {
    database_.set_standby(false);
    ground_.schedule.after(ground_.up_to(6'000), [this] {
      if (ground_.random.below(2) == 0) return database_.set_standby(true);
      database_.set_up(false);
      ground_.schedule.after(ground_.up_to(3'000), [this] {
        database_.promote_standby();
        database_.set_up(true);
      });
    });
  }

  const Ground ground_;
  LinkWeather weather_;
  Database database_;
  std::array<std::unique_ptr<Sharer>, 2> sharers_;
  std::size_t crashes_ = 0;
};

}  // namespace

std::unique_ptr<Site> make_shared_site(const Ground& ground) {
  return std::make_unique<SharedSite>(ground);
}

}  // namespace vcp::sim

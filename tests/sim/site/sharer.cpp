// SPDX-License-Identifier: Apache-2.0
#include "sharer.hpp"

#include <utility>

namespace vcp::sim {
namespace {

constexpr Duration kSilenceTimeout{10'000};
constexpr Duration kBetweenLooksAtLead{100};

}  // namespace

Sharer::Sharer(const Ground& ground, std::string name, Database& database,
               const LinkWeather& weather, std::function<void(Sharer&)> told)
    : ground_(ground),
      name_(std::move(name)),
      told_(std::move(told)),
      standing_(ground.schedule, outage_),
      renewing_(ground.schedule, outage_),
      committing_(ground.schedule, outage_),
      standing_link_(ground.schedule, ground.random, database, weather, outage_, standing_,
                     [](Duration silence) { return silence < kSilenceTimeout; }),
      renewing_link_(ground.schedule, ground.random, database, weather, outage_, renewing_,
                     [this](Duration) { return lease_->holds(); }),
      committing_link_(ground.schedule, ground.random, database, weather, outage_, committing_,
                       [this](Duration silence) { return retrier_->keeps_waiting(silence); }),
      content_link_(database, ground.random, weather,
                    [this, &database] {
                      return lease_->holds() && !log_->has_failed() && database.is_up() &&
                             database.has_standby() &&
                             ground_.schedule.steady() >= outage_.cut_until;
                    }),
      files_(
          store::ContentStore::open(ground.directory / name_, ground.server_random, &content_link_)
              .value()),
      server_(
          ground.schedule, ground.server_random, files_, ground.options,
          [this] {
            if (!server_.parts().coordinator.failure()) ground_.promises.look(server_.parts());
          },
          [] {}) {
  server_.keep_content_in(ground.bucket);
  server_.commit_by([this](std::function<void()> commit, std::function<void()> done) {
    committing_.start(std::move(commit), std::move(done));
  });
}

void Sharer::start() {
  up_ = true;
  stand_by();
}

void Sharer::stand_by() {
  const auto won = std::make_shared<std::optional<store::Follower>>();
  const auto leads = std::make_shared<bool>(false);
  standing_.start(
      [=, this] {
        won->emplace(standing_link_, standing_, ground_.server_random, replica_, name_,
                     [](const store::Leader&) { return Result<>(); });
        while (!*leads && !standing_.ending()) {
          *leads = (*won)->poll().value_or(false);
          if (!*leads) standing_.sleep(store::kFollowInterval);
        }
      },
      [=, this] {
        if (*leads && !standing_.ending()) lead((*won)->term(), (*won)->begun());
      });
}

void Sharer::lead(std::uint64_t term, store::BootClock::time_point begun) {
  lease_.emplace(renewing_, term, begun);
  retrier_.emplace(committing_, *lease_, health_.emplace());
  log_.emplace(committing_link_, *retrier_, replica_, *lease_, [](std::size_t) {});
  renewing_.start(
      [this] {
        // The real leader waits for a probe before it ends a term in which a commit has failed.
        while (lease_->holds() && !log_->has_failed() && !renewing_.ending()) {
          static_cast<void>(lease_->renew(renewing_link_));
          renewing_.sleep(store::kRenewalInterval);
        }
        if (!renewing_.ending()) lease_->lose();
      },
      [] {});
  const Result<> booted = server_.boot(*log_);
  ground_.promises.require(booted.has_value(), "the next leader does not start");
  if (!booted) return;
  ground_.booted(server_);
  // The lease may have expired during catch-up, in which case the other coordinator may lead.
  if (answers()) told_(*this);
  watch_lead();
}

void Sharer::watch_lead() {
  ground_.schedule.after(kBetweenLooksAtLead, [this, life = life_] {
    if (life != life_) return;
    if (ground_.schedule.steady() < outage_.stopped_until || lease_->holds()) {
      return watch_lead();
    }
    end_lead();
    stand_by();
  });
}

void Sharer::end_lead() {
  ++life_;
  if (lease_) lease_->lose();
  server_.close();
  renewing_.end();
  committing_.end();
  server_.kill();
}

void Sharer::kill() {
  if (!std::exchange(up_, false)) return;
  end_lead();
  standing_.end();
  outage_ = {};
  if (ground_.random.below(3) == 0) static_cast<void>(replica_.clear());
}

void Sharer::resign() {
  if (!answers() || committing_.busy()) return;
  ++life_;
  server_.kill();
  renewing_.end();
  standing_.start([this] { lease_->resign(standing_link_); },
                  [this] {
                    if (!standing_.ending()) stand_by();
                  });
}

void Sharer::stop_for(Duration time) {
  outage_.stopped_until = ground_.schedule.steady() + time;
  server_.stop_until(outage_.stopped_until);
}

}  // namespace vcp::sim

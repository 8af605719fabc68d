// SPDX-License-Identifier: Apache-2.0
#include "server.hpp"

#include <boost/asio/post.hpp>

namespace vcp::sim {

Server::Server(Schedule& schedule, Random& random, store::ContentStore& files,
               server::Options options, std::function<void()> watch,
               std::function<void()> committed)
    : schedule_(schedule),
      random_(random),
      files_(files),
      options_(std::move(options)),
      watch_(std::move(watch)),
      committed_(std::move(committed)) {}

Result<> Server::boot(store::Backend& store) {
  server::Options options = options_;
  options.retry_timer = [this](Duration delay, const std::function<void()>& work) {
    schedule_.after(delay, in_this_life([this, work] { asio::post(parts_->io, work); }));
  };
  if (bucket_ != nullptr) {
    bucket_contents_.emplace(*bucket_, store, std::string(ObjectStore::kMesh), random_);
    // The cache keeps nothing, so that nearly every read depends on the bucket.
    cache_ = store::ContentStore::open(files_.directory(), random_, &*bucket_contents_, 0).value();
    options.bucket = {.contents = &*bucket_contents_,
                      .delete_after = ObjectStore::kDeleteAfter,
                      .look_every = Duration(2'000)};
  }
  auto opened =
      server::Assembly::open(store, cache_ ? *cache_ : files_, schedule_, random_, options);
  if (!opened) return std::unexpected(opened.error());
  parts_ = std::move(*opened);
  commit_planned_ = work_planned_ = false;
  wake_planned_.reset();
  return {};
}

void Server::kill() {
  ++life_;
  parts_.reset();
}

/// Runs everything that is ready, and sees to it that the rest will come.
void Server::settle() {
  if (!is_up()) return;
  parts_->io.restart();
  if (parts_->io.poll() == 0) return;
  watch_();
  if (parts_->coordinator.queued_commits() > 0) plan_commit();
  plan_work();
  plan_wake();
}

void Server::plan_commit() {
  if (std::exchange(commit_planned_, true)) return;
  const std::uint64_t slowest = random_.below(20) == 0 ? kSlowestCommit.count() : 20;
  schedule_.after(Duration(random_.below(slowest)), in_this_life([this] {
                    run_commit_([this] { parts_->step_commits(); },
                                in_this_life([this] { committed(); }));
                  }));
}

/// Others may have come to the queue meanwhile.
void Server::committed() {
  commit_planned_ = false;
  if (parts_->coordinator.queued_commits() > 0) plan_commit();
  committed_();
}

void Server::plan_work() {
  if (std::exchange(work_planned_, true)) return;
  schedule_.after(Duration(random_.below(200)), in_this_life([this] {
                    work_planned_ = false;
                    const bool has_worked = parts_->step_pools();
                    // Reruns that keep failing must not hold up the look at the bucket.
                    if (parts_->services.pools.bucket.step() || has_worked) plan_work();
                  }));
}

void Server::plan_wake() {
  const std::optional<Time> wakes_at = parts_->wakes_at();
  if (!wakes_at || wake_planned_ == wakes_at) return;
  wake_planned_ = wakes_at;
  schedule_.at(std::max(*wakes_at, schedule_.steady() + Duration(1)),
               in_this_life([this, at = *wakes_at] {
                 if (wake_planned_ != at) return;
                 wake_planned_.reset();
                 parts_->step_timer();
               }));
}

std::function<void()> Server::in_this_life(std::function<void()> action) {
  return [this, life = life_, action = std::move(action)] {
    if (life != life_) return;
    if (schedule_.steady() < stopped_until_) {
      return schedule_.at(stopped_until_, in_this_life(action));
    }
    action();
    settle();
  };
}

}  // namespace vcp::sim

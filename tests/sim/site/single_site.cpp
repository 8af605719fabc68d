// SPDX-License-Identifier: Apache-2.0
#include "disk.hpp"
#include "site.hpp"

namespace vcp::sim {
namespace {

class SingleSite final : public Site {
 public:
  explicit SingleSite(const Ground& ground)
      : ground_(ground),
        files_(store::ContentStore::open(ground.directory, ground.server_random).value()),
        disk_(ground.random,
              [this](const store::Batch& batch) {
                const auto read = [this](const Digest& digest) {
                  return ground_.bucket ? ground_.bucket->read(digest) : files_.read(digest);
                };
                ground_.promises.became_durable(batch, {.records = disk_, .read_content = read});
              }),
        server_(
            ground.schedule, ground.server_random, files_, ground.options,
            [this] { ground_.promises.look(server_.parts(), disk_.failed()); },
            [this] {
              if (disk_.failed()) disk_failed();
            }) {
    server_.keep_content_in(ground.bucket);
    ground_.promises.allow_commits(Server::kSlowestCommit);
  }

  void start() override {
    const Result<> booted = server_.boot(disk_);
    ground_.promises.require(booted.has_value(), "the server does not start");
    if (!booted) return;
    ground_.booted(server_);
    ground_.promises.started(server_.parts(), disk_);
  }

  void deliver(std::function<void(Server&)> act) override {
    if (server_.is_up()) act(server_);
  }

  void fail() override {
    if (ground_.random.below(2) == 0) {
      disk_.fail_next_sync();  // makes the crash happen during a commit
    } else {
      kill(ground_.random.below(2) == 0);
    }
  }

  void calm_down() override { calm_ = true; }
  Server* serving() override { return server_.is_up() ? &server_ : nullptr; }
  void restart() override { kill(false); }
  [[nodiscard]] std::size_t crashes() const override { return crashes_; }

 private:
  void kill(bool power_lost) {
    if (!server_.is_up()) return;
    ++crashes_;
    server_.kill();
    disk_.restart(power_lost);
    ground_.schedule.after(ground_.up_to(calm_ ? 10 : 3'000), [this] { start(); });
  }

  /// Either the power fails immediately, or the server runs for a while without its disk.
  void disk_failed() {
    if (ground_.random.below(3) != 0) return kill(true);
    ground_.schedule.after(ground_.up_to(5'000), [this, crashes = crashes_] {
      if (crashes == crashes_) kill(ground_.random.below(2) == 0);
    });
  }

  const Ground ground_;
  store::ContentStore files_;
  Disk disk_;
  Server server_;
  bool calm_ = false;
  std::size_t crashes_ = 0;
};

}  // namespace

std::unique_ptr<Site> make_single_site(const Ground& ground) {
  return std::make_unique<SingleSite>(ground);
}

}  // namespace vcp::sim

// SPDX-License-Identifier: Apache-2.0
#include "world.hpp"

#include "bucket/object_store.hpp"
#include "jobs/job_clients.hpp"
#include "jobs/model.hpp"
#include "nodes/commands.hpp"
#include "program.hpp"
#include "sim/retries/checker.hpp"
#include "sim/retries/retrier.hpp"
#include "stretches/stretch_promises.hpp"
#include "vcp/model/protocol/node.hpp"
#include "vcp/model/protocol/prefetch.hpp"
#include "webhooks/receivers.hpp"

namespace vcp::sim {
namespace {

constexpr Duration kFaults{90'000};
constexpr Duration kFlood{100'000};
constexpr Duration kCalm{900'000};
constexpr std::size_t kMostSteps = 1'000'000;
constexpr std::size_t kSaviours =
    20;  // ten in each region: gangs of three in quorums of three need nine

/// What a seed decides about a run as a whole.
struct Scenario {
  bool fair = false;  ///< equal tasks of three owners that want more than there is
  Weather weather;
  Duration between_crashes{20'000};
  std::size_t machines = 5;
  Tastes tastes;
  bool mixed = false;  ///< sizes differ, nodes prefetch, and small tasks follow the faults
  bool retries = false;
  bool jobs = false;
  bool webhooks = false;
  bool bucket = false;
  bool ephemeral = false;  ///< most machines are batch jobs, on a few hosts
};

Scenario make_scenario(Random& random, std::uint64_t seed) {
  const auto up_to = [&random](double most) { return random.uniform() * most; };
  Scenario made;
  made.fair = random.below(5) == 0;
  made.weather = {.lost = up_to(0.1), .doubled = up_to(0.1), .slow = up_to(0.1)};
  made.between_crashes = Duration(5'000 + random.below(60'000));
  made.machines = 2 + random.below(6);
  made.tastes.pause = Duration(300 + random.below(3'000));
  // Only some runs have these, so that they add little to the time that all runs take.
  made.jobs = seed % 7 < 2;
  made.webhooks = seed % 7 == 1;
  made.bucket = made.jobs && seed % 2 == 0;
  if (made.fair) {
    made.tastes.pause = Duration(200);
    return made;
  }
  made.tastes.gangs = random.below(2) == 0 ? up_to(0.5) : 0;
  made.tastes.quorums = up_to(0.7);
  made.tastes.rechecks = up_to(0.5);
  made.tastes.automatic = up_to(0.5);
  made.tastes.picky = up_to(0.3);
  made.tastes.varied = up_to(1);
  made.tastes.cancels = up_to(0.2);
  made.tastes.sets = random.below(2) == 0 ? up_to(1) : 0;
  made.tastes.successors = random.below(2) == 0 ? up_to(0.5) : 0;
  made.tastes.repeats = random.below(2) == 0 ? up_to(0.7) : 0;
  made.tastes.runs = seed % 3 == 2 ? 0.3 : 0;
  made.retries = !made.webhooks;  // The promises of webhooks expect a set to end only once.
  if (seed % 3 == 0) made.tastes.prefer_pipelines();
  made.ephemeral = seed % 5 < 2;
  made.mixed = seed % 8 == 5;
  if (made.mixed) made.tastes.sized = 0.5;
  made.tastes.copies = seed % 4 == 3;
  if (made.tastes.copies) made.machines += 8;  // Copies need idle nodes.
  if (seed % 6 == 4) {
    made.tastes.checkpoints = 0.6;
    made.tastes.rechecks = 0.6;
    made.machines += 3;  // Quorums must find their nodes while there are still faults.
    made.bucket = made.bucket || seed % 4 == 0;
  }
  return made;
}

scheduler::Settings make_settings(bool fair) {
  scheduler::Settings settings;
  settings.lease_ttl = Duration(8'000);
  settings.heartbeat_interval = Duration(3'000);
  settings.max_retry_backoff = Duration(4'000);
  settings.fit_node_wait = Duration(20'000);
  settings.trusted_after = 3;
  settings.audit_budget = 0.3;
  settings.owners["ada"] = {.weight = 1};
  settings.owners["bob"] = {.weight = 2};
  settings.owners["eve"] = {.weight = 3};
  for (auto& [owner, policy] : settings.owners) policy.max_pending = fair ? 8 : 20;
  if (!fair) settings.owners["eve"].max_running = 3;
  return settings;
}

server::Options make_options(const scheduler::Settings& settings, Random& random,
                             StretchPromises& stretches) {
  server::Options options;
  options.receipts.keys = {log::SignerKey::generate("log.example", random).value()};
  options.mesh = settings;
  options.keep_ended_in_memory = 10;  // most of those that ended are read from the disk
  options.training = {.keep_models = 2, .threads = 1};
  options.webhooks.retry_delay = Duration(50);  // The longest delay must fit into the calm.
  options.retry_delay = Duration(50);
  options.keep_states = {.time = std::chrono::days(7), .bytes = 1 << 20};
  options.stepped = true;
  options.rerun = [&stretches](const model::Task& task, std::uint32_t rank,
                               const std::stop_token& /*stop*/) -> Result<server::OwnRun> {
    if (task.stretches) return stretches.referee(task);
    scheduler::Report report = run_program(task, rank);
    report.result.execution_time_ms = 100;
    return server::OwnRun(std::move(report));
  };
  return options;
}

std::vector<std::string> all_features() {
  return {protocol::kFeatures.begin(), protocol::kFeatures.end()};
}

class World {
 public:
  World(std::uint64_t seed, bool shared, const std::filesystem::path& directory)
      : chance_(seed),
        server_chance_(~seed),
        random_(chance_),
        scenario_(make_scenario(random_, seed)),
        settings_(make_settings(scenario_.fair)),
        promises_(schedule_, settings_),
        bucket_(scenario_.bucket ? std::make_unique<ObjectStore>(schedule_, random_, promises_)
                                 : nullptr),
        site_((shared ? make_shared_site : make_single_site)(
            {.schedule = schedule_,
             .random = random_,
             .server_random = server_chance_,
             .promises = promises_,
             .directory = directory,
             .bucket = bucket_.get(),
             .options = make_options(settings_, server_chance_, stretch_promises_),
             .booted =
                 [this](Server& server) {
                   if (receivers_) receivers_->attach(server);
                 }})),
        network_(schedule_, random_, *site_) {
    if (scenario_.fair) promises_.expect_fairness();
    network_.set(scenario_.weather);
  }

  Verdict run() {
    if (bucket_) promises_.add(*bucket_);  // first, because the others read content from it
    if (scenario_.tastes.checkpoints > 0) promises_.add(stretch_promises_);
    if (scenario_.jobs) add_jobs();
    if (scenario_.webhooks) add_webhooks();
    site_->start();
    for (std::size_t i = 0; i < scenario_.machines; ++i) add_machine(i);
    for (const auto& [owner, policy] : settings_.owners) {
      submitters_.push_back(std::make_unique<Submitter>(stage_, owner, scenario_.tastes));
      submitters_.back()->start();
    }
    if (scenario_.retries) retrier_.start();
    if (scenario_.retries) checker_.start();
    plan_crash();
    plan_fault();
    plan_clock();
    schedule_.after(kFaults, [this] { end_faults(); });
    while (!promises_.broken() && !over_ && ++steps_ < kMostSteps && schedule_.step()) {
    }
    promises_.require(over_, "it never ends");
    Verdict verdict{.broken = promises_.broken(),
                    .fingerprint = promises_.fingerprint(),
                    .steps = steps_,
                    .tasks = promises_.ended(),
                    .crashes = site_->crashes(),
                    .copies = promises_.copies(),
                    .reached = promises_.reached()};
    if (verdict.broken) {
      const auto since = std::chrono::duration<double>(schedule_.steady() - started_).count();
      *verdict.broken += " (after " + std::to_string(since) + " s)";
    }
    return verdict;
  }

 private:
  void plan_crash() {
    const auto most = static_cast<std::uint64_t>(scenario_.between_crashes.count());
    schedule_.after(stage_.up_to(most), [this] {
      if (calm_) return;
      site_->fail();
      plan_crash();
    });
  }

  void add_jobs() {
    promises_.add(job_promises_);
    job_clients_.emplace(stage_, job_promises_, [this] { site_->fail(); });
    job_clients_->start();
  }

  void add_webhooks() {
    promises_.add(webhook_promises_);
    receivers_.emplace(stage_, webhook_promises_);
    receivers_->subscribe("ada");
    receivers_->subscribe(kJobOwner);
  }

  // --- The machines'

  void add_machine(std::size_t number) {
    model::Registration node;
    node.id.value = "n" + std::to_string(number);
    node.owner = number % 2 == 0 ? "even" : "odd";
    node.features = all_features();
    node.region = number % 3 == 0 ? "us" : "eu";
    node.slots = 1 + static_cast<std::uint32_t>(random_.below(4));
    node.threads = 1 + static_cast<std::uint32_t>(random_.below(node.slots));
    node.capabilities = {.bandwidth_mbps = 100,
                         .cpu_cores = 4,
                         .memory_gb = static_cast<double>(1U << random_.below(3)),
                         .gpu_available = random_.below(2) == 0};
    node.safety_policy.max_consecutive_errors = 5;
    if (scenario_.ephemeral && number % 4 != 3) {
      node.ephemeral = true;
      node.joined_with = TokenId{{static_cast<std::uint8_t>(1 + number % 2)}};
      node.host = "h" + std::to_string(number % 3);
      if (number % 4 != 2) node.life_sec = 10 + static_cast<std::uint32_t>(random_.below(50));
    }
    Character character;
    if (!scenario_.fair) {
      using enum Character::Lies;
      constexpr std::array kLies{never,       never,        never,         never,
                                 always_so,   at_random,    in_league,     in_league,
                                 of_failures, of_overflows, of_exit_codes, of_gas};
      character.lies = kLies[random_.below(kLies.size())];
      if (scenario_.tastes.files && number % 2 == 0)
        character.lies = of_failures;  // They stop sets.
      character.how_often = character.lies == Character::Lies::never ? 0 : random_.uniform();
      if (random_.below(2) == 0) character.engine = kEngines[random_.below(kEngines.size())];
      character.forges = random_.below(3) == 0;
      character.overheats = random_.below(4) == 0;
      character.lies_only_in_stretches = scenario_.tastes.checkpoints > 0;
    } else {
      node.capabilities.memory_gb = 4;
    }
    character.fails = random_.below(3) == 0 ? 0.2 * random_.uniform() : 0.01;
    character.dawdles = random_.below(3) == 0 ? 0.2 * random_.uniform() : 0;
    character.silent = random_.below(3) == 0 ? 0.5 * random_.uniform() : 0;
    if (scenario_.mixed) {
      character.quick = 0.5;
      node.slots = 16;
      if (number % 3 != 2) node.features.emplace_back(protocol::kRecallFeature);
    }
    if (character.lies != Character::Lies::never) promises_.note_liar(node.id);
    machines_.push_back(std::make_unique<Machine>(stage_, std::move(node), character));
    machines_.back()->switch_on();
  }

  /// Nodes that can run anything, and do.
  void add_saviours() {
    for (std::size_t i = 0; i < kSaviours; ++i) {
      model::Registration node;
      node.id.value = "saviour" + std::to_string(i);
      node.owner = "saviour" + std::to_string(i);
      node.features = all_features();
      node.region = i % 2 == 0 ? "eu" : "us";
      node.slots = 4;
      node.threads = 4;
      node.capabilities = {
          .bandwidth_mbps = 100, .cpu_cores = 4, .memory_gb = 16, .gpu_available = true};
      machines_.push_back(std::make_unique<Machine>(stage_, std::move(node), Character{}));
      machines_.back()->switch_on();
    }
  }

  void plan_fault() {
    schedule_.after(stage_.up_to(6'000), [this] {
      if (calm_) return;
      fault(*machines_[random_.below(machines_.size())]);
      plan_fault();
    });
  }

  /// Somebody sets the server's clock. Answers to requests are kept for a day of it, so it is never
  /// wrong by half a day or more.
  void plan_clock() {
    schedule_.after(stage_.up_to(60'000), [this] {
      if (calm_) return;
      schedule_.set_clock_ahead(stage_.up_to(11 * 60 * 60 * 1'000) *
                                (random_.below(2) == 0 ? 1 : -1));
      plan_clock();
    });
  }

  void fault(Machine& machine) {
    switch (random_.below(5)) {
      case 0:
        machine.switch_off();
        return schedule_.after(stage_.up_to(15'000), [&machine] { machine.switch_on(); });
      case 1:
        return machine.freeze(stage_.up_to(20'000));
      case 2:
        return administer<void>(server::RemoveNode{machine.id()});
      default:
        return administer<model::NodePtr>(
            server::DrainNode{.node = machine.id(), .draining = random_.below(3) == 0});
    }
  }

  template <class T>
  void administer(server::Command auto command) {
    network_.call<T>({.operation = sending(command)}, Duration(5'000), [](const Result<T>&) {});
  }

  // --- The end

  void end_faults() {
    calm_ = true;
    site_->calm_down();
    if (bucket_) bucket_->calm_down();
    network_.set({});
    retrier_.stop();
    checker_.stop();
    if (job_clients_) job_clients_->calm_down();
    if (receivers_) receivers_->calm_down();
    for (const auto& machine : machines_) {
      machine->turn_honest();
      machine->switch_on();
    }
    if (!scenario_.mixed) return calm_down();
    for (const auto& submitter : submitters_) submitter->flood();
    promises_.expect_no_starvation();
    schedule_.after(kFlood, [this] { calm_down(); });
  }

  /// No more faults or tasks, and nodes enough: from now on everything must come to its end.
  void calm_down() {
    for (const auto& submitter : submitters_) submitter->stop();
    add_saviours();
    schedule_.after(Duration(15'000), [this] { look_for_end(); });
    schedule_.after(kCalm, [this] {
      promises_.require_all_ended();
      promises_.require(job_promises_.unfinished() == 0, "a job never completes");
      promises_.require(webhook_promises_.unfinished() == 0, "an ending is never delivered");
      promises_.require(orphans() == 0, "an unused object is never deleted");
    });
  }

  /// Returns the objects that the last leader has yet to find. It searches when its term begins.
  [[nodiscard]] std::size_t orphans() const {
    return bucket_ && looked_twice_ ? bucket_->orphans() : 0;
  }

  void look_for_end() {
    Server* const server = site_->serving();
    const bool idle = server != nullptr && server->parts().coordinator.queued_commits() == 0;
    if (!idle || promises_.unfinished() + job_promises_.unfinished() +
                         webhook_promises_.unfinished() + orphans() >
                     0) {
      return schedule_.after(Duration(1'000), [this] { look_for_end(); });
    }
    if (checker_.judge_checks(server->parts().services.views) || retrier_.repeat_repairs())
      return schedule_.after(Duration(200), [this] { look_for_end(); });
    promises_.check_records();
    if (std::exchange(looked_twice_, true)) {
      job_promises_.check_files(server->parts());  // This also finds states that were not removed.
      stretch_promises_.check_receipts(server->parts());
      over_ = true;
      return;
    }
    site_->restart();  // and the same after recovery
    schedule_.after(Duration(1'000), [this] { look_for_end(); });
  }

  SeededRandom chance_;
  SeededRandom server_chance_;
  BufferedRandom random_;
  const Scenario scenario_;
  const scheduler::Settings settings_;
  Schedule schedule_;
  const Time started_ = schedule_.steady();
  Promises promises_;
  JobPromises job_promises_{schedule_, promises_};
  WebhookPromises webhook_promises_{promises_};
  StretchPromises stretch_promises_{schedule_, promises_};
  const std::unique_ptr<ObjectStore> bucket_;
  std::unique_ptr<Site> site_;
  Network network_;
  const Stage stage_{schedule_, random_, network_, promises_, stretch_promises_};
  std::vector<std::unique_ptr<Machine>> machines_;
  std::vector<std::unique_ptr<Submitter>> submitters_;
  Retrier retrier_{stage_, [this] { site_->fail(); }};
  Checker checker_{stage_};
  std::optional<JobClients> job_clients_;
  std::optional<Receivers> receivers_;
  bool calm_ = false;
  bool looked_twice_ = false;
  bool over_ = false;
  std::size_t steps_ = 0;
};

}  // namespace

Verdict simulate(std::uint64_t seed, const std::filesystem::path& directory) {
  World world(seed / 2, seed % 2 == 1, directory);
  try {
    return world.run();
  } catch (const std::exception& thrown) {
    return {.broken = std::string("an exception: ") + thrown.what()};
  }
}

}  // namespace vcp::sim

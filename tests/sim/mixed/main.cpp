// SPDX-License-Identifier: Apache-2.0
// Prints how quickly and how fairly mixed work is scheduled, as Markdown tables.
// docs/internals/performance.md has the figures.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cinttypes>
#include <cmath>
#include <cstdio>
#include <functional>
#include <string>

#include "list_scheduling.hpp"
#include "mesh.hpp"

namespace {

using namespace std::chrono_literals;
using namespace vcp::sim::mixed;
using vcp::Duration;
using vcp::Random;

constexpr double kMeanTimeGoal = 1.05;
constexpr double kWorstTimeGoal = 1.15;
constexpr double kShareGoalPoints = 5;

struct Options {
  std::uint64_t seeds = 10;
  Nodes nodes = Nodes::current;
};

double seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

std::vector<Machine> equal_machines(std::size_t count, const Machine& machine) {
  return {count, machine};
}

/// Returns tasks whose lengths differ by a quarter, so that they do not end together.
std::vector<Job> varied(std::size_t count, const Job& usual, Random& random) {
  std::vector<Job> jobs(count, usual);
  for (Job& job : jobs) {
    job.length = std::chrono::round<Duration>(job.length * (0.75 + random.uniform() / 2));
  }
  return jobs;
}

// --- The time to finish

struct Sweep {
  const char* name;
  std::function<Workload(Random&)> make;
  bool has_goal = true;
};

Workload after_tiny_tasks(std::vector<Machine> machines, std::size_t count, Duration length) {
  Workload workload{.machines = std::move(machines)};
  workload.add(2'000, {.arrives_at = 1s, .length = 1ms});
  workload.add(count, {.arrives_at = 1s, .length = length});
  return workload;
}

Workload distant_bursts() {
  Workload workload{.machines = equal_machines(2, {.threads = 4, .round_trip = 150ms})};
  workload.add(2'000, {.arrives_at = 1s, .length = 2ms});
  workload.add(2'000, {.arrives_at = 10s, .length = 2ms});
  return workload;
}

std::vector<Sweep> sweeps() {
  const auto cluster = [](Traits traits) {
    return [traits](Random& random) { return cluster_workload(traits, random); };
  };
  return {
      {"equal tasks of 5 ms",
       [](Random&) {
         Workload workload{.machines = equal_machines(4, {.threads = 2})};
         workload.add(8'000, {.arrives_at = 1s, .length = 5ms});
         return workload;
       }},
      {"tiny tasks, then one of 10 s for each thread",
       [](Random&) { return after_tiny_tasks(equal_machines(4, {.threads = 2}), 8, 10s); }},
      {"tiny tasks, then 600 of 0.3 s, and nodes join",
       [](Random&) {
         std::vector<Machine> machines = equal_machines(4, {.threads = 2, .joins_at = 3s});
         machines.front().joins_at = 0s;
         return after_tiny_tasks(std::move(machines), 600, 300ms);
       }},
      {"heavy tails on unequal nodes", cluster({})},
      {"and 150 sizes, and GPUs", cluster({.has_sizes = true})},
      {"and three owners, bursts and priorities", cluster({.has_sizes = true, .has_owners = true})},
      {"and gangs", cluster({.has_sizes = true, .has_owners = true, .has_gangs = true})},
      {"and lost nodes",
       cluster({.has_sizes = true, .has_owners = true, .has_gangs = true, .has_churn = true})},
      {"and quorums", cluster({true, true, true, true, /*has_quorums=*/true}), false},
      {"two bursts of tiny tasks, 150 ms away", [](Random&) { return distant_bursts(); }, false},
  };
}

bool print_times(const Options& options) {
  std::puts(
      "| work | time / list scheduling | at worst | leases returned | cooldowns | unfinished "
      "|\n|---|---|---|---|---|---|");
  bool is_met = true;
  double sum_of_means = 0;
  double rows = 0;
  for (const Sweep& sweep : sweeps()) {
    double mean = 0;
    double worst = 0;
    Figures sum;
    for (std::uint64_t seed = 0; seed < options.seeds; ++seed) {
      vcp::SeededRandom random(~seed);
      const Workload workload = sweep.make(random);
      const Figures each = simulate(workload, options.nodes, seed);
      const Duration begin = workload.jobs.front().arrives_at;
      const double ratio =
          seconds(each.last_end - begin) / seconds(list_scheduling_time(workload) - begin);
      mean += ratio / static_cast<double>(options.seeds);
      worst = std::max(worst, ratio);
      sum.returned += each.returned;
      sum.cooldowns += each.cooldowns;
      sum.unfinished += each.unfinished;
    }
    std::printf("| %s | %.2f | %.2f | %" PRIu64 " | %" PRIu64 " | %" PRIu64 " |\n", sweep.name,
                mean, worst, sum.returned / options.seeds, sum.cooldowns, sum.unfinished);
    is_met = is_met && sum.cooldowns == 0 && sum.unfinished == 0;
    if (!sweep.has_goal || options.nodes == Nodes::older) continue;
    is_met = is_met && worst <= kWorstTimeGoal;
    sum_of_means += mean;
    ++rows;
  }
  return is_met && sum_of_means <= kMeanTimeGoal * rows;
}

// --- The wait of one task

struct Wait {
  const char* name;
  std::vector<Machine> machines;
  std::size_t count;  ///< Of the tasks that are there before.
  Job before;
  Job task;
  Duration goal;
  bool needs_recalls = false;  ///< Tiny tasks come first, so that the nodes prefetch.
};

std::vector<Wait> waits() {
  std::vector<Machine> one_big = equal_machines(4, {.threads = 4, .memory_mb = 1'024});
  one_big.front().memory_mb = 4'096;
  std::vector<Machine> one_late = equal_machines(2, {});
  one_late.back().joins_at = 2s;
  return {
      {"a task that fills the only big node, among tasks of 4 s",
       one_big,
       2'500,
       {.length = 4s, .priority = 0},
       {.arrives_at = 10s, .memory_mb = 4'000},
       8s},
      {"the same at their priority, for another owner",
       one_big,
       2'500,
       {.length = 4s},
       {.arrives_at = 10s, .owner = "bob", .memory_mb = 4'000},
       8s},
      {"a gang on all eight nodes, among tasks of 60 s",
       equal_machines(8, {}),
       1'500,
       {.length = 60s, .priority = 0},
       {.arrives_at = 100s, .nodes = 8},
       78s},
      {"the same among tasks of 2 ms",
       equal_machines(8, {}),
       40'000,
       {.length = 2ms, .priority = 0},
       {.arrives_at = 1s, .nodes = 8},
       3s},
      {"an urgent task behind prefetched tasks of 1 s",
       equal_machines(1, {}),
       100,
       {.length = 1s},
       {.arrives_at = 1'500ms, .priority = 9},
       1'500ms,
       true},
      {"a prefetched task, after an idle node has joined",
       one_late,
       1,
       {.length = 60s},
       {.arrives_at = 0s},
       2'500ms,
       true},
  };
}

bool print_waits(const Options& options) {
  std::puts("| task | longest wait |\n|---|---|");
  bool is_met = true;
  for (const Wait& wait : waits()) {
    Duration longest{0};
    for (std::uint64_t seed = 0; seed < options.seeds; ++seed) {
      vcp::SeededRandom random(~seed);
      Workload workload{.machines = wait.machines, .stops_at = 3h};
      if (wait.needs_recalls) workload.add(500, {.length = 1ms});
      for (const Job& job : varied(wait.count, wait.before, random)) workload.add(1, job);
      workload.add(1, wait.task);
      const Figures figures = simulate(workload, options.nodes, seed);
      longest = std::max(longest, figures.waits.back().value_or(3h));
    }
    std::printf("| %s | %.1f s |\n", wait.name, seconds(longest));
    const bool has_goal = !wait.needs_recalls || options.nodes == Nodes::current;
    is_met = is_met && (longest <= wait.goal || !has_goal);
  }
  return is_met;
}

// --- Shares

/// Returns the percentage of the time that goes to the owner of the shorter tasks.
double share_of_short_tasks(std::vector<Machine> machines, double weight, Duration length,
                            const Options& options) {
  constexpr int kFactor = 100;
  std::size_t threads = 0;
  for (const Machine& machine : machines) threads += machine.threads;
  const std::size_t rounds = std::max<std::size_t>(100 / threads, 8);
  Workload workload{.machines = std::move(machines),
                    .stops_at = length * kFactor * static_cast<int>(rounds)};
  workload.settings.owners["short"].weight = weight;
  vcp::SeededRandom random(1);
  workload.jobs =
      varied(2 * rounds * threads, {.length = length * kFactor, .owner = "long"}, random);
  workload.add(kFactor * rounds * threads, {.length = length, .owner = "short"});
  Figures figures = simulate(workload, options.nodes, 1);
  const double own = seconds(figures.thread_time["short"]);
  return 100 * own / (own + seconds(figures.thread_time["long"]));
}

bool print_shares(const Options& options) {
  constexpr std::array kWeights{1.0 / 3, 1.0, 1.5, 3.0};
  std::printf("| share of the owner whose tasks are 100 times shorter |");
  for (const double weight : kWeights) std::printf(" due: %.0f %% |", 100 * weight / (1 + weight));
  std::puts("\n|---|---|---|---|---|");
  const std::vector<std::pair<const char*, std::vector<Machine>>> meshes{
      {"one thread", {{}}},
      {"three threads", {{}, {.threads = 2}}},
      {"31 threads", {{}, {.threads = 2}, {.threads = 4}, {.threads = 8}, {.threads = 16}}}};
  bool is_met = true;
  for (const Duration length : {10ms, 1'000ms}) {
    for (const auto& [name, machines] : meshes) {
      std::printf("| %s, tasks of %g s |", name, seconds(length));
      for (const double weight : kWeights) {
        const double share = share_of_short_tasks(machines, weight, length, options);
        std::printf(" %.0f %% |", share);
        is_met = is_met && std::abs(share - 100 * weight / (1 + weight)) <= kShareGoalPoints;
      }
      std::puts("");
    }
  }
  return is_met;
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app("Schedules mixed work in simulated time, and fails if a goal is missed.");
  Options options;
  std::string only;
  app.add_option("--seeds", options.seeds, "runs for each time and each wait")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_flag_callback(
      "--older-nodes", [&options] { options.nodes = Nodes::older; },
      "play the nodes of releases up to 0.6.0, which know no recalls");
  app.add_option("--only", only, "print one table")
      ->check(CLI::IsMember({"times", "waits", "shares"}));
  CLI11_PARSE(app, argc, argv);

  bool is_met = true;
  for (const auto& [name, print] :
       {std::pair("times", &print_times), std::pair("waits", &print_waits),
        std::pair("shares", &print_shares)}) {
    if (!only.empty() && only != name) continue;
    const bool is_table_met = print(options);
    if (!is_table_met) std::printf("\nA goal for %s is missed.\n", name);
    std::puts("");
    is_met = is_met && is_table_met;
  }
  return is_met ? 0 : 1;
}

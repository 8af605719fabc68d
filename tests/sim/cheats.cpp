// SPDX-License-Identifier: Apache-2.0
// Prints what colluding nodes gain with each strategy, and what draws and audits cost an honest
// mesh, as Markdown tables. docs/internals/performance.md has the figures.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cinttypes>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "scheduler/draws/cheating_mesh.hpp"
#include "scheduler/verification/baited_mesh.hpp"
#include "scheduler/verification/disputed_mesh.hpp"
#include "stretches/day_mesh.hpp"

namespace {

using namespace vcp::scheduler::cheating_mesh;
namespace baited_mesh = vcp::scheduler::baited_mesh;
namespace disputed_mesh = vcp::scheduler::disputed_mesh;
namespace day_mesh = vcp::sim::day_mesh;
using vcp::Duration;
using vcp::model::Verification;
using vcp::model::VerificationMode;
using vcp::scheduler::kMixes;
using vcp::scheduler::Mix;

/// Returns the sums of the figures over all seeds.
Figures run(const Scenario& scenario, std::uint64_t seeds) {
  Figures sum;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    const Figures each = Simulation(scenario, seed).run();
    sum.completed += each.completed;
    sum.wrong += each.wrong;
    sum.accepted_runs += each.accepted_runs;
    sum.accepted_runs_of_colluders += each.accepted_runs_of_colluders;
    sum.audits += each.audits;
    sum.redraws += each.redraws;
    sum.estimated_wrong += each.estimated_wrong;
    sum.seconds += each.seconds;
    sum.ideal_seconds += each.ideal_seconds;
    sum.warm_throughput += each.warm_throughput;
  }
  return sum;
}

double percent(auto part, std::uint64_t whole) {
  return 100 * static_cast<double>(part) / static_cast<double>(whole);
}

double percent_wrong(const Figures& figures) { return percent(figures.wrong, figures.completed); }

/// Prints a cell with the mean of the runs' percentages, and its standard error. The tasks of one
/// run share their nodes' records, so only whole runs are independent.
void print_mean(const std::vector<double>& runs) {
  const auto count = static_cast<double>(runs.size());
  double mean = 0;
  double squares = 0;
  for (const double each : runs) mean += each / count;
  for (const double each : runs) squares += (each - mean) * (each - mean);
  std::printf(" %.2f", mean);
  if (count > 1) std::printf(" ± %.2f", std::sqrt(squares / (count - 1) / count));
  std::printf(" %% |");
}

void print_refereed(std::uint64_t seeds, std::uint32_t many, const Mix& mix) {
  std::printf(
      "| 10 of 100 nodes | their share of the work | wrong of the first 1,000 | at 30 %% load "
      "| at 70 %% load | wrong of %u | failed |\n|---|---|---|---|---|---|---|\n",
      many);
  for (const Cheats& cheats : kStrategies) {
    const Figures first = run({.cheats = cheats, .mix = mix}, seeds);
    const Figures light = run({.cheats = cheats, .load = 0.3, .mix = mix}, seeds);
    const Figures heavy = run({.cheats = cheats, .load = 0.7, .mix = mix}, seeds);
    const Figures all = run({.cheats = cheats, .tasks = many, .mix = mix}, 1);
    std::printf("| %s | %.1f %% | %.2f %% | %.2f %% | %.2f %% | %.3f %% | %u |\n",
                std::string(cheats.name).c_str(),
                percent(first.accepted_runs_of_colluders, first.accepted_runs),
                percent_wrong(first), percent_wrong(light), percent_wrong(heavy),
                percent_wrong(all), many - static_cast<std::uint32_t>(all.completed));
  }
}

void print_mixed(std::uint64_t seeds) {
  const Mix& sizes = *std::ranges::find(kMixes, 300, &Mix::sizes);
  std::vector<std::pair<std::string_view, Scenario>> columns;
  for (const Mix& mix : kMixes) columns.emplace_back(mix.name, Scenario{.mix = mix});
  columns.emplace_back("sizes, for a minority", Scenario{.unsuitable_nodes = 150, .mix = sizes});
  columns.emplace_back("sizes, beside a class of theirs",
                       Scenario{.mix = sizes, .tasks_of_colluders = 200});
  columns.emplace_back("sizes that suit ever fewer",
                       Scenario{.honest = graded_machines(), .mix = sizes});
  columns.emplace_back("equal, 10 of 40", Scenario{.honest = std::vector<Machine>(30)});
  columns.emplace_back("equal, 10 of 30", Scenario{.honest = std::vector<Machine>(20)});
  std::printf("| wrong of the first 1,000, 10 of 100 nodes |");
  for (const auto& column : columns) std::printf(" %s |", std::string(column.first).c_str());
  std::printf("\n|---|");
  for (std::size_t i = 0; i < columns.size(); ++i) std::printf("---|");
  for (const Cheats& cheats : kStrategies) {
    std::printf("\n| %s |", std::string(cheats.name).c_str());
    for (auto& [name, scenario] : columns) {
      scenario.cheats = cheats;
      std::vector<double> wrong;
      wrong.reserve(seeds);
      while (wrong.size() < seeds)
        wrong.push_back(percent_wrong(Simulation(scenario, wrong.size()).run()));
      print_mean(wrong);
    }
    std::fflush(stdout);  // A row takes minutes.
  }
  std::puts("");
}

void print_automatic(std::uint32_t many, const Mix& mix) {
  std::puts(
      "| `max_wrong`, 2 of 200 nodes | worst strategy | wrong | the risk that `auto` stated "
      "|\n|---|---|---|---|");
  for (const double max_wrong : {1e-2, 1e-3, 1e-4}) {
    Figures worst;
    const Cheats* worst_cheats = nullptr;
    for (const Cheats& cheats : kStrategies) {
      Scenario scenario{
          .honest = std::vector<Machine>(198),
          .colluders = 2,
          .cheats = cheats,
          .tasks = many,
          .verification = {.mode = VerificationMode::automatic, .max_wrong = max_wrong},
          .mix = mix};
      scenario.cheats.workers = std::min(cheats.workers, 1U);
      const Figures each = run(scenario, 1);
      if (worst_cheats != nullptr && each.wrong <= worst.wrong) continue;
      worst = each;
      worst_cheats = &cheats;
    }
    std::printf("| %g %% | %s | %.3f %% | %.3f %% |\n", 100 * max_wrong,
                worst.wrong > 0 ? std::string(worst_cheats->name).c_str() : "none succeeds",
                percent_wrong(worst), percent(worst.estimated_wrong, worst.completed));
  }
}

void print_cost(const char* name, Scenario scenario, std::uint64_t seeds) {
  scenario.colluders = 0;
  const Figures drawn = run(scenario, seeds);
  scenario.has_one_owner = true;
  scenario.verification.distinct_owners = false;
  const Figures undrawn = run(scenario, seeds);
  std::printf("| %s | %u | %.2f | %.2f | %.2f | %.1f %% | %.1f %% |\n", name, scenario.tasks,
              drawn.seconds / drawn.ideal_seconds, undrawn.seconds / undrawn.ideal_seconds,
              drawn.warm_throughput / static_cast<double>(seeds),
              percent(drawn.audits, 2 * drawn.completed), percent(drawn.redraws, drawn.completed));
}

void print_costs(std::uint64_t seeds, std::uint32_t many, const Mix& mix) {
  std::puts(
      "| honest mesh | tasks | time / ideal | with one owner | throughput / ideal, once warm "
      "| runs for audits | drawn again |\n|---|---|---|---|---|---|---|");
  print_cost(
      "20 equal nodes, tasks of 0.1 s",
      {.honest = std::vector<Machine>(20), .tasks = 600, .length = Duration(100), .mix = mix},
      seeds);
  print_cost("100 equal nodes", {.honest = std::vector<Machine>(100), .tasks = many, .mix = mix},
             1);
  for (const std::uint32_t tasks : {many / 50, many / 10, many}) {
    print_cost("20 tabs, 22 nodes of 1 to 64 threads",
               {.honest = mixed_machines(), .tasks = tasks, .mix = mix}, 1);
  }
}

void print_refereed_days(std::uint32_t tasks, const Mix& mix) {
  std::puts(
      "| tasks of a day, 10 of 100 nodes | an honest node stays | nodes per task | days | wrong "
      "| the guide's bound | failed |\n|---|---|---|---|---|---|---|");
  for (const int hours : {24 * 30, 24}) {
    for (const day_mesh::Cheats& cheats : day_mesh::kStrategies) {
      const day_mesh::Scenario scenario{.cheats = cheats,
                                        .stay = std::chrono::hours(hours),
                                        .tasks = tasks,
                                        .verification = kRefereed,
                                        .mix = mix};
      const day_mesh::Figures all = day_mesh::simulate(scenario);
      const auto completed = static_cast<double>(all.completed);
      const double nodes = static_cast<double>(all.nodes) / completed;
      const double share = static_cast<double>(scenario.colluders) / scenario.nodes;
      std::printf("| %s | %d h | %.1f | %.1f | %.1f %% | %.1f %% | %u |\n",
                  std::string(cheats.name).c_str(), hours, nodes, all.days / completed,
                  percent(all.wrong, all.completed), 100 * std::pow(nodes / 2 * share, 2),
                  tasks - static_cast<std::uint32_t>(all.completed));
    }
  }
}

/// Measures one row of `print_refereed_days` closely. The guide's bound is taken for each task.
void print_day_strategy(const day_mesh::Cheats& cheats, std::uint32_t tasks, std::uint64_t seeds,
                        const Mix& mix) {
  std::vector<double> wrong;
  std::vector<double> shares;
  std::vector<double> bounds_by_nodes;
  std::vector<double> bounds_by_work;
  day_mesh::Scenario scenario{
      .cheats = cheats, .tasks = tasks, .verification = kRefereed, .mix = mix};
  for (; scenario.seed < seeds; ++scenario.seed) {
    const day_mesh::Figures each = day_mesh::simulate(scenario);
    const auto bound = [&each](double share) {
      return percent(each.squared_nodes, each.completed) * std::pow(share / 2, 2);
    };
    wrong.push_back(percent(each.wrong, each.completed));
    shares.push_back(100 * each.share);
    bounds_by_nodes.push_back(bound(static_cast<double>(scenario.colluders) / scenario.nodes));
    bounds_by_work.push_back(bound(each.share));
  }
  std::printf(
      "| tasks of a day, 10 of 100 nodes | wrong | the bound for a tenth of the work "
      "| their share of the work | the bound for that share |\n|---|---|---|---|---|\n| %s |",
      std::string(cheats.name).c_str());
  for (const auto& runs : {wrong, bounds_by_nodes, shares, bounds_by_work}) print_mean(runs);
  std::puts("");
}

void print_automatic_days(std::uint32_t tasks, const Mix& mix) {
  std::puts(
      "| tasks of a day, 2 of 200 nodes | `max_wrong` | nodes per task | days | wrong "
      "| the risk that `auto` stated | failed |\n|---|---|---|---|---|---|---|");
  for (const double max_wrong : {1e-2, 1e-3}) {
    for (const day_mesh::Cheats& cheats : day_mesh::kStrategies) {
      const day_mesh::Figures all = day_mesh::simulate(
          {.nodes = 200,
           .colluders = 2,
           .cheats = cheats,
           .tasks = tasks,
           .verification = {.mode = VerificationMode::automatic, .max_wrong = max_wrong},
           .mix = mix});
      const auto completed = static_cast<double>(all.completed);
      std::printf("| %s | %g %% | %.1f | %.1f | %.2f %% | %.2f %% | %u |\n",
                  std::string(cheats.name).c_str(), 100 * max_wrong,
                  static_cast<double>(all.nodes) / completed, all.days / completed,
                  percent(all.wrong, all.completed), percent(all.estimated_wrong, all.completed),
                  tasks - static_cast<std::uint32_t>(all.completed));
    }
  }
}

/// The coordinator runs whole stretches, and gives second chances, only where nodes are scarce.
void print_caught_nodes(std::uint32_t tasks, const Mix& mix) {
  std::puts(
      "| tasks of a day, 4 of 5 nodes | verification | days | wrong | failed "
      "|\n|---|---|---|---|---|");
  const Verification sampled{.mode = VerificationMode::recheck, .probability = 0.9};
  for (const Verification& verification : {kRefereed, sampled}) {
    for (const day_mesh::Cheats& cheats : day_mesh::kStrategiesOfCaughtNodes) {
      const day_mesh::Figures all = day_mesh::simulate({.nodes = 5,
                                                        .colluders = 4,
                                                        .cheats = cheats,
                                                        .tasks = tasks,
                                                        .verification = verification,
                                                        .mix = mix});
      std::printf("| %s | %s | %.1f | %.1f %% | %u |\n", std::string(cheats.name).c_str(),
                  verification.referee ? "refereed" : "recheck of 90 %",
                  all.days / static_cast<double>(all.completed), percent(all.wrong, all.completed),
                  tasks - static_cast<std::uint32_t>(all.completed));
    }
  }
}

/// Returns false if a repair or a later check has made a right row wrong.
bool print_repairs(std::uint64_t seeds, const Mix& mix) {
  constexpr std::uint32_t kRows = 5'000;
  std::puts(
      "| a deliberate lie wins the partners new draws, 8 of 20 nodes | suspect rows "
      "| wrong after a plain rerun | wrong after a repair | after a later check and a repair "
      "| failed repairs "
      "| repairs that the coordinator ran |\n|---|---|---|---|---|---|---|");
  bool is_sound = true;
  for (const baited_mesh::Mode& mode : baited_mesh::kModes) {
    const baited_mesh::Figures rerun =
        simulate(mode, baited_mesh::Remedy::rerun, kRows, seeds, mix);
    const baited_mesh::Figures repair =
        simulate(mode, baited_mesh::Remedy::repair, kRows, seeds, mix);
    const baited_mesh::Figures checked =
        simulate(mode, baited_mesh::Remedy::check_and_repair, kRows, seeds, mix);
    std::printf("| %s | %" PRIu64 " | %" PRIu64 " | %" PRIu64 " | %" PRIu64 " | %" PRIu64
                " | %.0f %% |\n",
                std::string(mode.name).c_str(), repair.suspect, rerun.turned_wrong,
                repair.turned_wrong, checked.turned_wrong + checked.framed, repair.not_replaced,
                percent(repair.coordinator_runs, repair.suspect));
    is_sound = is_sound && repair.turned_wrong + checked.turned_wrong + checked.framed == 0;
  }
  return is_sound;
}

void print_disputes(std::uint64_t seeds) {
  constexpr std::uint32_t kTasks = 2'000;
  std::puts(
      "| one liar, 2,000 adaptive tasks | nodes | completed | seconds | wrong | since it was "
      "contradicted | offences of honest nodes | runs of the coordinator "
      "|\n|---|---|---|---|---|---|---|---|");
  for (const std::size_t nodes : {2U, 3U, 10U}) {
    for (const auto& [name, liar] : disputed_mesh::kStrategies) {
      std::vector<disputed_mesh::Figures> runs;
      while (runs.size() < seeds) {
        runs.push_back(disputed_mesh::Simulation(nodes, liar, runs.size()).run(kTasks));
      }
      const auto mean = [&](auto member) {
        double sum = 0;
        for (const disputed_mesh::Figures& each : runs) sum += static_cast<double>(each.*member);
        return sum / static_cast<double>(seeds);
      };
      using Run = disputed_mesh::Figures;
      std::printf("| %s | %zu | %.1f %% | %.0f | %.1f | %.1f | %.1f | %.1f |\n",
                  std::string(name).c_str(), nodes, 100 * mean(&Run::completed) / kTasks,
                  mean(&Run::seconds), mean(&Run::wrong), mean(&Run::wrong_since_contradicted),
                  mean(&Run::offences_of_honest_nodes), mean(&Run::coordinator_runs));
    }
  }
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app("Plays colluding nodes against the scheduler.");
  std::uint64_t seeds = 10;
  std::uint32_t many = 100'000;
  std::uint32_t days = 1'000;
  std::string only;
  app.add_option("--seeds", seeds, "runs for each figure of a short job")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--tasks", many, "the tasks of a long job")
      ->check(CLI::Range(1'000, 10'000'000))
      ->capture_default_str();
  app.add_option("--day-tasks", days, "tasks of a day for each figure")
      ->check(CLI::Range(20, 1'000'000))
      ->capture_default_str();
  app.add_option("--only", only, "print one table")
      ->check(CLI::IsMember({"refereed", "mixed", "auto", "costs", "days", "auto-days", "caught",
                             "disputes", "repair"}));
  std::string strategy;
  std::vector<std::string> strategies;
  for (const day_mesh::Cheats& cheats : day_mesh::kStrategies) strategies.emplace_back(cheats.name);
  app.add_option("--day-strategy", strategy, "measure only this row of `days`, with --seeds runs")
      ->check(CLI::IsMember(strategies))
      ->excludes("--only");
  std::vector<std::string> mixes;
  for (const Mix& each : kMixes) mixes.emplace_back(each.name);
  std::string mix_name = mixes.front();
  app.add_option("--mix", mix_name, "how the tasks differ, in all tables but `mixed`")
      ->check(CLI::IsMember(mixes))
      ->capture_default_str();
  CLI11_PARSE(app, argc, argv);
  const Mix& mix = *std::ranges::find(kMixes, mix_name, &Mix::name);

  for (const day_mesh::Cheats& cheats : day_mesh::kStrategies) {
    if (cheats.name != strategy) continue;
    print_day_strategy(cheats, days, seeds, mix);
    return 0;
  }
  if (only.empty() || only == "refereed") print_refereed(seeds, many, mix);
  if (only.empty()) std::puts("");
  if (only.empty() || only == "mixed") print_mixed(seeds);
  if (only.empty()) std::puts("");
  if (only.empty() || only == "auto") print_automatic(many, mix);
  if (only.empty()) std::puts("");
  if (only.empty() || only == "costs") print_costs(seeds, many, mix);
  if (only.empty()) std::puts("");
  if (only.empty() || only == "days") print_refereed_days(days, mix);
  if (only.empty()) std::puts("");
  if (only.empty() || only == "auto-days") print_automatic_days(days, mix);
  if (only.empty()) std::puts("");
  if (only.empty() || only == "caught") print_caught_nodes(days, mix);
  if (only.empty()) std::puts("");
  if (only.empty() || only == "disputes") print_disputes(seeds);
  if (only.empty()) std::puts("");
  if ((only.empty() || only == "repair") && !print_repairs(seeds, mix)) {
    std::fputs("error: a repair has made a right row wrong\n", stderr);
    return 1;
  }
  return 0;
}

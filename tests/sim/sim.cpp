// SPDX-License-Identifier: Apache-2.0
// Plays faults against the coordinator and checks its promises, which promises.hpp declares. A
// seed determines each run, and is printed on failure so that `--seed` can replay it.
#include <signal.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <string>

#include "lib/store/directory.hpp"
#include "world.hpp"

namespace {

/// What a run that ends by an assertion leaves behind: its seed.
std::string last_words;

void say_seed(int /*signal*/) {
  const auto written = ::write(STDERR_FILENO, last_words.data(), last_words.size());
  static_cast<void>(written);
}

/// This many seeds reach every path several times.
constexpr std::uint64_t kSeedsForAllPaths = 1'000;

vcp::sim::Verdict simulate(std::uint64_t seed) {
  const vcp::store::TemporaryDirectory directory;
  return vcp::sim::simulate(seed, directory.path());
}

void print_paths(const vcp::sim::PathCounts& reached) {
  for (std::size_t path = 0; path < reached.size(); ++path) {
    std::printf("%7zu %s\n", reached[path], std::string(vcp::sim::kPathNames[path]).c_str());
  }
}

bool run(std::uint64_t seed, bool twice, bool talkative, vcp::sim::PathCounts& reached) {
  last_words = "sim: seed " + std::to_string(seed) + " ended by an assertion\n";
  const vcp::sim::Verdict verdict = simulate(seed);
  std::ranges::transform(reached, verdict.reached, reached.begin(), std::plus());
  if (talkative) {
    std::printf(
        "seed %llu: %zu steps, %zu crashes, %zu ends told, %zu copies, %zu won, "
        "fingerprint %016llx\n",
        static_cast<unsigned long long>(seed), verdict.steps, verdict.crashes, verdict.tasks,
        verdict.copies.started, verdict.copies.won,
        static_cast<unsigned long long>(verdict.fingerprint));
  }
  if (verdict.broken) {
    std::printf("seed %llu: %s\nreplay with: sim --seed %llu\n",
                static_cast<unsigned long long>(seed), verdict.broken->c_str(),
                static_cast<unsigned long long>(seed));
    return false;
  }
  if (!twice) return true;
  const bool equal = simulate(seed).fingerprint == verdict.fingerprint;
  if (!equal) std::printf("seed %llu: two runs differ\n", static_cast<unsigned long long>(seed));
  return equal;
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app("A simulation of the coordinator under faults. The same seed is the same run.");
  std::uint64_t seeds = 200;
  std::uint64_t first = 0;
  bool twice = false;
  app.add_option("--seeds", seeds, "how many")->capture_default_str();
  app.add_option("--first", first, "the first of them")->capture_default_str();
  CLI::Option* one = app.add_option_function<std::uint64_t>(
      "--seed",
      [&](const std::uint64_t& seed) {
        first = seed;
        seeds = 1;
      },
      "this one alone, with its figures");
  app.add_flag("--twice", twice, "run each twice and compare");
  CLI11_PARSE(app, argc, argv);
  spdlog::set_level(spdlog::level::off);
  static_cast<void>(::signal(SIGABRT, say_seed));
  // Content files are synced, which on a real disk would take longer than the rest of a run.
  if (::access("/dev/shm", W_OK) == 0) ::setenv("TMPDIR", "/dev/shm", 1);
  vcp::sim::PathCounts reached{};
  for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
    if (!run(seed, twice, one->count() > 0, reached)) return 1;
  }
  print_paths(reached);
  if (seeds >= kSeedsForAllPaths && std::ranges::count(reached, 0U) > 0) {
    std::printf("a path was never reached, so its promises were not tested\n");
    return 1;
  }
  std::printf("%llu seeds: every promise was kept\n", static_cast<unsigned long long>(seeds));
  return 0;
}

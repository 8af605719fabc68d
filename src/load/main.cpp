// SPDX-License-Identifier: Apache-2.0
// vcp-load puts a coordinator under load, and checks its speed and its results. See
// docs/operating/load-tests.md.
#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <iostream>

#include "interruption.hpp"
#include "picture.hpp"
#include "program/settings.hpp"
#include "report.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::load {
namespace {

void say(const std::string& text) { std::cerr << "vcp-load: " << plain_text(text) << '\n'; }

void note_error(Run& run, const Result<>& outcome) {
  if (outcome) return;
  say(outcome.error().message);
  if (outcome.error().code == Code::unauthenticated) {
    say("give a token with --token-file, or use --login; VCP_TOKEN is not read");
  }
  run.errors.push_back(outcome.error().message);
}

void note_interruption(Run& run) {
  const std::string error = "interrupted";
  if (is_interrupted() && std::ranges::count(run.errors, error) == 0) {
    note_error(run, fail(Code::unavailable, error));
  }
}

/// Runs the scenario. Leaves `target` open for the cleanup, if it got that far.
Result<> run_scenario(const Settings& settings, std::unique_ptr<Target>& target,
                      Footprint& footprint, Run& run) {
  VCP_TRY_ASSIGN(const Workload workload, workload_of(settings, footprint.run_id));
  VCP_TRY_ASSIGN(const client::SessionOptions connection, connection_of(settings));
  run.server = connection.server;
  if (settings.uses_login) say("loading " + run.server);
  VCP_TRY_ASSIGN(target, Target::open(connection, settings.timeout));
  catch_interruptions();
  return settings.scenario->run({*target, workload, footprint, run});
}

void print_results(const Run& run) {
  std::cout << to_text(run) << std::flush;
  for (const Recorder& recorder : run.recorders) {
    for (const auto& [reason, example] : recorder.examples())
      say(reason + ", for example: " + example);
    for (const std::string& outage : describe_outages(recorder))
      say(recorder.name() + ": " + outage);
    if (recorder.total() == 0) say(recorder.name() + ": nothing was sent");
    if (const auto stall = recorder.longest_stall(); stall && verdict(run) == Exit::passed) {
      say("warning: " + recorder.name() + ": nothing was answered for " +
          for_people(microseconds(*stall), Unit::microseconds) +
          "; --max-latency can fail such a run");
    }
  }
}

Result<> write_report(const std::string& file, const std::string& text) {
  if (file.empty()) return {};
  std::ofstream stream(file);
  stream << text << std::flush;
  if (!stream) return fail(Code::io, "cannot write " + file);
  return {};
}

Exit run_program(int argc, const char* const* argv) {
  Settings settings;
  const Result<Outcome> outcome = read_settings(settings, argc, argv);
  if (!outcome) say(outcome.error().message);
  if (outcome != Outcome::run) return outcome ? Exit::passed : Exit::usage;
  for (const std::string& warning : warnings_about(settings)) say("warning: " + warning);

  Run run{.scenario = std::string(settings.scenario->name),
          .server = settings.connection.server,
          .thresholds = settings.thresholds};
  SystemRandom random;
  Footprint footprint{.run_id = fmt::format("{:016x}", random.next())};
  std::unique_ptr<Target> target;
  note_error(run, run_scenario(settings, target, footprint, run));
  note_interruption(run);
  print_results(run);
  if (target && settings.workload.cleans_up) note_error(run, clean_up(*target, footprint));
  note_interruption(run);

  // A failed run also writes its reports, so that CI never shows those of an earlier one.
  note_error(run, write_report(settings.svg_file,
                               to_svg(run.scenario + " on " + run.server, run.recorders)));
  note_error(run, write_report(settings.junit_file, to_junit(run)));
  note_error(run, write_report(settings.json_file, to_json(run)));
  if (verdict(run) != Exit::passed) say("the run did not pass");
  end_if_interrupted();
  return verdict(run);
}

}  // namespace
}  // namespace vcp::load

int main(int argc, char** argv) { return static_cast<int>(vcp::load::run_program(argc, argv)); }

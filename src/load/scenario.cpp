// SPDX-License-Identifier: Apache-2.0
#include "scenario.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <list>
#include <utility>

#include "batch.hpp"
#include "driver.hpp"
#include "interruption.hpp"
#include "own_tasks.hpp"
#include "task_template.hpp"
#include "vcp/base/try.hpp"

namespace vcp::load {
namespace {

constexpr std::string_view kJson = "application/json";
constexpr const char* kRegister = "register";
constexpr std::size_t kConnections = 64;

// --- Sending

Plan plan_of(std::string name, const Request& request, const Volume& volume, unsigned status,
             BodyCheck check) {
  Schedule::Bounds bounds{.rate = volume.rate};
  if (volume.count) bounds.count = *volume.count;
  if (volume.seconds) {
    bounds.duration = std::chrono::duration_cast<std::chrono::nanoseconds>(
        std::chrono::duration<double>(*volume.seconds));
  }
  return {.name = std::move(name),
          .request = prepare(request),
          .connections = *volume.connections,
          .bounds = bounds,
          .status = status,
          .check = std::move(check)};
}

/// Runs drivers or batches that have been started, and notes the processor time that they take.
template <class Sender>
Result<> measure(const Trial& trial, const std::list<Sender>& senders) {
  if (trial.workload.cleans_up) note_leftovers(trial.footprint.describe());
  const std::clock_t before = std::clock();
  trial.target.run();
  trial.run.cpu =
      std::chrono::duration<double>(static_cast<double>(std::clock() - before) / CLOCKS_PER_SEC);
  if (std::ranges::none_of(senders, &Sender::has_given_up)) return {};
  return fail(Code::timed_out, "gave up, because the server had stopped answering");
}

Result<> run_plans(const Trial& trial, std::initializer_list<Plan> plans) {
  std::list<Driver> drivers;
  for (const Plan& plan : plans) VCP_TRY(drivers.emplace_back(trial.target, plan).connect());
  for (Driver& driver : drivers) {
    driver.start();
    // The number is known only afterwards, but a signal that ends the run must mention the nodes.
    if (driver.recorder().name() == kRegister) trial.footprint.nodes = 1;
  }
  Result<> ended = measure(trial, drivers);
  for (const Driver& driver : drivers) {
    trial.run.recorders.push_back(driver.recorder());
    if (driver.recorder().name() == kRegister) trial.footprint.nodes = driver.numbers_used();
  }
  return ended;
}

// --- Scenarios without tasks

BodyCheck containing(const std::string& text) {
  if (text.empty()) return {};
  return [text](std::string_view body, Moment, Moment) -> std::optional<Failure> {
    if (body.contains(text)) return std::nullopt;
    return Failure{.reason = "an answer without " + text};
  };
}

Result<> run_health(const Trial& trial) {
  const Workload& work = trial.workload;
  const Request request = trial.target.request("GET", "/api/v1/health");
  // Another service on this port may well answer every GET with 200.
  const BodyCheck check = containing(work.text.empty() ? R"("healthy")" : work.text);
  return run_plans(trial, {plan_of("health", request, work.volume, 200, check)});
}

Result<> run_post(const Trial& trial) {
  const Workload& work = trial.workload;
  if (work.path.empty()) return fail(Code::invalid, "say what to post to: --target and --body");
  const Request request = trial.target.request("POST", work.path, kJson, work.body);
  return run_plans(trial,
                   {plan_of("post", request, work.volume, work.status, containing(work.text))});
}

Plan registrations(const Trial& trial, const Volume& volume) {
  const std::string body =
      fmt::format(R"({{"node_id":"{}","region":"load","node_type":"compute",)"
                  R"("capabilities":{{"bandwidth_mbps":100,"cpu_cores":4,"memory_gb":8,)"
                  R"("gpu_available":false}},"slots":4}})",
                  trial.footprint.node_name());
  return plan_of(kRegister, trial.target.request("POST", "/api/v1/nodes", kJson, body), volume, 201,
                 containing("node_id"));
}

Result<> run_register(const Trial& trial) {
  return run_plans(trial, {registrations(trial, trial.workload.volume)});
}

// --- Scenarios with tasks

/// Uploads a WASI command that does nothing, and returns a task that runs it.
Result<std::string> empty_task(const Trial& trial) {
  // A module that will be deleted must not be the one that other runs are using.
  const std::string mark = trial.workload.cleans_up ? trial.footprint.run_id : "";
  const std::string text =
      fmt::format(R"((module (memory (export "memory") 1) (func (export "_start"){})))",
                  mark.empty() ? "" : " (drop (i64.const 0x" + mark + "))");
  const client::Request upload{
      .verb = client::Verb::post, .target = "/modules", .body = text, .content_type = "text/wat"};
  VCP_TRY_ASSIGN(const json::Value uploaded, trial.target.call(upload));
  const std::string id = uploaded.string_at("module_id");
  if (!Digest::parse(id)) return fail(Code::malformed, "the server's answer names no module");
  trial.footprint.module_id = id;
  const std::string task = fmt::format(
      R"({{"task_type":"wasm_execution","module_id":"{}",)"
      R"("inputs":{{"number":"{}","words":["alpha","beta","gamma"]}},)"
      R"("requirements":{{"min_nodes":1,"max_execution_time_sec":30,"require_gpu":false,)"
      R"("require_proof":false}},"priority":5}})",
      id, Prepared::kNumber);
  return task_template(task, mark);
}

/// Returns the task to submit, once the mesh is ready for it.
Result<std::string> prepare_task(const Trial& trial) {
  if (trial.workload.checks_results) {
    VCP_TRY_ASSIGN(const json::Value statistics, trial.target.call({.target = "/cluster/stats"}));
    if (count_in(statistics, "healthy_nodes") == 0) {
      return fail(Code::conflict, "no node is online: start some, as with vcp-node");
    }
  }
  Result<std::string> task = trial.workload.task.empty() ? empty_task(trial) : trial.workload.task;
  trial.footprint.has_tasks = task.has_value();
  return task;
}

/// A way to submit tasks. The last recorder that it adds is that of the submissions.
using Submitter = Result<> (*)(const Trial& trial, const std::string& task, const BodyCheck& check);

/// Submits tasks and, if the workload asks for it, follows them to their ends.
template <Submitter submit>
Result<> run_tasks(const Trial& trial) {
  VCP_TRY_ASSIGN(const std::string task, prepare_task(trial));
  OwnTasks own(trial.target, trial.workload.output);
  const auto accept = [&](std::string_view body, Moment due, Moment now) -> std::optional<Failure> {
    const auto id = submitted_id(body);
    if (!id) return Failure{.reason = "a problem in place of a task", .example = problem_in(body)};
    if (trial.workload.checks_results) own.add(*id, due, now);
    return std::nullopt;
  };
  VCP_TRY(submit(trial, task, accept));
  if (!trial.workload.checks_results) return {};

  const Recorder& submitted = trial.run.recorders.back();
  Recorder ends("end to end", submitted.start());
  ends.failed("not accepted", submitted.failure_count());
  ends.lasted_until(submitted.start() + submitted.elapsed());
  return own.check(trial.run.recorders.emplace_back(std::move(ends)));
}

Plan submissions(const Trial& trial, const Volume& volume, const std::string& task,
                 const BodyCheck& check) {
  return plan_of("submit", trial.target.request("POST", "/api/v1/tasks", kJson, task), volume, 201,
                 check);
}

Result<> singly(const Trial& trial, const std::string& task, const BodyCheck& check) {
  return run_plans(trial, {submissions(trial, trial.workload.volume, task, check)});
}

Result<> among_registrations(const Trial& trial, const std::string& task, const BodyCheck& check) {
  Volume nodes = trial.workload.volume;
  nodes.connections = std::max<std::size_t>(1, *nodes.connections / 2);
  Volume tasks = nodes;
  if (nodes.count) tasks.count = std::max<std::uint64_t>(1, *nodes.count / 10);
  return run_plans(trial, {registrations(trial, nodes), submissions(trial, tasks, task, check)});
}

Result<> in_batches(const Trial& trial, const std::string& task, const BodyCheck& check) {
  const Volume& volume = trial.workload.volume;
  if (volume.rate || volume.seconds) {
    return fail(Code::invalid, "a batch has a --count, neither --seconds nor --rate");
  }
  std::list<BatchStream> streams;
  for (std::uint64_t i = 0, first = 0; i < *volume.connections; ++i) {
    const std::uint64_t lines = (*volume.count + i) / *volume.connections;
    VCP_TRY(streams.emplace_back(trial.target, task, first, lines, check).connect());
    first += lines;
  }
  const char* const name = trial.run.scenario == "batch" ? "batch" : "submit";
  Recorder& recorder = trial.run.recorders.emplace_back(name, Clock::now());
  for (BatchStream& stream : streams) stream.start(recorder);
  return measure(trial, streams);
}

Result<> run_latency(const Trial& trial) {
  VCP_TRY_ASSIGN(const std::string task, prepare_task(trial));
  json::Document document;
  const auto check = [&](std::string_view body, Moment, Moment) -> std::optional<Failure> {
    const auto shown = document.parse(body);
    if (!shown) return Failure{.reason = "a response without a task"};
    return failure_of(*shown, trial.workload.output);
  };
  // The server stops waiting first, so that a slow task is not taken for a frozen server.
  const auto wait = trial.target.response_timeout().count() * 2 / 3;
  const std::string path = fmt::format("/api/v1/tasks?wait={}", wait);
  const Request request = trial.target.request("POST", path, kJson, task);
  return run_plans(trial, {plan_of("latency", request, trial.workload.volume, 201, check)});
}

using Tasks = Scenario::Tasks;

// clang-format off
constexpr auto kScenarios = std::to_array<Scenario>({
    {"health", "GET /health, for --seconds 5",
     {.seconds = 5, .connections = kConnections}, Tasks::none, run_health},
    {"post", "POST --target with --body, for --seconds 5",
     {.seconds = 5, .connections = kConnections}, Tasks::none, run_post},
    {"register", "POST /nodes, --count 10000",
     {.count = 10'000, .connections = kConnections}, Tasks::none, run_register},
    {"submit", "POST /tasks, --count 1000",
     {.count = 1'000, .connections = kConnections}, Tasks::submitted, run_tasks<singly>},
    {"mixed", "register, and submit a tenth as many, at once",
     {.count = 10'000, .connections = kConnections}, Tasks::submitted,
     run_tasks<among_registrations>},
    {"steady", "POST /tasks in an open loop, --rate 1000 for --seconds 10",
     {.seconds = 10, .rate = 1'000, .connections = kConnections}, Tasks::submitted,
     run_tasks<singly>},
    {"batch", "POST /tasks/batch, --count 200000 lines",
     {.count = 200'000, .connections = 1}, Tasks::submitted, run_tasks<in_batches>},
    {"e2e", "a batch of --count 10000, until nodes have run it all",
     {.count = 10'000, .connections = 1}, Tasks::checked, run_tasks<in_batches>},
    {"latency", "POST /tasks?wait, one at a time, --count 500, run by nodes",
     {.count = 500, .connections = 1}, Tasks::checked, run_latency},
});
// clang-format on

}  // namespace

Volume Volume::or_else(const Volume& defaults) const {
  const Volume& length = count || seconds ? *this : defaults;
  return {.count = length.count,
          .seconds = length.seconds,
          .rate = rate ? rate : defaults.rate,
          .connections = connections ? connections : defaults.connections};
}

std::span<const Scenario> scenarios() { return kScenarios; }

}  // namespace vcp::load

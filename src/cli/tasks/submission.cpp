// SPDX-License-Identifier: Apache-2.0
#include "submission.hpp"

#include <algorithm>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/json/text.hpp"
#include "base/options.hpp"
#include "base/output/warning.hpp"
#include "base/shared_lists.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/model/task_spec.hpp"

namespace vcp::cli {

namespace {

Result<> check_json(std::string_view flag, const std::string& text, bool must_be_array) {
  if (text.empty()) return {};
  json::Document document;
  auto value = document.parse(text);
  if (!value) return fail(Code::invalid, std::string(flag) + ": " + value.error().message);
  if (must_be_array && !value->is(json::Kind::array)) {
    return fail(Code::invalid, std::string(flag) + ": must be a JSON array, such as [1, 2]");
  }
  return {};
}

Result<> check_pairs(std::string_view flag, const std::vector<std::string>& pairs) {
  for (const std::string& pair : pairs) {
    std::size_t equals = pair.find('=');
    if (equals == 0 || equals == std::string::npos) {
      return fail(Code::invalid, std::string(flag) + ": '" + pair + "' is not K=V");
    }
  }
  return {};
}

/// Converts K=V pairs to an object. Keeps a repeated name, so that the server reports it.
Json::object_t to_object(const std::vector<std::string>& pairs) {
  Json::object_t members;
  for (const std::string& pair : pairs) {
    const std::size_t equals = pair.find('=');
    members.emplace_back(pair.substr(0, equals), pair.substr(equals + 1));
  }
  return members;
}

/// Adds a member, unless the value is absent or empty.
template <class T>
void add_if_set(Json::object_t& object, const char* name, T&& value) {
  if constexpr (requires { value.has_value(); }) {
    if (value) object.emplace_back(name, *value);
  } else if (!value.empty()) {
    object.emplace_back(name, std::forward<T>(value));
  }
}

/// Adds a number in its shortest form, unless it is absent. nlohmann/json would write 50 as 50.0.
void add_shortest(Json::object_t& object, const char* name, std::optional<double> value) {
  if (!value) return;
  std::string text;
  json::Writer(text).number(*value);
  object.emplace_back(name, raw_json(text));
}

void add_call(Json::object_t& body, const Submission& submission, const Input& input) {
  add_if_set(body, "function", submission.function);
  if (!submission.args.empty()) body["args"] = raw_json(submission.args);
  if (!submission.inputs.empty()) body["inputs"] = raw_json(submission.inputs);
  if (input.bytes) body["input"] = to_base64(*input.bytes);
  add_if_set(body, "input_blob", input.blob_id);
  add_if_set(body, "argv", submission.argv);
  add_if_set(body, "env", to_object(submission.env));
}

/// Returns whether the text, up to its first slash, is an id or the start of one.
bool begins_with_id(std::string_view text) {
  constexpr std::size_t kShortestId = 8;
  std::string_view id = text.substr(0, text.find('/'));
  if (id.ends_with(kSegmentSuffix)) id.remove_suffix(kSegmentSuffix.size());
  return id.size() >= kShortestId &&
         id.find_first_not_of("0123456789abcdefABCDEF-") == std::string_view::npos;
}

Json::array_t files_of(std::span<const SentFile> files,
                       const std::vector<std::string>& files_from) {
  Json::array_t list;
  for (const SentFile& file : files) {
    Json::object_t entry{{"path", file.path}};
    if (file.blob_id.empty()) entry["base64"] = to_base64(file.bytes);
    add_if_set(entry, "blob_id", file.blob_id);
    list.emplace_back(std::move(entry));
  }
  for (const std::string& each : files_from) {
    const FilesFrom source = split_files_from(each).value();
    Json::object_t entry{{"path", source.path}, {"from", source.from}};
    add_if_set(entry, "from_path", source.from_path);
    list.emplace_back(std::move(entry));
  }
  return list;
}

Json::object_t requirements_of(const Submission& submission) {
  Json::object_t requirements{{"min_nodes", submission.nodes}};
  if (submission.max_time_sec || !submission.has_checkpoints()) {
    requirements["max_execution_time_sec"] =
        submission.max_time_sec.value_or(submission.default_time_sec);
  }
  requirements["require_gpu"] = submission.gpu;
  requirements["require_proof"] = false;
  add_if_set(requirements, "regions", submission.regions);
  add_if_set(requirements, "node_type", submission.node_type);
  add_if_set(requirements, "labels", to_object(submission.labels));
  add_shortest(requirements, "min_health_score", submission.min_health);
  add_shortest(requirements, "min_bandwidth_mbps", submission.min_bandwidth_mbps);
  add_shortest(requirements, "max_latency_ms", submission.max_latency_ms);
  add_shortest(requirements, "min_memory_gb", submission.min_memory_gb);
  return requirements;
}

Json::object_t limits_of(const Submission& submission) {
  Json::object_t limits;
  add_if_set(limits, "gas", submission.gas);
  add_if_set(limits, "memory_mb",
             submission.memory_mb ? submission.memory_mb : memory_mb_for(submission.module));
  add_if_set(limits, "output_bytes", submission.output_bytes);
  if (submission.out_mb) limits["files_bytes"] = *submission.out_mb << 20;
  if (submission.scratch_mb) limits["scratch_bytes"] = *submission.scratch_mb << 20;
  if (submission.dev_null) limits["dev_null"] = 1;
  return limits;
}

Json::object_t verification_of(const Submission& submission) {
  if (!submission.proved_under.empty())
    return {{"mode", "proof"}, {"circuit_id", submission.proved_under}};
  if (submission.verify == "refereed") return {{"mode", "quorum"}, {"referee", true}};
  const Json settings = Json::parse(submission.verify, nullptr, /*allow_exceptions=*/false);
  if (settings.is_object()) return settings.get_ref<const Json::object_t&>();
  Json::object_t verification;
  add_if_set(verification, "mode", submission.verify);
  return verification;
}

/// Warns, once for a command, if new nodes could meet a long task's `max_wrong` only by having the
/// coordinator repeat most of it. No plan exists yet, since the nodes may not even have started.
void warn_of_costly_auto(const Json& verification) {
  constexpr double kNewNodeErrorRate = 0.05;
  if (verification.value("mode", Json()) != "auto") return;
  const Json max_wrong = verification.value("max_wrong", Json(0));
  if (!max_wrong.is_number() || max_wrong.get<double>() >= kNewNodeErrorRate) return;
  static std::once_flag once;
  std::call_once(once, [] {
    print_warning(
        "with auto, the coordinator repeats most or all of a long task unless its nodes have long "
        "track records; --verify refereed leaves the work to two nodes");
  });
}

}  // namespace

void declare(CLI::App& app, Submission& task) {
  begin_options(app, "Program and input");
  auto* module = add_path(app, "module", task.module,
                          "WebAssembly file, binary or text, or a module's name or id");
  add_repeated(app, "--argv,ARGS", task.argv,
               "the program's arguments; put any that begin with - after --")
      ->option_text("ARG")
      ->check(check_utf8);
  app.add_option("--circuit", task.circuit,
                 "prove the input with this circuit, instead of running a module")
      ->type_name("CIRCUIT")
      ->excludes(module);
  declare_options(app, task);
}

void declare_scratch(CLI::App& app, std::optional<std::uint64_t>& scratch_mb, bool& dev_null) {
  add_count(app, "--scratch-mb", scratch_mb,
            "let the program write this many MiB to /tmp, its working directory and its input "
            "files; they are discarded")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{16} << 10));
  app.add_flag("--dev-null", dev_null, "give the program /dev/null");
}

void declare_codes_and_clock(CLI::App& app, std::vector<std::uint32_t>& success_codes,
                             bool& running_clock) {
  app.add_option("--success-codes", success_codes,
                 "exit codes besides 0 that count as success, such as 10,20")
      ->option_text("CODES")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::Range(0U, model::kMaxSuccessCode));
  app.add_flag("--running-clock", running_clock,
               "the program's clock advances as it computes, and its start depends on the seed");
}

void declare_options(CLI::App& app, Submission& task) {
  begin_options(app, "Program and input");
  auto* input = add_path(app, "--input", task.input,
                         "file to use as the program's input, or - for standard input");
  app.add_option("--inputs", task.inputs, "JSON to use as the program's input")
      ->option_text("JSON")
      ->excludes(input);
  app.add_option("--function", task.function, "exported function to call")->check(check_utf8);
  app.add_option("--args", task.args, "JSON array of the function's arguments")->type_name("JSON");
  auto add_list = [&app](const char* name, std::vector<std::string>& list, const char* help) {
    return add_repeated(app, name, list, help)->check(check_utf8);
  };
  add_list("--env", task.env, "an environment variable for the program, as K=V; can be repeated")
      ->option_text("K=V");
  add_count(app, "--seed", task.seed,
            "seed for the program's random numbers (default: the task's id, or 0 with --reuse)");
  declare_codes_and_clock(app, task.success_codes, task.running_clock);
  begin_options(app, "Verification");
  app.add_option("--verify", task.verify, "how the result is verified, as a mode or a JSON object")
      ->option_text("MODE")
      ->type_name("{none,quorum,refereed,recheck,auto}")
      ->each([](const std::string& mode) {
        if (mode.empty()) print_warning("--verify is empty, so it asks for no verification");
      });
  begin_options(app, "Limits");
  add_gas(app, "--gas", task.gas, "instruction limit, such as 1e12 (default: none)");
  add_count(app, "--memory-mb", task.memory_mb, "memory limit in MiB");
  add_count(app, "--output-bytes", task.output_bytes, "limit on the output, in bytes");
  add_seconds(app, "--max-time-sec", task.max_time_sec,
              "time limit, in seconds or like 12h (default: " +
                  std::to_string(task.default_time_sec) + ", or 30d with --checkpoints)");
  begin_options(app, "Files");
  add_list("--file-from", task.files_from,
           "[NAME=]TASK/PATH for a file that another task writes under /out, NAME=SET/INDEX/PATH "
           "for a task of a set, or no /PATH for all files; can be repeated")
      ->option_text("SOURCE");
  add_count(app, "--out-mb", task.out_mb,
            "keep the files that the program writes under /out, up to this many MiB")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{16} << 10));
  declare_scratch(app, task.scratch_mb, task.dev_null);
  begin_options(app, "Long runs");
  app.add_flag("--checkpoints", task.checkpoints,
               "save the program's state about every ten minutes, so that it survives its node and "
               "can run for 30 days");
  add_gas(app, "--checkpoint-gas", task.checkpoint_gas,
          "like --checkpoints, but save the state whenever this much gas has been used");
  auto* segments =
      add_count(app, "--segments", task.segments,
                "run the program in up to this many segments, which keep their state under /state")
          ->check(CLI::Range(1, 100'000));
  app.add_flag("--keep-state", task.keep_state,
               "keep the state of every segment, so that each can be replayed")
      ->needs(segments);
  begin_options(app, "Choice of nodes");
  add_count(app, "--nodes", task.nodes, "run on this many nodes in parallel")
      ->capture_default_str();
  app.add_flag("--gpu", task.gpu, "only on nodes with a GPU");
  add_list("--region", task.regions, "only on nodes in this region; can be repeated");
  app.add_option("--node-type", task.node_type, "only on nodes of this type")
      ->type_name("{compute,gateway,storage,validator,any}");
  add_list("--label", task.labels, "only on nodes with this label, as K=V; can be repeated")
      ->option_text("K=V");
  app.add_option("--min-health", task.min_health, "only on nodes with at least this health score");
  app.add_option("--min-bandwidth-mbps", task.min_bandwidth_mbps,
                 "only on nodes with at least this bandwidth");
  app.add_option("--max-latency-ms", task.max_latency_ms,
                 "only on nodes with at most this latency");
  app.add_option("--min-memory-gb", task.min_memory_gb,
                 "only on nodes with at least this much memory");
  app.add_option("--strategy", task.strategy, "how nodes are chosen")
      ->type_name("{weighted,round_robin,least_loaded,latency_aware,spread}");
  begin_options(app, "Scheduling");
  add_count(app, "--priority", task.priority, "priority from 0 to 9; higher runs first")
      ->check(CLI::Range(0, 9));
  add_count(app, "--max-retries", task.max_retries, "maximum number of times to retry the task");
  app.add_flag("--reuse", task.reuse,
               "reuse the result of an identical task that has already completed");
  add_list("--after", task.after, "wait for this task or set to end first; can be repeated")
      ->option_text("ID");
  app.add_option("--after-failure", task.after_failure,
                 "what to do if a task or set given with --after does not complete")
      ->option_text("ACTION")
      ->type_name("{cancel,run}");
  begin_options(app, "Naming");
  app.add_option("--name", task.name, "a name to find the task by")->check(check_utf8);
  add_list("--tag", task.tags, "a tag to find the task by, as K=V; can be repeated")
      ->option_text("K=V");
}

Result<> check(const Submission& submission) {
  if (submission.module.empty() && submission.circuit.empty()) {
    return fail(Code::invalid, "module: is required unless --circuit is given");
  }
  Result<> good = check_json("--args", submission.args, true);
  if (good) good = check_json("--inputs", submission.inputs, false);
  if (good) good = check_pairs("--env", submission.env);
  if (good) good = check_pairs("--label", submission.labels);
  if (good) good = check_pairs("--tag", submission.tags);
  for (const std::string& file : submission.files_from) {
    if (!good || split_files_from(file)) continue;
    good = fail(Code::invalid, "--file-from: '" + file +
                                   "' must be TASK/PATH, NAME=TASK/PATH, NAME=TASK or NAME=SET, "
                                   "with at least 8 characters of the id");
  }
  return good;
}

Result<> check_length(const Submission& submission, std::string_view option) {
  if (submission.has_checkpoints()) return {};
  if (submission.max_time_sec.value_or(0) > model::kMaxPlainSeconds) {
    return fail(Code::invalid, "a time limit above an hour needs " + std::string(option));
  }
  if (submission.gas.value_or(0) > model::kNoGasLimit) {
    return fail(Code::invalid, "a gas limit above 1e15 needs " + std::string(option));
  }
  return {};
}

std::optional<FilesFrom> split_files_from(const std::string& text) {
  // After a whole id, an equals sign is part of the path.
  const std::size_t equals = text.find('=');
  const bool is_named = equals != std::string::npos &&
                        !TaskId::parse(text.substr(0, text.find('/'))) &&
                        begins_with_id(text.substr(equals + 1));
  const std::string source = is_named ? text.substr(equals + 1) : text;
  const std::size_t slash = std::min(source.find('/'), source.size());
  if (!begins_with_id(source) || slash + 1 == source.size()) return std::nullopt;
  FilesFrom files{.path = {},
                  .from = source.substr(0, slash),
                  .from_path = source.substr(std::min(slash + 1, source.size()))};
  files.path = is_named ? text.substr(0, equals) : files.from_path;
  return files.path.empty() ? std::nullopt : std::optional(std::move(files));
}

std::string submission_body(const Submission& submission, const std::string& module_id,
                            const Input& input, std::span<const SentFile> files) {
  constexpr std::size_t kMaxMembers = 32;
  Json::object_t body;
  body.reserve(kMaxMembers);  // Growing an ordered object would copy the input and the files.
  if (submission.circuit.empty()) {
    body["task_type"] = "wasm_execution";
    body["module_id"] = module_id;
  } else {
    body["task_type"] = "zk_proof";
    body["circuit_id"] = submission.circuit;
  }
  add_call(body, submission, input);
  add_if_set(body, "files", files_of(files, submission.files_from));
  body["requirements"] = requirements_of(submission);
  body["limits"] = limits_of(submission);
  add_if_set(body, "verification", verification_of(submission));
  if (submission.has_checkpoints() || submission.segments) {
    warn_of_costly_auto(verification_of(submission));
  }
  if (submission.keeps_private) body["private"] = true;
  add_if_set(body, "strategy", submission.strategy);
  add_if_set(body, "seed", submission.seed);
  add_if_set(body, "priority", submission.priority);
  add_if_set(body, "max_retries", submission.max_retries);
  add_if_set(body, "name", submission.name);
  add_if_set(body, "tags", to_object(submission.tags));
  add_if_set(body, "after", submission.after);
  add_if_set(body, "after_failure", submission.after_failure);
  if (submission.reuse) body["reuse"] = true;
  add_if_set(body, "segments", submission.segments);
  if (submission.keep_state) body["keep_state"] = true;
  if (submission.checkpoints) body["checkpoints"] = true;
  add_if_set(body, "checkpoint_gas", submission.checkpoint_gas);
  if (!submission.success_codes.empty()) body["success_codes"] = submission.success_codes;
  if (submission.running_clock) body["running_clock"] = true;
  add_if_set(body, "set_id", submission.set_id);
  add_if_set(body, "set_index", submission.set_index);
  add_if_set(body, "parameters",
             Json::object_t(submission.parameters.begin(), submission.parameters.end()));
  add_if_set(body, "salt", submission.salt);
  return to_text(std::move(body));
}

std::string describe(const Parameters& parameters, std::uint64_t index) {
  std::string text = "task " + std::to_string(index);
  for (const auto& [name, value] : parameters) {
    text += &value == &parameters.front().second ? " (" : ", ";
    text += name + "=" + value;
  }
  return parameters.empty() ? text : text + ")";
}

}  // namespace vcp::cli

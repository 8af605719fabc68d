// SPDX-License-Identifier: Apache-2.0
#include "submission.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "count_option.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/json.hpp"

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

void write_pairs(json::Writer& writer, std::string_view name,
                 const std::vector<std::string>& pairs) {
  if (pairs.empty()) return;
  writer.key(name).begin_object();
  for (const std::string& pair : pairs) {
    std::size_t equals = pair.find('=');
    writer.member(pair.substr(0, equals), pair.substr(equals + 1));
  }
  writer.end_object();
}

void write_strings(json::Writer& writer, std::string_view name,
                   const std::vector<std::string>& strings) {
  if (strings.empty()) return;
  writer.key(name).begin_array();
  for (const std::string& text : strings) writer.string(text);
  writer.end_array();
}

template <class T>
void write_if(json::Writer& writer, std::string_view name, const std::optional<T>& value) {
  if (value) writer.member(name, *value);
}

void write_if(json::Writer& writer, std::string_view name, const std::string& text) {
  if (!text.empty()) writer.member(name, text);
}

void write_call(json::Writer& writer, const Submission& submission, const Input& input) {
  write_if(writer, "function", submission.function);
  if (!submission.args.empty()) writer.key("args").raw(submission.args);
  if (!submission.inputs.empty()) writer.key("inputs").raw(submission.inputs);
  if (input.bytes) writer.key("input").base64(*input.bytes);
  write_if(writer, "input_blob", input.blob_id);
  write_strings(writer, "argv", submission.argv);
  write_pairs(writer, "env", submission.env);
}

/// Files that another task writes.
struct FilesFrom {
  std::string path;  ///< where the program finds them
  std::string from;
  std::string from_path;  ///< the path of one file, or empty for all files
};

/// Splits `[NAME=]TASK/PATH` or `NAME=ID`.
std::optional<FilesFrom> split_files_from(const std::string& text) {
  constexpr std::size_t kIdLength = 36;
  const std::size_t id = TaskId::parse(text.substr(0, kIdLength)) ? 0 : text.find('=') + 1;
  FilesFrom files{.path = {}, .from = text.substr(id, kIdLength), .from_path = {}};
  const std::string rest = text.substr(std::min(id + kIdLength, text.size()));
  if (!TaskId::parse(files.from) || rest == "/" || (!rest.empty() && rest.front() != '/')) {
    return std::nullopt;
  }
  if (!rest.empty()) files.from_path = rest.substr(1);
  files.path = id == 0 ? files.from_path : text.substr(0, id - 1);
  return files.path.empty() ? std::nullopt : std::optional(std::move(files));
}

void write_files(json::Writer& writer, std::span<const SentFile> files,
                 const std::vector<std::string>& files_from) {
  if (files.empty() && files_from.empty()) return;
  writer.key("files").begin_array();
  for (const SentFile& file : files) {
    writer.begin_object().member("path", file.path);
    if (file.blob_id.empty()) {
      writer.key("base64").base64(file.bytes);
    } else {
      writer.member("blob_id", file.blob_id);
    }
    writer.end_object();
  }
  for (const std::string& each : files_from) {
    const FilesFrom files_there = split_files_from(each).value();
    writer.begin_object().member("path", files_there.path).member("from", files_there.from);
    write_if(writer, "from_path", files_there.from_path);
    writer.end_object();
  }
  writer.end_array();
}

void write_requirements(json::Writer& writer, const Submission& submission) {
  writer.key("requirements")
      .begin_object()
      .member("min_nodes", submission.nodes)
      .member("max_execution_time_sec", submission.max_time_sec)
      .member("require_gpu", submission.gpu)
      .member("require_proof", false);
  write_strings(writer, "regions", submission.regions);
  write_if(writer, "node_type", submission.node_type);
  write_pairs(writer, "labels", submission.labels);
  write_if(writer, "min_health_score", submission.min_health);
  write_if(writer, "min_bandwidth_mbps", submission.min_bandwidth_mbps);
  write_if(writer, "max_latency_ms", submission.max_latency_ms);
  write_if(writer, "min_memory_gb", submission.min_memory_gb);
  writer.end_object();
}

void write_limits(json::Writer& writer, const Submission& submission) {
  writer.key("limits").begin_object();
  write_if(writer, "gas", submission.gas);
  write_if(writer, "memory_mb", submission.memory_mb);
  write_if(writer, "output_bytes", submission.output_bytes);
  if (submission.out_mb) writer.member("files_bytes", *submission.out_mb << 20);
  writer.end_object();
}

}  // namespace

void declare(CLI::App& app, Submission& task) {
  auto* module = app.add_option("module", task.module,
                                "WebAssembly file, binary or text, or a module's name or id")
                     ->type_name("FILE");
  app.add_option("--argv,ARGS", task.argv,
                 "the program's arguments; put any that begin with - after --")
      ->allow_extra_args(false);
  app.add_option("--circuit", task.circuit,
                 "prove the input with this circuit, instead of running a module")
      ->type_name("CIRCUIT")
      ->excludes(module);
  auto* segments =
      add_count(app, "--segments", task.segments,
                "run the program in up to this many segments, which keep their state under /state")
          ->check(CLI::Range(1, 100'000));
  app.add_flag("--keep-state", task.keep_state,
               "keep the state of every segment, so that each can be replayed")
      ->needs(segments);
  declare_options(app, task);
}

void declare_options(CLI::App& app, Submission& task) {
  auto* input = app.add_option("--input", task.input,
                               "file to use as the program's input, or - for standard input")
                    ->type_name("FILE");
  app.add_option("--inputs", task.inputs, "JSON to use as the program's input")->excludes(input);
  app.add_option("--function", task.function, "exported function to call");
  app.add_option("--args", task.args, "JSON array of the function's arguments")->type_name("JSON");
  auto add_list = [&app](const char* name, std::vector<std::string>& list, const char* help) {
    app.add_option(name, list, help)->allow_extra_args(false);
  };
  add_list("--env", task.env, "an environment variable for the program, as K=V; can be repeated");
  app.add_option("--verify", task.verify, "how the result is verified")
      ->type_name("{none,quorum,refereed,recheck,auto}");
  add_count(app, "--gas", task.gas, "instruction limit, such as 1e12 (default: none)");
  add_count(app, "--memory-mb", task.memory_mb, "memory limit in MiB");
  add_count(app, "--output-bytes", task.output_bytes, "limit on the output, in bytes");
  add_list("--file-from", task.files_from,
           "[NAME=]TASK/PATH for a file that another task writes under /out, or NAME=ID for all "
           "files of a task or set; can be repeated");
  add_count(app, "--out-mb", task.out_mb,
            "keep the files that the program writes under /out, up to this many MiB")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{16} << 10));
  add_count(app, "--max-time-sec", task.max_time_sec, "time limit in seconds")
      ->capture_default_str();
  add_count(app, "--nodes", task.nodes, "run on this many nodes in parallel")
      ->capture_default_str();
  app.add_flag("--gpu", task.gpu, "only on nodes with a GPU");
  add_list("--region", task.regions, "only on nodes in this region; can be repeated");
  app.add_option("--node-type", task.node_type, "only on nodes of this type")
      ->type_name("{compute,gateway,storage,validator,any}");
  add_list("--label", task.labels, "only on nodes with this label, as K=V; can be repeated");
  app.add_option("--min-health", task.min_health, "only on nodes with at least this health score");
  app.add_option("--min-bandwidth-mbps", task.min_bandwidth_mbps,
                 "only on nodes with at least this bandwidth");
  app.add_option("--max-latency-ms", task.max_latency_ms,
                 "only on nodes with at most this latency");
  app.add_option("--min-memory-gb", task.min_memory_gb,
                 "only on nodes with at least this much memory");
  app.add_option("--strategy", task.strategy, "how nodes are chosen")
      ->type_name("{weighted,round_robin,least_loaded,latency_aware,spread}");
  add_count(app, "--priority", task.priority, "priority from 0 to 9; higher runs first")
      ->check(CLI::Range(0, 9));
  add_count(app, "--max-retries", task.max_retries, "maximum number of times to retry the task");
  app.add_option("--name", task.name, "a name to find the task by");
  add_list("--tag", task.tags, "a tag to find the task by, as K=V; can be repeated");
  add_list("--after", task.after, "wait for this task or set to end first; can be repeated");
  app.add_option("--after-failure", task.after_failure,
                 "what to do if a task or set given with --after does not complete")
      ->type_name("{cancel,run}");
  add_count(app, "--seed", task.seed,
            "seed for the program's random numbers (default: the task's id, or 0 with --reuse)");
  app.add_flag("--reuse", task.reuse,
               "reuse the result of an identical task that has already completed");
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
                                   "' must be TASK/PATH, NAME=TASK/PATH, NAME=TASK or NAME=SET");
  }
  return good;
}

std::string submission_body(const Submission& submission, const std::string& module_id,
                            const Input& input, std::span<const SentFile> files) {
  std::string body;
  json::Writer writer(body);
  writer.begin_object();
  if (submission.circuit.empty()) {
    writer.member("task_type", "wasm_execution").member("module_id", module_id);
  } else {
    writer.member("task_type", "zk_proof").member("circuit_id", submission.circuit);
  }
  write_call(writer, submission, input);
  write_files(writer, files, submission.files_from);
  write_requirements(writer, submission);
  write_limits(writer, submission);
  if (!submission.proved_under.empty()) {
    writer.key("verification").begin_object().member("mode", "proof");
    writer.member("circuit_id", submission.proved_under).end_object();
  } else if (submission.verify == "refereed") {
    writer.key("verification").begin_object().member("mode", "quorum");
    writer.member("referee", true).end_object();
  } else if (!submission.verify.empty()) {
    writer.key("verification").begin_object().member("mode", submission.verify).end_object();
  }
  if (submission.keeps_private) writer.member("private", true);
  write_if(writer, "strategy", submission.strategy);
  write_if(writer, "seed", submission.seed);
  write_if(writer, "priority", submission.priority);
  write_if(writer, "max_retries", submission.max_retries);
  write_if(writer, "name", submission.name);
  write_pairs(writer, "tags", submission.tags);
  write_strings(writer, "after", submission.after);
  write_if(writer, "after_failure", submission.after_failure);
  if (submission.reuse) writer.member("reuse", true);
  write_if(writer, "segments", submission.segments);
  if (submission.keep_state) writer.member("keep_state", true);
  write_if(writer, "set_id", submission.set_id);
  write_if(writer, "set_index", submission.set_index);
  if (!submission.parameters.empty()) {
    writer.key("parameters").begin_object();
    for (const auto& [name, value] : submission.parameters) writer.member(name, value);
    writer.end_object();
  }
  writer.end_object();
  return body;
}

}  // namespace vcp::cli

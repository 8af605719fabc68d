// SPDX-License-Identifier: Apache-2.0
#include "expectation.hpp"

#include <filesystem>
#include <map>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/files/files.hpp"
#include "base/json/exact.hpp"
#include "base/options.hpp"
#include "expected_limits.hpp"
#include "files.hpp"
#include "folder.hpp"
#include "tasks/submission.hpp"
#include "tasks/task_files.hpp"
#include "trust.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm2r1cs/opening.hpp"

namespace vcp::cli {

namespace {

constexpr std::uint64_t kMaxExpectedOutMb = std::uint64_t{16} << 10;

/// Returns the JSON text without surrounding white space, or nullopt if it is not valid JSON.
std::optional<std::string> trimmed_json(const std::string& text) {
  json::Document document;
  const auto value = document.parse(text);
  return value ? std::optional(std::string(value->source())) : std::nullopt;
}

/// Converts a `--verify` value to the JSON of a submission's `verification` member.
std::optional<std::string> verification_json(const std::string& value) {
  if (value == "refereed") return R"({"mode":"quorum","referee":true})";
  for (const std::string_view mode : {"none", "quorum", "recheck", "auto", "proof"}) {
    if (value == mode) return R"({"mode":)" + json::quote(mode) + "}";
  }
  return value.starts_with('{') ? trimmed_json(value) : std::nullopt;
}

std::string check_json_option(const std::string& text) {
  return trimmed_json(text) ? "" : "is not JSON";
}

/// Accepts only a file or a full id. Resolving a name would require trusting the server.
std::string check_local_module(const std::string& module) {
  std::error_code ignored;
  const bool is_known = Digest::parse(module) || std::filesystem::is_regular_file(module, ignored);
  return is_known ? "" : "'" + module + "' is neither a file nor a full module id";
}

/// Accepts only a full id. Resolving a prefix would require trusting the server.
std::string check_whole_task_id(const std::string& id) {
  return TaskId::parse(id) ? "" : "'" + id + "' is not a full task id";
}

std::string check_commitment_option(const std::string& text) {
  const auto number = wasm2r1cs::read_field_element(text);
  return number ? "" : number.error().message;
}

void declare_expected_call(CLI::App& verb, ExpectationArguments& asked) {
  const auto is_pair = [](const std::string& pair) {
    return pair.contains('=') ? "" : "is not K=V";
  };
  verb.add_option("--task", asked.task, "the task's full id")
      ->type_name("TASK")
      ->check(check_whole_task_id);
  verb.add_option("--module", asked.module_id, "the module's file, or its id")
      ->type_name("MODULE")
      ->check(check_local_module);
  add_text(verb, "--function", asked.function, "the function that was called")->check(check_utf8);
  verb.add_option("--args", asked.args, "JSON array of the function's arguments")
      ->type_name("JSON")
      ->check(check_json_option);
  verb.add_option("--argv,ARGS", asked.argv,
                  "the program's arguments; put any that begin with - after --")
      ->option_text("ARG")
      ->check(check_utf8)
      ->allow_extra_args(false);
  verb.add_option("--env", asked.env, "an environment variable, as K=V; can be repeated")
      ->option_text("K=V")
      ->check(is_pair)
      ->check(check_utf8)
      ->allow_extra_args(false);
  CLI::Option* const input =
      verb.add_option("--input", asked.input, "file with the input, or - for standard input")
          ->type_name("FILE");
  verb.add_option("--inputs", asked.inputs, "JSON that was used as the input")
      ->option_text("JSON")
      ->check(check_json_option)
      ->excludes(input);
  declare_files(verb, asked.files);
  verb.add_option("--source", asked.sources,
                  "full id of a task whose files this task read; can be repeated")
      ->check(check_whole_task_id)
      ->allow_extra_args(false);
  verb.add_option("--commitment", asked.commitment, "the commitment to the private arguments")
      ->check(check_commitment_option);
}

void declare_expected_terms(CLI::App& verb, ExpectationArguments& asked) {
  const auto is_verification = [](const std::string& value) {
    return verification_json(value) ? "" : "is neither a mode nor a JSON object";
  };
  verb.add_option("--verify", asked.verify,
                  "the requested verification, as a mode or a JSON object")
      ->option_text("MODE")
      ->type_name("{none,quorum,refereed,recheck,auto,proof}")
      ->check(is_verification);
  add_count(verb, "--gas", asked.gas, "the task's instruction limit");
  add_count(verb, "--memory-mb", asked.memory_mb, "the task's memory limit in MiB");
  add_count(verb, "--output-bytes", asked.output_bytes, "the task's output limit in bytes");
  add_count(verb, "--out-mb", asked.out_mb, "the task's limit on files under /out, in MiB")
      ->check(CLI::Range(std::uint64_t{1}, kMaxExpectedOutMb));
  add_count(verb, "--scratch-mb", asked.scratch_mb, "the task's scratch space in MiB")
      ->check(CLI::Range(std::uint64_t{1}, kMaxExpectedOutMb));
  add_count(verb, "--files-bytes", asked.files_bytes, "the limit on files under /out, in bytes")
      ->excludes("--out-mb");
  add_count(verb, "--scratch-bytes", asked.scratch_bytes, "the task's scratch space in bytes")
      ->excludes("--scratch-mb");
  verb.add_flag("--dev-null", asked.dev_null, "the task had /dev/null");
  declare_codes_and_clock(verb, asked.success_codes, asked.running_clock);
  add_count(verb, "--seed", asked.seed, "the task's seed");
  add_count(verb, "--nodes", asked.nodes, "how many nodes ran the task in parallel");
  add_count(verb, "--segments", asked.segments,
            "the task ended a run of at most this many segments; --task, --file and --seed then "
            "describe the first segment");
  verb.add_flag("--checkpoints", asked.checkpoints, "the task had checkpoints");
  add_count(verb, "--checkpoint-gas", asked.checkpoint_gas,
            "the gas of the task's stretches; implies --checkpoints");
  verb.add_flag("--reuse", asked.reuse,
                "the task was allowed to reuse the result of an identical task");
  verb.add_flag("--exact", asked.exact,
                "require that flags omitted here were also omitted from the submission");
}

void write_hashed(json::Writer& writer, std::string_view name, std::string_view bytes) {
  writer.key(name).begin_object().member("sha256", sha256(bytes).to_string());
  writer.member("size", bytes.size()).end_object();
}

Result<> write_hashed_file(json::Writer& writer, std::string_view name, const std::string& path) {
  VCP_TRY_ASSIGN(const auto bytes, read_file(path, kMaxInputBytes));
  write_hashed(writer, name, bytes);
  return {};
}

void write_text_list(json::Writer& writer, std::string_view name,
                     const std::vector<std::string>& texts) {
  writer.key(name).begin_array();
  for (const std::string& text : texts) writer.string(text);
  writer.end_array();
}

void write_expected_call(json::Writer& writer, const ExpectationArguments& asked) {
  if (asked.task) writer.member("task_id", canonical_task_id(*asked.task));
  if (asked.module_id) writer.member("module_id", asked.module_id);
  if (asked.function || asked.exact) writer.member("function", asked.function);
  if (asked.args || asked.exact) writer.member("args", asked.args.value_or(""));
  if (asked.commitment) {
    writer.member("commitment",
                  wasm2r1cs::read_field_element(*asked.commitment).value().to_decimal());
  }
  if (!asked.argv.empty() || asked.exact) write_text_list(writer, "argv", asked.argv);
  if (asked.env.empty() && !asked.exact) return;
  std::map<std::string, std::string> variables;
  for (const std::string& pair : asked.env) {
    const std::size_t equals = pair.find('=');
    variables[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  writer.key("env").begin_object();
  for (const auto& [name, value] : variables) writer.member(name, value);
  writer.end_object();
}

void write_expected_terms(json::Writer& writer, const ExpectationArguments& asked) {
  if (asked.verify || asked.exact) {
    writer.key("verification").raw(verification_json(asked.verify.value_or("none")).value());
  }
  if (asked.seed || asked.exact) writer.member("seed", asked.seed);
  if (asked.nodes || asked.exact) writer.member("size", asked.nodes.value_or(1));
  if (asked.segments || asked.exact) writer.member("segments", asked.segments.has_value());
  if (asked.reuse || asked.exact) writer.member("reuse", asked.reuse);
  const bool has_checkpoints = asked.checkpoints || asked.checkpoint_gas;
  if (has_checkpoints || asked.exact) writer.member("checkpoints", has_checkpoints);
  if (asked.checkpoint_gas || asked.exact) writer.member("checkpoint_gas", asked.checkpoint_gas);
}

/// With `--exact`, an option that neither side has is left out, so that the report omits it too.
void write_expected_options(json::Writer& writer, const ExpectationArguments& asked,
                            const json::Value& receipt) {
  if (asked.running_clock || (asked.exact && receipt.find("running_clock"))) {
    writer.member("running_clock", asked.running_clock);
  }
  if (!asked.success_codes.empty() || (asked.exact && receipt.find("success_codes"))) {
    writer.key("success_codes").begin_array();
    for (const std::uint32_t code : asked.success_codes) writer.value(code);
    writer.end_array();
  }
}

Result<> write_expected_files(json::Writer& writer, const ExpectationArguments& asked) {
  const bool has_no_sources = asked.exact && asked.sources.empty();
  if (has_no_sources) writer.member("sources", nullptr);
  std::vector<std::string> sources = asked.sources;
  for (std::string& id : sources) id = canonical_task_id(id);
  if (!sources.empty()) write_text_list(writer, "sources", sources);
  if (!asked.files.empty() || has_no_sources) {
    VCP_TRY_ASSIGN(const auto files, map_files(asked.files));
    writer.key("files").raw(to_json(list_local_files(files)));
  }
  if (asked.input) return write_hashed_file(writer, "input", *asked.input);
  if (asked.inputs) write_hashed(writer, "input", trimmed_json(*asked.inputs).value());
  if (!asked.inputs && asked.exact) write_hashed(writer, "input", "");
  return {};
}

/// Removes the newline that `vcp submit --prove` prints after the JSON array of a call's results.
std::string_view without_printed_newline(std::string_view output, const json::Value& receipt) {
  const bool is_proved_call = !text_at(receipt, "verification.constraints_sha256").empty();
  const bool has_one_more = output.starts_with('[') && output.ends_with("]\n") &&
                            text_at(receipt, "output.size") == std::to_string(output.size() - 1);
  return is_proved_call && has_one_more ? output.substr(0, output.size() - 1) : output;
}

Result<> write_expected_result(json::Writer& writer, const ExpectationArguments& received,
                               const json::Value& receipt) {
  if (received.exit_code) writer.member("exit_code", received.exit_code);
  if (received.out) {
    VCP_TRY_ASSIGN(const auto files, list_received_files(*received.out));
    const std::string list = to_json(files);
    writer.key("output_files").raw(list).key("file_contents").raw(list);
  }
  if (!received.output) return {};
  VCP_TRY_ASSIGN(const auto output, read_file(*received.output, kMaxInputBytes));
  write_hashed(writer, "output", without_printed_newline(output, receipt));
  return {};
}

}  // namespace

void declare_expectation(CLI::App& verb, ExpectationArguments& arguments) {
  begin_options(verb, "The expected call");
  declare_expected_call(verb, arguments);
  begin_options(verb, "The expected settings");
  declare_expected_terms(verb, arguments);
  begin_options(verb, "The expected result");
  verb.add_option("--output", arguments.output,
                  "file with the output that you received, or - for standard input")
      ->type_name("FILE");
  verb.add_option("--out", arguments.out, "folder with the files that you received, and no others")
      ->type_name("DIR")
      ->check(CLI::ExistingDirectory);
  verb.add_option("--exit-code", arguments.exit_code, "the exit code that you received");
  // An empty value would count as omitted, and its comparison would be skipped.
  const auto not_empty = [](const std::string& value) { return value.empty() ? "is empty" : ""; };
  for (const char* const name :
       {"--input", "--output", "--gas", "--memory-mb", "--output-bytes", "--files-bytes",
        "--scratch-bytes", "--seed", "--nodes", "--segments", "--checkpoint-gas", "--exit-code"}) {
    verb.get_option(name)->check(not_empty);
  }
}

Result<log::Expectation> read_expectation(const ExpectationArguments& arguments,
                                          const json::Value& receipt) {
  std::string asked;
  json::Writer request(asked);
  request.begin_object();
  write_expected_call(request, arguments);
  write_expected_terms(request, arguments);
  write_expected_options(request, arguments, receipt);
  write_expected_limits(request, arguments, receipt);
  Result<> written = write_expected_files(request, arguments);
  request.end_object();

  std::string received;
  json::Writer result(received);
  result.begin_object();
  if (written) written = write_expected_result(result, arguments, receipt);
  result.end_object();
  VCP_TRY(written);
  return log::Expectation{.asked = std::move(asked), .received = std::move(received)};
}

}  // namespace vcp::cli

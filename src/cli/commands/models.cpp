// SPDX-License-Identifier: Apache-2.0
// vcp models: the arguments of the commands that run the inference program on a model's files.
#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <string_view>

#include "base/files/files.hpp"
#include "base/shared_lists.hpp"
#include "command.hpp"
#include "models/jobs.hpp"
#include "models/openai.hpp"
#include "models/vectors.hpp"
#include "sets/job_repair.hpp"
#include "sweep/sweep_checks.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

/// The options of `vcp submit` that also make sense for a model.
constexpr auto kModelTaskOptions = std::to_array<std::string_view>(
    {"--verify", "--gas", "--memory-mb", "--max-time-sec", "--checkpoints", "--checkpoint-gas",
     "--region", "--label", "--priority", "--name", "--tag", "--seed", "--reuse", "--timeout",
     "--keep-trying"});

constexpr std::uint32_t kModelTimeSec = 3600;

struct ModelArguments : ModelJob {
  // Only for `embed`.
  std::optional<std::string> prefix = {};
  std::optional<std::uint32_t> dimensions = {};

  // Only for `classify`.
  std::uint32_t top = 5;

  // Only for `transcribe`.
  std::string language = {};
  bool translates = false;

  // Only for `generate`.
  std::optional<std::string> prompt = {};
  std::uint32_t max_tokens = 256;
  std::string temperature = "0";
  std::optional<std::string> system = {};
  std::string date = {};
  bool is_raw = false;
  bool json = false;

  // Only for `batch`.
  std::string output = {};
};

/// A subcommand of `vcp models`, with the values of its options.
struct ModelCommand {
  CLI::App& app;
  ModelArguments& arguments;
};

using RunModelCommand = std::function<Result<Exit>(Session&, ModelArguments&)>;

/// Adds a command with the options that all have.
ModelCommand add_model_command(const Group& models, const Verb& verb, const RunModelCommand& run) {
  const auto arguments = std::make_shared<ModelArguments>();
  CLI::App& app =
      *models.add(verb, arguments, [run](Session& s, ModelArguments& given) -> Result<Exit> {
        const Result<> good = check(given.request.task);
        if (!good) return usage_error(good.error().message);
        if (given.target.repair) {
          if (given.request.no_wait) return usage_error(kRepairNeedsWaiting);
          VCP_TRY(check_support_for_repair(s, "submitted"));
        }
        return run(s, given);
      });
  ModelRequest& request = arguments->request;
  request.model = default_model(verb.name);
  request.task.module = "infer";
  request.task.default_time_sec = kModelTimeSec;
  request.task.argv = {verb.name};
  begin_options(app, "Model");
  app.add_option("--model", request.model,
                 "the model: NAME[@REVISION] on huggingface.co, a folder or an .onnx file")
      ->type_name("MODEL")
      ->capture_default_str();
  app.add_option("--weights", request.weights,
                 "the model's file of weights to use, such as onnx/model_quantized.onnx")
      ->type_name("NAME")
      ->check(check_utf8);
  add_repeated(app, "--ignore-setting", request.ignored_settings,
               "run the model although the program does not know this setting; can be repeated")
      ->type_name("NAME")
      ->check(check_utf8);
  add_path(app, "--program", request.task.module, "the inference program: a file, a name or an id")
      ->capture_default_str();
  add_count(app, "--per-task", arguments->per_task,
            "the most items in one task; limits then apply to all of them together (default: as "
            "many as suit the model)")
      ->check(CLI::Range(1, 1'000'000));
  declare_options(app, request.task);
  for (CLI::Option* option : app.get_options()) {
    const bool is_kept = option == app.get_help_ptr() || option->get_group() == "Model" ||
                         std::ranges::count(kModelTaskOptions, option->get_name()) > 0;
    if (!is_kept) app.remove_option(option);
  }
  app.get_option("--memory-mb")->description("memory limit in MiB (default: enough for the model)");
  begin_options(app, "Options");
  return {.app = app, .arguments = *arguments};
}

/// Declares where the items come from, and where their results go.
CLI::Option* declare_items(const ModelCommand& command, const std::string& name,
                           const std::string& what) {
  begin_options(command.app, "Items and results");
  CLI::Option* const inputs =
      command.app
          .add_option(name, command.arguments.source.path,
                      what + ": a folder, one file, or a table in CSV or JSON Lines")
          ->check(CLI::ExistingPath.description(""))
          ->type_name("PATH")
          ->required();
  command.app
      .add_option("--column", command.arguments.source.column,
                  "the column or member of that table with the texts, or the paths of files "
                  "(default: the only column, or the member text)")
      ->type_name("NAME");
  command.app.add_option("--encoding", command.arguments.source.encoding, kEncodingHelp)
      ->type_name("NAME");
  declare(command.app, command.arguments.target);
  command.app.add_flag("--no-wait", command.arguments.request.no_wait,
                       "print the set's id and exit");
  begin_options(command.app, "Options");
  return inputs;
}

/// Passes an option on to the program, unless its value is empty.
void pass_option(ModelArguments& arguments, const std::string& option, const std::string& value) {
  if (!value.empty()) arguments.request.task.argv.push_back(option + "=" + value);
}

void add_embed(const Group& models) {
  const ModelCommand command = add_model_command(
      models,
      {"embed", "Turn texts into vectors", kWaits, "abstracts.csv --column text --npy vectors.npy"},
      [](Session& s, ModelArguments& given) {
        if (given.prefix) given.request.task.argv.push_back("--prefix=" + *given.prefix);
        if (given.dimensions) pass_option(given, "--dimensions", std::to_string(*given.dimensions));
        return run_model_job(s, given);
      });
  const auto& [app, arguments] = command;
  declare_items(command, "texts", "UTF-8 texts");
  app.add_option("--prefix", arguments.prefix, "text to put before each text, such as 'query: '")
      ->check(check_utf8);
  add_count(app, "--dimensions", arguments.dimensions, "keep only this many numbers of each vector")
      ->check(CLI::Range(1, 1'000'000));
  declare_npy(app, arguments.npy)->excludes("--no-wait");
}

void add_rerank(const Group& models) {
  const ModelCommand command =
      add_model_command(models,
                        {"rerank", "Score how well each text answers a query", kWaits,
                         "'How do bees navigate?' texts/"},
                        run_model_job);
  command.app.add_option("query", command.arguments.query, "the query")
      ->check(check_utf8)
      ->required();
  declare_items(command, "texts", "UTF-8 texts");
}

void add_classify(const Group& models) {
  const ModelCommand command = add_model_command(
      models,
      {"classify", "Find the classes of images or texts", kWaits, "photos/ --csv classes.csv"},
      [](Session& s, ModelArguments& given) {
        pass_option(given, "--top", std::to_string(given.top));
        return run_model_job(s, given);
      });
  const auto& [app, arguments] = command;
  declare_items(command, "items", "JPEG, PNG and WebP images, or texts for a model of texts");
  add_count(app, "--top", arguments.top, "number of classes to list for each item")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  add_path(app, "--labels", arguments.request.labels, "file with the name of each class on a line")
      ->check(CLI::ExistingFile);
}

void add_transcribe(const Group& models) {
  const ModelCommand command = add_model_command(
      models, {"transcribe", "Turn speech into text", kWaits, "interviews/ --out transcripts"},
      [](Session& s, ModelArguments& given) {
        pass_option(given, "--language", given.language);
        if (given.translates) given.request.task.argv.emplace_back("--translate");
        return run_model_job(s, given);
      });
  const auto& [app, arguments] = command;
  declare_items(command, "recordings",
                "WAV, FLAC, MP3, M4A, AAC, Ogg, AIFF or CAF files, or videos");
  app.add_option("--language", arguments.language, "the language, such as en (default: detect it)")
      ->type_name("CODE")
      ->check(check_utf8);
  app.add_flag("--translate", arguments.translates, "translate the speech into English");
}

Result<Exit> generate_text(Session& session, ModelArguments& arguments) {
  pass_option(arguments, "--max-tokens", std::to_string(arguments.max_tokens));
  pass_option(arguments, "--temperature", arguments.temperature);
  std::vector<std::string>& argv = arguments.request.task.argv;
  if (arguments.system) argv.push_back("--system=" + *arguments.system);
  pass_option(arguments, "--date", arguments.date);
  if (arguments.is_raw) argv.emplace_back("--raw");
  if (!arguments.source.path.empty()) return run_model_job(session, arguments);
  if (!arguments.prompt) return usage_error("prompt is required, unless --prompts is given");
  VCP_TRY_ASSIGN(std::string prompt, *arguments.prompt == "-" ? read_standard_input(kMaxInputBytes)
                                                              : *arguments.prompt);
  return run_model_task(session, arguments, std::move(prompt), arguments.json);
}

void add_generate(const Group& models) {
  const ModelCommand command = add_model_command(
      models,
      {"generate", "Answer prompts with a language model", kWaits, "'Why is the sky blue?'"},
      generate_text);
  const auto& [app, arguments] = command;
  auto* prompt = app.add_option("prompt", arguments.prompt, "the prompt, or - for standard input");
  auto* many = declare_items(command, "--prompts", "many prompts")->required(false);
  many->excludes(prompt);
  // Here --raw is about the prompt, so the option for tables gives way.
  app.remove_option(app.get_option("--raw"));
  for (const char* name : {"--column", "--csv", "--encoding", "--out", "--per-task", "--repair"}) {
    app.get_option(name)->needs(many);
  }
  app.get_option("--no-wait")->description("print the id of the task or the set, and exit");
  add_count(app, "--max-tokens", arguments.max_tokens, "maximum length of the answer")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app.add_option("--temperature", arguments.temperature,
                 "0 takes the most probable tokens; above 0, they are drawn using the task's seed")
      ->check(CLI::Range(0.0, 100.0).description(""))
      ->type_name("FLOAT")
      ->capture_default_str();
  auto* system = app.add_option("--system", arguments.system, "the chat's system message")
                     ->option_text("TEXT")
                     ->check(check_utf8);
  app.add_option("--date", arguments.date, "today's date for chat templates, as YYYY-MM-DD")
      ->type_name("DATE")
      ->check(check_utf8);
  app.add_flag("--raw", arguments.is_raw, "continue the prompt, without the chat template")
      ->excludes(system);
  add_json(app, arguments.json, "print the task as JSON instead of its output")->excludes(many);
}

void add_request_file(const Group& models) {
  const auto [app, arguments] =
      add_model_command(models,
                        {"batch", "Answer a file of requests in the format of OpenAI's batch API",
                         kWaits, "requests.jsonl -o responses.jsonl"},
                        [](Session& s, ModelArguments& given) -> Result<Exit> {
                          VCP_TRY(check_result_file(given.output, {given.source.path}));
                          return run_request_file(s, given.request, given.source, given.output,
                                                  given.per_task, given.target.repair);
                        });
  app.get_option("--model")->description("the model for all requests, instead of those they name");
  app.add_option("--encoding", arguments.source.encoding, kEncodingHelp)->type_name("NAME");
  add_path(app, "requests", arguments.source.path,
           "JSON Lines with requests for /v1/embeddings and /v1/chat/completions")
      ->required();
  add_path(app, "-o,--output", arguments.output, "write the responses to this file");
  declare_repair(app, arguments.target.repair);
}

}  // namespace

void add_models(const Group& root) {
  const Group models = root.add_group("models", "Run models from huggingface.co on the mesh");
  add_embed(models);
  add_rerank(models);
  add_classify(models);
  const ModelCommand entities = add_model_command(
      models, {"entities", "Find names of people and places in texts", kWaits, "texts/"},
      run_model_job);
  declare_items(entities, "texts", "UTF-8 texts");
  add_transcribe(models);
  add_generate(models);
  const ModelCommand tensors = add_model_command(
      models, {"run", "Run any ONNX model on raw tensors", kWaits, "--model net.onnx tensors/"},
      run_model_job);
  declare_items(tensors, "tensors", "safetensors, .npy, or JSON objects of named arrays");
  tensors.app.get_option("--model")->required();
  add_request_file(models);
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
// vcp models: submits tasks that run the inference program on a model's files.
#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string_view>

#include "command.hpp"
#include "commands/modules.hpp"
#include "count_option.hpp"
#include "files/files.hpp"
#include "model_files.hpp"
#include "output/print.hpp"
#include "submit/delivery.hpp"
#include "submit/task_files.hpp"
#include "sweep/set_submit.hpp"
#include "text_option.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

/// The options of `vcp submit` that also make sense for a model.
constexpr auto kModelTaskOptions = std::to_array<std::string_view>(
    {"--verify", "--gas", "--memory-mb", "--max-time-sec", "--checkpoints", "--checkpoint-gas",
     "--region", "--label", "--priority", "--name", "--tag", "--seed", "--reuse"});

constexpr std::uint32_t kModelTimeSec = 3600;

struct ModelArguments {
  std::string model;
  SweepArguments sweep = {};  ///< `generate` uses only its `pattern` and `no_wait`

  // Only for `embed`.
  std::string prefix = {};

  // Only for `classify`.
  std::uint32_t top = 5;
  std::string labels = {};

  // Only for `generate`.
  std::string prompt = {};
  std::uint32_t max_tokens = 256;
  std::string temperature = "0";
  std::optional<std::string> system = {};
  bool is_raw = false;
  bool json = false;
};

void declare_model(CLI::App& app, ModelArguments& arguments) {
  Submission& task = arguments.sweep.pattern;
  task.module = "infer";
  task.default_time_sec = kModelTimeSec;
  declare_options(app, task);
  for (CLI::Option* option : app.get_options()) {
    const bool is_kept = option == app.get_help_ptr() ||
                         std::ranges::count(kModelTaskOptions, option->get_name()) > 0;
    if (!is_kept) app.remove_option(option);
  }
  app.get_option("--memory-mb")->description("memory limit in MiB (default: enough for the model)");
  app.add_option("--model", arguments.model, "the model's name on huggingface.co, or its folder")
      ->type_name("MODEL")
      ->capture_default_str();
  app.add_option("--program", task.module, "the inference program: a file, a name or an id")
      ->type_name("FILE")
      ->capture_default_str();
}

/// Completes a task with the program's id, and with the files and the memory of the model.
Result<> add_model(Session& session, const std::string& model, Submission& task) {
  VCP_TRY(check_length(task));
  // Look for the program first, because a download may take minutes.
  const auto program = find_module(session, task.module);
  if (!program && program.error().code == Code::not_found) {
    return fail(Code::not_found,
                program.error().message + "; build and publish it with clients/inference/publish");
  }
  VCP_TRY(program);
  task.module = program->module_id;
  VCP_TRY_ASSIGN(const ModelFiles found, find_model(model));
  task.files.insert(task.files.end(), found.files.begin(), found.files.end());
  task.memory_mb = task.memory_mb.value_or(found.memory_mb);
  return {};
}

/// Runs the program with `argv` on each file of the folder, as a set.
Result<Exit> run_model_on_folder(Session& session, const CLI::App& app, ModelArguments& arguments,
                                 std::vector<std::string> argv) {
  Submission& task = arguments.sweep.pattern;
  if (const Result<> good = check(task); !good) return usage_error(good.error().message);
  task.argv = std::move(argv);
  task.seed = task.seed.value_or(0);  // Nothing is random, and equal tasks then use equal gas.
  if (!arguments.labels.empty()) task.files.push_back("model/labels.txt=" + arguments.labels);
  VCP_TRY(add_model(session, arguments.model, task));
  return submit_folder(session, app, arguments.sweep);
}

Result<Exit> generate_text(Session& session, ModelArguments& arguments) {
  Submission& task = arguments.sweep.pattern;
  if (const Result<> good = check(task); !good) return usage_error(good.error().message);
  task.argv = {"generate", "--max-tokens=" + std::to_string(arguments.max_tokens),
               "--temperature=" + arguments.temperature};
  if (arguments.system) task.argv.push_back("--system=" + *arguments.system);
  if (arguments.is_raw) task.argv.emplace_back("--raw");
  if (arguments.prompt == "-") {
    VCP_TRY_ASSIGN(arguments.prompt, read_standard_input(kMaxInputBytes));
  }
  VCP_TRY(add_model(session, arguments.model, task));
  VCP_TRY_ASSIGN(const auto files, map_files(task.files));
  VCP_TRY_ASSIGN(const auto sent, send_files(session, files));
  const std::string body = submission_body(task, task.module, {.bytes = arguments.prompt}, sent);
  const auto response = session.post("/tasks", body, "application/json");
  if (!response || arguments.sweep.no_wait) {
    return print_member(response, "task_id", arguments.json);
  }
  return deliver(session, *response, arguments.json, "");
}

void declare_model_set(CLI::App& app, ModelArguments& arguments, const std::string& folder_help) {
  declare_model(app, arguments);
  app.add_option("folder", arguments.sweep.folder, folder_help)
      ->check(CLI::ExistingDirectory.description(""))
      ->type_name("FOLDER")
      ->required();
  declare(app, arguments.sweep.target);
  app.add_flag("--no-wait", arguments.sweep.no_wait, "print the set's id and exit");
}

void add_embed(CLI::App& models, Commands& commands) {
  CLI::App* app = models.add_subcommand("embed", "Turn each text in a folder into a vector");
  auto arguments = std::make_shared<ModelArguments>();
  arguments->model = "sentence-transformers/all-MiniLM-L6-v2";
  declare_model_set(*app, *arguments, "folder of UTF-8 text files");
  app->add_option("--prefix", arguments->prefix, "text to put before each text, such as 'query: '")
      ->check(check_utf8);
  commands.push_back({app, [app, arguments](Session& s) {
                        std::vector<std::string> argv{"embed"};
                        if (!arguments->prefix.empty())
                          argv.push_back("--prefix=" + arguments->prefix);
                        return run_model_on_folder(s, *app, *arguments, std::move(argv));
                      }});
}

void add_classify(CLI::App& models, Commands& commands) {
  CLI::App* app = models.add_subcommand("classify", "Find the classes of each image in a folder");
  auto arguments = std::make_shared<ModelArguments>();
  arguments->model = "timm/resnet18.a1_in1k";
  declare_model_set(*app, *arguments, "folder of JPEG and PNG files");
  add_count(*app, "--top", arguments->top, "number of classes to list for each image")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app->add_option("--labels", arguments->labels, "file with the name of each class on a line")
      ->type_name("FILE")
      ->check(CLI::ExistingFile);
  commands.push_back({app, [app, arguments](Session& s) {
                        const std::string top = "--top=" + std::to_string(arguments->top);
                        return run_model_on_folder(s, *app, *arguments, {"classify", top});
                      }});
}

void add_generate(CLI::App& models, Commands& commands) {
  CLI::App* app = models.add_subcommand("generate", "Answer a prompt with a language model");
  auto arguments = std::make_shared<ModelArguments>();
  arguments->model = "HuggingFaceTB/SmolLM2-135M-Instruct";
  declare_model(*app, *arguments);
  app->add_option("prompt", arguments->prompt, "the prompt, or - for standard input")->required();
  add_count(*app, "--max-tokens", arguments->max_tokens, "maximum length of the answer")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app->add_option("--temperature", arguments->temperature,
                  "0 takes the most probable tokens; above 0, they are drawn using the task's seed")
      ->check(CLI::Range(0.0, 100.0).description(""))
      ->type_name("FLOAT")
      ->capture_default_str();
  auto* system = app->add_option("--system", arguments->system, "the chat's system message")
                     ->check(check_utf8);
  app->add_flag("--raw", arguments->is_raw, "continue the prompt, without the chat template")
      ->excludes(system);
  app->add_flag("--no-wait", arguments->sweep.no_wait, "print the task's id and exit");
  app->add_flag("--json", arguments->json, "print the task as JSON instead of its output");
  commands.push_back({app, [arguments](Session& s) { return generate_text(s, *arguments); }});
}

}  // namespace

void add_models(CLI::App& app, Commands& commands) {
  CLI::App* models = app.add_subcommand("models", "Run models from huggingface.co on the mesh");
  add_embed(*models, commands);
  add_classify(*models, commands);
  add_generate(*models, commands);
}

}  // namespace vcp::cli

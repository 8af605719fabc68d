// SPDX-License-Identifier: Apache-2.0
#include <optional>

#include "api/modules.hpp"
#include "api/responses.hpp"
#include "base/files/files.hpp"
#include "base/files/output_file.hpp"
#include "command.hpp"
#include "proofs/commitments.hpp"
#include "proofs/proved_call.hpp"
#include "tasks/delivery.hpp"
#include "tasks/doubt.hpp"
#include "tasks/run_ids.hpp"
#include "tasks/scripts/packages.hpp"
#include "tasks/scripts/script_modules.hpp"
#include "tasks/submission.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

struct SubmitArguments {
  Submission submission;
  std::string out;  ///< the folder for output files; if empty, they stay on the server
  std::vector<std::string> packages;
  bool wait = false;
  bool no_wait = false;
  bool json = false;
  std::optional<std::string> prove = {};  ///< the name of a circuit's files
  SaltArguments salt = {};
};

/// Returns an error message if a flag conflicts with `--prove` or requires it, and otherwise "".
std::string_view find_proving_conflict(const SubmitArguments& arguments) {
  if (!arguments.prove) return arguments.salt.are_given() ? "a salt needs --prove NAME" : "";
  if (arguments.prove->empty()) return "--prove: the name is empty";
  if (!arguments.submission.files.empty()) return "--file: a proved call cannot read files";
  if (arguments.submission.has_checkpoints()) return "--checkpoints: a proved call cannot pause";
  if (arguments.submission.scratch_mb) return "--scratch-mb: a proved call writes no files";
  return arguments.submission.out_mb ? "--out: a proved call writes no files" : "";
}

/// Returns whether standard input is implicitly the task's input.
bool takes_standard_input(const Submission& submission) {
  const bool is_call = !submission.function.empty() || !submission.args.empty();
  return submission.input.empty() && submission.inputs.empty() && !is_call && has_standard_input();
}

/// Returns whether a program can read its input, assuming so if the server does not say. If it
/// cannot, vcp must not consume the input of an enclosing shell loop or wait for a pipe to close.
bool can_read(const ModuleSummary& module) {
  return module.abi != "wasi-command" || may_import(module, "fd_read") ||
         may_import(module, "fd_pread");
}

struct Program {
  std::string module_id = {};  ///< empty for a circuit
  bool can_read = true;
};

Result<Program> find_program(Session& session, const Submission& submission) {
  const std::string& module = submission.module;
  if (module.empty()) return Program();
  if (Digest::parse(module) && !takes_standard_input(submission)) {
    return Program{.module_id = module};
  }
  VCP_TRY_ASSIGN(const auto found, find_module(session, module));
  return Program{.module_id = found.module_id, .can_read = can_read(found)};
}

Result<Input> read_input(Session& session, const Submission& submission, const Program& program) {
  const bool implied = program.can_read && takes_standard_input(submission);
  if (submission.input.empty() && !implied) return Input();
  VCP_TRY_ASSIGN(auto bytes, implied ? read_standard_input(kMaxInputBytes)
                                     : read_file(submission.input, kMaxInputBytes));
  if (bytes.size() <= kMaxInlineInputBytes) return Input{.bytes = std::move(bytes)};
  return upload_input(session, bytes);
}

Result<Exit> submit(Session& session, SubmitArguments& arguments) {
  if (!arguments.out.empty() && !arguments.submission.out_mb) {
    arguments.submission.out_mb = kDefaultOutMb;
  }
  if (auto good = check(arguments.submission); !good) return usage_error(good.error().message);
  if (const auto conflict = find_proving_conflict(arguments); !conflict.empty()) {
    return usage_error(conflict);
  }
  if (!arguments.packages.empty() && !starts_python_program(arguments.submission.argv)) {
    return usage_error("--package: the arguments must begin with a script, -c CODE or -m MODULE");
  }
  VCP_TRY(check_length(arguments.submission));
  if (!arguments.out.empty()) {
    VCP_TRY(make_folder(arguments.out));
  }
  VCP_TRY_ASSIGN(const auto program, find_program(session, arguments.submission));
  VCP_TRY_ASSIGN(const auto input, read_input(session, arguments.submission, program));
  VCP_TRY(RunResolver(session).resolve(arguments.submission));
  if (arguments.prove) {
    return submit_proved(session, arguments.submission, program.module_id, input, *arguments.prove,
                         arguments.salt);
  }

  VCP_TRY_ASSIGN(auto files, map_files(arguments.submission.files));
  VCP_TRY(add_script(arguments.submission, files));
  VCP_TRY_ASSIGN(const auto modules,
                 add_script_modules(arguments.submission, arguments.packages, files));
  announce_script_modules(modules);
  VCP_TRY(
      add_packages(session, arguments.packages, program.module_id, arguments.submission, files));
  const Result<> fine = arguments.submission.out_mb ? check_no_files_in_out(files) : Result<>();
  if (!fine) return usage_error(fine.error().message);
  VCP_TRY_ASSIGN(const auto sent, send_files(session, files));

  // Submit without waiting, so that the task's id is known from the start.
  const std::string body = submission_body(arguments.submission, program.module_id, input, sent);
  const auto response = session.post("/tasks", body, "application/json");
  VCP_TRY(response);
  if (arguments.no_wait) {
    warn_if_doubtful(session, parse_response<TaskInfo>(*response).value_or(TaskInfo()));
    return print_member(response, "task_id", arguments.json);
  }
  return deliver(session, *response, arguments.json, arguments.out,
                 sources_of(files, arguments.submission.input));
}

}  // namespace

void add_submit(const Group& root) {
  auto arguments = std::make_shared<SubmitArguments>();
  CLI::App* verb =
      root.add({"submit", "Run a program on the mesh; its output goes to standard output", kWaits,
                "fit.wasm --file data.csv --out results --verify quorum -- --rate 0.1"},
               arguments, submit);
  declare(*verb, arguments->submission);
  begin_options(*verb, "Files");
  declare_files(*verb, arguments->submission.files);
  auto* out = verb->add_option("--out", arguments->out,
                               "folder for the files that the program writes under /out")
                  ->type_name("FOLDER");
  begin_options(*verb, "Verification");
  auto* prove =
      add_text(*verb, "--prove", arguments->prove,
               "prove the call with NAME.zkey and the files from vcp circuits compile -o NAME");
  prove->type_name("NAME")->excludes("--circuit")->excludes("--verify");
  declare_salt(*verb, arguments->salt);
  begin_options(*verb, "Files");
  declare_packages(*verb, arguments->packages)
      ->excludes(prove)
      ->excludes("--circuit")
      ->excludes("--function");
  begin_options(*verb, "Options");
  auto* wait = verb->add_flag("--wait", arguments->wait, "wait for the result (the default)");
  verb->add_flag("--no-wait", arguments->no_wait, "print the task's id and exit")
      ->excludes(wait)
      ->excludes(out)
      ->excludes(prove);
  add_json(*verb, arguments->json, "print the task as JSON instead of its output")->excludes(prove);
}

}  // namespace vcp::cli

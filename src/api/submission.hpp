// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "modules.hpp"
#include "state.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"
#include "vcp/mesh/task.hpp"
#include "vcp/zk/field.hpp"

namespace vcp::api {

/// A file of a submission, and where its bytes are.
struct GivenFile {
  std::string path = {};
  std::optional<std::string> text = {};
  std::optional<std::string> bytes = {};
  std::optional<Digest> blob = {};
  std::optional<std::string> from = {};
  std::string from_path = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<GivenFile> auto& r) {
  visit(r.path, {.name = "path",
                 .help = "Where the program finds it, below `/`, such as `data/2026.csv`.",
                 .least = 1,
                 .greatest = 1'024,
                 .required = true});
  visit(r.text, {.name = "text", .help = "Its content, if that is text."});
  visit(r.bytes, {.name = "base64", .help = "Its content.", .text = Text::base64});
  visit(r.blob, {.name = "blob_id", .help = "The blob that has its content."});
  visit(r.from, {.name = "from",
                 .help = "The task or set that writes it below `/out`. It is waited for as if it "
                         "were in `after`.",
                 .greatest = 64});
  visit(r.from_path, {.name = "from_path",
                      .help = "The file's path there. Without it, `path` is a folder with all that "
                              "the task wrote, or with a folder for each task of the set.",
                      .greatest = 1'024});
}

/// A task as it was submitted, before its module is known to be there and its large parts are on
/// disk.
struct Submission {
  mesh::TaskSpec spec;
  std::optional<std::string> wasm_module;  ///< sent along, in place of an id
  std::string module = {};                 ///< its name, in place of an id
  std::optional<Digest> input_blob;
  std::vector<GivenFile> files = {};
  bool keeps_private = false;       ///< to be refused unless some of the arguments stay private
  std::optional<zk::Fr> salt = {};  ///< of the commitment to them; nothing if the server picks it
};

/// The members of a submission beside those of a task: where its program and its input come from.
struct Sources {
  std::optional<Digest> circuit = {};
  std::string module = {};
  std::optional<std::string> wasm_module = {};
  std::optional<std::string> inputs = {};
  std::optional<std::string> input = {};
  std::optional<Digest> input_blob = {};
  std::optional<std::string> set = {};
  std::optional<std::uint32_t> set_index = {};
  std::vector<std::string> after = {};
  mesh::AfterFailure after_failure = mesh::AfterFailure::cancel;
  std::vector<GivenFile> files = {};
  bool keeps_private = false;
  std::optional<std::string> salt = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Sources> auto& r) {
  visit(r.circuit, {.name = "circuit_id", .help = "zk_proof: the circuit to prove."});
  visit(r.module, {.name = "module",
                   .help = "The name of an uploaded module, instead of its id. The task keeps that "
                           "module, whatever has the name later.",
                   .greatest = kMaxModuleName});
  visit(r.wasm_module, {.name = "wasm_module",
                        .help = "The module itself, instead of its id.",
                        .text = Text::base64});
  visit(r.inputs, {.name = "inputs",
                   .help = "Any JSON. Exactly the bytes sent become standard input.",
                   .text = Text::json});
  visit(r.input, {.name = "input", .help = "Standard input.", .text = Text::base64});
  visit(r.input_blob, {.name = "input_blob", .help = "The blob to use as standard input."});
  visit(r.set, {.name = "set_id", .help = "The set that the task belongs to."});
  visit(r.set_index,
        {.name = "set_index",
         .help = "Its index there. Only the next free one is accepted, so that no task "
                 "is submitted twice. By default, the next free one.",
         .greatest = 999'999});
  visit(r.after, {.name = "after",
                  .help = "Ids of tasks and sets that must end before the task runs.",
                  .count = 1'000});
  visit(r.after_failure,
        {.name = "after_failure",
         .help = "What to do if one of `after` does not complete. Default: cancel."});
  visit(r.files, {.name = "files",
                  .help = "Files that the program can read, each with one of `text`, `base64`, "
                          "`blob_id` and `from`. Only for WASI programs.",
                  .count = kMaxTaskFiles});
  visit(r.keeps_private,
        {.name = "private",
         .help = "Refuse the task unless a proof keeps arguments private: `verification` in the "
                 "mode `proof`, under a circuit that was compiled with private arguments."});
  visit(r.salt, {.name = "salt",
                 .help = "The secret salt of the commitment to the private arguments, to match a "
                         "commitment made beforehand: a random number from 2^96 to below the order "
                         "of BN254, in decimal or after `0x`. By default, the server picks one."});
}

/// Reads a submission. `invalid` with every wrong field.
[[nodiscard]] Result<Submission> parse_submission(json::Value body);

/// A submission that is ready to be given to the core, with what it holds on to until then.
struct Prepared {
  mesh::TaskSpec spec;
  std::optional<coordinator::Module> module = {};  ///< to be recorded with it
  std::vector<coordinator::Contents::Pin> pins = {};
  std::optional<mesh::TaskStatus> again = {};  ///< of a set: how the task ended that it replaces
};

/// What the task was made of, to be submitted once more.
[[nodiscard]] Async<Result<Submission>> submission_of(State& api, const mesh::Task& task);

/// Prepares submissions of one owner that need nothing from the disk. What it has found out for one
/// holds for the next, so it must not live through a wait.
class QuickPreparer {
 public:
  QuickPreparer(State& api, const http::Principal& who) : api_(api), who_(who) {}

  /// Whether the submission's `spec` is prepared now. If not, it is still good for `prepare`.
  [[nodiscard]] Result<bool> operator()(Submission& submission);

 private:
  [[nodiscard]] Result<> find_module(const Digest& module);

  State& api_;
  const http::Principal& who_;
  bool has_room_ = false;
  std::optional<Digest> module_;
  ModuleInfos::Ptr info_;  ///< of `module_`; null if it has to be read first
};

/// For a single one; there is no value if it needs `prepare`.
[[nodiscard]] std::optional<Result<Prepared>> prepare_now(State& api, const http::Principal& who,
                                                          Submission& submission);

/// Does all of it: stores what is large, inspects the module and checks the call against it.
[[nodiscard]] Async<Result<Prepared>> prepare(State& api, const http::Principal& who,
                                              Submission submission);

/// Records the task, and its module if it brought one; `invalid` if what it refers to has gone
/// meanwhile. In a command.
[[nodiscard]] Result<mesh::TaskPtr> submit(coordinator::Coordinator::Writer& writer,
                                           Prepared&& prepared);

}  // namespace vcp::api

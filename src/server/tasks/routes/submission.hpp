// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "modules/routes/modules.hpp"
#include "rest/state.hpp"
#include "tasks/commands.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"
#include "vcp/model/task.hpp"
#include "vcp/zk/field.hpp"

namespace vcp::rest {

/// An input file of a submission and the source of its content.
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
  visit(r.path,
        {.name = "path",
         .help = "Where the program finds the file, relative to `/`, such as `data/2026.csv`.",
         .least = 1,
         .greatest = 1'024,
         .required = true});
  visit(r.text, {.name = "text", .help = "The file's content, as text."});
  visit(r.bytes, {.name = "base64", .help = "The file's content.", .text = Text::base64});
  visit(r.blob, {.name = "blob_id", .help = "The blob to use as the file's content."});
  visit(r.from, {.name = "from",
                 .help = "The task or set that writes the file to `/out`. The new task waits for "
                         "it as if it were in `after`.",
                 .greatest = 64});
  visit(
      r.from_path,
      {.name = "from_path",
       .help = "The file's path in that `/out`. If omitted, `path` becomes a folder with "
               "everything that the task wrote, or with one folder for each task of the set. For a "
               "set that is not a run in segments, "
               "it begins with the index of a task, or with `{index}` for this task's `set_index`.",
       .greatest = 1'024});
}

/// A parsed task submission. Its module has not been looked up yet, and its large parts are still
/// in memory.
struct Submission {
  model::TaskSpec spec;
  std::optional<std::string> wasm_module;  ///< the module's bytes, if sent instead of an id
  std::string module = {};                 ///< the module's name, if sent instead of an id
  std::optional<Digest> input_blob;
  std::vector<GivenFile> files = {};
  bool keeps_private = false;       ///< reject the task unless some arguments stay private
  std::optional<zk::Fr> salt = {};  ///< for the commitment; unset if the server picks it
  std::string short_set_id = {};    ///< `set_id`, if it is a short id
  /// The short ids in `after`, each with its position there.
  std::vector<std::pair<std::size_t, std::string>> short_after = {};
};

/// The members of a submission that are not read into the TaskSpec directly, such as the sources of
/// its program and input.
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
  model::AfterFailure after_failure = model::AfterFailure::cancel;
  std::vector<GivenFile> files = {};
  bool keeps_private = false;
  std::optional<std::string> salt = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Sources> auto& r) {
  visit(r.circuit, {.name = "circuit_id", .help = "zk_proof: the circuit to prove."});
  visit(r.module, {.name = "module",
                   .help = "The name of an uploaded module, instead of its id. The task keeps "
                           "using that module even if the name is later reassigned.",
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
         .help = "The task's index in the set. Only the next free index is accepted, so that no "
                 "task is submitted twice. By default, the next free index.",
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
  visit(
      r.keeps_private,
      {.name = "private",
       .help =
           "Reject the task unless its proof keeps some arguments private. Requires `verification` "
           "in `proof` mode, with a circuit that was compiled with private arguments."});
  visit(r.salt,
        {.name = "salt",
         .help =
             "The secret salt of the commitment to the private arguments, to match a commitment "
             "made beforehand: a random number of at least 2^96 and less than the order of BN254, "
             "in decimal or in hexadecimal after `0x`. By default, the server picks one."});
}

/// Parses a submission. Fails with `invalid`, listing every bad field.
[[nodiscard]] Result<Submission> parse_submission(json::Value body);

/// The fast path for preparing submissions of one owner that need no disk access. It caches lookups
/// between calls, so it must not be kept across a suspension point.
class QuickPreparer {
 public:
  QuickPreparer(State& api, const http::Principal& who) : api_(api), who_(who) {}

  /// Returns true if `submission.spec` is now prepared, or false if it must be passed to `prepare`.
  [[nodiscard]] Result<bool> operator()(Submission& submission);

 private:
  [[nodiscard]] Result<> find_module(const Digest& module);

  State& api_;
  const http::Principal& who_;
  bool has_room_ = false;
  std::optional<Digest> module_;
  BoxedDefault<std::string> program_;  ///< what `module_` is called
  ModuleInfoCache::Ptr info_;          ///< for `module_`; null if it must be read from disk first
};

/// Prepares a single submission on the fast path. Returns nothing if it needs `prepare`.
[[nodiscard]] std::optional<Result<server::SubmitTask>> prepare_now(State& api,
                                                                    const http::Principal& who,
                                                                    Submission& submission);

/// Prepares any submission: stores its large parts, inspects the module and checks the call.
[[nodiscard]] Async<Result<server::SubmitTask>> prepare(State& api, const http::Principal& who,
                                                        Submission submission);

}  // namespace vcp::rest

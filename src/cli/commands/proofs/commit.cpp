// SPDX-License-Identifier: Apache-2.0
#include <filesystem>
#include <nlohmann/json.hpp>

#include "base/files/file_kinds.hpp"
#include "base/files/files.hpp"
#include "base/files/secret_files.hpp"
#include "commands/command.hpp"
#include "proofs/commitments.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm2r1cs/opening.hpp"

namespace vcp::cli {

namespace {

struct CommitArguments {
  std::string manifest;
  std::string args;
  std::string input;
  std::string out;
  SaltArguments salt;
};

/// Replaces null with 0 for public arguments. They are not part of the commitment, and the party
/// that vouches for the private arguments may not know them.
std::string fill_public_arguments(const wasm2r1cs::ProvedFunction& function,
                                  const std::string& args) {
  json::Document document;
  const auto values = document.parse(args);
  if (!values || !values->is(json::Kind::array)) return args;
  Json filled = Json::array();
  for (const json::Item& item : *values) {
    const bool is_public = !function.is_private(filled.size());
    filled.push_back(
        raw_json(is_public && item.value.is(json::Kind::null) ? "0" : item.value.source()));
  }
  return to_text(filled);
}

/// Reads the call from the flags or, if they give none, from the salt file.
Result<CallText> read_committed_call(const wasm2r1cs::ProvedFunction& function,
                                     const CommitArguments& arguments,
                                     const std::optional<GivenSalt>& salt) {
  if (arguments.args.empty() && arguments.input.empty() && salt && salt->call) return *salt->call;
  if (!function.takes_bytes) {
    if (!arguments.input.empty() || arguments.args.empty()) {
      return fail(Code::invalid, "the circuit's function takes numbers: give --args");
    }
    return CallText{.args = arguments.args};
  }
  if (arguments.input.empty()) {
    return fail(Code::invalid, "the circuit's function takes bytes: give --input FILE");
  }
  VCP_TRY_ASSIGN(const auto bytes, read_file(arguments.input, kMaxInlineInputBytes));
  return CallText{.input = bytes};
}

/// Saves the opening in the format of GET /tasks/{id}/opening.
Result<> save_opening(const std::string& path, const std::string& commitment, const zk::Fr& salt,
                      const std::string& args) {
  const std::string opening = to_text({{"commitment", commitment},
                                       {"salt", salt.to_decimal()},
                                       {"args", raw_json(args.empty() ? "[]" : args)}}) +
                              '\n';
  const std::string ending = std::filesystem::path(path).extension().string();
  return write_keeping_salt(path.substr(0, path.size() - ending.size()),
                            {.ending = ending, .bytes = opening});
}

Result<Exit> commit_to_arguments(const CommitArguments& arguments) {
  if (arguments.out.empty() && !arguments.salt.are_given()) {
    return usage_error("give --out FILE to keep a new salt, or --salt or --salt-file to use yours");
  }
  VCP_TRY_ASSIGN(const auto manifest, read_manifest_file(arguments.manifest));
  if (manifest.function.private_arguments.empty()) {
    return fail(Code::invalid, "the circuit has no private arguments: compile it with --private");
  }
  const wasm2r1cs::ProvedFunction& function = manifest.function;
  VCP_TRY_ASSIGN(const auto given, read_given_salt(arguments.salt, function));
  VCP_TRY_ASSIGN(const auto text, read_committed_call(function, arguments, given));
  VCP_TRY_ASSIGN(
      const auto call,
      wasm2r1cs::Call::read(function, fill_public_arguments(function, text.args), text.input));
  SystemRandom random;
  VCP_TRY_ASSIGN(const zk::Fr salt,
                 given ? check_salt(*given, function, call) : wasm2r1cs::random_salt(random));
  const std::string commitment = call.commitment(salt).value().to_decimal();
  VCP_TRY(arguments.out.empty() ? Result<>()
                                : save_opening(arguments.out, commitment, salt, text.args));
  return print(commitment + "\n");
}

Result<Exit> run_commit(const CommitArguments& arguments) {
  const FileArguments files{
      .inputs = {{"MANIFEST", arguments.manifest, FileKind::manifest},
                 {"--input", arguments.input, FileKind::unknown},
                 {"--salt-file", arguments.salt.file.value_or(""), FileKind::unknown}},
      .outputs = {{"--out", arguments.out, FileKind::salt}}};
  return files.run([&arguments] { return commit_to_arguments(arguments); });
}

}  // namespace

void add_commit(const Group& proofs) {
  auto arguments = std::make_shared<CommitArguments>();
  CLI::App* verb = proofs.add(
      {"commit", "Print the commitment to a function's private arguments, without a server", kPlain,
       "score.json --args '[52000, null]' --out salt.json"},
      arguments, run_commit);
  verb->add_option("MANIFEST", arguments->manifest, "NAME.json from vcp circuits compile")
      ->required();
  CLI::Option* const args =
      verb->add_option("--args", arguments->args,
                       "JSON array of the function's arguments; public ones may be null "
                       "(default: those in --salt-file)")
          ->type_name("JSON");
  add_path(*verb, "--input", arguments->input,
           "input file for a function that takes bytes, or - for standard input")
      ->excludes(args);
  declare_salt(*verb, arguments->salt);
  add_path(*verb, "-o,--out", arguments->out,
           "file for the commitment and its salt, readable only by you; a new salt is generated "
           "unless you give one");
}

}  // namespace vcp::cli

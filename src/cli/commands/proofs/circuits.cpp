// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "api/responses.hpp"
#include "base/files/file_kinds.hpp"
#include "base/files/files.hpp"
#include "base/output/warning.hpp"
#include "commands/command.hpp"
#include "key_argument.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/zk/files.hpp"
#include "vcp/zk/verify.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxVerifyingKeyBytes = std::size_t{16} << 20;

struct CircuitArguments : CommonArguments {
  KeyArgument key;
  std::string proving_key;
  std::string witness_generator;
  std::string manifest;
  bool replace = false;
};

/// Uploads a verification key. Validates it locally first, so that an unsafe key is never sent.
Result<std::string> upload_key(Session& session, const KeyArgument& file) {
  VCP_TRY_ASSIGN(const auto key, file.read(kMaxVerifyingKeyBytes));
  VCP_TRY_ASSIGN(auto verifiers, zk::ReceiptVerifiers::make());
  VCP_TRY_ASSIGN(const auto body, zk::circuit_body(key, std::move(verifiers)));
  if (zk::is_development_key(key)) warn_of_development_key();
  return session.post("/circuits", body, "application/json");
}

/// Uploads one of a circuit's files. Does nothing if `path` is empty.
Result<> upload_circuit_file(Session& session, const std::string& id, std::string_view kind,
                             const std::string& path,
                             std::string_view media_type = "application/octet-stream") {
  if (path.empty()) return {};
  VCP_TRY_ASSIGN(const auto bytes, read_file(path, kMaxProvingKeyBytes));
  const auto given = session.put(
      "/circuits/" + client::percent_encode(id) + "/" + std::string(kind), bytes, media_type);
  if (given) return {};
  return fail(given.error().code, path + ": " + given.error().message);
}

Result<Exit> add_circuit(Session& session, const CircuitArguments& arguments) {
  const FileArguments files{
      .inputs = {{"KEY", arguments.key.path, FileKind::verification_key},
                 {"--proving-key", arguments.proving_key, FileKind::zkey},
                 {"--witness-generator", arguments.witness_generator, FileKind::wasm},
                 {"--manifest", arguments.manifest, FileKind::manifest}}};
  // Check the files first: a witness or a salt given by mistake must not reach the server.
  VCP_TRY(files.check_inputs());
  const auto circuit = upload_key(session, arguments.key);
  VCP_TRY_ASSIGN(const std::string id, string_member(circuit, "circuit_id"));
  // When replacing, the generator goes first, because the key is checked against the server's.
  const std::string& generator = arguments.witness_generator;
  Result<> given;
  if (arguments.replace)
    given = upload_circuit_file(session, id, "witness-generator?replace=true", generator);
  if (given) given = upload_circuit_file(session, id, "proving-key", arguments.proving_key);
  if (given && !arguments.replace)
    given = upload_circuit_file(session, id, "witness-generator", generator);
  if (given)
    given = upload_circuit_file(session, id, "manifest", arguments.manifest, "application/json");
  VCP_TRY(given);
  return print_member(circuit, "circuit_id", arguments.json);
}

std::string as_circuit_format(const Json& circuit) {
  const bool is_unsafe = cell(circuit, "/unsafe_development_key") == "true";
  return cell(circuit, "/format") + (is_unsafe ? " (unsafe development key)" : "");
}

constexpr auto kCircuitColumns = std::to_array<Column>({
    {"CIRCUIT", "/circuit_id"},
    {"FORMAT", "", as_circuit_format},
    {"SIGNALS", "/n_public"},
    {"AGE", "/created_at", as_age},
});

}  // namespace

void add_circuits(const Group& root) {
  const Group circuits = root.add_group(
      "circuits", "Register, list and build the circuits that proofs are verified against",
      {"CIRCUIT", "the circuit", "9f86d081"});
  auto arguments = std::make_shared<CircuitArguments>();

  CLI::App* verb =
      circuits.add({"add", "Register a circuit and print its id", kJson, "verification_key.json"},
                   arguments, add_circuit);
  arguments->key.add_to(*verb, "key");
  add_path(*verb, "--proving-key", arguments->proving_key,
           ".zkey file from snarkjs, so that nodes can create proofs");
  add_path(*verb, "--witness-generator", arguments->witness_generator,
           ".wasm file from circom, or NAME.witness.wasm, so that nodes can create proofs");
  add_path(*verb, "--manifest", arguments->manifest,
           "NAME.json from vcp circuits compile, so that proofs of calls need no bindings");
  verb->add_flag("--replace", arguments->replace,
                 "replace a witness generator and a manifest that were registered by mistake")
      ->needs("--witness-generator")
      ->needs("--manifest");

  circuits.add({"show", "Show a circuit", kId | kJson}, arguments, show_resource);

  add_compile(circuits);
  add_setup(circuits);
  circuits.add_list("List circuits", arguments, list_resources(kCircuitColumns));
}

}  // namespace vcp::cli

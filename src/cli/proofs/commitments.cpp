// SPDX-License-Identifier: Apache-2.0
#include "commitments.hpp"

#include <nlohmann/json.hpp>
#include <utility>

#include "base/files/files.hpp"
#include "base/json/text.hpp"
#include "base/options.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm2r1cs/opening.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxManifestBytes = std::size_t{64} << 20;

}  // namespace

void declare_salt(CLI::App& verb, SaltArguments& arguments) {
  CLI::Option* const number = add_text(
      verb, "--salt", arguments.number,
      "salt for the commitment to the private arguments, in decimal or in hex with 0x; other "
      "users of this machine can see it, so prefer --salt-file");
  add_text(verb, "--salt-file", arguments.file,
           "file with the salt: just the number, or the JSON written by vcp proofs commit")
      ->type_name("FILE")
      ->excludes(number);
}

Result<Manifest> read_manifest_file(const std::string& path) {
  VCP_TRY_ASSIGN(auto text, read_json_file(path, kMaxManifestBytes));
  auto function = wasm2r1cs::read_manifest(text);
  if (!function) return fail(Code::invalid, path + ": " + function.error().message);
  return Manifest{.text = std::move(text), .function = std::move(*function)};
}

Result<ExpectedCommitment> ExpectedCommitment::read(std::string_view number,
                                                    const std::string& manifest_path) {
  const auto commitment = wasm2r1cs::read_field_element(number);
  if (!commitment) return fail(Code::invalid, "--commitment " + commitment.error().message);
  VCP_TRY_ASSIGN(const auto manifest, read_manifest_file(manifest_path));
  const auto index = wasm2r1cs::commitment_signal(manifest.function);
  if (!index) {
    return fail(Code::invalid,
                manifest_path + ": the circuit has no private arguments, and so no commitment");
  }
  ExpectedCommitment expected;
  expected.commitment_ = commitment->to_decimal();
  expected.index_ = *index;
  expected.signals_ = manifest.function.public_signals();
  return expected;
}

std::string ExpectedCommitment::find_flaw(std::string_view public_signals) const {
  std::string converted;
  const auto signals = parse_json(as_utf8(public_signals, converted));
  if (!signals || !signals->is_array() || signals->size() != signals_) {
    return "the proof does not have the " + std::to_string(signals_) +
           " public signals that the manifest lists";
  }
  const Json& signal = signals->at(index_);
  const std::string found = signal.is_string() ? signal.get<std::string>() : "";
  return found == commitment_ ? "" : "the proof is for a different commitment, " + found;
}

}  // namespace vcp::cli

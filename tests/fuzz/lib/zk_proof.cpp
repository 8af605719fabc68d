// SPDX-License-Identifier: Apache-2.0
// Reads any bytes as a proof of every format. Nothing that is not a proof of these circuits, which
// the fuzzer does not know, may be valid; whatever is not must have a reason.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "formats/binary.hpp"
#include "formats/tools/gnark.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/zk/circuit.hpp"

namespace {

using namespace vcp;
using namespace vcp::zk;

/// A key of known points, in each format: the generators and small multiples of them.
VerifyingKey key() {
  const G1 one = G1::generator();
  const G2 two = G2::generator();
  return {.alpha = Fr(2) * one,
          .beta = Fr(3) * two,
          .gamma = Fr(4) * two,
          .delta = Fr(5) * two,
          .ic = {Fr(6) * one, Fr(7) * one}};
}

std::array<Circuit, 7> circuits() {
  const auto verifiers = ReceiptVerifiers::make().value();
  const auto restore = [&](char format, const std::string& rest) {
    return restore_circuit(std::string("vcp-circuit-1") + format + rest, verifiers).value();
  };
  const std::string words = to_words(key());
  const std::string program(32, '\0');
  VerifyingKey longer = key();
  longer.ic.push_back(Fr(8) * G1::generator());
  const std::array commitments = {
      CommitmentKey{.committed = {1}, .g = longer.beta, .minus_sigma_g = longer.delta}};
  const std::string committed = "vcp-circuit-2\1" + to_words(commitments) + to_words(longer);
  return {restore(0, words),
          restore(1, words),
          restore(2, words),
          restore(3, program),
          restore(4, program),
          restore(5, words),
          restore_circuit(committed, verifiers).value()};
}

/// Returns a false proof with one commitment, so that the statement beside it is read to its end.
std::string well_formed_proof() {
  std::string words;
  append_words(words, G1::generator());
  append_words(words, G2::generator());
  for (int i = 0; i < 3; ++i) append_words(words, G1::generator());
  return words;
}

/// Returns a false proof of early ZoKrates, with c1 before c0 in B, and `changes` mixed into B.
std::string early_zokrates_proof(std::string_view changes) {
  std::string words = well_formed_proof();
  for (std::size_t i = 0; i < std::min(changes.size(), 4 * sizeof(Fp)); ++i) {
    char& byte = words[2 * sizeof(Fp) + i];
    byte = static_cast<char>(byte ^ changes[i]);
  }
  const auto word = [&](std::size_t i) {
    return "\"0x" + to_hex(std::string_view(words).substr(i * sizeof(Fp), sizeof(Fp))) + '"';
  };
  const auto pair = [&](std::size_t i) { return '[' + word(i) + ',' + word(i + 1) + ']'; };
  return R"({"proof":{"a":)" + pair(0) + R"(,"b":[)" + pair(2) + ',' + pair(4) + R"(],"c":)" +
         pair(6) + R"(},"inputs":[)" + word(0) + "]}";
}

void check(const Circuit& circuit, std::string_view body) {
  json::Document document;
  const auto json = document.parse(body);
  if (!json) return;
  const auto presentation = read_presentation(circuit, *json);
  if (!presentation) {
    if (presentation.error().code != Code::invalid) std::abort();
    return;
  }
  const Outcome outcome = verify(*presentation);
  if (outcome.valid || outcome.reason.empty()) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const auto all = circuits();
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  for (const Circuit& circuit : all) check(circuit, bytes);

  const std::string base64 = to_base64(bytes);
  const std::string proof = R"({"proof":")" + base64 + R"(","public_signals":["1"]})";
  check(all[1], proof);
  check(all[2], proof);
  check(all[6], proof);
  check(all[6], R"({"proof":")" + to_base64(well_formed_proof()) + R"(","public_witness":")" +
                    base64 + R"("})");
  check(all[3], R"({"proof":")" + base64 + R"(","journal":""})");
  check(all[4], R"({"proof":")" + base64 + R"(","public_values":""})");
  check(all[5], R"({"proof":)" + early_zokrates_proof(bytes) + "}");
  // A fuzzer would hardly find these names of gnark's JSON by itself.
  const std::string gnark_json = R"({"Ar":0,"Krs":)" + std::string(bytes) + "}";
  check(all[1], R"({"proof":)" + gnark_json + "}");
  check(all[1], R"({"proof":")" + to_base64(gnark_json) + R"(","public_witness":{}})");
  return 0;
}

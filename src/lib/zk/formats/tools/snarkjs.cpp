// SPDX-License-Identifier: Apache-2.0
#include "snarkjs.hpp"

#include <array>
#include <utility>

#include "formats/unsupported.hpp"
#include "vcp/zk/prover.hpp"

namespace vcp::zk {
namespace {

using json::Kind;
using json::Value;

constexpr const char* kNotDecimal = "must be a string of decimal digits";

/// Reads numbers and points from JSON, and records any problems in a Findings.
class Reader {
 public:
  /// If `strict` is set, a bad value is recorded as a shape error instead of a flaw.
  Reader(Findings& findings, bool strict) : findings_(findings), strict_(strict) {}

  void wrong(std::string pointer, std::string detail) {
    strict_ ? findings_.shape(std::move(pointer), std::move(detail))
            : findings_.flaw(std::move(pointer), std::move(detail));
  }

  /// Appends a likely cause to the message about each bad number.
  void explain_numbers(std::string explanation) { explanation_ = std::move(explanation); }

  /// Returns the elements of an array of length `count`. Records an error for any other value.
  std::vector<Value> elements(const Value& json, const std::string& pointer, std::size_t count) {
    std::vector<Value> elements;
    if (!json.is(Kind::array) || json.size() != count) {
      findings_.shape(pointer, "must be an array of length " + std::to_string(count));
      return elements;
    }
    elements.reserve(count);
    for (const json::Item& item : json) elements.push_back(item.value);
    return elements;
  }

  template <class Number>
  Number number(const Value& json, const std::string& pointer) {
    const auto text = json.as_string();
    if (!text) {
      findings_.shape(pointer, kNotDecimal);
      return {};
    }
    const auto number = Number::from_decimal(*text);
    if (!number) wrong(pointer, kNotCanonical<Number> + explanation_);
    return number.value_or(Number{});
  }

  Fp2 pair(const Value& json, const std::string& pointer) {
    const auto parts = elements(json, pointer, 2);
    if (parts.empty()) return {};
    return {.c0 = number<Fp>(parts[0], pointer + "/0"), .c1 = number<Fp>(parts[1], pointer + "/1")};
  }

  /// Reads [x, y, "1"], or ["0", "1", "0"] for infinity.
  G1 g1(const Value& json, const std::string& pointer) {
    const auto parts = elements(json, pointer, 3);
    if (parts.empty()) return {};
    const Fp x = number<Fp>(parts[0], pointer + "/0");
    const Fp y = number<Fp>(parts[1], pointer + "/1");
    const Fp z = number<Fp>(parts[2], pointer + "/2");
    if (x.is_zero() && y == Fp(1) && z.is_zero()) return G1::at_infinity();
    if (z != Fp(1)) wrong(pointer + "/2", kNotAffine);
    return {.x = x, .y = y};
  }

  /// Reads a G2 point, which has the same form but with a pair for each coordinate.
  G2 g2(const Value& json, const std::string& pointer) {
    const auto parts = elements(json, pointer, 3);
    if (parts.empty()) return {};
    const Fp2 zero{};
    const Fp2 one{.c0 = Fp(1), .c1 = {}};
    const Fp2 x = pair(parts[0], pointer + "/0");
    const Fp2 y = pair(parts[1], pointer + "/1");
    const Fp2 z = pair(parts[2], pointer + "/2");
    if (x == zero && y == one && z == zero) return G2::at_infinity();
    if (z != one) wrong(pointer + "/2", kNotAffine);
    return {.x = x, .y = y};
  }

  G1 g1(Members& members, std::string_view name) {
    const auto json = members.required(name);
    return json ? g1(*json, members.pointer(name)) : G1{};
  }

  G2 g2(Members& members, std::string_view name) {
    const auto json = members.required(name);
    return json ? g2(*json, members.pointer(name)) : G2{};
  }

 private:
  template <class Number>
  static constexpr const char* kNotCanonical =
      std::is_same_v<Number, Fp> ? "is not a coordinate as snarkjs writes it: decimal digits of a "
                                   "number below p, without leading zeros"
                                 : "is not a public signal as snarkjs writes it: decimal digits of "
                                   "a number below r, without leading zeros";
  static constexpr const char* kNotAffine = "the third coordinate of a point must be one";

  Findings& findings_;
  bool strict_;
  std::string explanation_;
};

/// Checks that the protocol is Groth16, which snarkjs called "groth" before version 0.3.
void expect_groth16(Members& members, Reader& reader, Findings& findings, bool required) {
  const auto value = required ? members.required("protocol") : members.optional("protocol");
  if (!value) return;
  const auto name = value->as_string();
  if (!name) {
    findings.shape(members.pointer("protocol"), "must be a string");
  } else if (*name != "groth16" && *name != "groth") {
    reader.wrong(
        members.pointer("protocol"),
        "must be \"groth16\", or \"groth\" for old snarkjs versions" + not_supported(*value));
  }
}

/// Checks that the curve is bn128. Early snarkjs versions had no other curve, and omit the member.
void expect_bn128(Members& members, Reader& reader, Findings& findings) {
  const auto value = members.optional("curve");
  if (!value) return;
  const auto name = value->as_string();
  if (!name) {
    findings.shape(members.pointer("curve"), "must be a string");
  } else if (*name != "bn128") {
    reader.wrong(members.pointer("curve"), "must be \"bn128\"" + not_supported(*value));
  }
}

std::vector<G1> read_ic(Members& members, Reader& reader, Findings& findings) {
  std::vector<G1> ic;
  const auto json = members.required("IC");
  if (!json) return ic;
  const std::string pointer = members.pointer("IC");
  if (!json->is(Kind::array) || json->size() == 0 || json->size() > kMaxPublicSignals + 1) {
    findings.shape(pointer,
                   "must be an array of 1 to " + std::to_string(kMaxPublicSignals + 1) + " points");
    return ic;
  }
  ic.reserve(json->size());
  for (const json::Item& item : *json) {
    ic.push_back(reader.g1(item.value, json::pointer(pointer, ic.size())));
  }
  return ic;
}

void expect_signal_count(Members& members, Findings& findings, std::size_t ic_points) {
  const auto json = members.required("nPublic");
  if (!json) return;
  const auto count = json->as_uint64();
  if (!count) {
    findings.shape(members.pointer("nPublic"), "must be a number of public signals");
  } else if (ic_points > 0 && *count != ic_points - 1) {
    findings.shape(members.pointer("nPublic"), "must be one less than the number of points in IC");
  }
}

}  // namespace

std::optional<VerifyingKey> read_snarkjs_key(const Value& json, const std::string& pointer,
                                             Findings& findings) {
  Members members(json, pointer, findings);
  if (!json.is(Kind::object)) return std::nullopt;
  Reader reader(findings, true);
  VerifyingKey key;
  expect_groth16(members, reader, findings, true);
  expect_bn128(members, reader, findings);
  const bool is_old = json.find("vk_alfa_1") && !json.find("vk_alpha_1");  // before 0.3
  key.alpha = reader.g1(members, is_old ? "vk_alfa_1" : "vk_alpha_1");
  key.beta = reader.g2(members, "vk_beta_2");
  key.gamma = reader.g2(members, "vk_gamma_2");
  key.delta = reader.g2(members, "vk_delta_2");
  key.ic = read_ic(members, reader, findings);
  expect_signal_count(members, findings, key.ic.size());
  static_cast<void>(members.optional(is_old ? "vk_alfabeta_12" : "vk_alphabeta_12"));
  members.reject_unknown();
  return findings.empty() ? std::optional(std::move(key)) : std::nullopt;
}

Proof read_snarkjs_proof(const Value& json, const std::string& pointer, Findings& findings) {
  Members members(json, pointer, findings);
  Proof proof;
  if (!json.is(Kind::object)) return proof;
  if (!json.find("pi_a")) {
    // A PLONK proof has the wrong shape anyway, and its protocol should be the first error.
    Reader strict(findings, true);
    expect_groth16(members, strict, findings, false);
  }
  Reader reader(findings, false);
  if (const auto curve = json.find("curve"); curve && curve->as_string() != "bn128") {
    reader.explain_numbers(not_supported(*curve));
  }
  proof.a = reader.g1(members, "pi_a");
  proof.b = reader.g2(members, "pi_b");
  proof.c = reader.g1(members, "pi_c");
  expect_groth16(members, reader, findings, false);
  expect_bn128(members, reader, findings);
  members.reject_unknown();
  return proof;
}

std::vector<Fr> read_signals(const Value& json, const std::string& pointer, std::size_t count,
                             Findings& findings) {
  std::vector<Fr> signals;
  if (!json.is(Kind::array)) {
    findings.shape(pointer, "must be an array of strings of decimal digits");
    return signals;
  }
  Reader reader(findings, false);
  findings.expect_signals(pointer, json.size(), count);
  signals.reserve(count);
  std::size_t index = 0;
  for (const json::Item& item : json) {
    const std::string at = json::pointer(pointer, index++);
    if (index <= count) {
      signals.push_back(reader.number<Fr>(item.value, at));
    } else if (!item.value.is(Kind::string)) {
      findings.shape(at, kNotDecimal);
    }
  }
  return signals;
}

namespace {

/// Formats an array at nesting level `depth`, like JSON.stringify with an indent of one space.
std::string to_text(const std::vector<std::string>& items, std::size_t depth) {
  if (items.empty()) return "[]";
  const std::string line = "\n" + std::string(depth, ' ');
  std::string text = "[";
  for (const std::string& item : items) {
    if (text.size() > 1) text += ',';
    text += line + " " + item;
  }
  return text + line + "]";
}

template <class Prime>
std::string to_text(const Residue<Prime>& number) {
  return '"' + number.to_decimal() + '"';
}
std::string to_text(const Fp2& a, std::size_t depth) {
  return to_text({to_text(a.c0), to_text(a.c1)}, depth);
}
std::string to_text(const G1& p, std::size_t depth) {
  if (p.infinity) return to_text({R"("0")", R"("1")", R"("0")"}, depth);
  return to_text({to_text(p.x), to_text(p.y), R"("1")"}, depth);
}
std::string to_text(const G2& p, std::size_t depth) {
  return to_text({to_text(p.x, depth + 1), to_text(p.y, depth + 1),
                  to_text(Fp2{.c0 = Fp(1), .c1 = {}}, depth + 1)},
                 depth);
}

}  // namespace

std::string to_snarkjs_json(const Proof& proof) {
  return "{\n \"pi_a\": " + to_text(proof.a, 1) + ",\n \"pi_b\": " + to_text(proof.b, 1) +
         ",\n \"pi_c\": " + to_text(proof.c, 1) +
         ",\n \"protocol\": \"groth16\",\n \"curve\": \"bn128\"\n}";
}

std::string to_snarkjs_json(const std::vector<Fr>& signals) {
  std::vector<std::string> items;
  for (const Fr& signal : signals) items.push_back(to_text(signal));
  return to_text(items, 0);
}

std::string to_snarkjs_json(const VerifyingKey& key, const std::array<Fp2, 6>& alpha_beta) {
  std::vector<std::string> halves;
  for (std::size_t i = 0; i < alpha_beta.size(); i += 3) {
    halves.push_back(to_text(
        {to_text(alpha_beta[i], 3), to_text(alpha_beta[i + 1], 3), to_text(alpha_beta[i + 2], 3)},
        2));
  }
  std::vector<std::string> ic;
  for (const G1& point : key.ic) ic.push_back(to_text(point, 2));
  return "{\n \"protocol\": \"groth16\",\n \"curve\": \"bn128\",\n \"nPublic\": " +
         std::to_string(key.ic.size() - 1) + ",\n \"vk_alpha_1\": " + to_text(key.alpha, 1) +
         ",\n \"vk_beta_2\": " + to_text(key.beta, 1) +
         ",\n \"vk_gamma_2\": " + to_text(key.gamma, 1) +
         ",\n \"vk_delta_2\": " + to_text(key.delta, 1) +
         ",\n \"vk_alphabeta_12\": " + to_text(halves, 1) + ",\n \"IC\": " + to_text(ic, 1) + "\n}";
}

}  // namespace vcp::zk

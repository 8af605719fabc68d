// SPDX-License-Identifier: Apache-2.0
#include "zokrates.hpp"

#include <algorithm>
#include <initializer_list>
#include <type_traits>
#include <utility>

#include "formats/unsupported.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp::zk {
namespace {

/// Reads numbers, and the pairs of which ZoKrates builds coordinates and points.
class ZokratesReader {
 public:
  /// In a key, a number that is too large is a shape error instead of a flaw.
  ZokratesReader(Findings& findings, bool is_key) : findings_(findings), is_key_(is_key) {}

  template <class T>
  void member(Members& members, std::string_view name, T& value) {
    if (const auto json = members.required(name)) read(*json, members.pointer(name), value);
  }

  template <class T>
  void read(const json::Value& json, const std::string& pointer, std::vector<T>& values) {
    if (!json.is(json::Kind::array) || json.size() > kMaxPublicSignals + 1) {
      findings_.shape(pointer, "must be an array for at most " + std::to_string(kMaxPublicSignals) +
                                   " public signals");
      return;
    }
    for (const json::Item& item : json) {
      const std::string at = json::pointer(pointer, values.size());
      read(item.value, at, values.emplace_back());
    }
  }

 private:
  template <class Prime>
  void read(const json::Value& json, const std::string& pointer, Residue<Prime>& number) {
    const std::string text = json.as_string().value_or("");
    const auto bytes = text.starts_with("0x") ? from_hex(text.substr(2)) : std::nullopt;
    const char* const too_large =
        std::is_same_v<Prime, BasePrime> ? "is not below p" : "is not below r";
    if (!bytes || bytes->size() != sizeof number || "0x" + to_hex(*bytes) != text) {
      findings_.shape(pointer, "must be 0x and 64 lower-case hexadecimal digits");
    } else if (const auto reduced = Residue<Prime>::from_be(*bytes)) {
      number = *reduced;
    } else if (is_key_) {
      findings_.shape(pointer, too_large);
    } else {
      findings_.flaw(pointer, too_large);
    }
  }

  void read(const json::Value& json, const std::string& pointer, Fp2& a) {
    pair(json, pointer, a.c0, a.c1);
  }
  void read(const json::Value& json, const std::string& pointer, G1& p) {
    pair(json, pointer, p.x, p.y);
  }
  void read(const json::Value& json, const std::string& pointer, G2& p) {
    pair(json, pointer, p.x, p.y);
  }

  template <class T>
  void pair(const json::Value& json, const std::string& pointer, T& first, T& second) {
    if (!json.is(json::Kind::array) || json.size() != 2) {
      findings_.shape(pointer, "must be an array of length 2");
      return;
    }
    auto item = json.begin();
    read((*item).value, pointer + "/0", first);
    read((*++item).value, pointer + "/1", second);
  }

  Findings& findings_;
  bool is_key_;
};

/// Checks the scheme and the curve. Before version 0.8, ZoKrates wrote neither.
bool is_g16_on_bn128(Members& members, Findings& findings) {
  for (const auto& [name, supported] : {std::pair("scheme", "g16"), std::pair("curve", "bn128")}) {
    const auto value = members.optional(name);
    if (!value || value->as_string() == supported) continue;
    findings.shape(members.pointer(name),
                   "must be " + json::quote(supported) + not_supported(*value));
    return false;
  }
  // Old versions repeat the points here, in the form of their backend.
  static_cast<void>(members.optional("raw"));
  return true;
}

G2 with_halves_swapped(G2 point) {
  std::swap(point.x.c0, point.x.c1);
  std::swap(point.y.c0, point.y.c1);
  return point;
}

/// Early releases wrote c1 before c0, and their files do not say so. That order is taken only if
/// it puts all points on the curve, and the usual order puts none there.
void mend_early_order(const json::Value& file, std::initializer_list<G2*> points) {
  const auto is_early = [](const G2* point) {
    return !on_curve(*point) && on_curve(with_halves_swapped(*point));
  };
  if (file.find("scheme") || file.find("curve") || !std::ranges::all_of(points, is_early)) return;
  for (G2* point : points) *point = with_halves_swapped(*point);
}

}  // namespace

bool is_zokrates_key(const json::Value& json) {
  return json.find("gamma_abc") || json.find("scheme");
}

std::optional<VerifyingKey> read_zokrates_key(const json::Value& json, const std::string& pointer,
                                              Findings& findings) {
  Members members(json, pointer, findings);
  if (!is_g16_on_bn128(members, findings)) return std::nullopt;
  ZokratesReader reader(findings, true);
  VerifyingKey key;
  reader.member(members, "alpha", key.alpha);
  reader.member(members, "beta", key.beta);
  reader.member(members, "gamma", key.gamma);
  reader.member(members, "delta", key.delta);
  reader.member(members, "gamma_abc", key.ic);
  mend_early_order(json, {&key.beta, &key.gamma, &key.delta});
  members.reject_unknown();
  return findings.empty() ? std::optional(std::move(key)) : std::nullopt;
}

ZokratesProof read_zokrates_proof(const json::Value& json, const std::string& pointer,
                                  Findings& findings) {
  Members members(json, pointer, findings);
  ZokratesProof file;
  if (json.find("a")) findings.shape(pointer, "must be the whole proof.json, not only its points");
  if (!is_g16_on_bn128(members, findings)) return file;
  ZokratesReader reader(findings, false);
  if (const auto proof = members.required("proof")) {
    Members points(*proof, members.pointer("proof"), findings);
    reader.member(points, "a", file.proof.a);
    reader.member(points, "b", file.proof.b);
    reader.member(points, "c", file.proof.c);
    points.reject_unknown();
    mend_early_order(json, {&file.proof.b});
  }
  reader.member(members, "inputs", file.inputs);
  members.reject_unknown();
  return file;
}

std::vector<Fr> read_zokrates_inputs(const json::Value& json, const std::string& pointer,
                                     Findings& findings) {
  std::vector<Fr> inputs;
  ZokratesReader(findings, false).read(json, pointer, inputs);
  return inputs;
}

}  // namespace vcp::zk

// SPDX-License-Identifier: Apache-2.0
#include <cstring>
#include <utility>

#include "arithmetic.hpp"
#include "field/ratio.hpp"
#include "formats/ceremony.hpp"
#include "prover/key_prover.hpp"
#include "prover/resources.hpp"
#include "transcript.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/zk/setup.hpp"

namespace vcp::zk {

namespace {

constexpr std::array<std::uint32_t, 10> kSnarkjsOrder = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10};

/// The secret factor x by which δ is multiplied. Wiped on destruction.
struct Secret {
  explicit Secret(Random& random) : x(random_scalar(random)), inverse(x.inverse()) {}
  Secret(const Secret&) = delete;
  Secret& operator=(const Secret&) = delete;
  ~Secret() { explicit_bzero(static_cast<void*>(this), sizeof *this); }

  Fr x;
  Fr inverse;
};

void add(Transcript& transcript, const Contribution& contribution) {
  transcript.add(contribution.delta);
  transcript.add(contribution.s);
  transcript.add(contribution.sx);
  transcript.add(contribution.spx);
  transcript.add(contribution.transcript);
}

/// Returns the digest from which a contribution's G2 point is derived. It covers the transcript so
/// far, s and x·s.
std::string transcript_of(const Transcript& before, const G1& s, const G1& sx) {
  Transcript transcript = before;
  transcript.add(s);
  transcript.add(sx);
  return transcript.digest();
}

/// Returns true if `next` proves that its author multiplied `delta` by a factor that they knew.
bool follows(const Contribution& next, const G1& delta, const Transcript& before) {
  if (!on_curve(next.delta) || !on_curve(next.s) || !on_curve(next.sx)) return false;
  if (!in_subgroup(next.spx)) return false;
  if (next.transcript != transcript_of(before, next.s, next.sx)) return false;
  const G2 sp = point_from(next.transcript);
  return same_ratio(next.s, next.sx, sp, next.spx) && same_ratio(delta, next.delta, sp, next.spx);
}

/// Checks that each contribution follows from the previous ones and that the last one's δ is
/// `delta`. Returns the transcript after all contributions.
Result<Transcript> check_contributions(const Contributions& contributions, const G1& delta) {
  Transcript transcript;
  transcript.add(contributions.circuit);
  G1 last = G1::generator();
  for (std::size_t i = 0; i < contributions.list.size(); ++i) {
    const Contribution& next = contributions.list[i];
    if (!follows(next, last, transcript)) {
      return fail(Code::invalid,
                  "contribution " + std::to_string(i + 1) +
                      " of the key does not follow from the previous state of the key");
    }
    add(transcript, next);
    last = next.delta;
  }
  if (last != delta) {
    return fail(Code::invalid, "delta of the key does not match its contributions");
  }
  return transcript;
}

/// Returns a random point with an unknown discrete logarithm.
G1 random_point(Random& random) {
  while (true) {
    Fp::Limbs limbs{};
    random.fill(std::as_writable_bytes(std::span(limbs)));
    if (const auto point = g1_from_x(Fp::reduce(limbs), limbs[0] % 2 == 1)) return *point;
  }
}

Contribution prove_knowledge(const Fr& x, const G1& delta, const Transcript& before,
                             Random& random) {
  Contribution mine;
  mine.delta = x * delta;
  mine.s = random_point(random);
  mine.sx = x * mine.s;
  mine.transcript = transcript_of(before, mine.s, mine.sx);
  mine.spx = x * point_from(mine.transcript);
  return mine;
}

Result<NewKey> contribute(Zkey key, const Contributions& before, std::string_view name,
                          unsigned threads, Random& random) {
  if (!in_subgroup(key.verifying.delta)) {
    return fail(Code::invalid, "delta of the key is outside the subgroup of order r");
  }
  VCP_TRY(check_key(key, *make_key_prover(key), threads, random));
  VCP_TRY_ASSIGN(const auto transcript, check_contributions(before, key.delta));

  const Secret secret(random);
  const Contribution mine = prove_knowledge(secret.x, key.delta, transcript, random);
  key.delta = mine.delta;
  key.verifying.delta = secret.x * key.verifying.delta;
  VCP_TRY(prepare(key.verifying));
  const auto arithmetic = make_setup_arithmetic();
  const std::string c = arithmetic->multiples(secret.inverse, key.c, threads);
  const std::string h = arithmetic->multiples(secret.inverse, key.h, threads);
  key.c = c;
  key.h = h;

  Transcript own;
  add(own, mine);
  const std::string last = before.circuit + little_endian(before.list.size() + 1) +
                           std::string(before.records) + to_record(mine, name);
  return NewKey{.zkey = to_zkey(key, last, kSnarkjsOrder), .hash = own.digest()};
}

}  // namespace

Result<NewKey> contribute(std::string_view zkey, std::string_view name, unsigned threads,
                          Random& random) {
  if (name.size() > kMaxContributorNameBytes || !is_utf8(name)) {
    return fail(Code::invalid, "the contributor's name must be at most " +
                                   std::to_string(kMaxContributorNameBytes) + " bytes of UTF-8");
  }
  return with_resources([&]() -> Result<NewKey> {
    VCP_TRY_ASSIGN(auto key, read_zkey(zkey));
    VCP_TRY_ASSIGN(const auto before, read_contributions(zkey));
    return contribute(std::move(key), before, name, threads, random);
  });
}

}  // namespace vcp::zk

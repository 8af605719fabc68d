// SPDX-License-Identifier: Apache-2.0
#include <cstring>
#include <utility>

#include "arithmetic.hpp"
#include "contributions.hpp"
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

  const std::string last = before.circuit + little_endian(before.list.size() + 1) +
                           std::string(before.records) + to_record(mine, name);
  return NewKey{.zkey = to_zkey(key, last, kSnarkjsOrder), .hash = hash_of(mine)};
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

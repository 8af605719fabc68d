// SPDX-License-Identifier: Apache-2.0
#include "side_by_side.hpp"

#if defined(__x86_64__)

#include "field/lanes.hpp"
#include "field/pairing.hpp"

namespace vcp::zk {

namespace {

using F = Mont<BasePrime, Portable>;
using Eight = std::span<const ScaledPair, Lanes::kCount>;

template <class Coordinate>
Lanes pack(Eight pairs, const Coordinate& coordinate) {
  std::array<Fp, Lanes::kCount> elements;
  for (std::size_t i = 0; i < pairs.size(); ++i) elements[i] = coordinate(pairs[i]);
  return Lanes(elements);
}

Affine<Lanes> pack_p(Eight pairs) {
  return {pack(pairs, [](const ScaledPair& pair) { return pair.p->x; }),
          pack(pairs, [](const ScaledPair& pair) { return pair.p->y; })};
}

Affine<Ext2<Lanes>> pack_q(Eight pairs) {
  return {{pack(pairs, [](const ScaledPair& pair) { return pair.q->x.c0; }),
           pack(pairs, [](const ScaledPair& pair) { return pair.q->x.c1; })},
          {pack(pairs, [](const ScaledPair& pair) { return pair.q->y.c0; }),
           pack(pairs, [](const ScaledPair& pair) { return pair.q->y.c1; })}};
}

/// Returns a mask with bit `index` of the given word of each pair's weight.
Lanes::Mask bits(Eight pairs, std::uint64_t Weight::* word, unsigned index) {
  unsigned mask = 0;
  for (std::size_t i = 0; i < pairs.size(); ++i) {
    mask |= static_cast<unsigned>((pairs[i].k.*word >> index) & 1) << i;
  }
  return static_cast<Lanes::Mask>(mask);
}

/// Computes [a + bλ]P by double-and-add. Each step adds P if only a's bit is set, φ(P) if only b's
/// is, and their sum −φ²(P) if both are. No addition hits an exceptional case: the doubled point
/// has even coefficients, the added point does not, and distinct small coefficients give distinct
/// points.
Jacobian<Lanes> scaled_p(Eight pairs) {
  const Affine<Lanes> p = pack_p(pairs);
  const Affine<Lanes> p1 = phi(p);
  const Affine<Lanes> p2 = -phi(p1);
  const auto step = [&](Lanes::Mask a, Lanes::Mask b) -> Affine<Lanes> {
    return {Lanes::select(a, Lanes::select(b, p2.x, p.x), p1.x), Lanes::select(a & b, p2.y, p.y)};
  };
  auto sum = Jacobian<Lanes>::of(step(0xff, bits(pairs, &Weight::b, 63)));
  for (unsigned i = 63; i-- > 0;) {
    const Lanes::Mask a = bits(pairs, &Weight::a, i);
    const Lanes::Mask b = bits(pairs, &Weight::b, i);
    sum = sum.doubled();
    const Jacobian<Lanes> next = sum.plus_distinct(step(a, b));
    sum = {Lanes::select(a | b, next.x, sum.x), Lanes::select(a | b, next.y, sum.y),
           Lanes::select(a | b, next.z, sum.z)};
  }
  return sum;
}

Ext12<F> lane(const Ext12<Lanes>& f, std::size_t index) {
  const auto fp2 = [index](const Ext2<Lanes>& a) -> Ext2<F> {
    return {F(a.c0.lane(index)), F(a.c1.lane(index))};
  };
  return {{fp2(f.c0.c0), fp2(f.c0.c1), fp2(f.c0.c2)}, {fp2(f.c1.c0), fp2(f.c1.c1), fp2(f.c1.c2)}};
}

}  // namespace

std::optional<Fp12> miller_loops_by_eight(std::span<const ScaledPair> pairs) {
  std::vector<Jacobian<Lanes>> multiples;
  for (std::size_t i = 0; i < pairs.size(); i += Lanes::kCount) {
    multiples.push_back(scaled_p(pairs.subspan(i).first<Lanes::kCount>()));
  }
  const auto p = to_affine(std::span<const Jacobian<Lanes>>(multiples));
  MillerLoop<Lanes> loop;
  for (std::size_t i = 0; i < p.size(); ++i) {
    loop.add(p[i], pack_q(pairs.subspan(i * Lanes::kCount).first<Lanes::kCount>()));
  }
  const Ext12<Lanes> products = loop.run();
  for (std::size_t i = 0; i < p.size(); ++i) {
    if (!loop.in_subgroup(i)) return std::nullopt;
  }
  Ext12<F> f = lane(products, 0);
  for (std::size_t i = 1; i < Lanes::kCount; ++i) f = f * lane(products, i);
  return Fp12{f.c0.c0.residue(), f.c0.c1.residue(), f.c0.c2.residue(),
              f.c1.c0.residue(), f.c1.c1.residue(), f.c1.c2.residue()};
}

}  // namespace vcp::zk

#endif

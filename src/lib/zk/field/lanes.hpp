// SPDX-License-Identifier: Apache-2.0
#pragma once

#if defined(__x86_64__)

#include <immintrin.h>

#include "mont.hpp"

// Only functions marked with this are compiled for AVX-512, so other code still runs on any CPU.
#define VCP_IFMA [[gnu::target("avx512f,avx512ifma")]]
#define VCP_UNROLL _Pragma("GCC unroll 10")

namespace vcp::zk {

/// A number below 2^260 in 52-bit limbs, least significant first.
using Limbs52 = std::array<std::uint64_t, 5>;

inline constexpr std::uint64_t kLow52 = (std::uint64_t{1} << 52) - 1;

constexpr Limbs52 limbs52(const Limbs& x) {
  return {x[0] & kLow52, (x[0] >> 52 | x[1] << 12) & kLow52, (x[1] >> 40 | x[2] << 24) & kLow52,
          (x[2] >> 28 | x[3] << 36) & kLow52, x[3] >> 16};
}

/// Returns kp, for k < 64.
constexpr Limbs52 multiple_of_p(std::uint64_t k) {
  Limbs52 product = limbs52(BasePrime::kModulus);
  std::uint64_t carry = 0;
  for (auto& limb : product) {
    limb = limb * k + carry;
    carry = limb >> 52;
    limb &= kLow52;
  }
  return product;
}

/// Eight elements of Fp in SIMD lanes, for eight computations that follow the same steps. They form
/// the ring Fp⁸, which the tower, the groups and the Miller loop use as if it were a field.
///
/// Each element is five 52-bit limbs in Montgomery form with R = 2^260 > 84p. Values are at most
/// marginally above 6p; docs/internals/groth16.md derives the bounds.
class Lanes {
 public:
  using Modulus = BasePrime;
  using Instructions = Lanes;
  using Public = Fp;

  static constexpr std::size_t kCount = 8;
  /// One bit per lane.
  using Mask = std::uint8_t;

  /// Returns true if this CPU supports the instructions.
  static bool available() {
    return __builtin_cpu_supports("avx512f") != 0 && __builtin_cpu_supports("avx512ifma") != 0;
  }

  Lanes() = default;
  // Copying is defined explicitly, because the compiler would copy 16 bytes at a time and align
  // temporaries to only 16 bytes.
  VCP_IFMA Lanes(const Lanes& other) {
    store(other.limb(0), other.limb(1), other.limb(2), other.limb(3), other.limb(4));
  }
  VCP_IFMA Lanes& operator=(const Lanes& other) {
    store(other.limb(0), other.limb(1), other.limb(2), other.limb(3), other.limb(4));
    return *this;
  }

  explicit Lanes(const std::array<Fp, kCount>& elements) {
    for (std::size_t lane = 0; lane < kCount; ++lane) {
      const Limbs52 element = limbs52(elements[lane].montgomery());
      for (std::size_t i = 0; i < 5; ++i) limbs_[i][lane] = element[i];
    }
    *this = *this * Lanes(kTo260);
  }
  /// Sets every lane to the same value.
  explicit Lanes(const Fp& x) : Lanes({x, x, x, x, x, x, x, x}) {}
  explicit Lanes(const Constant& c) : Lanes(limbs52(c.montgomery260)) {}

  static Lanes of(const Fp& x) { return Lanes(x); }
  static Lanes zero() { return Lanes(Limbs52{}); }
  static Lanes one() { return Lanes(kOne); }

  [[nodiscard]] Fp lane(std::size_t index) const {
    const Lanes x = *this * Lanes(kTo256);  // below 2p
    const auto t = [&](std::size_t i) { return x.limbs_[i][index]; };
    const Limbs limbs = {t(0) | t(1) << 52, t(1) >> 12 | t(2) << 40, t(2) >> 24 | t(3) << 28,
                         t(3) >> 36 | t(4) << 16};
    return *Fp::from_montgomery(reduce_once(limbs, BasePrime::kModulus));
  }
  [[nodiscard]] Fp residue() const { return lane(0); }

  /// Returns the mask of the lanes that are zero, which are exactly those where x/R is 0 or p.
  VCP_IFMA [[nodiscard]] Mask zeros() const {
    const Lanes x = *this * Lanes(Limbs52{1});
    Mask zero = 0xff;
    Mask modulus = 0xff;
    for (std::size_t i = 0; i < 5; ++i) {
      zero &= _mm512_cmpeq_epi64_mask(x.limb(i), all(0));
      modulus &= _mm512_cmpeq_epi64_mask(x.limb(i), all(kP[i]));
    }
    return zero | modulus;
  }
  [[nodiscard]] bool is_zero() const { return zeros() == 0xff; }
  [[nodiscard]] bool is_unit() const { return zeros() == 0; }
  friend bool operator==(const Lanes& a, const Lanes& b) { return (a - b).is_zero(); }

  /// Returns a in the lanes where the mask is set, and b in the others.
  VCP_IFMA static Lanes select(Mask mask, const Lanes& a, const Lanes& b) {
    V t[5];
    VCP_UNROLL for (std::size_t i = 0; i < 5; ++i) {
      t[i] = _mm512_mask_blend_epi64(mask, b.limb(i), a.limb(i));
    }
    return Lanes(t);
  }

  /// Adds, then subtracts 6p in the lanes whose top limb shows that the sum exceeds 6p.
  VCP_IFMA friend Lanes operator+(const Lanes& a, const Lanes& b) {
    const Limbs52& p6 = in_memory(k6P);
    V t[5];
    VCP_UNROLL for (std::size_t i = 0; i < 5; ++i) t[i] = a.limb(i) + b.limb(i);
    const Mask more = _mm512_cmpgt_epi64_mask(t[4], all(p6[4]));
    VCP_UNROLL for (std::size_t i = 0; i < 5; ++i) {
      t[i] = _mm512_mask_sub_epi64(t[i], more, t[i], all(p6[i]));
    }
    return carried(t);
  }

  /// Subtracts, then adds 4p in the lanes that may be negative, and another 3p in those below −3p.
  VCP_IFMA friend Lanes operator-(const Lanes& a, const Lanes& b) {
    const Limbs52& p3 = in_memory(k3P);
    const Limbs52& p4 = in_memory(k4P);
    V t[5];
    VCP_UNROLL for (std::size_t i = 0; i < 5; ++i) t[i] = a.limb(i) - b.limb(i);
    const Mask less = _mm512_cmple_epi64_mask(t[4], all(0));
    const Mask much_less = _mm512_cmplt_epi64_mask(t[4], all(0 - k3P[4]));
    VCP_UNROLL for (std::size_t i = 0; i < 5; ++i) {
      t[i] = _mm512_mask_add_epi64(t[i], less, t[i], all(p4[i]));
      t[i] = _mm512_mask_add_epi64(t[i], much_less, t[i], all(p3[i]));
    }
    return carried(t);
  }
  friend Lanes operator-(const Lanes& a) { return zero() - a; }
  friend Lanes operator*(const Lanes& a, const Lanes& b) { return sum_of_products({&a}, {&b}); }

  [[nodiscard]] Lanes doubled() const { return *this + *this; }
  [[nodiscard]] Lanes squared() const { return *this * *this; }
  [[nodiscard]] Lanes inverse() const {
    std::uint64_t borrow = 0;
    return power(*this, zk::subtract(BasePrime::kModulus, {2, 0, 0, 0}, borrow));
  }

  /// Returns Σ aₙbₙ with one reduction; the result is below p + Σ aₙbₙ/84p. Accumulates the columns
  /// of all products, then clears each of the lower five by adding a multiple of p.
  template <std::size_t N>
  VCP_IFMA static Lanes sum_of_products(const Lanes* const (&a)[N], const Lanes* const (&b)[N]) {
    const Limbs52& p = in_memory(kP);
    V t[10];
    VCP_UNROLL for (V& column : t) column = all(0);
    VCP_UNROLL for (std::size_t n = 0; n < N; ++n) {
      VCP_UNROLL for (std::size_t i = 0; i < 5; ++i) {
        const V y = b[n]->limb(i);
        VCP_UNROLL for (std::size_t j = 0; j < 5; ++j) {
          t[i + j] = _mm512_madd52lo_epu64(t[i + j], a[n]->limb(j), y);
          t[i + j + 1] = _mm512_madd52hi_epu64(t[i + j + 1], a[n]->limb(j), y);
        }
      }
    }
    VCP_UNROLL for (std::size_t i = 0; i < 5; ++i) {
      const V q = _mm512_madd52lo_epu64(all(0), t[i], all(BasePrime::kNegativeInverse & kLow52));
      // Adding the low half of q·p₀ would just round the column up to a multiple of 2^52.
      t[i + 1] += (t[i] + all(kLow52)) >> 52;
      t[i + 1] = _mm512_madd52hi_epu64(t[i + 1], q, all(p[0]));
      VCP_UNROLL for (std::size_t j = 1; j < 5; ++j) {
        t[i + j] = _mm512_madd52lo_epu64(t[i + j], q, all(p[j]));
        t[i + j + 1] = _mm512_madd52hi_epu64(t[i + j + 1], q, all(p[j]));
      }
    }
    return carried(t + 5);
  }

  // These functions have the same contracts as in Mont.
  static Lanes mul_add(const Lanes& a0, const Lanes& b0, const Lanes& a1, const Lanes& b1) {
    return sum_of_products({&a0, &a1}, {&b0, &b1});
  }
  VCP_IFMA static Lanes add_loose(const Lanes& a, const Lanes& b) {
    V t[5];
    VCP_UNROLL for (std::size_t i = 0; i < 5; ++i) t[i] = a.limb(i) + b.limb(i);
    return carried(t);
  }
  VCP_IFMA [[nodiscard]] Lanes negated_loose() const {
    const Limbs52& p7 = in_memory(k7P);
    V t[5];
    VCP_UNROLL for (std::size_t i = 0; i < 5; ++i) t[i] = all(p7[i]) - limb(i);
    return carried(t);
  }
  /// Returns 9a + b minus a multiple of 4p estimated from the top limb. 21/2^52 is slightly less
  /// than the reciprocal of the top limb of 4p.
  VCP_IFMA static Lanes nine_times_plus(const Lanes& a, const Lanes& b) {
    V t[5];
    VCP_UNROLL for (std::size_t i = 0; i < 5; ++i) {
      t[i] = (a.limb(i) << 3) + a.limb(i) + b.limb(i);
    }
    const V quotient = _mm512_madd52hi_epu64(all(0), t[4], all(21));
    VCP_UNROLL for (std::size_t i = 0; i < 5; ++i) {
      const V low = _mm512_load_si512(&kMultiplesOf4P[i][0]);
      const V high = _mm512_load_si512(&kMultiplesOf4P[i][8]);
      t[i] -= _mm512_permutex2var_epi64(low, quotient, high);
    }
    return carried(t);
  }

 private:
  using V = __m512i;

  static constexpr Limbs52 kP = multiple_of_p(1);
  static constexpr Limbs52 k3P = multiple_of_p(3);
  static constexpr Limbs52 k4P = multiple_of_p(4);
  static constexpr Limbs52 k6P = multiple_of_p(6);
  static constexpr Limbs52 k7P = multiple_of_p(7);
  alignas(64) static constexpr std::array<std::array<std::uint64_t, 16>, 5> kMultiplesOf4P = [] {
    std::array<std::array<std::uint64_t, 16>, 5> limbs{};
    for (std::size_t k = 0; k < 16; ++k) {
      for (std::size_t i = 0; i < 5; ++i) limbs[i][k] = multiple_of_p(4 * k)[i];
    }
    return limbs;
  }();
  static constexpr Limbs52 kOne = limbs52(power_of_two(260, BasePrime::kModulus));
  /// Factors that convert Montgomery form from R = 2^256 to R = 2^260, and back.
  static constexpr Limbs52 kTo260 = limbs52(power_of_two(264, BasePrime::kModulus));
  static constexpr Limbs52 kTo256 = limbs52(power_of_two(256, BasePrime::kModulus));

  explicit Lanes(const Limbs52& limbs) {
    for (std::size_t i = 0; i < 5; ++i) limbs_[i].fill(limbs[i]);
  }
  VCP_IFMA explicit Lanes(const V* t) { store(t[0], t[1], t[2], t[3], t[4]); }

  VCP_IFMA [[gnu::always_inline]] [[nodiscard]] V limb(std::size_t i) const {
    return _mm512_load_si512(limbs_[i].data());
  }
  VCP_IFMA [[gnu::always_inline]] void store(V t0, V t1, V t2, V t3, V t4) {
    _mm512_store_si512(limbs_[0].data(), t0);
    _mm512_store_si512(limbs_[1].data(), t1);
    _mm512_store_si512(limbs_[2].data(), t2);
    _mm512_store_si512(limbs_[3].data(), t3);
    _mm512_store_si512(limbs_[4].data(), t4);
  }

  VCP_IFMA [[gnu::always_inline]] static V all(std::uint64_t x) {
    return _mm512_set1_epi64(static_cast<std::int64_t>(x));
  }
  /// Hides a constant's value from the compiler. Broadcasting from memory with all() is free,
  /// whereas broadcasting from a register costs a shuffle.
  static const Limbs52& in_memory(const Limbs52& constant) {
    const Limbs52* address = &constant;
    asm("" : "+r"(address));
    return *address;
  }

  /// Propagates carries through limbs that may be negative or wider than 52 bits.
  VCP_IFMA [[gnu::always_inline]] static Lanes carried(V* t) {
    VCP_UNROLL for (std::size_t i = 0; i < 4; ++i) {
      t[i + 1] += t[i] >> 52;
      t[i] &= all(kLow52);
    }
    return Lanes(t);
  }

  alignas(64) std::array<std::array<std::uint64_t, kCount>, 5> limbs_;
};

}  // namespace vcp::zk

#undef VCP_IFMA
#undef VCP_UNROLL

#endif

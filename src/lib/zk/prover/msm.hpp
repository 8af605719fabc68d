// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <string_view>
#include <vector>

#include "bucket_sums.hpp"
#include "packed.hpp"
#include "secret.hpp"
#include "vcp/base/system/threads.hpp"

// Computes Σ kᵢPᵢ for many points using the bucket method (Pippenger; Bernstein, Doumen, Lange and
// Oosterwijk, eprint 2012/549, section 4) with signed digits. The points in a bucket are added in
// affine coordinates, with one inversion per round.

namespace vcp::zk {

/// Extracts the signed base-2^w digits of a scalar of at most 254 bits, each between −2^(w−1) and
/// 2^(w−1). As in Booth's recoding, the top bit of a window counts negatively there and adds one to
/// the next window, so a digit needs no carry from the lower ones. The top digit is never negative.
class SignedDigits {
 public:
  explicit constexpr SignedDigits(unsigned width, unsigned scalar_bits = 254)
      : width_(width), count_((scalar_bits + width) / width) {}

  [[nodiscard]] constexpr unsigned width() const { return width_; }
  [[nodiscard]] constexpr unsigned count() const { return count_; }

  [[nodiscard]] constexpr std::int32_t digit(const Limbs& k, unsigned j) const {
    const unsigned at = width_ * j;
    std::uint64_t bits = k[at / 64] >> (at % 64);
    if (at % 64 + width_ > 64 && at / 64 < 3) bits |= k[at / 64 + 1] << (64 - at % 64);
    const auto window = static_cast<std::int32_t>(bits & ((std::uint64_t{1} << width_) - 1));
    const std::int32_t lent = j + 1 < count_ ? window >> (width_ - 1) << width_ : 0;
    return window - lent + static_cast<std::int32_t>(j > 0 && bit(k, at - 1));
  }

 private:
  unsigned width_;
  unsigned count_;
};

/// A multiexponentiation of packed points by the same number of packed scalars, which must be below
/// r and not in Montgomery form. Does not own its inputs.
template <class E>
class Msm {
 public:
  Msm(std::string_view points, std::string_view scalars)
      : points_(points), scalars_(scalars), size_(scalars.size() / sizeof(Limbs)) {}

  /// Computes the sum. Each thread needs 8 bytes per point, plus up to 2^15 buckets.
  [[nodiscard]] Jacobian<E> run(unsigned threads) const {
    const SignedDigits digits = best_digits();
    const auto sums = window_sums(digits, threads);
    Jacobian<E> total = Jacobian<E>::infinity();
    for (std::size_t j = sums.size(); j-- > 0;) {
      for (unsigned i = 0; i < digits.width(); ++i) total = total.doubled();
      total = total + sums[j];
    }
    return total;
  }

  /// Returns, for each digit position, the sum of the points times that digit of their scalars.
  [[nodiscard]] SecretVector<Jacobian<E>> window_sums(const SignedDigits& digits,
                                                      unsigned threads) const {
    const std::size_t parts = std::min(size_ / kMinPartSize + 1, parts_for(digits, threads));
    std::vector<Worker> workers;
    for (unsigned i = 0; i < threads; ++i) workers.emplace_back(digits.width(), size_ / parts + 1);
    SecretVector<Jacobian<E>> sums(digits.count() * parts);
    in_parallel(threads, sums.size(), [&](unsigned worker, std::size_t task) {
      const std::size_t part = task % parts;
      const auto digit = static_cast<unsigned>(task / parts);
      sums[task] = window_sum(workers[worker], digits, digit, size_ * part / parts,
                              size_ * (part + 1) / parts);
    });
    return folded(sums, parts);
  }

 private:
  static constexpr std::size_t kMinPartSize = 4096;
  static constexpr unsigned kMaxWidth = 16;
  /// With fewer buckets, the inversions for the table in reduced() cost more than it saves.
  static constexpr std::size_t kMinBucketsForTable = 128;

  struct Worker {
    Worker(unsigned width, std::size_t points)
        : ends((std::size_t{1} << (width - 1)) + 1),
          order(points),
          digits(points),
          buckets(ends.size()) {}

    SecretVector<std::uint32_t> ends;   ///< where each bucket ends in `order`
    SecretVector<std::uint32_t> order;  ///< sorted by bucket: 2 · point index, plus 1 if negated
    SecretVector<std::int32_t> digits;  ///< the current digit of each point's scalar
    SecretVector<Packed<E>> buckets;
    BucketSums<E> adder;
  };

  /// Returns how many parts to split each window into, so that the threads finish at similar times.
  static std::size_t parts_for(const SignedDigits& digits, unsigned threads) {
    return (2 * threads + digits.count() - 1) / digits.count();
  }

  static SecretVector<Jacobian<E>> folded(const SecretVector<Jacobian<E>>& sums,
                                          std::size_t parts) {
    SecretVector<Jacobian<E>> totals;
    for (std::size_t i = 0; i < sums.size(); i += parts) {
      totals.push_back(sums[i]);
      for (std::size_t part = 1; part < parts; ++part)
        totals.back() = totals.back() + sums[i + part];
    }
    return totals;
  }

  /// Returns the digits that need the fewest multiplications, counting 6 per point and 12
  /// per bucket. Looks at the actual terms, because zero digits and points at infinity are free,
  /// and common in witnesses and keys.
  [[nodiscard]] SignedDigits best_digits() const {
    double bits = 0;
    unsigned longest = 0;
    for (std::size_t i = 0; i < size_; ++i) {
      const unsigned scalar_bits = length(unpack<Limbs>(scalars_, i));
      longest = std::max(longest, scalar_bits);
      if (!unpack<Packed<E>>(points_, i).is_infinity()) bits += scalar_bits;
    }
    SignedDigits best(2, longest);
    for (unsigned width = 3; width <= kMaxWidth; ++width) {
      const SignedDigits digits(width, longest);
      if (cost(bits, digits) < cost(bits, best)) best = digits;
    }
    return best;
  }
  static double cost(double bits, const SignedDigits& digits) {
    return 6 * bits / digits.width() + 12.0 * digits.count() * (1U << (digits.width() - 1));
  }
  static unsigned length(const Limbs& k) {
    for (unsigned i = 4; i-- > 0;) {
      if (k[i] != 0) return 64 * i + static_cast<unsigned>(std::bit_width(k[i]));
    }
    return 0;
  }

  Jacobian<E> window_sum(Worker& worker, const SignedDigits& digits, unsigned digit,
                         std::size_t begin, std::size_t end) const {
    sort(worker, digits, digit, begin, end);
    fill(worker);
    return reduced(worker);
  }

  /// Sorts the points by the magnitude of their digit, using counting sort.
  void sort(Worker& worker, const SignedDigits digits, unsigned digit, std::size_t begin,
            std::size_t end) const {
    auto& ends = worker.ends;
    std::ranges::fill(ends, 0);
    for (std::size_t i = begin; i < end; ++i) {
      const std::int32_t d = digits.digit(unpack<Limbs>(scalars_, i), digit);
      worker.digits[i - begin] = d;
      if (d != 0) ++ends[static_cast<std::size_t>(std::abs(d))];
    }
    for (std::size_t bucket = 1; bucket < ends.size(); ++bucket) ends[bucket] += ends[bucket - 1];
    std::shift_right(ends.begin(), ends.end(), 1);  // start offsets; the loop makes them ends
    ends[0] = 0;
    for (std::size_t i = begin; i < end; ++i) {
      const std::int32_t d = worker.digits[i - begin];
      if (d == 0) continue;
      const auto place = ends[static_cast<std::size_t>(std::abs(d))]++;
      worker.order[place] = static_cast<std::uint32_t>(2 * i + (d < 0 ? 1 : 0));
    }
  }

  void fill(Worker& worker) const {
    static constexpr std::size_t kPrefetchDistance = 16;
    worker.adder.start(worker.buckets);
    const std::size_t size = worker.ends.back();
    std::size_t at = 0;
    for (std::size_t bucket = 1; bucket < worker.ends.size(); ++bucket) {
      for (; at < worker.ends[bucket]; ++at) {
        const std::uint32_t ahead = worker.order[std::min(at + kPrefetchDistance, size - 1)];
        const char* next = points_.data() + std::size_t{ahead / 2} * sizeof(Packed<E>);
        __builtin_prefetch(next);
        __builtin_prefetch(next + sizeof(Packed<E>) - 1);
        const std::uint32_t entry = worker.order[at];
        const auto point = unpack<Packed<E>>(points_, entry / 2);
        const std::array<E, 2> y = {point.y, -point.y};  // avoids an unpredictable branch
        worker.adder.add(bucket, {point.x, y[entry % 2]});
      }
    }
    worker.adder.finish();
  }

  /// Returns Σ b·buckets[b]. With the buckets in a table of n columns, b = n·row + column, so only
  /// the sums of rows and of columns need weights. Those sums take two affine additions per bucket,
  /// which cost less than half of the two in running sums.
  static Jacobian<E> reduced(Worker& worker) {
    const std::span<const Packed<E>> buckets = worker.buckets;
    if (buckets.size() < kMinBucketsForTable) return weighted(buckets);
    const auto log_columns = static_cast<unsigned>(std::bit_width(buckets.size()) / 2);
    const std::size_t columns = std::size_t{1} << log_columns;
    SecretVector<Packed<E>> sums(columns + (buckets.size() >> log_columns) + 1);
    worker.adder.start(sums);
    for (std::size_t column = 1; column < columns; ++column) {
      for (std::size_t b = column; b < buckets.size(); b += columns)
        worker.adder.add(column, buckets[b]);
    }
    for (std::size_t b = columns; b < buckets.size(); ++b) {
      worker.adder.add(columns + (b >> log_columns), buckets[b]);
    }
    worker.adder.finish();
    Jacobian<E> of_rows = weighted(std::span(sums).subspan(columns));
    for (unsigned i = 0; i < log_columns; ++i) of_rows = of_rows.doubled();
    return of_rows + weighted(std::span(sums).first(columns));
  }

  /// Returns Σ b·sums[b], using running sums.
  static Jacobian<E> weighted(std::span<const Packed<E>> sums) {
    Jacobian<E> running = Jacobian<E>::infinity();
    Jacobian<E> total = Jacobian<E>::infinity();
    for (std::size_t b = sums.size(); b-- > 1;) {
      running = running + sums[b].affine();
      total = total + running;
    }
    return total;
  }

  std::string_view points_;
  std::string_view scalars_;
  std::size_t size_;
};

}  // namespace vcp::zk

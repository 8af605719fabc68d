// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <ranges>
#include <span>

#include "packed.hpp"
#include "secret.hpp"

namespace vcp::zk {

/// Inverts many nonzero elements with one inversion (Montgomery's trick). Push them all, call
/// invert(), and then pop them in the reverse order. The caller passes each element twice, because
/// computing it again costs less than storing it.
template <class F>
class InverseStack {
 public:
  void push(const F& element) {
    below_.push_back(product_);
    product_ = product_ * element;
  }

  void invert() { product_ = product_.inverse(); }

  /// Returns the inverse of the top element.
  F pop(const F& element) {
    const F inverse = product_ * below_.back();
    below_.pop_back();
    product_ = product_ * element;
    return inverse;
  }

 private:
  F product_ = F::one();   ///< of all elements, or its inverse after invert()
  SecretVector<F> below_;  ///< for each element, the product of those below it
};

/// In Fp2, 1/a is the conjugate of a divided by its norm, so the trick needs only the cheaper Fp.
template <class F>
class InverseStack<Ext2<F>> {
 public:
  void push(const Ext2<F>& a) {
    norms_.push_back(F::mul_add(a.c0, a.c0, a.c1, a.c1));
    inverses_.push(norms_.back());
  }

  void invert() { inverses_.invert(); }

  Ext2<F> pop(const Ext2<F>& a) {
    const F scale = inverses_.pop(norms_.back());
    norms_.pop_back();
    return {a.c0 * scale, a.c1.negated_loose() * scale};
  }

 private:
  InverseStack<F> inverses_;
  SecretVector<F> norms_;
};

/// Sums the points in each bucket in affine coordinates, in batches of bounded size.
template <class E>
class BucketSums {
 public:
  /// Begins new sums, which are complete in `sums` after finish().
  void start(std::span<Packed<E>> sums) {
    sums_ = sums;
    std::ranges::fill(sums_, Packed<E>::infinity());
    points_.clear();
    runs_.clear();
  }

  /// Adds a point to a bucket. Buckets must be filled in ascending order.
  void add(std::size_t bucket, const Packed<E>& point) {
    if (point.is_infinity()) return;
    if (points_.size() == kPoints) flush();
    if (runs_.empty() || runs_.back().bucket != bucket) runs_.push_back({bucket, 0});
    ++runs_.back().length;
    points_.push_back(point);
  }

  /// Completes the sums. Call it after the last add().
  void finish() {
    flush();
    for (std::size_t i = 0; i < runs_.size(); ++i) sums_[runs_[i].bucket] = points_[i];
  }

 private:
  /// The batch size, chosen so that the points and their inverses fill most of an L2 cache.
  static constexpr std::size_t kPoints = (std::size_t{1} << 18) / sizeof(E);

  /// Consecutive points that belong to the same bucket.
  struct Run {
    std::size_t bucket;
    std::size_t length;
  };

  /// Reduces each run to a single point. The last bucket may receive more points, so its sum is
  /// kept as the first point of the next batch.
  void flush() {
    while (add_pairs()) {
    }
    std::erase_if(runs_, [](const Run& run) { return run.length == 0; });
    if (runs_.size() < 2) return;
    for (std::size_t i = 0; i + 1 < runs_.size(); ++i) sums_[runs_[i].bucket] = points_[i];
    points_.front() = points_.back();
    points_.resize(1);
    runs_.front() = runs_.back();
    runs_.resize(1);
  }

  /// Halves every run by adding its points in pairs. Returns false if there was nothing to add.
  [[gnu::flatten]] bool add_pairs() {
    if (std::ranges::none_of(runs_, [](const Run& run) { return run.length > 1; })) return false;
    push_denominators();
    denominators_.invert();
    std::size_t from = 0;
    std::size_t to = 0;
    for (Run& run : runs_) {
      const std::size_t end = from + run.length;
      run.length = 0;
      for (; from + 1 < end; from += 2) {
        const Packed<E> sum = added(points_[from], points_[from + 1]);
        if (sum.is_infinity()) continue;
        points_[to++] = sum;
        ++run.length;
      }
      if (from < end) {
        points_[to++] = points_[from++];
        ++run.length;
      }
    }
    points_.resize(to);
    return true;
  }

  /// Pushes the denominator of each pair's slope, from the last pair to the first. A vertical line
  /// has none. That of a tangent is never zero: both curves have odd order, so no point has y = 0.
  void push_denominators() {
    std::size_t begin = points_.size();
    for (const Run& run : std::views::reverse(runs_)) {
      begin -= run.length;
      for (std::size_t pair = run.length / 2; pair-- > 0;) {
        const Packed<E>& p = points_[begin + 2 * pair];
        const Packed<E>& q = points_[begin + 2 * pair + 1];
        if (const E dx = q.x - p.x; !dx.is_zero()) {
          denominators_.push(dx);
        } else if (p.y == q.y) {
          denominators_.push(p.y.doubled());
        }
      }
    }
  }

  /// Returns p + q, and pops the denominator of this pair.
  Packed<E> added(const Packed<E>& p, const Packed<E>& q) {
    E dx = q.x - p.x;
    E dy = q.y - p.y;
    if (dx.is_zero()) [[unlikely]] {
      if (p.y != q.y) return Packed<E>::infinity();
      const E xx = p.x.squared();
      dx = p.y.doubled();
      dy = xx.doubled() + xx;
    }
    const E slope = dy * denominators_.pop(dx);
    const E x = slope.squared() - p.x - q.x;
    return {x, slope * (p.x - x) - p.y};
  }

  std::span<Packed<E>> sums_;
  SecretVector<Packed<E>> points_;
  SecretVector<Run> runs_;
  InverseStack<E> denominators_;
};

}  // namespace vcp::zk

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <utility>

namespace vcp {

/// A heap-allocated optional value that occupies only a pointer when empty. Use it for rarely set
/// members of records that exist by the million.
template <class T>
class Rare {
 public:
  Rare() = default;
  explicit(false) Rare(T value) : value_(std::make_unique<const T>(std::move(value))) {}
  explicit(false) Rare(std::optional<T> value) {
    if (value) value_ = std::make_unique<const T>(std::move(*value));
  }
  Rare(const Rare& other) : value_(other ? std::make_unique<const T>(*other) : nullptr) {}
  Rare(Rare&&) noexcept = default;
  Rare& operator=(const Rare& other) { return *this = Rare(other); }
  Rare& operator=(Rare&&) noexcept = default;
  ~Rare() = default;

  void reset() { value_.reset(); }
  [[nodiscard]] bool has_value() const { return value_ != nullptr; }
  explicit operator bool() const { return has_value(); }
  const T& operator*() const { return *value_; }
  const T* operator->() const { return value_.get(); }

  friend bool operator==(const Rare& a, const Rare& b) {
    return a && b ? *a == *b : a.has_value() == b.has_value();
  }

 private:
  std::unique_ptr<const T> value_;
};

/// A value that occupies only a pointer while it equals T{}, and is heap-allocated otherwise. Use
/// it for members that rarely differ from the default, in records that exist by the million.
template <class T>
class Usual {
 public:
  Usual() = default;
  explicit(false) Usual(T value) {
    if (!(value == T{})) other_ = std::move(value);
  }

  const T& operator*() const {
    static const T usual{};
    return other_ ? *other_ : usual;
  }
  const T* operator->() const { return &**this; }

  /// Returns whether the value equals T{}.
  [[nodiscard]] bool is_usual() const { return !other_; }

  friend bool operator==(const Usual&, const Usual&) = default;

 private:
  Rare<T> other_;
};

}  // namespace vcp

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <utility>

namespace vcp {

/// A heap-allocated optional value that occupies only a pointer when empty. Use it for rarely set
/// members of records that exist by the million.
template <class T>
class BoxedOptional {
 public:
  BoxedOptional() = default;
  explicit(false) BoxedOptional(T value) : value_(std::make_unique<const T>(std::move(value))) {}
  explicit(false) BoxedOptional(std::optional<T> value) {
    if (value) value_ = std::make_unique<const T>(std::move(*value));
  }
  BoxedOptional(const BoxedOptional& other)
      : value_(other ? std::make_unique<const T>(*other) : nullptr) {}
  BoxedOptional(BoxedOptional&&) noexcept = default;
  // NOLINTNEXTLINE(bugprone-unhandled-self-assignment): the copy is made first
  BoxedOptional& operator=(const BoxedOptional& other) { return *this = BoxedOptional(other); }
  BoxedOptional& operator=(BoxedOptional&&) noexcept = default;
  ~BoxedOptional() = default;

  void reset() { value_.reset(); }
  [[nodiscard]] bool has_value() const { return value_ != nullptr; }
  explicit operator bool() const { return has_value(); }
  const T& operator*() const { return *value_; }
  const T* operator->() const { return value_.get(); }

  friend bool operator==(const BoxedOptional& a, const BoxedOptional& b) {
    return a && b ? *a == *b : a.has_value() == b.has_value();
  }

 private:
  std::unique_ptr<const T> value_;
};

/// A value that occupies only a pointer while it equals T{}, and is heap-allocated otherwise. Use
/// it for members that rarely differ from the default, in records that exist by the million.
template <class T>
class BoxedDefault {
 public:
  BoxedDefault() = default;
  explicit(false) BoxedDefault(T value) {
    if (!(value == T{})) other_ = std::move(value);
  }

  const T& operator*() const {
    static const T default_value{};
    return other_ ? *other_ : default_value;
  }
  const T* operator->() const { return &**this; }

  /// Returns whether the value equals T{}.
  [[nodiscard]] bool is_default() const { return !other_; }

  friend bool operator==(const BoxedDefault&, const BoxedDefault&) = default;

 private:
  BoxedOptional<T> other_;
};

}  // namespace vcp

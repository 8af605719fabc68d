// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <charconv>
#include <cstddef>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace vcp {

namespace detail {

template <class Part>
[[gnu::always_inline]] inline std::string_view part_view(const Part& part) {
  if constexpr (std::is_same_v<Part, char>) {
    return {&part, 1};
  } else if constexpr (std::is_array_v<Part>) {
    return {part, sizeof part - 1};
  } else {
    return {part.data(), part.size()};
  }
}

/// Grows the capacity, at least doubling it. Kept out of line so that `append` stays small.
[[gnu::noinline]] inline void grow(std::string& out, std::size_t size) { out.reserve(size); }

}  // namespace detail

/// Appends characters, literals and strings with a single capacity check, whereas `+=` would make
/// two calls per part. No part may be a view into `out`.
template <class... Parts>
[[gnu::flatten]] inline void append(std::string& out, const Parts&... parts) {
  const std::size_t begin = out.size();
  const std::size_t size = (begin + ... + detail::part_view(parts).size());
  if (size > out.capacity()) detail::grow(out, size);
  if (size > out.capacity()) std::unreachable();
  out.resize_and_overwrite(size, [&](char* at, std::size_t) {
    at += begin;
    ((at += detail::part_view(parts).copy(at, std::string_view::npos)), ...);
    return size;
  });
}

/// A number formatted for `append`, as the shortest text that round-trips.
class Numeral {
 public:
  template <class Number>
  explicit Numeral(Number number) {
    const auto written = std::to_chars(text_.data(), text_.data() + text_.size(), number);
    size_ = static_cast<std::size_t>(written.ptr - text_.data());
  }

  [[nodiscard]] const char* data() const { return text_.data(); }
  [[nodiscard]] std::size_t size() const { return size_; }

 private:
  std::array<char, 32> text_;
  std::size_t size_;
};

/// Returns the bytes of a value in native byte order.
template <class T>
  requires std::has_unique_object_representations_v<T>
[[nodiscard]] std::string_view object_bytes(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

}  // namespace vcp

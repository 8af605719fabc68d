// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "vcp/base/boxed.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"

/// Encodes and decodes stored records, driven by their `describe` functions.
///
/// Every release must read the records of earlier ones, so never move, remove or retype a member.
/// Add new members last in `describe`, with `.since` set to the next release's kRecordVersion;
/// older records decode with the member's default. Extend enumerations and variants only at the
/// end. The tests of stored records keep sample bytes of each version.
namespace vcp::server {

/// The newest version of records. Increment it when adding the first new field after a release.
inline constexpr std::uint8_t kRecordVersion = 9;

/// The version in which records are written, except for the tasks that use a newer field. Raise it
/// to kRecordVersion when adding a field that `append_task` does not test for.
inline constexpr std::uint8_t kUsualRecordVersion = 6;

/// Returns the greatest value of an enumeration that is valid in a record.
template <class E>
std::uint64_t greatest() {
  if constexpr (Named<E>) {
    return names_of(E{}).size() - 1;
  } else {
    return std::numeric_limits<std::underlying_type_t<E>>::max();
  }
}

template <class T>
concept Enumeration = std::is_enum_v<T>;
template <class T>
concept Described = std::is_aggregate_v<T>;

/// Appends a record's fields to a string, in order. Skips fields that are newer than `version`.
template <std::uint8_t version>
class Encoder {
  static constexpr std::size_t kRoomBytes = 256;  ///< enough for most records
  static constexpr std::size_t kMaxVarintBytes = 10;

 public:
  explicit Encoder(std::string& out) : out_(out), at_(out.data() + out.size()), end_(at_) {
    put(static_cast<char>(version));
  }

  template <class... Members>
  void operator()(const Members&... members) {
    (field(members), ...);
  }
  template <class Member>
  [[gnu::always_inline]] void operator()(const Member& member, const FieldSpec& about) {
    VCP_CHECK(about.since <= kRecordVersion);
    if (about.stored && about.since <= version) field(member);
  }
  template <class Part>
  void operator()(const Part& part, const Flat& /*about*/) {
    field(part);
  }

  /// Trims the unused space from the end of the string.
  void finish() { out_.erase(static_cast<std::size_t>(at_ - out_.data())); }

 private:
  void field(std::uint64_t value) {
    need(kMaxVarintBytes);
    for (; value >= 0x80; value >>= 7) *at_++ = static_cast<char>(value | 0x80);
    *at_++ = static_cast<char>(value);
  }
  void field(std::uint32_t value) { field(std::uint64_t{value}); }
  void field(std::uint8_t value) { field(std::uint64_t{value}); }
  void field(std::int32_t value) { field(std::bit_cast<std::uint32_t>(value)); }
  [[gnu::always_inline]] void field(bool value) { put(value ? '\1' : '\0'); }
  void field(double value) { array(std::bit_cast<std::array<std::uint8_t, sizeof value>>(value)); }
  void field(Time time) { field(static_cast<std::uint64_t>(time.time_since_epoch().count())); }
  void field(const Digest& digest) { array(digest.bytes); }
  void field(const NodeId& id) { field(id.value); }
  void field(const std::string& text) {
    field(std::uint64_t{text.size()});
    if (!text.empty()) put(text.data(), text.size());
  }
  template <class Tag>
  void field(const Uuid<Tag>& id) {
    array(id.bytes);
  }
  template <Enumeration E>
  void field(E value) {
    field(static_cast<std::uint64_t>(value));
  }
  template <class T>
  void field(const std::optional<T>& value) {
    field(value.has_value());
    if (value) field(*value);
  }
  template <class T>
  void field(const BoxedOptional<T>& value) {
    field(value.has_value());
    if (value) field(*value);
  }
  template <class T>
  void field(const BoxedDefault<T>& value) {
    field(!value.is_default());
    if (!value.is_default()) field(*value);
  }
  template <class T>
  void field(const std::shared_ptr<const T>& value) {
    field(value != nullptr);
    if (value) field(*value);
  }
  template <class A, class B>
  void field(const std::pair<A, B>& value) {
    field(value.first);
    field(value.second);
  }
  template <class... Ts>
  void field(const std::variant<Ts...>& value) {
    field(std::uint64_t{value.index()});
    std::visit([this](const auto& alternative) { this->field(alternative); }, value);
  }
  template <class T>
  void field(const std::vector<T>& values) {
    sequence(values);
  }
  template <class K, class V, class C>
  void field(const std::map<K, V, C>& values) {
    sequence(values);
  }
  template <Described T>
  void field(const T& record) {
    describe(*this, record);
  }

  template <class Values>
  void sequence(const Values& values) {
    field(std::uint64_t{values.size()});
    for (const auto& value : values) field(value);
  }
  template <std::size_t n>
  void array(const std::array<std::uint8_t, n>& bytes) {
    put(reinterpret_cast<const char*>(bytes.data()), n);
  }

  [[gnu::always_inline]] void put(char byte) {
    need(1);
    *at_++ = byte;
  }
  [[gnu::always_inline]] void put(const char* bytes, std::size_t count) {
    need(count);
    std::memcpy(at_, bytes, count);
    at_ += count;
  }
  [[gnu::always_inline]] void need(std::size_t bytes) {
    if (static_cast<std::size_t>(end_ - at_) >= bytes) [[likely]]
      return;
    at_ = make_room(out_, at_, bytes + kRoomBytes);
    end_ = at_ + bytes + kRoomBytes;
  }

  /// Grows `out`. This function is static so that the encoder's members can stay in registers.
  [[gnu::noinline]] static char* make_room(std::string& out, const char* at, std::size_t bytes) {
    const auto used = static_cast<std::size_t>(at - out.data());
    out.resize_and_overwrite(used + bytes, [=](char*, std::size_t) { return used + bytes; });
    return out.data() + used;
  }

  std::string& out_;
  char* at_;   // the write position in `out_`
  char* end_;  // the end of the reserved space in `out_`
};

/// Reads a record's fields in order. After the first error, the remaining fields stay empty and
/// `done` returns false. Memory use is at most a small multiple of the input size.
class Decoder {
 public:
  explicit Decoder(std::string_view bytes) : in_(bytes) {
    version_ = in_.empty() ? std::uint8_t{0} : static_cast<std::uint8_t>(in_.front());
    good_ = version_ >= 1 && version_ <= kRecordVersion;
    if (good_) in_.remove_prefix(1);
  }

  template <class... Members>
  void operator()(Members&... members) {
    (field(members), ...);
  }
  template <class Member>
  [[gnu::always_inline]] void operator()(Member& member, const FieldSpec& about) {
    if (about.stored && version_ >= about.since) field(member);
  }
  template <class Part>
  void operator()(Part& part, const Flat& /*about*/) {
    field(part);
  }

  /// Returns whether every field was read and no input is left over.
  [[nodiscard]] bool done() const { return good_ && in_.empty(); }

 private:
  void field(std::uint64_t& value) {
    value = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
      const std::string_view byte = take(1);
      if (byte.empty()) return;
      const auto digit = static_cast<std::uint8_t>(byte.front());
      const bool overlong = shift > 0 && digit == 0;
      if (overlong || (shift == 63 && digit > 1)) break;
      value |= std::uint64_t{digit & 0x7FU} << shift;
      if (digit < 0x80) return;
    }
    good_ = false;
  }
  void field(std::uint32_t& value) { narrow(value); }
  void field(std::uint8_t& value) { narrow(value); }
  void field(std::int32_t& value) {
    std::uint32_t bits = 0;
    narrow(bits);
    value = std::bit_cast<std::int32_t>(bits);
  }
  void field(bool& value) {
    std::uint8_t byte = 0;
    field(byte);
    value = byte == 1;
    good_ = good_ && byte <= 1;
  }
  void field(double& value) {
    std::array<std::uint8_t, sizeof value> bytes{};
    array(bytes);
    value = std::bit_cast<double>(bytes);
  }
  void field(Time& time) {
    std::uint64_t count = 0;
    field(count);
    time = Time(Duration(static_cast<std::int64_t>(count)));
  }
  void field(Digest& digest) { array(digest.bytes); }
  void field(NodeId& id) { field(id.value); }
  void field(std::string& text) {
    std::uint64_t size = 0;
    field(size);
    text = take(size);
  }
  template <class Tag>
  void field(Uuid<Tag>& id) {
    array(id.bytes);
  }
  template <Enumeration E>
  void field(E& value) {
    std::uint64_t number = 0;
    field(number);
    good_ = good_ && number <= greatest<E>();
    if (good_) value = static_cast<E>(number);
  }
  template <class T>
  void field(std::optional<T>& value) {
    bool present = false;
    field(present);
    if (present) field(value.emplace());
  }
  template <class T>
  void field(BoxedOptional<T>& value) {
    rare(value);
  }
  template <class T>
  void field(BoxedDefault<T>& value) {
    rare(value);
  }
  template <class T>
  void field(std::shared_ptr<const T>& value) {
    bool present = false;
    field(present);
    if (!present) return;
    auto read = std::make_shared<T>();
    field(*read);
    value = std::move(read);
  }
  template <class A, class B>
  void field(std::pair<A, B>& value) {
    field(value.first);
    field(value.second);
  }
  template <class... Ts>
  void field(std::variant<Ts...>& value) {
    std::uint64_t index = 0;
    field(index);
    good_ = good_ && index < sizeof...(Ts);
    if (good_) alternative(value, index, std::index_sequence_for<Ts...>{});
  }
  template <class T>
  void field(std::vector<T>& values) {
    std::uint64_t count = 0;
    field(count);
    for (; good_ && count > 0; --count) field(values.emplace_back());
  }
  template <class K, class V, class C>
  void field(std::map<K, V, C>& values) {
    std::uint64_t count = 0;
    field(count);
    for (; good_ && count > 0; --count) {
      std::pair<K, V> value;
      field(value);
      const bool rises = values.empty() || values.key_comp()(values.rbegin()->first, value.first);
      good_ = good_ && rises;
      if (good_) values.insert(values.end(), std::move(value));
    }
  }
  template <Described T>
  void field(T& record) {
    describe(*this, record);
  }

  template <template <class> class Box, class T>
  void rare(Box<T>& value) {
    bool present = false;
    field(present);
    if (!present) return;
    T read{};
    field(read);
    value = std::move(read);
  }
  template <class Variant, std::size_t... indices>
  void alternative(Variant& value, std::uint64_t index, std::index_sequence<indices...>) {
    ((index == indices ? field(value.template emplace<indices>()) : void()), ...);
  }
  [[nodiscard]] std::string_view take(std::uint64_t count) {
    good_ = good_ && count <= in_.size();
    if (!good_) return {};
    const std::string_view taken = in_.substr(0, count);
    in_.remove_prefix(count);
    return taken;
  }
  template <std::size_t n>
  void array(std::array<std::uint8_t, n>& bytes) {
    const std::string_view taken = take(n);
    if (taken.size() == n) std::memcpy(bytes.data(), taken.data(), n);
  }
  template <class T>
  void narrow(T& value) {
    std::uint64_t wide = 0;
    field(wide);
    value = static_cast<T>(wide);
    good_ = good_ && value == wide;
  }

  std::string_view in_;
  std::uint8_t version_;
  bool good_;
};

template <std::uint8_t version = kUsualRecordVersion, class T>
void append_record(std::string& out, const T& record) {
  Encoder<version> encoder(out);
  encoder(record);
  encoder.finish();
}

template <std::uint8_t version = kUsualRecordVersion, class T>
std::string encode_record(const T& record) {
  std::string bytes;
  append_record<version>(bytes, record);
  return bytes;
}

template <class T>
Result<T> decode_record(std::string_view bytes, std::string_view kind) {
  T record;
  Decoder decoder(bytes);
  decoder(record);
  if (!decoder.done()) return fail(Code::corrupt, "a stored " + std::string(kind) + " is damaged");
  return record;
}

}  // namespace vcp::server

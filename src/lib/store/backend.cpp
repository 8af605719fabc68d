// SPDX-License-Identifier: Apache-2.0
#include "vcp/store/backend.hpp"

#include <bit>
#include <cstring>
#include <limits>
#include <type_traits>
#include <utility>

#include "vcp/base/check.hpp"
#include "vcp/base/text/append.hpp"

namespace vcp::store {
namespace {

static_assert(std::endian::native == std::endian::little);

/// The header that precedes the key and value of each write.
struct Header {
  std::uint32_t key_bytes;
  std::uint32_t value_bytes;
  Table table;
  std::uint8_t erase;  ///< 0 or 1
  std::uint16_t zero = 0;
};
static_assert(std::has_unique_object_representations_v<Header>);

std::uint32_t length(std::string_view bytes) {
  VCP_CHECK(bytes.size() <= std::numeric_limits<std::uint32_t>::max());
  return static_cast<std::uint32_t>(bytes.size());
}

std::string_view take_bytes(std::string_view& rest, std::size_t count) {
  const std::string_view taken = rest.substr(0, count);
  rest.remove_prefix(count);
  return taken;
}

Header read_header(std::string_view bytes) {
  Header header;
  std::memcpy(&header, bytes.data(), sizeof header);
  return header;
}

}  // namespace

void Batch::add(const Write& write) {
  const Header header{.key_bytes = length(write.key),
                      .value_bytes = length(write.value),
                      .table = write.table,
                      .erase = write.erase ? std::uint8_t{1} : std::uint8_t{0}};
  vcp::append(arena_, object_bytes(header), write.key, write.value);
  ++size_;
}

/// Sets the value length of the write at offset `begin` to cover everything after its key.
void Batch::end_value(std::size_t begin) {
  const std::string_view write = std::string_view(arena_).substr(begin);
  Header header = read_header(write);
  header.value_bytes = length(write.substr(sizeof header + header.key_bytes));
  std::memcpy(&arena_[begin], &header, sizeof header);
}

[[gnu::flatten]] Batch::Write Batch::take(std::string_view& rest) {
  const Header header = read_header(take_bytes(rest, sizeof(Header)));
  const std::string_view key = take_bytes(rest, header.key_bytes);
  const std::string_view value = take_bytes(rest, header.value_bytes);
  return {header.table, header.erase != 0, key, value};
}

/// Returns true if `bytes` starts with a complete write to a known table.
bool Batch::holds_write(std::string_view bytes) {
  if (bytes.size() < sizeof(Header)) return false;
  const Header header = read_header(bytes);
  const std::uint64_t length = std::uint64_t{header.key_bytes} + header.value_bytes;
  return std::to_underlying(header.table) < kTables && header.erase <= 1 && header.zero == 0 &&
         length <= bytes.size() - sizeof header;
}

Result<Batch> Batch::decode(std::string bytes) {
  Batch batch;
  for (std::string_view rest = bytes; !rest.empty(); take(rest)) {
    if (!holds_write(rest)) return fail(Code::corrupt, "invalid write batch");
    ++batch.size_;
  }
  batch.arena_ = std::move(bytes);
  return batch;
}

void Batch::append(const Batch& other) {
  arena_ += other.arena_;
  size_ += other.size_;
}

void Batch::clear() {
  arena_.clear();
  size_ = 0;
}

Result<> Backend::copy_to(const std::filesystem::path& /*directory*/,
                          const std::function<Result<>(std::uint64_t)>& /*may_write*/) const {
  return fail(Code::invalid, "only a store on disk can be copied");
}

}  // namespace vcp::store

// SPDX-License-Identifier: Apache-2.0
#include "binfile.hpp"

#include <algorithm>

#include "vcp/base/try.hpp"

namespace vcp::zk {
namespace {

constexpr std::uint32_t kMaxSections = 64;

}  // namespace

Result<BinFile> BinFile::parse(std::string_view bytes, std::string_view magic,
                               std::uint32_t version) {
  ByteReader in(bytes, "the file");
  in.expect(in.take(magic.size()) == magic, "is not a ." + std::string(magic));
  in.expect(in.u32() == version, "has an unknown version");
  const std::uint32_t count = in.u32();
  in.expect(count <= kMaxSections, "has too many sections");
  BinFile file;
  for (std::uint32_t i = 0; i < count && !in.failed(); ++i) {
    const std::uint32_t id = in.u32();
    const std::uint64_t size = in.u64();
    in.expect(size <= in.remaining(), "ends in the middle of a section");
    in.expect(!file.section(id), "has a duplicate section");
    file.sections_.emplace_back(id, in.take(size));
  }
  VCP_TRY(in.finish());
  return file;
}

Result<std::string_view> BinFile::section(std::uint32_t id) const {
  const auto found =
      std::ranges::find(sections_, id, &std::pair<std::uint32_t, std::string_view>::first);
  if (found != sections_.end()) return found->second;
  return fail(Code::invalid, "the file has no section " + std::to_string(id));
}

Result<> BinFile::expect_only(std::initializer_list<std::uint32_t> known) const {
  for (const auto& [id, bytes] : sections_) {
    if (std::ranges::find(known, id) != known.end()) continue;
    return fail(Code::invalid,
                "the file has a section " + std::to_string(id) + ", which is not supported");
  }
  return {};
}

std::uint32_t ByteReader::u32() {
  std::uint32_t value = 0;
  const std::string_view bytes = take(4);
  for (std::size_t i = bytes.size(); i-- > 0;) {
    value = value << 8 | static_cast<unsigned char>(bytes[i]);
  }
  return value;
}

std::uint64_t ByteReader::u64() {
  const std::uint64_t low = u32();
  return low | std::uint64_t{u32()} << 32;
}

std::string_view ByteReader::take(std::size_t size) {
  if (!expect(size <= rest_.size(), "ends too early")) return {};
  const std::string_view taken = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return taken;
}

bool ByteReader::expect(bool holds, std::string_view message) {
  if (holds) return true;
  if (error_.empty()) error_ = name_ + " " + std::string(message);
  rest_ = {};
  return false;
}

Result<> ByteReader::finish() const {
  if (!error_.empty()) return fail(Code::invalid, error_);
  if (!rest_.empty()) {
    return fail(Code::invalid,
                name_ + " has " + std::to_string(rest_.size()) + " unexpected bytes at the end");
  }
  return {};
}

std::string to_binfile(std::string_view magic, std::uint32_t version,
                       const std::vector<std::pair<std::uint32_t, std::string_view>>& sections) {
  std::size_t size = magic.size() + 8;
  for (const auto& [id, bytes] : sections) size += 12 + bytes.size();
  std::string file;
  file.reserve(size);
  file.append(magic).append(little_endian(version)).append(little_endian(sections.size()));
  for (const auto& [id, bytes] : sections) {
    file.append(little_endian(id)).append(little_endian(bytes.size(), 8)).append(bytes);
  }
  return file;
}

std::string little_endian(std::uint64_t value, std::size_t size) {
  std::string bytes;
  for (; size > 0; --size, value >>= 8) bytes.push_back(static_cast<char>(value & 0xff));
  return bytes;
}

}  // namespace vcp::zk

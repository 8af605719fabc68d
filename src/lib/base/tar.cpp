// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/tar.hpp"

#include <algorithm>
#include <chrono>
#include <span>

#include "vcp/base/check.hpp"

namespace vcp::tar {
namespace {

constexpr std::string_view kSealName = "backup.sha256";
constexpr std::string_view kStdinSuffix = "  -\n";
constexpr std::string_view kComment = "# ";

/// The position and length of a header field.
struct Field {
  std::size_t offset;
  std::size_t length;
};
constexpr Field kName{0, 100};
constexpr Field kMode{100, 8};
constexpr Field kUser{108, 8};
constexpr Field kGroup{116, 8};
constexpr Field kSize{124, 12};
constexpr Field kModified{136, 12};
constexpr Field kSum{148, 8};
constexpr Field kType{156, 1};
constexpr Field kMagic{257, 8};

constexpr std::string_view kUstar("ustar\00000", 8);
constexpr std::string_view kEnds("\0 ", 2);                        // terminators of an octal number
constexpr std::uint64_t kMaxOctal = (std::uint64_t{1} << 33) - 1;  // eleven octal digits

void put(std::string& block, Field field, std::string_view bytes) {
  VCP_CHECK(bytes.size() <= field.length);
  std::ranges::copy(bytes, block.begin() + static_cast<std::ptrdiff_t>(field.offset));
}

/// Writes a number as octal digits followed by NUL. A number that is too large for that is written
/// in binary, after a 0x80 byte.
void put_number(std::string& block, Field field, std::uint64_t number) {
  const std::span out = std::span(block).subspan(field.offset, field.length);
  if (number > kMaxOctal) {
    for (std::size_t i = out.size(); i-- > 1; number >>= 8) out[i] = static_cast<char>(number);
    out[0] = '\x80';
    return;
  }
  for (std::size_t i = out.size() - 1; i-- > 0; number >>= 3) {
    out[i] = static_cast<char>('0' + (number & 7));
  }
}

std::string_view get(std::string_view block, Field field) {
  return block.substr(field.offset, field.length);
}

/// Parses a number written by put_number().
std::optional<std::uint64_t> get_number(std::string_view text) {
  const bool is_binary = text.starts_with('\x80');
  if (is_binary) text.remove_prefix(1);
  const int base = is_binary ? 256 : 8;
  std::uint64_t number = 0;
  for (const char c : is_binary ? text : text.substr(0, text.find_first_of(kEnds))) {
    const int digit = is_binary ? static_cast<unsigned char>(c) : c - '0';
    if (digit < 0 || digit >= base || number > UINT64_MAX / 256) return std::nullopt;
    number = number * static_cast<unsigned>(base) + static_cast<unsigned>(digit);
  }
  return number;
}

constexpr std::string_view kRegular = "0";
constexpr std::string_view kFolder = "5";
constexpr std::string_view kExtended = "x";

/// Returns a pax extended-header record, which starts with its own length.
std::string record(std::string_view key, std::string_view value) {
  const std::string rest = " " + std::string(key) + "=" + std::string(value) + "\n";
  std::size_t size = rest.size();
  while (size != std::to_string(size).size() + rest.size()) {
    size = std::to_string(size).size() + rest.size();
  }
  return std::to_string(size) + rest;
}

std::string make_block(std::string_view name, std::uint64_t size, Time modified, std::uint32_t mode,
                       std::string_view type) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(modified.time_since_epoch());
  std::string block(kBlockBytes, '\0');
  put(block, kName, name);
  put_number(block, kMode, mode);
  put_number(block, kUser, 0);
  put_number(block, kGroup, 0);
  put_number(block, kSize, size);
  put_number(block, kModified, static_cast<std::uint64_t>(seconds.count()));
  put(block, kSum, "        ");  // the checksum field counts as spaces
  put(block, kType, type);
  put(block, kMagic, kUstar);
  std::uint64_t sum = 0;
  for (const char byte : block) sum += static_cast<unsigned char>(byte);
  put_number(block, kSum, sum);
  return block;
}

}  // namespace

std::string header(std::string_view name, std::uint64_t size, Time modified, std::uint32_t mode) {
  const std::string_view type = name.ends_with('/') ? kFolder : kRegular;
  if (name.size() <= kName.length) return make_block(name, size, modified, mode, type);
  const std::string path = record("path", name);
  std::string extended = make_block("pax", path.size(), modified, mode, kExtended) + path;
  extended.resize(extended.size() + padding(path.size()), '\0');
  return extended + make_block(name.substr(0, kName.length), size, modified, mode, type);
}

std::optional<Entry> read_header(std::string_view block) {
  if (block.size() != kBlockBytes || !get(block, kMagic).starts_with("ustar")) return std::nullopt;
  const auto size = get_number(get(block, kSize));
  if (!size) return std::nullopt;
  return Entry{.is_file = get(block, kType) == kRegular, .size = *size};
}

std::string seal(const Digest& before, std::string_view remark, Time modified) {
  std::string text = before.hex();
  text += kStdinSuffix;
  if (!remark.empty()) text.append(kComment).append(remark).append("\n");
  VCP_CHECK(text.size() <= kBlockBytes);
  std::string end = header(kSealName, text.size(), modified) + text;
  end.resize(kSealBytes, '\0');
  return end;
}

std::optional<std::string> open_seal(std::string_view end, const Digest& before) {
  const std::string digest = before.hex() + std::string(kStdinSuffix);
  if (end.size() != kSealBytes || !end.starts_with(kSealName)) return std::nullopt;
  std::string_view text = end.substr(kBlockBytes, kBlockBytes);
  if (!text.starts_with(digest)) return std::nullopt;
  text.remove_prefix(digest.size());
  if (!text.starts_with(kComment)) return std::string();
  text.remove_prefix(kComment.size());
  return std::string(text.substr(0, text.find('\n')));
}

}  // namespace vcp::tar

// SPDX-License-Identifier: Apache-2.0
#include "truncation.hpp"

#include <elf.h>
#include <zlib.h>

#include <array>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace vcp::rest {
namespace {

constexpr std::string_view kGzipMagic = "\x1f\x8b";
constexpr std::size_t kInflatedPartBytes = 64 << 10;

template <class Header>
std::optional<Header> read_elf_header(const File& file, std::uint64_t offset) {
  const std::string bytes = file.read_at(offset, sizeof(Header)).value_or("");
  if (bytes.size() != sizeof(Header)) return std::nullopt;
  Header header{};
  std::memcpy(&header, bytes.data(), sizeof header);
  return header;
}

/// Checks the segments as well as the table of sections at the end, which a program may lack.
bool is_whole_program(const File& file, std::uint64_t size) {
  const auto has = [size](std::uint64_t offset, std::uint64_t length) {
    return length == 0 || (offset <= size && length <= size - offset);
  };
  const auto elf = read_elf_header<Elf64_Ehdr>(file, 0);
  if (!elf || !has(elf->e_shoff, std::uint64_t{elf->e_shnum} * elf->e_shentsize)) return false;
  for (std::uint64_t i = 0; i < elf->e_phnum; ++i) {
    const auto segment = read_elf_header<Elf64_Phdr>(file, elf->e_phoff + (i * elf->e_phentsize));
    if (!segment || !has(segment->p_offset, segment->p_filesz)) return false;
  }
  return true;
}

/// Inflates the archive, because nothing else in a gzip file marks its end.
bool is_whole_archive(const File& file) {
  constexpr int kGzipWindow = MAX_WBITS + 16;
  z_stream stream{};
  int status = inflateInit2(&stream, kGzipWindow);
  const std::unique_ptr<z_stream, decltype(&inflateEnd)> release(&stream, inflateEnd);
  std::string input;
  std::array<Bytef, kInflatedPartBytes> output{};
  while (status == Z_OK) {
    if (stream.avail_in == 0) {
      input = file.read_at(stream.total_in, kInflatedPartBytes).value_or("");
      stream.next_in = reinterpret_cast<Bytef*>(input.data());
      stream.avail_in = static_cast<uInt>(input.size());
    }
    stream.next_out = output.data();
    stream.avail_out = static_cast<uInt>(output.size());
    status = inflate(&stream, Z_NO_FLUSH);
  }
  return status == Z_STREAM_END;
}

}  // namespace

bool is_truncated(const File& file, std::uint64_t size) {
  const std::string start = file.read_at(0, SELFMAG).value_or("");
  if (std::string_view(ELFMAG).starts_with(start)) return !is_whole_program(file, size);
  return start.starts_with(kGzipMagic) && !is_whole_archive(file);
}

}  // namespace vcp::rest

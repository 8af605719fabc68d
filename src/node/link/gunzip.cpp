// SPDX-License-Identifier: Apache-2.0
#include "gunzip.hpp"

#include <zlib.h>

#include <array>
#include <new>

#include "vcp/base/try.hpp"

namespace vcp::node {

Gunzip::Gunzip(std::uint64_t max_bytes)
    : stream_(std::make_unique<z_stream>()), max_bytes_(max_bytes) {
  constexpr int kGzipFraming = 16;
  if (inflateInit2(stream_.get(), MAX_WBITS + kGzipFraming) != Z_OK) throw std::bad_alloc();
}

Gunzip::~Gunzip() { inflateEnd(stream_.get()); }

Result<> Gunzip::take(std::string_view part, const ByteSink& sink) {
  z_stream& stream = *stream_;
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(part.data()));
  stream.avail_in = static_cast<uInt>(part.size());
  std::array<char, 32 << 10> out;
  do {
    stream.next_out = reinterpret_cast<Bytef*>(out.data());
    stream.avail_out = static_cast<uInt>(out.size());
    const int status = inflate(&stream, Z_NO_FLUSH);
    const bool has_ended = status == Z_STREAM_END && stream.avail_in == 0;
    if (status != Z_OK && status != Z_BUF_ERROR && !has_ended) {
      return fail(Code::corrupt, "the compressed download is damaged");
    }
    if (stream.total_out > max_bytes_) {
      return fail(Code::unavailable, "the compressed download inflates to too many bytes");
    }
    const std::size_t count = out.size() - stream.avail_out;
    if (count > 0) VCP_TRY(sink({out.data(), count}));
  } while (stream.avail_out == 0);
  return {};
}

}  // namespace vcp::node

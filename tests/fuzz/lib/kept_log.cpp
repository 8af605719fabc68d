// SPDX-License-Identifier: Apache-2.0
// Any log becomes valid text within its limit, and begins with what its followers have seen.
#include "vcp/base/kept_log.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "vcp/base/check.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/utf8_text.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 2) return 0;
  const std::size_t limit = data[0];
  const std::size_t write_bytes = std::size_t{data[1]} + 1;
  const std::string_view log(reinterpret_cast<const char*>(data) + 2, size - 2);

  vcp::LogBuffer buffer(limit);
  std::string start;
  for (std::size_t at = 0; at < log.size(); at += write_bytes) {
    start += buffer.append(log.substr(at, write_bytes));
  }
  const vcp::KeptLog bytes = std::move(buffer).take();
  VCP_CHECK(bytes.text.size() <= limit && bytes.text.size() + bytes.omitted == log.size());
  VCP_CHECK(log.starts_with(bytes.text.substr(0, bytes.cut_at)));
  VCP_CHECK(log.ends_with(bytes.text.substr(bytes.cut_at)));

  const vcp::KeptLog text = vcp::as_text(bytes, limit);
  const std::string before = text.omitted > 0 ? text.text.substr(0, text.cut_at) : text.text;
  VCP_CHECK(text.text.size() <= limit && vcp::is_utf8(text.text) && vcp::is_utf8(before));
  VCP_CHECK(!vcp::is_utf8(log) || text.text.size() + text.omitted == log.size());
  const std::string_view followed = vcp::utf8_prefix(vcp::without_partial_end(start), limit / 2);
  VCP_CHECK(before.starts_with(vcp::valid_utf8(followed)));
  return 0;
}

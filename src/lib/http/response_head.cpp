// SPDX-License-Identifier: Apache-2.0
#include "response_head.hpp"

#include <algorithm>
#include <chrono>
#include <span>

#include "parse/ascii.hpp"
#include "problem.hpp"
#include "vcp/base/http_date.hpp"
#include "vcp/base/text/append.hpp"
#include "vcp/base/text/scan.hpp"

namespace vcp::http {
namespace {

/// Replaces control characters with spaces, so that a header value cannot end its line early.
[[gnu::noinline]] void blank_controls(std::span<char> value) {
  const char* const begin = value.data();
  const auto plain = skip_ascii_except<'\x7f'>(begin, begin + value.size()) - begin;
  std::replace_if(
      value.begin() + plain, value.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; },
      ' ');
}

void append_field(std::string& out, std::string_view name, std::string_view value) {
  append(out, name, ": ", value, "\r\n");
  blank_controls({&out[out.size() - 2 - value.size()], value.size()});
}

/// Returns the HTTP date, cached per second. The view is valid until this thread's next call.
std::string_view date_text(std::int64_t seconds) {
  thread_local std::int64_t known = -1;
  thread_local std::string text;
  if (seconds != known) {
    text = to_http_date(std::chrono::sys_seconds(std::chrono::seconds(seconds)));
    known = seconds;
  }
  return text;
}

void append_framing(std::string& out, const Framing& framing) {
  switch (framing.kind) {
    case Framing::Kind::length:
      append(out, "Content-Length: ", Numeral(framing.length), "\r\n");
      return;
    case Framing::Kind::chunked:
      out += "Transfer-Encoding: chunked\r\n";
      return;
    case Framing::Kind::until_close:
      return;
  }
}

}  // namespace

bool has_body(unsigned status) { return status >= 200 && status != 204 && status != 304; }

void append_head(std::string& out, const Response& response, const Framing& framing,
                 const HeadContext& context) {
  append(out, "HTTP/1.1 ", Numeral(response.status), ' ', reason_phrase(response.status),
         "\r\nDate: ", date_text(context.date), "\r\n");
  if (has_body(response.status)) {
    if (!response.content_type.empty()) append_field(out, "Content-Type", response.content_type);
    append_framing(out, framing);
  }
  if (!context.request_id.empty()) append(out, "X-Request-Id: ", context.request_id, "\r\n");
  for (const auto& [name, value] : response.headers) append_field(out, name, value);
  out += context.extra;
  if (!context.keep_alive) {
    out += "Connection: close\r\n";
  } else if (context.announce_keep_alive) {
    out += "Connection: keep-alive\r\n";
  }
  out += "\r\n";
}

}  // namespace vcp::http

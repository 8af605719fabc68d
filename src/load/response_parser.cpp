// SPDX-License-Identifier: Apache-2.0
#include "response_parser.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/error.hpp>
#include <limits>

namespace vcp::load {

ResponseParser::ResponseParser(std::string& body) : body_(body) {
  eager(true);
  header_limit(kMaxHeadBytes);
  body_limit(std::numeric_limits<std::uint64_t>::max());
}

ResponseParser::State ResponseParser::feed(std::string_view bytes) {
  if (!unparsed_.empty()) bytes = unparsed_.append(bytes);
  ErrorCode error;
  while (!bytes.empty() && !error && !is_done()) {
    bytes.remove_prefix(put(boost::asio::const_buffer(bytes.data(), bytes.size()), error));
  }
  if (error && error != boost::beast::http::error::need_more) return State::broken;
  if (is_done()) return bytes.empty() ? State::done : State::broken;
  if ((is_header_done() && need_eof()) || bytes.size() > kMaxHeadBytes) return State::broken;
  unparsed_ = std::string(bytes);
  return State::more;
}

}  // namespace vcp::load

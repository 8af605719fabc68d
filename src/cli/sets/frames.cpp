// SPDX-License-Identifier: Apache-2.0
#include "frames.hpp"

#include <utility>

#include "vcp/base/json.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxFrameHeaderBytes = std::size_t{1} << 20;

std::string message_in(const json::Value& header, std::string_view name) {
  const auto member = header.find(name);
  if (!member) return {};
  // An error must never read as a success, even if it is empty or no string.
  std::string text = member->as_string().value_or("");
  return text.empty() ? std::string(member->source()) : text;
}

}  // namespace

void append_frame(std::string& input, std::string_view content, std::string_view options) {
  input.append(R"({"bytes":)").append(std::to_string(content.size())).append(options);
  input.append("}\n").append(content);
}

Result<std::vector<ResultFrame>> read_frames(std::string_view output, std::size_t count) {
  std::vector<ResultFrame> frames;
  json::Document document;
  while (frames.size() < count) {
    const std::size_t end = output.find('\n');
    if (end > kMaxFrameHeaderBytes) break;
    const auto header = document.parse(output.substr(0, end));
    const auto member = header ? header->find("bytes") : std::nullopt;
    const auto size = member ? member->as_uint64() : std::nullopt;
    if (!size || *size > output.size() - end - 1) break;
    frames.push_back({.header = output.substr(0, end),
                      .content = output.substr(end + 1, *size),
                      .error = message_in(*header, "error"),
                      .warning = message_in(*header, "warning")});
    output.remove_prefix(end + 1 + *size);
  }
  if (frames.size() == count && output.empty()) return frames;
  return fail(Code::malformed, "its output is not a result for each of its items");
}

}  // namespace vcp::cli

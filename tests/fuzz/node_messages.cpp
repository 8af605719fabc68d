// SPDX-License-Identifier: Apache-2.0
// Parses arbitrary JSON as each message between a node and its coordinator. Accepted messages must
// round-trip, and errors must say where the problem is.
#include <array>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/model/protocol/member_reader.hpp"
#include "vcp/model/protocol/member_writer.hpp"
#include "vcp/model/protocol/node.hpp"

namespace {

using namespace vcp;
using namespace vcp::protocol;

template <class Message>
std::optional<Message> read(std::string_view text, Strictness reading) {
  json::Document document;
  const auto body = document.parse(text);
  if (!body) return std::nullopt;
  FieldErrors errors;
  Fields fields(*body, errors, reading);
  Message message;
  MemberReader members(fields);
  describe(members, message);
  fields.finish();
  const auto good = errors.result();
  if (!good && good.error().fields.empty()) std::abort();
  return good ? std::optional(std::move(message)) : std::nullopt;
}

template <class Message>
void pass_on(std::string_view text) {
  for (const Strictness reading : {Strictness::strict, Strictness::lenient}) {
    const auto message = read<Message>(text, reading);
    if (!message) continue;
    const std::string written = to_json(*message);
    const auto again = read<Message>(written, Strictness::lenient);
    if (!again || to_json(*again) != written) std::abort();
  }
}

constexpr std::array kMessages{&pass_on<Registration>, &pass_on<Heartbeat>,
                               &pass_on<HeartbeatReply>, &pass_on<Lease>, &pass_on<Report>};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  kMessages.at(data[0] % kMessages.size())(text.substr(1));
  return 0;
}

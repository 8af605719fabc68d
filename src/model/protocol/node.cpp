// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/protocol/node.hpp"

#include <algorithm>

#include "vcp/base/json.hpp"

namespace vcp::protocol {

std::string input_signals(const ProofOrder& order, std::string_view input) {
  if (!order.input_bytes) return order.signals;
  std::string text;
  json::Writer out(text);
  out.begin_object().member("length", input.size()).key("input").begin_array();
  for (std::size_t i = 0; i < std::max<std::size_t>(*order.input_bytes, input.size()); ++i) {
    out.number(std::uint64_t{i < input.size() ? static_cast<std::uint8_t>(input[i]) : 0U});
  }
  out.end_array();
  json::Document document;
  if (const auto others = document.parse(order.signals)) {
    for (const json::Item& signal : *others) out.key(signal.name).raw(signal.value.source());
  }
  out.end_object();
  return text;
}

std::uint64_t Lease::needed_mb() const {
  return std::max<std::uint64_t>(limits.memory_mb, memory_mb);
}

std::vector<Digest> Lease::contents() const {
  std::vector<Digest> all{module_id};
  if (input_blob) all.push_back(*input_blob);
  for (const LeasedContent& content : file_contents) {
    if (content.blob_id) all.push_back(*content.blob_id);
  }
  if (proof && proof->has_files()) {
    all.push_back(*proof->proving_key);
    all.push_back(*proof->witness_generator);
  }
  return all;
}

Settlement settlement_of(Code refusal) {
  switch (refusal) {
    case Code::conflict:
    case Code::not_found:
      return Settlement::stale;
    case Code::invalid:
    case Code::malformed:
    case Code::too_large:
    case Code::forbidden:
      return Settlement::refused;
    default:
      return Settlement::deferred;
  }
}

}  // namespace vcp::protocol

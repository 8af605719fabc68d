// SPDX-License-Identifier: Apache-2.0
#include "vcp/rounds/receipt.hpp"

#include <algorithm>
#include <utility>

#include "parse.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/text/append.hpp"
#include "vcp/log/canonical_json.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::rounds {

std::vector<std::string> commit_to(const std::vector<CountedUpdate>& updates) {
  std::vector<std::string> commitments;
  for (const CountedUpdate& update : updates) {
    std::string lines = "ambient-vcp update\n";
    append(lines, update.salt, '\n', update.client, '\n', Numeral(update.round), '\n',
           update.model.to_string(), '\n', update.file.to_string(), '\n',
           Numeral(update.num_samples), '\n',
           names_of(update.kind)[std::to_underlying(update.kind)], '\n');
    commitments.push_back(sha256(lines).to_string());
  }
  std::ranges::sort(commitments);
  return commitments;
}

std::string render(const Receipt& receipt) {
  Result<std::string> text = log::canonical_json(protocol::to_json(receipt));
  VCP_CHECK(text.has_value());
  return std::move(*text);
}

Result<Receipt> parse_receipt(std::string_view text) { return parse<Receipt>(text); }
Result<Opening> parse_opening(std::string_view text) { return parse<Opening>(text); }

}  // namespace vcp::rounds

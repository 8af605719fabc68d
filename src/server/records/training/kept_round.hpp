// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "records/records.hpp"
#include "vcp/rounds/receipt.hpp"

namespace vcp::server {

/// The inputs of a closed round, in a job that keeps its updates for audits.
struct FlKeptRound {
  FlJobId job = {};
  std::uint64_t round = 0;
  rounds::Opening opening = {};
  std::vector<StoredFile> files = {};  ///< the job's owner holds a reference to each
};

template <class Visitor>
void describe(Visitor& visit, Is<FlKeptRound> auto& r) {
  visit(r.job, r.round, r.opening, r.files);
}

/// Returns the start of the keys of a job's kept rounds in Table::meta.
[[nodiscard]] std::string fl_kept_prefix(const FlJobId& job);

[[nodiscard]] std::string encode(const FlKeptRound& kept);
[[nodiscard]] Result<FlKeptRound> decode_fl_kept_round(std::string_view bytes);

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "aggregation.hpp"
#include "engine/command.hpp"

/// Puts the rounds of a job into the transparency log.
namespace vcp::server {

/// Returns the salt of a client's updates in the receipt of `round`. It is derived instead of
/// stored, so a private job keeps no list of who took part.
[[nodiscard]] std::string update_salt(const FlReceiptChain& chain, std::uint64_t round,
                                      std::string_view client);

/// Issues the receipt of the round that is closing, keeps the round's inputs if the job asks for
/// that, and returns the receipt's id. The job must have a chain, and still hold its updates.
[[nodiscard]] Digest issue_round_receipt(Transaction& transaction, FlJobEntry& entry,
                                         const FlAggregation& aggregation,
                                         const FlAggregated& aggregated);

/// Deletes the job's receipts and kept inputs. Their entries stay in the log.
void erase_round_receipts(Transaction& transaction, const FlJobEntry& entry);

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "rest/endpoint.hpp"

namespace vcp::rest {

inline constexpr Parameter kWitnessedReceipt{
    "witnessed", param::Flag{},
    "Whether to use the checkpoint with the most cosignatures that covers the receipt, instead of "
    "the latest. Does not wait for witnesses, so there may be none yet."};

/// Returns the receipt that is stored under `key` with its inclusion proof, as JSON. The receipt
/// must be durable. Waits up to a second for a checkpoint that covers it.
[[nodiscard]] Async<Result<std::string>> find_evidence(ReceiptState& api, std::string key,
                                                       bool witnessed);

[[nodiscard]] Schema receipt_schema();

}  // namespace vcp::rest

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "records/records.hpp"
#include "rest/catalogs.hpp"

namespace vcp::rest {

inline constexpr Parameter kCircuitId = entry_id("The circuit's id.");

[[nodiscard]] std::string render_circuit(const server::Circuit& circuit);

}  // namespace vcp::rest

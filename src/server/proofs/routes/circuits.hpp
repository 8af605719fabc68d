// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "records/records.hpp"

namespace vcp::rest {

[[nodiscard]] std::string render_circuit(const server::Circuit& circuit);

}  // namespace vcp::rest

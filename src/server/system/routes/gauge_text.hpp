// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace vcp::rest {

using GaugeLabels = std::vector<std::pair<std::string, std::string>>;

/// Renders a gauge in Prometheus text format. It is for series that come and go, which a registry
/// would keep.
[[nodiscard]] std::string gauge_text(std::string name, std::string help,
                                     const std::map<GaugeLabels, double>& series);

/// Renders a gauge that has no labels.
[[nodiscard]] std::string gauge_text(std::string name, std::string help, double value);

}  // namespace vcp::rest

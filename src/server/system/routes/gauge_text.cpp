// SPDX-License-Identifier: Apache-2.0
#include "gauge_text.hpp"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

namespace vcp::rest {

std::string gauge_text(std::string name, std::string help,
                       const std::map<GaugeLabels, double>& series) {
  std::vector<prometheus::MetricFamily> families(1);
  prometheus::MetricFamily& family = families.front();
  family.name = std::move(name);
  family.help = std::move(help);
  family.type = prometheus::MetricType::Gauge;
  for (const auto& [labels, value] : series) {
    prometheus::ClientMetric& metric = family.metric.emplace_back();
    for (const auto& [key, text] : labels) metric.label.push_back({key, text});
    metric.gauge.value = value;
  }
  return prometheus::TextSerializer().Serialize(families);
}

std::string gauge_text(std::string name, std::string help, double value) {
  const std::map<GaugeLabels, double> series{{GaugeLabels(), value}};
  return gauge_text(std::move(name), std::move(help), series);
}

}  // namespace vcp::rest

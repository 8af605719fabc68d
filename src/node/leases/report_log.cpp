// SPDX-License-Identifier: Apache-2.0
#include "report_log.hpp"

#include <cstdint>
#include <utility>

namespace vcp::node {

void set_log(Report& report, KeptLog log) {
  log = as_text(std::move(log));
  report.log = std::move(log.text);
  report.log_truncated = log.omitted > 0;
  report.log_cut.reset();
  if (log.omitted == 0) return;
  report.log_cut = protocol::LogCut{.offset = static_cast<std::uint32_t>(log.cut_at),
                                    .omitted_bytes = log.omitted};
}

Report without_log_cut(Report report) {
  if (!report.log_cut) return report;
  const KeptLog log{.text = std::move(report.log),
                    .cut_at = report.log_cut->offset,
                    .omitted = report.log_cut->omitted_bytes};
  report.log = with_cut_shown(log, kKeptLogBytes);
  report.log_cut.reset();
  return report;
}

}  // namespace vcp::node

// SPDX-License-Identifier: Apache-2.0
#include "report_log.hpp"

#include <utility>

#include "vcp/model/protocol/log_cut.hpp"

namespace vcp::node {

void set_log(Report& report, KeptLog log) { protocol::assign_log(report, as_text(std::move(log))); }

Report without_log_cut(Report report) {
  if (!report.log_cut) return report;
  const KeptLog log = protocol::kept_log(std::move(report.log), report.log_cut);
  report.log = with_cut_shown(log, kKeptLogBytes);
  report.log_cut.reset();
  return report;
}

}  // namespace vcp::node

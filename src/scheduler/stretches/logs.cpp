// SPDX-License-Identifier: Apache-2.0
#include "logs.hpp"

#include <algorithm>
#include <utility>

#include "vcp/model/protocol/log_cut.hpp"

namespace vcp::scheduler {

KeptLog kept_log_of(const TaskResult& run) { return protocol::kept_log(run.log, run.log_cut); }

void prepend_log(TaskResult& run, KeptLog earlier) {
  protocol::assign_log(run, joined(std::move(earlier), kept_log_of(run)));
}

KeptLog joined(KeptLog first, const KeptLog& second) {
  if (first.omitted > 0 && second.omitted > 0) {  // Everything between the two cuts goes.
    first.omitted += first.text.size() - first.cut_at + second.cut_at;
    first.text.resize(first.cut_at);
    first.text.append(second.text, second.cut_at);
  } else {
    if (second.omitted > 0) first.cut_at = first.text.size() + second.cut_at;
    first.text += second.text;
  }
  first.omitted = std::min(first.omitted + second.omitted, protocol::kMaxCount);
  return as_text(std::move(first));
}

KeptLog after(const KeptLog& start, KeptLog log) {
  std::uint64_t left = start.text.size() + start.omitted;
  const auto take = [&left](std::uint64_t most) {
    const std::uint64_t taken = std::min(left, most);
    left -= taken;
    return taken;
  };
  const std::uint64_t before_cut = take(log.cut_at);
  log.cut_at -= before_cut;
  log.omitted -= take(log.omitted);
  log.text.erase(0, before_cut + left);
  return as_text(std::move(log));
}

}  // namespace vcp::scheduler

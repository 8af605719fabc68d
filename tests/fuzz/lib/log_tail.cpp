// SPDX-License-Identifier: Apache-2.0
// A truncated or corrupted log ends at the last intact record, and any record after the damage is
// detected. Scanning arbitrary bytes terminates.
#include <fuzzer/FuzzedDataProvider.h>

#include <algorithm>
#include <cassert>
#include <cstddef>
#include <cstdint>

#include "lib/store/log_file.hpp"

namespace {

using vcp::store::LogFile;
using vcp::store::LogTail;
using vcp::store::tail_of;

void check_any(const std::string& bytes) {
  const LogTail tail = tail_of(bytes);
  assert(tail.end <= bytes.size());
  assert(tail.damaged == (tail.end < bytes.size()));
  assert(tail.damaged || !tail.has_later_record);
}

/// Returns the end of the last complete record before `at`.
std::size_t end_before(const LogFile& log, std::size_t at) {
  const auto after = std::ranges::upper_bound(log.ends, at);
  return after == log.ends.begin() ? 0 : *(after - 1);
}

void check_cut(const LogFile& log, std::size_t at) {
  const LogTail tail = tail_of(std::string_view(log.bytes).substr(0, at));
  assert(tail.end == end_before(log, at));
  assert(tail.damaged == (tail.end < at));
  assert(!tail.has_later_record);
}

void check_wrong_byte(LogFile log, std::size_t at, std::uint8_t by) {
  if (by == 0 || !log.is_used(at)) return;
  log.bytes[at] = static_cast<char>(log.bytes[at] ^ by);
  const LogTail tail = tail_of(log.bytes);
  assert(tail.end == end_before(log, at));
  assert(tail.damaged);
  const bool in_last = log.ends.size() == 1 || at >= log.ends[log.ends.size() - 2];
  assert(tail.has_later_record == !in_last);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  FuzzedDataProvider input(data, size);
  LogFile log;
  for (int left = input.ConsumeIntegralInRange(1, 5); left > 0; --left) {
    log.add(input.ConsumeIntegralInRange<std::size_t>(0, 2 * LogFile::kBlockBytes));
  }
  const auto at = input.ConsumeIntegralInRange<std::size_t>(0, log.bytes.size() - 1);
  check_cut(log, at);
  check_wrong_byte(log, at, input.ConsumeIntegral<std::uint8_t>());
  check_any(log.bytes.substr(0, at) + input.ConsumeRemainingBytesAsString());
  return 0;
}

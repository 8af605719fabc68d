// SPDX-License-Identifier: Apache-2.0
// Whatever bytes a commit log file contains, the reader finds only records that were written, and
// it finds a record that follows those bytes.
#include "rocksdb/commit_log.hpp"

#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

using namespace vcp::store;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr LogSecret kSecret{1, 2, 3};
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  // Use the input as a prefix to a record, as a record's contents, and as corruption of a record.
  std::string log(input);
  log.resize((log.size() + kSectorBytes - 1) / kSectorBytes * kSectorBytes);
  const std::string record = LogRecord(kSecret, 7, input).joined();
  log += record;
  LogReader reader(kSecret, log);
  const auto found = reader.next();
  if (!found || found->number != 7 || found->contents != input || reader.next()) std::abort();

  std::string changed = record;
  for (std::size_t i = 0; i + 1 < size; i += 2) {
    changed[(data[i] * 256U + i) % changed.size()] ^= static_cast<char>(data[i + 1]);
  }
  LogReader again(kSecret, changed);
  while (const auto one = again.next()) {
    if (one->number != 7 || one->contents != input) std::abort();
  }
  return 0;
}

// SPDX-License-Identifier: Apache-2.0
#include "spec_size.hpp"

#include <string>

namespace vcp::scheduler {
namespace {

/// Accounts for the quotes and the comma around a string in a list.
constexpr std::uint64_t kBytesPerString = 4;

/// Accounts for the numbers, hashes and member names in a file or content entry.
constexpr std::uint64_t kBytesPerEntry = 96;

}  // namespace

std::uint64_t file_list_bytes(const TaskSpec& spec) {
  if (!spec.files) return 0;
  std::uint64_t bytes = 0;
  for (const TaskFile& file : spec.files->list) bytes += kBytesPerEntry + file.path.size();
  for (const Payload& content : spec.files->contents) {
    bytes += kBytesPerEntry + content.bytes.size();
  }
  return bytes;
}

std::uint64_t lease_bytes(const TaskSpec& spec) {
  std::uint64_t bytes =
      spec.function.size() + spec.args.size() + spec.input.bytes.size() + file_list_bytes(spec);
  for (const std::string& argument : spec.argv) bytes += kBytesPerString + argument.size();
  for (const auto& [name, value] : spec.env) {
    bytes += 2 * kBytesPerString + name.size() + value.size();
  }
  if (const auto& proof = spec.verification.proof) {
    for (const std::string& binding : proof->bind) bytes += kBytesPerString + binding.size();
    if (proof->call) bytes += proof->call->signals.size() + proof->call->private_args.size();
  }
  return bytes;
}

}  // namespace vcp::scheduler

// SPDX-License-Identifier: Apache-2.0
#include "log_keys.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace vcp::daemon {
namespace {

constexpr std::string_view kSuccessor = "/next-";
constexpr std::size_t kSuccessorDigits = 16;

}  // namespace

std::string random_log_name(Random& random) {
  return fmt::format("ambient-vcp/{:016x}", random.next());
}

std::string next_log_name(std::string_view log_name, Random& random) {
  return fmt::format("{}{}{:016x}", key_name_of(log_name), kSuccessor, random.next());
}

std::string_view key_name_of(std::string_view log_name) {
  const std::size_t suffix = log_name.rfind(kSuccessor);
  const bool is_successor = suffix != std::string_view::npos &&
                            log_name.size() - suffix == kSuccessor.size() + kSuccessorDigits;
  return is_successor ? log_name.substr(0, suffix) : log_name;
}

std::vector<log::SignerKey> signers_of(std::string_view log_name, const KeyFile& file) {
  std::vector<log::SignerKey> signers;
  for (const log::SignerKey& key : file.keys) {
    if (key.verifier().name == log_name) {
      signers.push_back(key);
    } else if (key_name_of(key.verifier().name) == key_name_of(log_name)) {
      if (auto derived = key.derive(std::string(log_name))) signers.push_back(std::move(*derived));
    }
  }
  return signers;
}

std::vector<log::VerifierKey> verifiers_of(const std::vector<log::SignerKey>& keys) {
  std::vector<log::VerifierKey> verifiers;
  verifiers.reserve(keys.size());
  for (const log::SignerKey& key : keys) verifiers.push_back(key.verifier());
  return verifiers;
}

std::vector<log::VerifierKey> missing_keys(const std::vector<log::VerifierKey>& wanted,
                                           const KeyFile& file) {
  std::vector<log::VerifierKey> missing = wanted;
  std::erase_if(missing, [&file](const log::VerifierKey& key) {
    const auto signers = signers_of(key.name, file);
    return std::ranges::find(signers, key, &log::SignerKey::verifier) != signers.end();
  });
  return missing;
}

}  // namespace vcp::daemon

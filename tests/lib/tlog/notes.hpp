// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "vcp/log/note.hpp"

namespace vcp::log {

inline SignerKey make_key(std::string name, std::uint64_t seed) {
  SeededRandom random(seed);
  return SignerKey::generate(std::move(name), random).value();
}

template <class T>
std::string why(const Result<T>& result) {
  return result ? "accepted" : result.error().message;
}

}  // namespace vcp::log

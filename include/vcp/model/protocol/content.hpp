// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "vcp/base/description.hpp"

namespace vcp::protocol {

/// The answer that a node gets instead of large content, if it prefers to use the bucket.
struct ContentLocation {
  std::string url = {};
  std::uint64_t size = 0;
};

template <class Visitor>
void describe(Visitor& visit, Is<ContentLocation> auto& r) {
  visit(r.url, {.name = "url",
                .help = "A signed URL that expires within minutes. Send no token there, keep it "
                        "out of logs, and check the hash of the content.",
                .required = true});
  visit(r.size, {.name = "size", .help = "In bytes.", .required = true});
}

}  // namespace vcp::protocol

// SPDX-License-Identifier: Apache-2.0
// Reads any text as the key of an object in a bucket. Only keys that the coordinator could have
// written may be accepted, because it deletes the objects that it recognises.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "records/bucket.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using vcp::server::BucketClaim, vcp::server::ContentObject;
  const std::string text(reinterpret_cast<const char*>(data), size);
  const std::string content = ContentObject{.digest = vcp::sha256("")}.key("mesh");
  for (const std::string& key : {text, content + text, BucketClaim::mark_of("mesh") + text}) {
    const auto object = ContentObject::parse(key, "mesh");
    const auto claim = BucketClaim::parse(key, "mesh");
    if (object && (claim || ContentObject::parse(key, "other"))) std::abort();
    if (claim && BucketClaim::parse(key, "other")) std::abort();
  }
  return 0;
}

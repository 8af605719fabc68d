// SPDX-License-Identifier: Apache-2.0
#include "catalogs.hpp"

namespace vcp::rest {

Result<std::optional<std::pair<std::string, Digest>>> parse_catalog_cursor(
    const std::optional<std::string>& cursor) {
  if (!cursor) return std::nullopt;
  const std::string& place = *cursor;
  Digest digest;
  if (place.size() < digest.bytes.size()) {
    return fail_field("?cursor", "is not a valid cursor");
  }
  const std::size_t owner_size = place.size() - digest.bytes.size();
  std::copy(place.begin() + static_cast<std::ptrdiff_t>(owner_size), place.end(),
            digest.bytes.begin());
  return std::pair(place.substr(0, owner_size), digest);
}

}  // namespace vcp::rest

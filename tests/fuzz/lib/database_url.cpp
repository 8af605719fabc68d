// SPDX-License-Identifier: Apache-2.0
// An error about a database URL never quotes the password, whatever the rest of the URL is.
#include "postgresql/libpq/database_url.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "vcp/base/check.hpp"

namespace {

constexpr std::string_view kPassword = "Sesame";

void check(const std::string& text) {
  const auto url = vcp::store::DatabaseUrl::parse(text);
  if (url) {
    VCP_CHECK(!url->endpoints().empty());
  } else {
    VCP_CHECK(!url.error().message.contains(kPassword));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  std::string text(reinterpret_cast<const char*>(data) + 1, size - 1);
  text.insert(data[0] % size, kPassword);
  check(text);
  check("postgresql://vcp:" + text + "@127.0.0.1/vcp");
  check("host=127.0.0.1 password=" + text);
  return 0;
}

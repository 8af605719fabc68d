// SPDX-License-Identifier: Apache-2.0
// Any file of installed code can be decoded safely, also if its checksum is right.
#include "compile/code_file.hpp"

#include <cstddef>
#include <cstdint>

#include "vcp/base/check.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace vcp::wasm;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const vcp::Digest module = vcp::sha256("module");
  static_cast<void>(decode_code_file(bytes, module, "engine"));

  const std::string file = encode_code_file(module, "engine", bytes);
  const auto artifact = decode_code_file(file, module, "engine");
  VCP_CHECK(!artifact || bytes.ends_with(artifact->machine_code));
  VCP_CHECK(!decode_code_file(file, module, "another engine"));
  VCP_CHECK(!decode_code_file(file, vcp::Digest{}, "engine"));
  return 0;
}

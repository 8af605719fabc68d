// SPDX-License-Identifier: Apache-2.0
#include "key_argument.hpp"

#include <vector>

#include "base/files/files.hpp"
#include "vcp/zk/files.hpp"

namespace vcp::cli {

void KeyArgument::add_to(CLI::App& verb, const std::string& name) {
  verb.add_option(name, path,
                  "verification key from snarkjs, gnark, arkworks or ZoKrates, or a request body "
                  "for POST /circuits")
      ->required();
  const auto hashes = names_of(zk::HashToField{});
  add_text(verb, "--hash-to-field", hash_to_field,
           "the hash that gnark's prover uses for commitments; proofs for Solidity use keccak256")
      ->check(CLI::IsMember(std::vector<std::string>(hashes.begin(), hashes.end())));
}

Result<std::string> KeyArgument::read(std::size_t max_bytes) const {
  auto key = read_file(path, max_bytes);
  if (!key || !hash_to_field) return key;
  return zk::circuit_body_with_hash(*key, *hash_to_field);
}

}  // namespace vcp::cli

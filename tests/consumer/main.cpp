// SPDX-License-Identifier: Apache-2.0
// Runs a program on a mesh, and verifies a proof and a receipt locally:
//
//   consumer URL TOKEN DIRECTORY
#include <array>
#include <fstream>
#include <iostream>
#include <iterator>
#include <string>
#include <vcp/client/client.hpp>
#include <vcp/log/note.hpp>
#include <vcp/log/receipt.hpp>
#include <vcp/zk/verify.hpp>

namespace {

std::string read(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

vcp::Result<std::string> run_program(const char* url, const char* token, const std::string& files) {
  auto client = vcp::client::Client::open(url, {.token = token});
  if (!client) return std::unexpected(client.error());
  return client->run(read(files + "/program.wat"), "some input");
}

vcp::Result<bool> verify_proof(const std::string& files) {
  const auto finding =
      vcp::zk::verify_proof(read(files + "/verification_key.json"), read(files + "/proof.json"),
                            read(files + "/public.json"));
  if (!finding) return std::unexpected(finding.error());
  return finding->valid;
}

vcp::Result<std::uint64_t> verify_receipt(const std::string& files) {
  const auto key = vcp::log::VerifierKey::parse(read(files + "/log.key"));
  if (!key) return std::unexpected(key.error());
  const auto receipt = vcp::log::verify_receipt(read(files + "/receipt.json"), std::array{*key});
  if (!receipt) return std::unexpected(receipt.error());
  return receipt->leaf_index;
}

/// Prints the value or the error. Returns false on error.
template <class T>
bool report(const char* what, const vcp::Result<T>& result) {
  std::cout << what << ": ";
  result ? std::cout << *result : std::cout << "error: " << result.error().message;
  std::cout << '\n';
  return result.has_value();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  const bool ran = report("output", run_program(argv[1], argv[2], argv[3]));
  const bool proved = report("proof", verify_proof(argv[3]));
  const bool logged = report("receipt", verify_receipt(argv[3]));
  return ran && proved && logged ? 0 : 1;
}

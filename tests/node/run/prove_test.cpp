// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/prove.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

#include "lib/circom/calculator.hpp"
#include "lib/wasm/sandbox.hpp"
#include "node/temporary_directory.hpp"
#include "support/paths.hpp"

namespace vcp::node {
namespace {

namespace fs = std::filesystem;
using std::chrono::seconds;
using ::testing::HasSubstr;

constexpr std::size_t kWitnessBytes = 6 * 32;

const std::string kPublicSignal = "171874221154274379353458315871238330807256348474164896330382";

/// A file of the circuit `product`.
std::string product(const std::string& extension) {
  std::ifstream file(in_tests("lib/zk/data/snarkjs/product/product." + extension),
                     std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

/// A calculator that has the witness of `product` at hand, and puts its input in the place of the
/// public signal.
std::string generator() {
  const std::string wtns = product("wtns");
  std::string values;
  for (const char c : wtns.substr(wtns.size() - kWitnessBytes)) {
    constexpr std::string_view kDigits = "0123456789abcdef";
    const auto byte = static_cast<unsigned char>(c);
    values += {'\\', kDigits[byte >> 4], kDigits[byte & 15]};
  }
  return wasm::assemble(circom::Calculator{.witness = values, .witness_size = "6"}.wat());
}

class ProofsTest : public ::testing::Test {
 protected:
  ProofsTest() {
    lease_.proof = {.proving_key = sha256(key_), .witness_generator = sha256(generator_)};
    lease_.task_type = "zk_proof";
    lease_.limits = {.gas = 10'000'000, .memory_mb = 64};
    lease_.max_execution_time = seconds(60);
  }

  Report prove(const Execute& run = {}) {
    auto proofs = Proofs::open(engine_, wasm::compiler(),
                               {.compiled = {.directory = compiled_, .disk_bytes = disk_bytes_},
                                .checked_keys = directory_.path() / "checked"},
                               random_);
    const Job job{.lease = lease_,
                  .module = {},
                  .input = input_,
                  .witness_generator = generator_,
                  .proving_key = {.bytes = key_},
                  .stop = stop_.get_token()};
    return proofs.value()->after(run)(job);
  }

  testing::TemporaryDirectory directory_;
  const fs::path compiled_ = directory_.path() / "compiled";
  std::uint64_t disk_bytes_ = std::uint64_t{1} << 30;
  wasm::Engine engine_ = wasm::Engine::create().value();
  SystemRandom random_;
  const std::string key_ = product("zkey");
  const std::string generator_ = generator();
  std::string input_ = R"({"a": ")" + kPublicSignal + "\"}";
  Lease lease_;
  std::stop_source stop_;
};

TEST_F(ProofsTest, ProveWhatTheCircuitTakes) {
  const Report report = prove();
  ASSERT_EQ(report.status, RunStatus::ok) << report.detail;
  EXPECT_EQ(report.output, "[\"" + kPublicSignal + "\"]");
  EXPECT_THAT(report.proof, HasSubstr("pi_a"));
}

TEST_F(ProofsTest, OfAWitnessThatDoesNotSatisfyTheCircuitAreATrap) {
  input_ = R"({"a": 1})";
  EXPECT_EQ(prove().status, RunStatus::trap);
}

TEST_F(ProofsTest, HaveTheTimeThatTheRunHasLeft) {
  lease_.task_type = "wasm_execution";
  const auto run_for = [](seconds time) {
    return [time](const Job&) { return Report{.status = RunStatus::ok, .execution_time = time}; };
  };
  EXPECT_EQ(prove(run_for(seconds(1))).status, RunStatus::ok);
  const Report late = prove(run_for(seconds(60)));
  EXPECT_EQ(late.status, RunStatus::timeout);
  EXPECT_EQ(late.detail, "no proof after 60 s");
}

TEST_F(ProofsTest, EndWithTheirLease) {
  stop_.request_stop();
  EXPECT_EQ(prove().status, RunStatus::cancelled);
}

TEST_F(ProofsTest, OfInputsThatAreTooMuchForTheMemoryAreNotTried) {
  input_ = R"({"a": [)" + std::string(1 << 20, ',') + "]}";
  EXPECT_EQ(prove().status, RunStatus::out_of_memory);
}

TEST_F(ProofsTest, KeepCompiledGeneratorsWithinTheirSize) {
  const auto files = [this] {  // but for the key of their MACs
    return std::distance(fs::directory_iterator(compiled_), {}) - 1;
  };
  disk_bytes_ = 1'000;
  EXPECT_EQ(prove().status, RunStatus::ok);
  EXPECT_EQ(files(), 0);
  disk_bytes_ = 1'000'000;
  EXPECT_EQ(prove().status, RunStatus::ok);
  EXPECT_EQ(files(), 1);
}

}  // namespace
}  // namespace vcp::node

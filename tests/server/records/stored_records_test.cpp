// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "record_kinds.hpp"
#include "records/codec.hpp"
#include "support/paths.hpp"
#include "vcp/base/text/encoding.hpp"

// records/VERSION.txt holds the records that each version wrote, one per line: the kind, then the
// bytes in hexadecimal.
namespace vcp::server {
namespace {

constexpr int kOfEachKind = 4;

std::string file_of(int version) {
  return in_tests("server/records/samples/" + std::to_string(version) + ".txt");
}

using Samples = std::multimap<std::string, std::string>;

Samples samples_of(int version) {
  std::ifstream file(file_of(version));
  Samples samples;
  for (std::string kind, bytes; file >> kind >> bytes;) {
    samples.emplace(kind, from_hex(bytes).value_or("not hexadecimal"));
  }
  return samples;
}

template <class Kind>
void add_samples(Samples& samples) {
  RandomRecords records(7);
  for (int i = 0; i < kOfEachKind; ++i) samples.emplace(Kind::kName, encode(Kind::make(records)));
}

/// Some records of each kind, as this version writes them.
template <class... Kinds>
Samples present_samples(testing::Types<Kinds...> /*kinds*/) {
  Samples samples;
  (add_samples<Kinds>(samples), ...);
  return samples;
}

TEST(StoredRecords, AreWrittenAsTheirVersionSays) {
  const Samples present = present_samples(RecordKinds{});
  if (std::getenv("VCP_RECORD_SAMPLES") != nullptr) {
    std::ofstream file(file_of(kRecordVersion));
    for (const auto& [kind, bytes] : present) file << kind << ' ' << to_hex(bytes) << '\n';
    ASSERT_TRUE(file.flush());
  }
  EXPECT_TRUE(present == samples_of(kRecordVersion))
      << "The stored form of a record has changed, or that of the random records.\n"
         "If a release has written version "
      << int{kRecordVersion}
      << " already, raise kRecordVersion in src/server/records/codec.hpp first; what it says of "
         "new "
         "fields applies.\nThen write the samples of the version anew:\n"
         "  VCP_RECORD_SAMPLES=1 build/release/bin/test_server "
         "--gtest_filter='StoredRecords.*'\nand look at the difference: lines of older versions "
         "never change.";
}

/// Returns the first version that wrote records of this kind.
template <class Kind>
constexpr int kFirstVersion = 1;
template <>
constexpr int kFirstVersion<SetRecords> = 2;
template <>
constexpr int kFirstVersion<WebhookRecords> = 5;
template <>
constexpr int kFirstVersion<DeliveryRecords> = 5;
template <>
constexpr int kFirstVersion<FlSiteRecords> = 5;
template <>
constexpr int kFirstVersion<FlEvaluationRecords> = 5;
template <>
constexpr int kFirstVersion<FlKeptRoundRecords> = 5;
template <>
constexpr int kFirstVersion<SecureMessageRecords> = 5;
template <>
constexpr int kFirstVersion<TaggedSetRecords> = 6;
template <>
constexpr int kFirstVersion<CheckRecords> = 9;

template <class Kind>
class OldRecords : public testing::Test {};
TYPED_TEST_SUITE(OldRecords, RecordKinds);

TYPED_TEST(OldRecords, AreReadByThisVersion) {
  for (int version = kFirstVersion<TypeParam>; version < kRecordVersion; ++version) {
    const Samples samples = samples_of(version);
    const auto [first, last] = samples.equal_range(TypeParam::kName);
    ASSERT_NE(first, last) << "no samples of version " << version;
    for (auto sample = first; sample != last; ++sample) {
      const auto record = TypeParam::decode(sample->second);
      ASSERT_TRUE(record.has_value()) << "of version " << version;
      EXPECT_EQ(encode(*TypeParam::decode(encode(*record))), encode(*record));
    }
  }
}

TYPED_TEST(OldRecords, KeepTheirBytesUnlessTheyUseANewerField) {
  const Samples samples = samples_of(kUsualRecordVersion);
  const auto [first, last] = samples.equal_range(TypeParam::kName);
  ASSERT_EQ(first != last, kFirstVersion<TypeParam> <= kUsualRecordVersion);
  for (auto sample = first; sample != last; ++sample) {
    const auto record = TypeParam::decode(sample->second).value();
    // A task with checkpoints may use newer fields at any depth, so it always gets the new version.
    if constexpr (requires { record.stretches; }) {
      if (record.stretches) {
        EXPECT_EQ(encode(record).front(), kRecordVersion);
        EXPECT_EQ(encode_record(TypeParam::decode(encode(record)).value()), sample->second);
        continue;
      }
    }
    EXPECT_EQ(encode(record), sample->second);
  }
}

}  // namespace
}  // namespace vcp::server

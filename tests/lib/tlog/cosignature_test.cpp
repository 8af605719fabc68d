// SPDX-License-Identifier: Apache-2.0
#include "vcp/log/cosignature.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "notes.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/log/checkpoint.hpp"

namespace vcp::log {
namespace {

class Cosignatures : public testing::Test {
 protected:
  struct Witness {
    Witness(std::string name, std::uint8_t number)
        : seed{number}, key{.name = std::move(name), .key = ed25519::public_key(seed)} {}

    [[nodiscard]] std::string cosign(const std::string& text, std::uint64_t time = 1'000) const {
      const KeyId id = key.id();
      std::string bytes(id.begin(), id.end());
      append_u64(bytes, time);
      const ed25519::Signature signature =
          ed25519::sign(seed, "cosignature/v1\ntime " + std::to_string(time) + '\n' + text);
      bytes += std::string(signature.begin(), signature.end());
      return "\xE2\x80\x94 " + key.name + ' ' + to_base64(bytes) + '\n';
    }

    ed25519::Seed seed;
    WitnessKey key;
  };

  [[nodiscard]] Result<std::vector<WitnessKey>> verify(const std::string& lines,
                                                       const std::vector<WitnessKey>& keys) const {
    return verify_cosignatures(parse_note(checkpoint + lines).value(), keys);
  }

  const SignerKey log_key = make_key("log.example", 1);
  const std::string text = to_text({.origin = "log.example", .tree = {.size = 3, .root = {}}});
  const std::string checkpoint = sign_note(text, {&log_key, 1});
  const Witness ann{"ann.example", 1};
  const Witness bob{"bob.example", 2};
};

TEST_F(Cosignatures, KeysAreReadFromLinesWithCommentsAndBlanks) {
  const std::string file = "# ours\r\n " + ann.key.to_string() + "\r\n\n" + bob.key.to_string();
  EXPECT_EQ(parse_witness_keys(file).value(), (std::vector{ann.key, bob.key}));
  EXPECT_EQ(why(parse_witness_keys("# none\n")), "there is no witness key");
  EXPECT_THAT(why(parse_witness_keys(file + "\nx")), testing::StartsWith("line 5: "));
}

TEST_F(Cosignatures, AWrongKeyIsExplained) {
  const std::string key = ann.key.to_string();
  const std::pair<std::string, std::string> cases[] = {
      {"", "not of the form"},
      {"ann.example+0011", "not of the form"},
      {key + "!", "not standard base64"},
      {"x" + key, "does not match"},
      {log_key.verifier().to_string(), "the key of a log"},
      {"a+00112233+" + to_base64(std::string(1'313, '\6')), "not an Ed25519 cosignature key"},
      {"a+00112233+", "not an Ed25519 cosignature key"}};
  for (const auto& [given, cause] : cases) {
    EXPECT_THAT(why(WitnessKey::parse(given)), testing::HasSubstr(cause));
  }
}

TEST_F(Cosignatures, OnlyListedWitnessesCount) {
  EXPECT_EQ(verify(ann.cosign(text) + bob.cosign(text), {bob.key}).value(), std::vector{bob.key});
  EXPECT_TRUE(verify(ann.cosign(text), {bob.key}).value().empty());
}

TEST_F(Cosignatures, OneWitnessCountsOnce) {
  EXPECT_EQ(verify(ann.cosign(text, 1) + ann.cosign(text, 2), {ann.key, ann.key})->size(), 1U);
  for (const Witness& twin : {Witness("other.example", 1), Witness("ann.example", 3)}) {
    const std::vector keys{ann.key, twin.key};
    EXPECT_EQ(verify(ann.cosign(text) + twin.cosign(text), keys)->size(), 1U);
    EXPECT_EQ(count_witnesses(keys), 1U);
  }
}

TEST_F(Cosignatures, AnInvalidOneByAListedWitnessIsAnError) {
  EXPECT_THAT(why(verify(ann.cosign(text + "more\n"), {ann.key})), testing::EndsWith("invalid"));
  EXPECT_FALSE(verify(ann.cosign(text, std::uint64_t{1} << 63), {ann.key}));
}

TEST_F(Cosignatures, TheLogsOwnSignatureStillVerifies) {
  EXPECT_TRUE(open_checkpoint(checkpoint + ann.cosign(text), {&log_key.verifier(), 1}));
}

TEST_F(Cosignatures, OnlyTheWitnesssLineIsTakenFromAResponse) {
  const std::string response = bob.cosign(text) + ann.cosign(text) + ann.cosign(text, 2);
  EXPECT_EQ(extract_cosignature(checkpoint, response, ann.key).value(), ann.cosign(text));
  EXPECT_FALSE(extract_cosignature(checkpoint, bob.cosign(text), ann.key));
}

TEST_F(Cosignatures, AResponseCannotExtendTheSignedText) {
  const std::string response = "more\n\n" + ann.cosign(text + "\nmore\n");
  EXPECT_FALSE(extract_cosignature(checkpoint, response, ann.key));
}

}  // namespace
}  // namespace vcp::log

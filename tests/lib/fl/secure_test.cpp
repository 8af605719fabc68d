// SPDX-License-Identifier: Apache-2.0
#include "vcp/fl/secure.hpp"

#include "model.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/fl/accountant.hpp"

namespace vcp::fl {
namespace {

/// A round that the Python package masked. Client a sent {8, -8, 0} with one sample, c sent
/// {16, -24, 4} with three, and b dropped out. Audits rely on these bytes keeping their meaning.
class MaskedRound : public testing::Test {
 protected:
  MaskedRound() {
    test_.round().unmasking = Unmasking{.context = sha256("context"), .unit = 0.5};
    add('a', "874a1018e74e59f39403884927692f8b65e8f4b4e3b28697740e93dcacb1d323",
        "95fe12acc2d0f0f7d5b38cbc49a00bbe01df9082c4a72b918f368663e27f3c0a",
        "f5cf598fb466157225486bba68ac7d93b0ee2ade741ee223cb63390ba2cbff5b9aeb44d1b2c7"
        "89fce391e7e5010826b73ba273a0ccd5a715c738ce357f0a8190bdcdac75b2cdc63bc2e7d9f3");
    add('b', "ba451f637ec6ea3c2473ab66fbd87210b0f917a7607594fd5e00be0f1eccf26a",
        "66d72f2b13f63de0ce5eac689a71c439573aa03f2520a7a8716be8f7686279ea", "");
    add('c', "e667ecca063a59fd3500da8736b3250cc90656e9576ff544415380fc9f41025e",
        "dd3c38ff8d8e884af19e0d6bb2dfc7632a0374b285c631c1f519eeaa06dabb9d",
        "a3a765d97cfb2a6cb11b005a1552637a77d30d0f5b19b688ed2e51dec55d701805a063f1c6bf"
        "e976514c71bcaba368354e55a0aa13b5c83f0997424dd4f430edef209534138c994b99f064af");
  }

  void add(char name, std::string_view key, std::string_view commitment, std::string_view upload) {
    const std::string client(1, name);
    secrets().push_back(
        {client, *from_hex(key), *from_hex(commitment), std::string(kSecretBytes, name)});
    if (upload.empty()) return;
    write_file(test_.directory() / client, *from_hex(upload));
    test_.round().updates.push_back({.client_id = client, .file = test_.directory() / client});
  }

  std::vector<OpenedSecret>& secrets() { return test_.round().unmasking->secrets; }

  bool fails_with(std::string_view words) {
    const auto outcome = test_.try_close();
    return !outcome && outcome.error().message.contains(words) && test_.next_bytes().empty();
  }

  TestRound test_{"fedavg", vector_model({0, 1, -10})};
};

TEST_F(MaskedRound, GivesTheWeightedMeanInStepsThatGrowWithLargeValues) {
  expect_near(vector_model({3, -3, -5}), test_.close(), 0);
  EXPECT_EQ(test_.try_close().value().totals.clipped_values, 2U);
}

TEST_F(MaskedRound, WeighsClientsEquallyIfItIsPrivate) {
  test_.round().unmasking->is_private = true;
  expect_near(vector_model({6, -7, -9}), test_.close(), 0);
}

TEST_F(MaskedRound, NamesTheClientWhoseSecretIsWrong) {
  for (OpenedSecret& opened : secrets()) {
    opened.secret[0] ^= 1;
    EXPECT_TRUE(fails_with('"' + opened.client + "\" advertised"));
    opened.secret[0] ^= 1;
  }
}

TEST_F(MaskedRound, NoticesMasksThatDoNotCancel) {
  secrets().erase(secrets().begin() + 1);
  EXPECT_TRUE(fails_with("do not cancel"));
}

TEST_F(MaskedRound, RefusesAnUploadOfTheWrongSize) {
  write_file(test_.directory() / "a", "short");
  EXPECT_TRUE(fails_with("size"));
}

TEST_F(MaskedRound, RefusesTwoUploadsOfOneClient) {
  test_.round().updates.push_back(test_.round().updates.front());
  EXPECT_TRUE(fails_with("two updates"));
}

TEST_F(MaskedRound, RefusesMalformedSecretsThatAnAuditMayBeGiven) {
  const std::vector<OpenedSecret> good = secrets();
  for (const auto member : {&OpenedSecret::client, &OpenedSecret::pairing_key,
                            &OpenedSecret::commitment, &OpenedSecret::secret}) {
    for (const std::size_t size : {0U, 31U, 32U, 1'000U}) {
      secrets() = good;
      (secrets().front().*member).assign(size, '\0');
      EXPECT_TRUE(fails_with("client"));
    }
  }
  secrets().clear();
  EXPECT_TRUE(fails_with("is missing"));
}

TEST(SecretShares, TheThresholdIsNeededAndEnough) {
  const auto scalar = [](char value) { return value + std::string(kSecretBytes - 1, '\0'); };
  const std::vector<std::string> y{scalar(12), scalar(34), scalar(72)};  // 7 + 3x + 2x²
  const std::vector<Shares> holders{{1, y[0]}, {3, y[1]}, {5, y[2]}};
  EXPECT_EQ(combine_shares(holders).at(0), scalar(7));
  EXPECT_NE(combine_shares(std::span(holders).first(2)).at(0), scalar(7));
}

TEST(DiscreteGaussian, NeedsALittleMoreNoiseThanTheContinuousOne) {
  EXPECT_NEAR(discrete_gaussian_multiplier(8, 30, 1e-5).value(), 3.49, 0.005);
  for (const double z : {0.01, 1.0, 100.0}) {
    EXPECT_GT(discrete_gaussian_epsilon(z, 30, 1e-5), gaussian_epsilon(z, 30, 1e-5));
  }
}

}  // namespace
}  // namespace vcp::fl

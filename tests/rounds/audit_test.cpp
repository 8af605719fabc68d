// SPDX-License-Identifier: Apache-2.0
#include "vcp/rounds/audit.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "lib/fl/model.hpp"
#include "vcp/base/system/file_hash.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::rounds {
namespace {

using ::testing::HasSubstr;

/// An honest round of FedAdam with its receipt, which each test then falsifies.
struct RoundAudit : ::testing::Test {
  RoundAudit() {
    honest.add("a", fl::vector_model({1, 2}), 3);
    honest.add("b", fl::vector_model({-5, 4}), 1);
    honest.close();
    const fl::Round& round = honest.round();
    receipt.before = {.model = keep(round.model)};
    receipt.after = {.model = keep(round.next_model), .optimizer = keep(round.next_state)};
    receipt.rule = protocol::to_json(Rule{.strategy = round.strategy});
    for (const fl::Update& update : round.updates) {
      opening.updates.push_back({.salt = "00",
                                 .client = update.client_id,
                                 .round = 1,
                                 .model = receipt.before.model,
                                 .file = keep(update.file),
                                 .num_samples = update.num_samples});
    }
    receipt.updates = commit_to(opening.updates);
  }

  Digest keep(const std::filesystem::path& path) {
    return files.emplace(hash_file(path).value(), path).first->first;
  }

  std::string finding() {
    const auto fetch = [this](const Digest& digest) { return files.at(digest); };
    const Result<> done = recompute(receipt, opening, fetch, honest.directory() / "", fl::serial());
    return done ? "" : done.error().message;
  }

  fl::TestRound honest{"fedadam", fl::vector_model({0, 0})};
  std::map<Digest, std::filesystem::path> files;
  Receipt receipt{.round = 1};
  Opening opening;
};

TEST_F(RoundAudit, ConfirmsAnHonestRound) { EXPECT_EQ(finding(), ""); }

TEST_F(RoundAudit, FindsAModelThatTheUpdatesDoNotGive) {
  receipt.after.model = sha256("another");
  EXPECT_THAT(finding(), HasSubstr("the updates give the model"));
}

TEST_F(RoundAudit, FindsAChangedOptimizerState) {
  receipt.after.optimizer = sha256("another");
  EXPECT_THAT(finding(), HasSubstr("optimizer state"));
}

TEST_F(RoundAudit, FindsAnUpdateThatIsWithheld) {
  opening.updates.pop_back();
  EXPECT_THAT(finding(), HasSubstr("not those in the receipt"));
}

TEST_F(RoundAudit, FindsAChangedWeight) {
  opening.updates.back().num_samples = 2;
  EXPECT_THAT(finding(), HasSubstr("not those in the receipt"));
}

TEST_F(RoundAudit, FindsAClientThatWasGivenAnotherModel) {
  opening.updates.back().model = receipt.after.model;
  receipt.updates = commit_to(opening.updates);
  EXPECT_THAT(finding(), HasSubstr("\"b\" was given a different model"));
}

TEST_F(RoundAudit, RefusesARuleThatItDoesNotKnow) {
  receipt.rule = R"({"strategy":{"name":"fedadam","bonus":2}})";
  EXPECT_NE(finding(), "");
}

TEST_F(RoundAudit, AcceptsOnlyTheRoundThatFollows) {
  const Digest id = sha256(render(receipt));
  EXPECT_TRUE(check_continues(receipt, {.previous = id, .before = receipt.after}));
  EXPECT_FALSE(check_continues(receipt, {.before = receipt.after}));
  EXPECT_FALSE(check_continues(receipt, {.previous = id, .before = receipt.before}));
}

}  // namespace
}  // namespace vcp::rounds

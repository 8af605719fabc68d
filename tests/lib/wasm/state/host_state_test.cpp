// SPDX-License-Identifier: Apache-2.0
// Tests that a restored host cannot be told from one that was never saved.
#include <gtest/gtest.h>

#include <memory>
#include <random>

#include "files/file_tree.hpp"
#include "forged_state.hpp"
#include "scripted_host.hpp"

namespace vcp::wasm {
namespace {

std::string random_script(std::mt19937& random, std::size_t steps) {
  std::string script(steps * ScriptedHost::kStepBytes, '\0');
  for (char& byte : script) byte = static_cast<char>(random());
  return script;
}

TEST(HostState, ContinuesLikeAHostThatWasNeverSaved) {
  for (unsigned seed = 0; seed < 48; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const Invocation invocation = scripted_invocation(seed % 8);
    ScriptedHost steady(invocation);
    auto moved = std::make_unique<ScriptedHost>(invocation);
    for (int stretch = 0; stretch < 12; ++stretch) {
      const std::string script = random_script(random, 50);
      ASSERT_TRUE(moved->play(script) == steady.play(script)) << stretch;
      const HostState state = save_host(*moved);
      auto next = std::make_unique<ScriptedHost>(invocation);
      ASSERT_TRUE(next->restore(state.bytes, state)) << stretch;
      moved = std::move(next);
    }
    EXPECT_EQ(save_host(*moved).bytes, save_host(steady).bytes);
  }
}

TEST(HostState, GivesTheFilesThatAnExitWouldHaveLeft) {
  std::size_t compared = 0;
  for (unsigned seed = 0; seed < 48; ++seed) {
    std::mt19937 random(seed);
    const Invocation invocation = scripted_invocation(seed % 8);
    ScriptedHost host(invocation);
    (void)host.play(random_script(random, 400));
    ForgedState state(save_host(host));
    const auto saved = saved_files(state, invocation).value();
    const OutputFiles left = host.wasi.files->written().value();
    ASSERT_EQ(saved.size(), left.count()) << seed;
    for (std::size_t i = 0; i < left.count(); ++i, ++compared) {
      std::string bytes(left.size(i), '\0');
      ASSERT_TRUE(left.read(i, 0, bytes));
      EXPECT_TRUE(saved.at(left.path(i)) == bytes) << seed << ' ' << left.path(i);
    }
  }
  EXPECT_GT(compared, 50U);
}

TEST(HostState, GivesNoMoreThanTheLimitsAllow) {
  const Invocation invocation = scripted_invocation(2);
  ScriptedHost host(invocation);
  ForgedState state(save_host(host));
  state.index.parts.back().size = std::uint64_t{1} << 50;
  const SavedOutput saved = read_saved_output(state.encode(), invocation).value();
  EXPECT_EQ(saved.files.size(), 1U);
  EXPECT_EQ(saved.files_omitted, 1U);
  state.index.parts[output_part].size = invocation.limits.output_bytes + 1;
  EXPECT_FALSE(read_saved_output(state.encode(), invocation));
}

TEST(HostState, DoesNotShowWhichDirectoriesWereEntered) {
  const Invocation invocation = scripted_invocation(1);
  ScriptedHost idle(invocation);
  ScriptedHost curious(invocation);
  ASSERT_TRUE(FileTree::find(curious.wasi.files->root(), "tmp/a/b/c", FileTree::LastLink::keep));
  EXPECT_EQ(save_host(curious).bytes, save_host(idle).bytes);
}

TEST(HostState, RefusesAForgeryOrKeepsItsOwnRulesWithIt) {
  std::size_t refused = 0;
  std::size_t accepted = 0;
  for (unsigned seed = 0; seed < 8; ++seed) {
    std::mt19937 random(seed);
    const Invocation invocation = scripted_invocation(seed);
    ScriptedHost honest(invocation);
    (void)honest.play(random_script(random, 200));
    const HostState state = save_host(honest);
    ForgedState file(state);
    for (int attempt = 0; attempt < 100; ++attempt) {
      std::string forged = state.bytes;
      forged[random() % forged.size()] = static_cast<char>(random() % 24);
      file.set(host_part, forged);
      const bool gives_files = saved_files(file, invocation).has_value();
      ScriptedHost victim(invocation);
      if (!victim.restore(forged, state)) {
        ++refused;
        continue;
      }
      ++accepted;
      EXPECT_TRUE(gives_files) << seed << ' ' << attempt;
      (void)victim.play(random_script(random, 50));
      const HostState later = save_host(victim);
      EXPECT_TRUE(ScriptedHost(invocation).restore(later.bytes, later)) << seed << ' ' << attempt;
    }
  }
  EXPECT_GT(refused, 100U);
  EXPECT_GT(accepted, 10U);
}

}  // namespace
}  // namespace vcp::wasm

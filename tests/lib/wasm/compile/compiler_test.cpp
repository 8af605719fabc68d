// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "lib/wasm/sandbox.hpp"
#include "vcp/wasm/self_test.hpp"

namespace vcp::wasm {
namespace {

using testing::HasSubstr;

TEST(Compiler, TextThatIsWrongIsRefusedWithItsPlace) {
  const auto binary = compiler().wat_to_wasm("(module\n  (func (nonsense)))");
  ASSERT_FALSE(binary);
  EXPECT_EQ(binary.error().code, Code::invalid);
  EXPECT_THAT(binary.error().message, HasSubstr(":2:"));
}

TEST(Compiler, TextOverItsLimitIsNotRead) {
  const auto binary = compiler({.wat_bytes = 10}).wat_to_wasm("(module (func))");
  ASSERT_FALSE(binary);
  EXPECT_EQ(binary.error().code, Code::too_large);
}

TEST(Compiler, TextNestedWithoutEndIsRefused) {
  const auto binary = compiler().wat_to_wasm(std::string(1 << 20, '('));
  ASSERT_FALSE(binary);
  EXPECT_EQ(binary.error().code, Code::invalid);
}

TEST(Compiler, BodyOfTheWrongTypeIsInvalid) {
  const std::string binary = assemble(R"((module (func (export "f") (result i32) (i64.const 1))))");
  ASSERT_TRUE(inspect(binary));
  const auto valid = compiler().validate(binary);
  ASSERT_FALSE(valid);
  EXPECT_EQ(valid.error().code, Code::invalid);
  EXPECT_THAT(valid.error().message, HasSubstr("type mismatch"));
  EXPECT_FALSE(compiler().compile(binary));
}

TEST(Compiler, GoodModuleIsValid) {
  EXPECT_TRUE(compiler().validate(assemble(R"((module (func (export "f"))))")));
}

/// Takes many seconds and much memory to compile: loops around locals that all change in them.
std::string costly_module() {
  constexpr int kLocals = 3'000;
  std::string wat = "(module (func (export \"f\") (local ";
  for (int i = 0; i < kLocals; ++i) wat += "i32 ";
  wat += ")";
  for (int i = 0; i < 1'000; ++i) wat += "loop ";
  for (int i = 0; i < kLocals; ++i) {
    const std::string local = std::to_string(i);
    wat.append("(local.set ").append(local).append(" (i32.add (local.get ").append(local);
    wat += ") (i32.const 1)))";
  }
  for (int i = 0; i < 1'000; ++i) wat += "(br_if " + std::to_string(i) + " (local.get 0))";
  for (int i = 0; i < 1'000; ++i) wat += "end ";
  return assemble(wat + "))");
}

TEST(Compiler, ProcessorTimeIsLimited) {
  const auto artifact = compiler({.cpu = std::chrono::seconds(1)}).compile(costly_module());
  ASSERT_FALSE(artifact);
  EXPECT_EQ(artifact.error().code, Code::too_large);
  EXPECT_THAT(artifact.error().message, HasSubstr("more than 1 s of processor time"));
}

TEST(Compiler, DeadlineIsTheMachinesFault) {
  const auto artifact = compiler({.wall = std::chrono::seconds(1)}).compile(costly_module());
  ASSERT_FALSE(artifact);
  EXPECT_EQ(artifact.error().code, Code::unavailable);
  EXPECT_THAT(artifact.error().message, HasSubstr("killed after 1 s"));
}

TEST(Compiler, MachineCodeIsLimited) {
  const auto artifact =
      compiler({.artifact_bytes = 1'000}).compile(assemble(R"((module (func (export "f"))))"));
  ASSERT_FALSE(artifact);
  EXPECT_EQ(artifact.error().code, Code::too_large);
  EXPECT_THAT(artifact.error().message, HasSubstr("larger than 1000 bytes"));
}

#if !VCP_SANITIZED
TEST(Compiler, MemoryIsLimited) {
  const auto artifact =
      compiler({.memory_bytes = std::uint64_t{200} << 20}).compile(costly_module());
  ASSERT_FALSE(artifact);
  EXPECT_EQ(artifact.error().code, Code::too_large);
  EXPECT_THAT(artifact.error().message, HasSubstr("209715200 bytes of memory"));
}
#endif

TEST(Compiler, IsStoppedOnRequest) {
  std::stop_source stop;
  stop.request_stop();
  const auto artifact = compiler().compile(costly_module(), stop.get_token());
  ASSERT_FALSE(artifact);
  EXPECT_EQ(artifact.error().code, Code::unavailable);
}

TEST(Compiler, TimeFollowsTheSizeOfTheModule) {
  EXPECT_GE(compile_time(0), std::chrono::seconds(60));
  EXPECT_GT(compile_time(100 << 20), 10 * compile_time(0));
}

TEST(Compiler, ProgramThatIsNotThereIsUnavailable) {
  const auto artifact =
      Compiler(CompilerProgram::at("/nonexistent")).compile(assemble("(module (func))"));
  ASSERT_FALSE(artifact);
  EXPECT_EQ(artifact.error().code, Code::unavailable);
}

TEST(Compiler, ProgramThatIsNoCompilerIsUnavailable) {
  const auto artifact = Compiler(CompilerProgram::at("/bin/true")).compile("anything");
  ASSERT_FALSE(artifact);
  EXPECT_EQ(artifact.error().code, Code::unavailable);
}

/// A shell script in place of the compiler.
class ScriptedCompiler : public testing::Test {
 protected:
  void TearDown() override {
    std::filesystem::remove(path_);
    std::filesystem::remove(path_ + ".tried");
  }

  Compiler running(const std::string& script) {
    std::ofstream(path_) << "#!/bin/sh\n" << script << '\n';
    std::filesystem::permissions(path_, std::filesystem::perms::owner_all);
    return Compiler(CompilerProgram::at(path_));
  }

 private:
  std::string path_ = testing::TempDir() + "scripted-compiler-" + std::to_string(getpid());
};

TEST_F(ScriptedCompiler, OneThatIsKilledOnceIsStartedAgain) {
  const Compiler killed =
      running(R"([ -e "$0.tried" ] || { : >"$0.tried"; kill -KILL $$; }; echo code)");
  EXPECT_EQ(killed.compile("anything").value_or(""), "code\n");
}

TEST_F(ScriptedCompiler, OneThatIsAlwaysKilledDoesNotBlameTheModule) {
  const Compiler killed = running("kill -KILL $$");
  EXPECT_EQ(killed.validate("anything").error().code, Code::unavailable);
  EXPECT_EQ(killed.compile("anything").error().code, Code::unavailable);
}

TEST_F(ScriptedCompiler, OneWithoutMemoryDoesNotBlameTheModule) {
  const Compiler aborted = running("echo memory allocation of 8 bytes failed >&2; kill -ABRT $$");
  EXPECT_EQ(aborted.validate("anything").error().code, Code::unavailable);
  EXPECT_EQ(aborted.compile("anything").error().code, Code::too_large);
}

TEST_F(ScriptedCompiler, OneWithoutThreadsDoesNotBlameTheModule) {
  const auto valid =
      running("echo Resource temporarily unavailable >&2; kill -ABRT $$").validate("anything");
  ASSERT_FALSE(valid);
  EXPECT_EQ(valid.error().code, Code::unavailable);
  EXPECT_THAT(valid.error().message, HasSubstr("TasksMax"));
}

TEST_F(ScriptedCompiler, OneThatDoesNotReadItsInputIsNotWaitedFor) {
  EXPECT_FALSE(running("exit 1").validate(std::string(std::size_t{4} << 20, 'x')));
}

TEST(SelfTest, PassesHere) { EXPECT_TRUE(test_sandbox(engine(), compiler(), {.threads = 2})); }

TEST(SelfTest, PassesWithoutADirectory) {
  EXPECT_TRUE(test_sandbox(engine(), compiler(), {.directories = {{"/data", "/nonexistent"}}}));
}

TEST(SelfTest, SaysWhyItFails) {
  const auto tested = test_sandbox(engine(), Compiler(CompilerProgram::at("/nonexistent")), {});
  ASSERT_FALSE(tested);
  EXPECT_THAT(tested.error().message, HasSubstr("cannot start /nonexistent"));
}

}  // namespace
}  // namespace vcp::wasm

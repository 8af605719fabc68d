// SPDX-License-Identifier: Apache-2.0
// Tests that a program can neither name nor reach anything that the rewriting pass adds.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <span>
#include <string>
#include <string_view>

#include "lib/wasm/sandbox.hpp"
#include "oracle/encoding.hpp"
#include "rewrite/rewrite.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {
namespace {

/// Returns a module with one type, and one function that has a single local. The pass adds a type,
/// a memory, a label and locals to it, the first of which is the i64 that holds the gas count.
std::string module_with(std::string_view fields, std::string_view body) {
  return assemble(
      fmt::format("(module {} (func (export \"f\") (param i32) (result i32 i32) {} (i32.const 0) "
                  "(i32.const 0)))",
                  fields, body));
}

/// Calls the compiler directly, so that the refusal does not depend on `inspect`.
testing::AssertionResult is_refused(const std::string& binary) {
  const auto compiled = compiler().compile(binary);
  if (compiled) return testing::AssertionFailure() << "the module was compiled";
  if (compiled.error().code == Code::invalid) return testing::AssertionSuccess();
  return testing::AssertionFailure() << compiled.error().message;
}

TEST(Isolation, TheLastLocalLabelTypeAndMemoryOfTheProgramCanBeUsed) {
  EXPECT_TRUE(compiler().compile(module_with("(memory 1)", R"(
    (local.set 0 (i32.load (i32.const 0)))
    (local.get 0) (block (type 0) (i32.const 0)) (br 0))")));
}

TEST(Isolation, AddedLocalsCannotBeNamed) {
  EXPECT_TRUE(is_refused(module_with("", "(local.set 1 (i64.const 0))")));
  EXPECT_TRUE(is_refused(module_with("", "(drop (local.get 2))")));
  EXPECT_TRUE(is_refused(module_with("", "unreachable local.tee 1 drop")));
}

TEST(Isolation, TheAddedLabelCannotBeNamed) {
  for (const std::string_view branch :
       {"(br 1)", "(br_if 1 (local.get 0))", "(br_table 0 1 (local.get 0))"}) {
    EXPECT_TRUE(is_refused(
        module_with("", fmt::format("(i32.const 0) (i32.const 0) {} drop drop", branch))))
        << branch;
  }
  EXPECT_TRUE(
      is_refused(module_with("(memory 1) (tag (param i32 i32))", "(try_table (catch 0 1))")));
}

TEST(Isolation, AddedTypesCannotBeNamed) {
  // The assembler would refuse this index, so the body is encoded here. It has a block of type 2.
  const encode::Function function{.type = {},
                                  .body = encode::bytes({0, 0x02, 2, 0x00, 0x0b, 0x00})};
  EXPECT_TRUE(is_refused(encode::with_functions(module_with("", ""), std::span(&function, 1))));
}

TEST(Isolation, TheCountersCannotBeNamed) {
  for (const std::string_view use :
       {"(i64.store {0} (i32.const 0) (i64.const 0))", "(drop (i64.load {0} (i32.const 0)))",
        "(v128.store8_lane {0} 0 (i32.const 0) (v128.const i64x2 0 0))", "(drop (memory.size {0}))",
        "(drop (memory.grow {0} (i32.const 0)))",
        "(memory.fill {0} (i32.const 0) (i32.const 0) (i32.const 8))",
        "(memory.copy {0} 0 (i32.const 0) (i32.const 0) (i32.const 8))"}) {
    EXPECT_TRUE(is_refused(module_with("", fmt::format(fmt::runtime(use), 0)))) << use;
    EXPECT_TRUE(is_refused(module_with("(memory 1)", fmt::format(fmt::runtime(use), 1)))) << use;
  }
}

TEST(Isolation, TheCountersCannotBeExportedOrInitialized) {
  for (const std::string_view fields :
       {R"((export "m" (memory 0)))", R"((memory 1) (export "m" (memory 1)))",
        R"((data (i32.const 8) "limit"))",
        R"((memory 1) (data (memory 1) (i32.const 8) "limit"))"}) {
    EXPECT_TRUE(is_refused(module_with(fields, ""))) << fields;
  }
}

TEST(Isolation, NoMemoryCanTakeThePlaceOfTheCounters) {
  for (const std::string_view fields :
       {"(memory 1) (memory 1)", "(memory 64 64 (pagesize 1))", R"((import "a" "b" (memory 1)))"}) {
    EXPECT_TRUE(is_refused(module_with(fields, ""))) << fields;
  }
}

TEST(Isolation, RewritingChangesNoImportExportOrIndex) {
  const std::string binary = module_with(R"(
    (import "env" "abort" (func (param i32 i32 i32 i32)))
    (memory (export "memory") 1) (table 1 funcref) (elem (i32.const 0) 1)
    (global (mut i32) (i32.const 0)) (tag))",
                                         "");
  const std::string rewritten = rewrite(binary).value().binary;
  const auto content = [](std::string_view module, Section id) {
    Reader in = find_section(module, id).value();
    return in.take(in.remaining());
  };
  using enum Section;
  for (const Section id : {imports, exports, functions, tables, globals, elements, tags}) {
    EXPECT_EQ(content(rewritten, id), content(binary, id)) << static_cast<int>(id);
  }
}

TEST(Isolation, AFunctionThatWouldGrowTooLargeIsRefused) {
  std::string calls = encode::number(0);
  while (calls.size() < kMaxRewrittenFunctionBytes / 8) calls += encode::indexed(0x10, 1);
  const encode::Function function{.type = {}, .body = calls};
  const std::string binary = encode::with_functions(module_with("", ""), std::span(&function, 1));
  const auto rewritten = rewrite(binary);
  ASSERT_FALSE(rewritten);
  EXPECT_EQ(rewritten.error().message,
            "function 1 is too large: with the code that counts gas, it exceeds 7654321 bytes");
  EXPECT_EQ(compiler().validate(binary).error().message, rewritten.error().message);
}

}  // namespace
}  // namespace vcp::wasm

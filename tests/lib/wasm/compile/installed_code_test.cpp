// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm/installed_code.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>

#include "compile/code_file.hpp"
#include "compile/configuration.hpp"
#include "lib/wasm/sandbox.hpp"
#include "vcp/wasm/cache.hpp"

namespace vcp::wasm {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kInstalledModule = R"((module (memory 1)
  (data (i32.const 8) "initial memory")
  (func (export "read") (result i64) (i64.load (i32.const 8)))
  (func (export "nan") (result i64)
    (i64.reinterpret_f64 (f64.div (f64.load (i32.const 0)) (f64.load (i32.const 0)))))
  (func (export "fused") (result i64) (local $x v128)
    (local.set $x (f64x2.splat (f64.add (f64.load (i32.const 0)) (f64.const 0.1))))
    (i64x2.extract_lane 0
      (f64x2.relaxed_madd (local.get $x) (v128.const f64x2 10 10) (v128.const f64x2 -1 -1))))
  (func $stray (export "trap") (result i32) (i32.load (i32.const -4)))
  (func $deep (export "recurse") (call $deep))
  (func (export "spin") (loop (br 0)))))";

class InstalledCode : public testing::Test {
 protected:
  void SetUp() override {
    std::string path = (fs::temp_directory_path() / "vcp-code-XXXXXX").string();
    ASSERT_NE(mkdtemp(path.data()), nullptr);
    root_ = path;
    file_ = install(binary_);
    ASSERT_TRUE(get(binary_));
  }

  void TearDown() override { fs::remove_all(root_); }

  fs::path install(std::string_view binary) {
    return install_code(CompilerProgram::at("/proc/self/exe"), binary, root_ / "code").value();
  }

  /// Asks a new cache that cannot compile.
  Result<std::shared_ptr<const CompiledModule>> get(std::string_view binary,
                                                    Variant variant = Variant::ordinary,
                                                    ShapeLimits shape = {}) {
    auto cache = ModuleCache::open(engine_, Compiler(CompilerProgram::at("/bin/false")),
                                   {.directory = root_ / "cache",
                                    .shape = shape,
                                    .installed_code = {root_ / "missing", root_ / "code"}});
    return cache.value().get(sha256(binary), binary, {}, variant);
  }

  Engine engine_ = Engine::create().value();
  std::string binary_ = assemble(kInstalledModule);
  fs::path root_;
  fs::path file_;
};

TEST_F(InstalledCode, GivesTheSameResultsGasAndTraps) {
  const auto installed = get(binary_).value();
  for (const char* function : {"read", "nan", "fused", "trap", "recurse", "spin"}) {
    const Invocation invocation{.function = function, .limits = {.gas = 1'000'000}};
    const Outcome expected = run(kInstalledModule, invocation);
    const Outcome outcome = engine_.execute(*installed, invocation);
    EXPECT_GT(expected.gas_used, 0U) << function;
    EXPECT_EQ(outcome.status, expected.status) << function;
    EXPECT_EQ(outcome.output, expected.output) << function;
    EXPECT_EQ(outcome.gas_used, expected.gas_used) << function;
    EXPECT_EQ(outcome.detail, expected.detail) << function;
  }
}

TEST_F(InstalledCode, LeavesTheInitialMemoryInTheModule) {
  EXPECT_FALSE(read_code_file(file_).value().contains("initial memory"));
}

TEST_F(InstalledCode, KeepsDataThatTheHostCannotPlace) {
  const std::string binary = assemble(R"((module (memory 1)
    (data (offset (i32.add (i32.const 1) (i32.const 2))) "a")
    (func (export "f") (result i32) (i32.load8_u (i32.const 3)))))");
  install(binary);
  EXPECT_EQ(engine_.execute(*get(binary).value(), {.function = "f"}).output, "[97]");
}

TEST_F(InstalledCode, IsPassedOverIfDamaged) {
  const std::string intact = read_code_file(file_).value();
  for (const std::size_t at : {std::size_t{0}, intact.size() / 2, intact.size() - 1}) {
    std::string changed = intact;
    changed[at] ^= 1;
    for (const std::string& bytes : {changed, intact.substr(0, at)}) {
      ASSERT_TRUE(write_code_file(file_, bytes));
      EXPECT_FALSE(get(binary_)) << at;
    }
  }
}

TEST_F(InstalledCode, IsPassedOverIfMadeForAnotherModule) {
  fs::rename(install(assemble("(module (func (export \"read\")))")), file_);
  EXPECT_FALSE(get(binary_));
}

TEST_F(InstalledCode, IsPassedOverIfMadeForAnotherEngine) {
  const std::string artifact = compiler().compile(binary_).value();
  for (const MemoryLayout layout : {MemoryLayout::reserved, MemoryLayout::compact}) {
    const std::string name = engine_name(layout, InstructionSet::portable);
    ASSERT_TRUE(write_code_file(file_, encode_code_file(sha256(binary_), name, artifact)));
    EXPECT_EQ(get(binary_).has_value(), layout == memory_layout());
  }
}

TEST_F(InstalledCode, IsNeitherLoadedNorCopiedIfOthersCanWriteIt) {
  for (const fs::path& path : {file_, file_.parent_path(), root_}) {
    fs::permissions(path, fs::perms::others_write, fs::perm_options::add);
    EXPECT_FALSE(get(binary_)) << path;
    EXPECT_FALSE(copy_installed_code(root_ / "code", root_ / "copy")) << path;
    fs::permissions(path, fs::perms::others_write, fs::perm_options::remove);
  }
}

TEST_F(InstalledCode, IsPassedOverIfItIsALink) {
  fs::rename(file_, root_ / "elsewhere");
  fs::create_symlink(root_ / "elsewhere", file_);
  EXPECT_FALSE(get(binary_));
}

TEST_F(InstalledCode, DoesNotServeCheckpoints) { EXPECT_FALSE(get(binary_, Variant::pausable)); }

TEST_F(InstalledCode, DoesNotLiftTheLimitsOnModules) {
  const auto loaded = get(binary_, Variant::ordinary, {.module_bytes = 8});
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().code, Code::too_large);
}

}  // namespace
}  // namespace vcp::wasm

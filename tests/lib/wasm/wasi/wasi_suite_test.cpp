// SPDX-License-Identifier: Apache-2.0
// Runs the programs of WebAssembly/wasi-testsuite (branch prod/testsuite-base) for preview 1, if
// VCP_WASI_SUITE names a checkout.
#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iterator>

#include "lib/wasm/data_directory.hpp"
#include "lib/wasm/sandbox.hpp"
#include "vcp/base/json.hpp"

namespace vcp::wasm {
namespace {

namespace fs = std::filesystem;

std::string content_of(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

/// The test specification from the JSON file next to a program.
struct Expected {
  Invocation invocation = {};
  std::vector<std::pair<std::string, std::string>> files = {};
  std::int32_t exit_code = 0;
  std::optional<std::string> output = {};
};

Expected read_expected(const fs::path& program, const fs::path& storage) {
  Expected expected;
  const fs::path path = fs::path(program).replace_extension(".json");
  if (!exists(path)) return expected;
  const std::string text = content_of(path);
  json::Document document;
  const json::Value about = document.parse(text).value();
  if (const auto args = about.find("args")) {
    for (const auto& [name, value] : *args) {
      expected.invocation.argv.push_back(value.as_string().value());
    }
  }
  if (const auto env = about.find("env")) {
    for (const auto& [name, value] : *env) {
      expected.invocation.env.emplace_back(name, value.as_string().value());
    }
  }
  if (const auto code = about.find("exit_code")) {
    expected.exit_code = static_cast<std::int32_t>(code->as_uint64().value());
  }
  if (const auto output = about.find("stdout")) expected.output = output->as_string();
  if (const auto root = about.find("root")) {
    const fs::path directory = path.parent_path() / root->as_string().value();
    expected.invocation.output_directory = {.path = "", .storage = storage, .bytes = 1 << 20};
    if (exists(directory)) {
      for (const auto& entry : fs::recursive_directory_iterator(directory)) {
        if (!entry.is_regular_file()) continue;
        expected.files.emplace_back(relative(entry.path(), directory), content_of(entry.path()));
      }
    }
  }
  return expected;
}

TEST_F(DataDirectory, PassesTheSuiteOfPreviewOne) {
  const char* suite = std::getenv("VCP_WASI_SUITE");
  ASSERT_NE(suite, nullptr) << "VCP_WASI_SUITE names no checkout of the suite";
  std::size_t programs = 0;
  for (const auto& entry : fs::recursive_directory_iterator(fs::path(suite) / "tests")) {
    const fs::path& path = entry.path();
    if (path.extension() != ".wasm" || path.parent_path().filename() != "wasm32-wasip1") continue;
    ++programs;
    SCOPED_TRACE(path.filename());
    Expected expected = read_expected(path, outside);
    std::vector<InputFile> files;
    for (const auto& [name, bytes] : expected.files) files.push_back({name, bytes});
    expected.invocation.files = files;
    const Outcome outcome = engine().execute(*load_binary(content_of(path)), expected.invocation);
    EXPECT_EQ(outcome.exit_code, expected.exit_code) << outcome.detail << "\n" << outcome.log;
    EXPECT_EQ(outcome.status, expected.exit_code == 0 ? RunStatus::ok : RunStatus::exit_code)
        << outcome.detail << "\n"
        << outcome.log;
    EXPECT_EQ(outcome.output, expected.output.value_or(outcome.output));
  }
  EXPECT_GE(programs, 72U);
}

}  // namespace
}  // namespace vcp::wasm

// SPDX-License-Identifier: Apache-2.0
// Tests how a command uses its input files and its writable directory.
#include <gmock/gmock.h>

#include <map>

#include "lib/wasm/data_directory.hpp"
#include "lib/wasm/sandbox.hpp"

namespace vcp::wasm {
namespace {

using testing::HasSubstr;

/// The options for creating a file and writing to it.
constexpr Lookup kNew{.flags = 1, .rights = 2 | 1 << 6};

/// Writes the first bytes of the last opened file's path, which is still in memory, to that file.
std::string put_path(int size) {
  return "(block (result i32) (i32.store (i32.const 16) (i32.const 2000)) "
         "(i32.store (i32.const 20) (i32.const " +
         std::to_string(size) + ")) " +
         on_file("fd_write", "(i32.const 16) (i32.const 1) (i32.const 20)") + ")";
}

std::string path_call(std::string_view function, std::string_view path) {
  // Opening a file stores its path at address 2,000, even if the call fails.
  return "(drop " + open(path) + ")" +
         put("(call $" + std::string(function) + " (i32.const 3) (i32.const 2000) (i32.const " +
             std::to_string(path.size()) + "))");
}

std::map<std::string, std::string> contents(const Outcome& outcome) {
  std::map<std::string, std::string> all;
  if (!outcome.files) return all;
  for (std::size_t i = 0; i < outcome.files->count(); ++i) {
    std::string bytes(outcome.files->size(i), '\0');
    EXPECT_EQ(outcome.files->read(i, 0, bytes), bytes.size());
    all.emplace(outcome.files->path(i), std::move(bytes));
  }
  return all;
}

class OwnFiles : public DataDirectory {
 public:
  [[nodiscard]] Invocation with_output(std::span<const InputFile> files = {},
                                       std::uint64_t bytes = 1'000) const {
    return {.files = files,
            .output_directory = OutputDirectory{.storage = outside, .bytes = bytes}};
  }
};

TEST_F(OwnFiles, AreFoundBelowTheRoot) {
  const std::vector<InputFile> files{{"sub/digits", "0123456789"}, {"empty", ""}};
  const std::string body = must(open("sub/digits")) + must(read(4)) + put(load(20)) +
                           put(load(2000)) + must(open("empty")) + must(read(4)) + put(load(20)) +
                           put(open("out")) + put(open("none")) + put(open("sub/../../x"));
  EXPECT_EQ(numbers(body, {.files = files}), (Numbers{4, 0x33323130, 0, 44, 44, 76}));
}

TEST_F(OwnFiles, LookTheSameHoweverTheyWereListed) {
  std::string body;
  for (const std::string path : {"a", "b/c", "b"}) {
    body += must(get_state(path));
    for (int address = 64; address < 128; address += 8) body += put64(address);
  }
  body += must(
              "(call $fd_readdir (i32.const 3) (i32.const 2000) (i32.const 500) (i64.const 0) "
              "(i32.const 32))") +
          put(load(32)) +
          "(i32.store (i32.const 16) (i32.const 2000)) "
          "(i32.store (i32.const 20) (i32.load (i32.const 32)))" +
          std::string(kPrint);
  const std::vector<InputFile> files{{"a", "1"}, {"b/c", "22"}, {"d", "333"}};
  const std::vector<InputFile> others{files.rbegin(), files.rend()};
  const Outcome outcome = run(command(body), {.files = files});
  EXPECT_EQ(outcome.status, RunStatus::ok) << outcome.detail;
  EXPECT_THAT(outcome.output, HasSubstr("d"));
  const Outcome again = run(command(body), {.files = others});
  EXPECT_EQ(again.output, outcome.output);
  EXPECT_EQ(again.gas_used, outcome.gas_used);
}

TEST_F(OwnFiles, CannotBeChangedButBelowOut) {
  const std::vector<InputFile> files{{"a", "1"}};
  const std::string body =
      put(open("a", kNew)) + put(open("new", kNew)) + put(open("a", {.flags = 8})) +
      path_call("path_unlink_file", "a") + path_call("path_create_directory", "new") +
      path_call("path_remove_directory", "out") + path_call("path_create_directory", "out/new") +
      put(open("out/new/file", kNew));
  EXPECT_EQ(numbers(body, with_output(files)), (Numbers{69, 69, 69, 69, 69, 69, 0, 0}));
}

TEST_F(OwnFiles, CannotBeAddedWithoutAnOutputDirectory) {
  const std::vector<InputFile> files{{"a", "1"}};
  EXPECT_EQ(
      numbers(put(open("out", kNew)) + path_call("path_create_directory", "out"), {.files = files}),
      (Numbers{69, 69}));
}

TEST_F(OwnFiles, AreNotInTheWayOfOthers) {
  const std::vector<InputFile> files{{"out", "1"}, {"a", "2"}, {"a/b", "3"}};
  EXPECT_EQ(numbers(put(open("out/new", kNew)) + put(open("a/b")), with_output(files)),
            (Numbers{0, 0}));
}

TEST_F(OwnFiles, AreTheResultIfTheyAreLeftBelowOut) {
  const std::string body =
      must(open("out/b", kNew)) + must(put_path(5)) + path_call("path_create_directory", "out/a") +
      must(open("out/a/c", kNew)) + must(put_path(7)) + must(put_path(3)) +
      must(open("out/gone", kNew)) + must(put_path(4)) + path_call("path_unlink_file", "out/gone");
  const Outcome outcome = run(command(body), with_output());
  EXPECT_EQ(outcome.status, RunStatus::ok) << outcome.detail;
  EXPECT_THAT(contents(outcome), testing::ElementsAre(testing::Pair("a/c", "out/a/cout"),
                                                      testing::Pair("b", "out/b")));
  EXPECT_EQ(run(command("")).files, nullptr);
}

TEST_F(OwnFiles, EndTheCallWhenTheyGrowPastTheLimit) {
  const std::string body = must(open("out/ab", kNew)) + must(put_path(6)) + must(put_path(4));
  EXPECT_EQ(run(command(body), with_output({}, 10)).status, RunStatus::ok);
  const Outcome outcome = run(command(body), with_output({}, 9));
  EXPECT_EQ(outcome.status, RunStatus::output_too_large);
  EXPECT_THAT(outcome.detail, HasSubstr("/out/ab"));
  EXPECT_EQ(outcome.files, nullptr);
  const std::string sparse =
      must(open("out/ab", kNew)) + must(on_file("fd_filestat_set_size", "(i64.const 1000000)"));
  EXPECT_EQ(run(command(sparse), with_output()).status, RunStatus::output_too_large);
}

TEST_F(OwnFiles, CostGasByTheByte) {
  const auto gas = [&](int size) {
    const std::string body = must(open("out/abcdefgh", kNew)) + must(put_path(size));
    return run(command(body), with_output()).gas_used;
  };
  EXPECT_EQ(gas(12), gas(2) + 10);
}

TEST_F(OwnFiles, CostNothingIfTheProgramDoesNotLook) {
  const std::string program = command(put("(i32.const 1)"));
  EXPECT_EQ(run(program, with_output()).gas_used, run(program).gas_used);
}

TEST_F(OwnFiles, NeedAMachineWithRoomForThem) {
  Invocation invocation = with_output();
  invocation.output_directory->storage = outside / "none";
  EXPECT_EQ(run(command(""), invocation).status, RunStatus::node_error);
}

}  // namespace
}  // namespace vcp::wasm

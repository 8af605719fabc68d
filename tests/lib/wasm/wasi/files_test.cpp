// SPDX-License-Identifier: Apache-2.0
// What a command can do with the directories that it is given.
#include <gmock/gmock.h>

#include <cstring>
#include <fstream>
#include <iterator>

#include "lib/wasm/data_directory.hpp"
#include "lib/wasm/sandbox.hpp"

namespace vcp::wasm {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST_F(DataDirectory, IsNamedFromDescriptorThreeOn) {
  const std::string body =
      put("(call $fd_prestat_get (i32.const 3) (i32.const 0))") + put64(0) +
      put("(call $fd_prestat_dir_name (i32.const 3) (i32.const 2000) (i32.const 5))") +
      put64(2000) +
      put("(call $fd_prestat_dir_name (i32.const 4) (i32.const 2000) (i32.const 5))") +
      put("(call $fd_prestat_get (i32.const 4) (i32.const 0))") + put64(0) +
      put("(call $fd_prestat_get (i32.const 5) (i32.const 0))") +
      put("(call $fd_prestat_get (i32.const 0) (i32.const 0))");
  std::int64_t name = 0;
  std::memcpy(&name, "/data", 5);
  EXPECT_EQ(numbers(body, {.directories = {{"/data", data}, {"/models", data}}}),
            (Numbers{0, std::int64_t{5} << 32, 0, name, 37, 0, std::int64_t{7} << 32, 8, 8}));
}

TEST_F(DataDirectory, HasFilesThatAreReadToTheirEnd) {
  write("digits", "0123456789");
  EXPECT_EQ(see(must(open("digits")) + must(read(4)) + put(load(20)) + put(load(2000)) +
                must(read(100)) + put(load(20)) + must(read(100)) + put(load(20))),
            (Numbers{4, 0x33323130, 6, 0}));
}

TEST_F(DataDirectory, FillsSeveralVectorsAtOnce) {
  write("digits", "0123456789");
  const Outcome outcome =
      run(command(must(open("digits")) + R"(
      (i32.store (i32.const 32) (i32.const 2006)) (i32.store (i32.const 36) (i32.const 6))
      (i32.store (i32.const 40) (i32.const 2000)) (i32.store (i32.const 44) (i32.const 6)))" +
                  must(on_file("fd_read", "(i32.const 32) (i32.const 2) (i32.const 20)")) +
                  "(i32.store (i32.const 16) (i32.const 2000)) "
                  "(i32.store (i32.const 20) (i32.const 12))" +
                  std::string(kPrint)),
          invocation());
  EXPECT_EQ(outcome.output, "6789ts012345") << outcome.detail;
}

TEST_F(DataDirectory, HasFilesWithAPosition) {
  write("digits", "0123456789");
  const auto seek = [](int offset, int whence) {
    return put(on_file("fd_seek", "(i64.const " + std::to_string(offset) + ") (i32.const " +
                                      std::to_string(whence) + ") (i32.const 32)")) +
           put64(32);
  };
  EXPECT_EQ(see(must(open("digits")) + seek(4, 0) + seek(-1, 1) + must(read(1)) +
                put("(i32.load8_u (i32.const 2000))") + seek(-2, 2) + seek(-11, 2) + seek(0, 3) +
                put(on_file("fd_tell", "(i32.const 32)")) + put64(32) + seek(100, 1) +
                must(read(1)) + put(load(20))),
            (Numbers{0, 4, 0, 3, '3', 0, 8, 28, 8, 28, 8, 0, 8, 0, 108, 0}));
}

TEST_F(DataDirectory, IsReadAtAnyPlaceWithoutMovingThePosition) {
  write("digits", "0123456789");
  const auto read_at = [](std::string_view offset) {
    return "(i32.store (i32.const 2000) (i32.const 0)) (i32.store (i32.const 16) (i32.const 2000)) "
           "(i32.store (i32.const 20) (i32.const 2))" +
           put(on_file("fd_pread", "(i32.const 16) (i32.const 1) (i64.const " +
                                       std::string(offset) + ") (i32.const 32)")) +
           put(load(2000));
  };
  EXPECT_EQ(see(must(open("digits")) + read_at("7") + read_at("10") + read_at("-1") +
                must(on_file("fd_tell", "(i32.const 32)")) + put64(32)),
            (Numbers{0, 0x3837, 0, 0, 28, 0, 0}));
}

/// Reads a listing of /data through a buffer of that size; the entries' heads are put, the names
/// are in the log.
std::string list(int buffer) {
  const std::string size = std::to_string(buffer);
  return R"(
    (local $cookie i64) (local $at i32) (local $end i32)
    (loop $more
      (if (call $fd_readdir (i32.const 3) (i32.const 2000) (i32.const )" +
         size + R"()
                            (local.get $cookie) (i32.const 32)) (then unreachable))
      (local.set $at (i32.const 2000))
      (local.set $end (i32.add (i32.const 2000) (i32.load (i32.const 32))))
      (block $cut
        (loop $next
          (br_if $cut (i32.gt_u (i32.add (local.get $at) (i32.const 24)) (local.get $end)))
          (i32.store (i32.const 16) (i32.add (local.get $at) (i32.const 24)))
          (i32.store (i32.const 20) (i32.load offset=16 (local.get $at)))
          (br_if $cut (i32.gt_u (i32.add (i32.load (i32.const 16)) (i32.load (i32.const 20)))
                                (local.get $end)))
          (drop (call $fd_write (i32.const 2) (i32.const 16) (i32.const 1) (i32.const 36)))
          (call $put32 (i32.load offset=20 (local.get $at)))
          (local.set $cookie (i64.load (local.get $at)))
          (local.set $at (i32.add (i32.load (i32.const 16)) (i32.load (i32.const 20))))
          (br $next)))
      (br_if $more (i32.eq (i32.load (i32.const 32)) (i32.const )" +
         size + "))))";
}

TEST_F(DataDirectory, IsListedByNameWhateverTheBuffer) {
  for (const auto* name : {"zebra", "ant", "model.bin", "B/inner"}) write(name, "x");
  std::filesystem::create_symlink("ant", data / "link");
  for (const int buffer : {33, 50, 100, 4'096}) {
    const Outcome outcome = run(command(list(buffer)), invocation());
    EXPECT_EQ(numbers(outcome), (Numbers{3, 3, 3, 4, 7, 4, 4})) << buffer;
    EXPECT_EQ(outcome.log, "...Bantlinkmodel.binzebra") << buffer;
  }
}

TEST_F(DataDirectory, IsListedAnewFromItsBeginning) {
  const auto list_at = [](std::string_view cookie) {
    return put("(call $fd_readdir (i32.const 3) (i32.const 2000) (i32.const 1000) (i64.const " +
               std::string(cookie) + ") (i32.const 32))") +
           put(load(32));
  };
  write("a", "");
  // Three names of four letters together, each after 24 bytes.
  EXPECT_EQ(see(list_at("0") + list_at("25") + list_at("76") + list_at("77") + list_at("-1")),
            (Numbers{0, 76, 0, 51, 0, 0, 28, 0, 28, 0}));
}

TEST_F(DataDirectory, TellsTypeAndSizeOfFilesAndNothingOfTheMachine) {
  write("digits", "0123456789");
  write("sub/other", "");
  create_hard_link(data / "digits", data / "same");
  const auto put_state = [] {
    std::string all;
    for (int address = 64; address < 128; address += 8) all += put64(address);
    return all;
  };
  EXPECT_EQ(see(must(get_state("digits")) + put_state()), (Numbers{1, 1, 4, 1, 10, 0, 0, 0}));
  EXPECT_EQ(see(must(get_state("sub")) + put_state()), (Numbers{1, 1, 3, 1, 0, 0, 0, 0}));
  EXPECT_EQ(
      see(must(get_state("sub")) + must(get_state("digits")) + put64(72) +
          must(get_state("sub/other")) + put64(72) + must(get_state("same")) + put64(72) +
          must(open("digits")) + must(on_file("fd_filestat_get", "(i32.const 64)")) + put_state()),
      (Numbers{2, 3, 2, 1, 2, 4, 1, 10, 0, 0, 0}));
}

TEST_F(DataDirectory, HasDescriptorsThatSayWhatTheyCanDo) {
  write("file", "");
  const std::string state = must(on_file("fd_fdstat_get", "(i32.const 64)")) + put64(64);
  EXPECT_EQ(see(must(open("file")) + state + put64(72) + must(open(".")) + state + put64(72)),
            (Numbers{4, 0x82000a6, 3, 0x24e000}));
}

TEST_F(DataDirectory, GivesTheLowestFreeDescriptor) {
  write("file", "x");
  EXPECT_EQ(see(must(open("file")) + put(load(0)) + must(open("file")) + put(load(0)) +
                must("(call $fd_close (i32.const 4))") + must(open("file")) + put(load(0)) +
                must("(call $fd_close (i32.const 0))") + must(open("file")) + put(load(0)) +
                put("(call $fd_renumber (i32.const 5) (i32.const 4))") + must(read(1)) +
                put("(call $fd_close (i32.const 5))")),
            (Numbers{4, 5, 4, 0, 0, 8}));
}

TEST_F(DataDirectory, OpensDirectoriesBelow) {
  write("sub/deep/file", "x");
  EXPECT_EQ(
      see(must(open("sub", {.flags = 2})) + put(load(0)) + put(open("deep/file", {.fd = 4})) +
          put(load(0)) + put(read(10)) + put(load(20)) + put(open("sub/deep/file", {.flags = 2})) +
          put(open("none")) + put(open("sub/deep/file/x"))),
      (Numbers{4, 0, 5, 0, 1, 54, 44, 54}));
}

TEST_F(DataDirectory, AnswersWhatADirectoryOrAFileCannotDo) {
  write("file", "x");
  EXPECT_EQ(see(must(open(".")) + put(read(1)) +
                put(on_file("fd_seek", "(i64.const 0) (i32.const 0) (i32.const 32)")) +
                must(open("file")) +
                put(on_file("fd_readdir",
                            "(i32.const 2000) (i32.const 100) (i64.const 0) (i32.const 32)")) +
                put(open("x", {.fd = 5})) + put(open("x", {.fd = 0})) + put(open("x", {.fd = 9})) +
                put(on_file("fd_advise", "(i64.const 0) (i64.const 0) (i32.const 3)")) +
                put(on_file("sock_shutdown", "(i32.const 0)"))),
            (Numbers{31, 31, 54, 54, 54, 8, 0, 57}));
}

TEST_F(DataDirectory, IsReadOnly) {
  write("file", "content");
  const std::string path = "(i32.const 2000) (i32.const 4)";  // "file" is there
  const Numbers refused = see(
      put(open("new", {.flags = 1})) + put(open("file", {.flags = 8})) +
      put(open("file", {.rights = 1 << 6})) + must(open("file")) +
      "(i32.store (i32.const 16) (i32.const 2000)) (i32.store (i32.const 20) (i32.const 4))" +
      put(on_file("fd_write", "(i32.const 16) (i32.const 1) (i32.const 32)")) +
      put(on_file("fd_pwrite", "(i32.const 16) (i32.const 1) (i64.const 0) (i32.const 32)")) +
      put(on_file("fd_allocate", "(i64.const 0) (i64.const 100)")) +
      put(on_file("fd_filestat_set_size", "(i64.const 0)")) +
      put(on_file("fd_filestat_set_times", "(i64.const 0) (i64.const 0) (i32.const 0)")) +
      put("(call $path_create_directory (i32.const 3) " + path + ")") +
      put("(call $path_filestat_set_times (i32.const 3) (i32.const 0) " + path +
          " (i64.const 0) (i64.const 0) (i32.const 0))") +
      put("(call $path_link (i32.const 3) (i32.const 0) " + path + " (i32.const 3) " + path + ")") +
      put("(call $path_remove_directory (i32.const 3) " + path + ")") +
      put("(call $path_rename (i32.const 3) " + path + " (i32.const 3) " + path + ")") +
      put("(call $path_symlink " + path + " (i32.const 3) " + path + ")") +
      put("(call $path_unlink_file (i32.const 3) " + path + ")"));
  EXPECT_EQ(refused, (Numbers{69, 69, 69, 8, 8, 69, 69, 69, 69, 69, 69, 69, 69, 69, 69}));
  std::ifstream file(data / "file");
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(file), {}), "content");
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(data), {}), 1);
}

TEST_F(DataDirectory, HasFilesThatAreAlwaysReady) {
  write("digits", "0123456789");
  EXPECT_EQ(see(must(open("digits")) + must(read(3)) + R"(
      (i64.store (i32.const 200) (i64.const 77)) (i32.store8 (i32.const 208) (i32.const 1))
      (i32.store (i32.const 216) (i32.load (i32.const 0)))
      (drop (call $poll_oneoff (i32.const 200) (i32.const 300) (i32.const 1) (i32.const 32))))" +
                put(load(32)) + put64(300) + put64(308) + put64(316)),
            (Numbers{1, 77, 1 << 16, 7}));
}

TEST_F(DataDirectory, CostsGasByTheByte) {
  write("large", std::string(50'000, 'x'));
  write("small", std::string(1, 'x'));
  const auto gas = [&](std::string_view name) {
    const Outcome outcome = run(command(must(open(name)) + must(read(50'000))), invocation());
    EXPECT_EQ(outcome.status, RunStatus::ok);
    return outcome.gas_used;
  };
  EXPECT_EQ(gas("large"), gas("small") + 49'999);
  const std::string reading = command(must(open("large")) + must(read(50'000)));
  Invocation tight = invocation();
  tight.limits.gas = gas("large");
  EXPECT_EQ(run(reading, tight).status, RunStatus::ok);
  --tight.limits.gas;
  EXPECT_EQ(run(reading, tight).status, RunStatus::out_of_gas);
}

TEST_F(DataDirectory, ChangesNothingForAProgramThatDoesNotLook) {
  const std::string program = command(put("(i32.const 1)"));
  EXPECT_EQ(run(program, invocation()).gas_used, run(program).gas_used);
}

TEST_F(DataDirectory, ThatIsMissingIsTheMachinesFailure) {
  const Outcome outcome =
      run(command(""), {.directories = {{"/data", data}, {"/models", outside / "none"}}});
  EXPECT_EQ(outcome.status, RunStatus::node_error);
  EXPECT_THAT(outcome.detail, HasSubstr("/models"));
  EXPECT_THAT(outcome.detail, Not(HasSubstr(outside.string())));
}

}  // namespace
}  // namespace vcp::wasm

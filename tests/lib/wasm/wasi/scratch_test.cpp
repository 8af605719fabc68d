// SPDX-License-Identifier: Apache-2.0
// Tests what a command can do with scratch space, and how its files count towards the limits.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <sys/stat.h>

#include <deque>
#include <filesystem>
#include <initializer_list>
#include <map>
#include <string>
#include <vector>

#include "files/storage.hpp"
#include "lib/wasm/data_directory.hpp"
#include "lib/wasm/sandbox.hpp"

namespace vcp::wasm {
namespace {

constexpr int kBusy = 10;
constexpr int kInvalid = 28;
constexpr int kNoEntry = 44;
constexpr int kNoSpace = 51;
constexpr int kNotCapable = 76;

constexpr std::string_view kNewDirectory = "$path_create_directory";

/// A step is an expression whose value is an error code, or 0. The output of a program of steps
/// lists those values.
class Scratch : public DataDirectory {
 public:
  using Steps = std::initializer_list<std::string>;
  using Files = std::map<std::string, std::string>;

  /// Returns an invocation with 1,000 bytes of scratch space and 500 for /out.
  [[nodiscard]] Invocation limited() const {
    return {.files = inputs,
            .output_directory = OutputDirectory{.storage = outside, .bytes = 500},
            .scratch = ScratchSpace{.storage = outside, .bytes = 1'000}};
  }

  static Outcome perform(Steps steps, const Invocation& invocation) {
    std::string body = "(memory.fill (i32.const 8000) (i32.const 120) (i32.const 50000))";
    for (const std::string& step : steps) body += put(step);
    return run(command(body), invocation);
  }
  [[nodiscard]] Outcome perform(Steps steps) const { return perform(steps, limited()); }
  [[nodiscard]] Numbers errors(Steps steps) const { return numbers(perform(steps)); }

  static std::string create(std::string_view path) {
    return open(path, {.flags = 1, .rights = 2 | 1 << 6});
  }
  static std::string close() { return on_file("fd_close", ""); }
  static std::string resize(std::uint64_t size) {
    return on_file("fd_filestat_set_size", fmt::format("(i64.const {})", size));
  }

  /// Writes `size` times the letter x to the file opened last. written() then gives the count.
  static std::string append(int size) {
    return fmt::format(
        "(block (result i32) (i32.store (i32.const 16) (i32.const 8000)) "
        "(i32.store (i32.const 20) (i32.const {})) {})",
        size, on_file("fd_write", "(i32.const 16) (i32.const 1) (i32.const 20)"));
  }
  static std::string written() { return load(20); }

  /// Creates a file of this size and closes it.
  static std::string file(std::string_view path, std::uint64_t size) {
    return fmt::format("(block (result i32) {} {} (drop {}))", must(create(path)), resize(size),
                       close());
  }

  static std::string mkdir(std::string_view path) { return call("create_directory", path); }
  static std::string rmdir(std::string_view path) { return call("remove_directory", path); }
  static std::string unlink(std::string_view path) { return call("unlink_file", path); }
  static std::string rename(std::string_view from, std::string_view to) {
    return fmt::format("(call $path_rename (i32.const 3) {} (i32.const 3) {})", text(3'000, from),
                       text(4'000, to));
  }
  static std::string link(std::string_view from, std::string_view to) {
    return fmt::format("(call $path_link (i32.const 3) (i32.const 0) {} (i32.const 3) {})",
                       text(3'000, from), text(4'000, to));
  }

  /// Calls a function with new paths in a folder of four characters, until it fails or has been
  /// called `most` times. Gives the number of calls.
  static std::string fill(std::string_view folder, std::string_view function, int most = 65'535) {
    // A name is the four base-16 digits of a counter, as letters.
    return fmt::format(R"((block (result i32) {} (drop) (drop) (loop $next
      (i32.store (i32.const 100) (i32.add (i32.load (i32.const 100)) (i32.const 1)))
      (i32.store (i32.const 3004) (i32.add (i32.const 0x61616161) (i32.or
        (i32.and (i32.load (i32.const 100)) (i32.const 0x0f0f))
        (i32.shl (i32.and (i32.load (i32.const 100)) (i32.const 0xf0f0)) (i32.const 12)))))
      (br_if $next (i32.and (i32.eqz (call {} (i32.const 3) (i32.const 3000) (i32.const 8)))
                            (i32.lt_u (i32.load (i32.const 100)) (i32.const {})))))
    (i32.load (i32.const 100))))",
                       text(3'000, folder), function, most);
  }

  static void expect_too_large(const Outcome& outcome, const std::string& words) {
    EXPECT_EQ(outcome.status, RunStatus::output_too_large);
    EXPECT_THAT(outcome.detail, testing::HasSubstr(words));
  }

  static Files result(const Outcome& outcome) {
    EXPECT_EQ(outcome.status, RunStatus::ok) << outcome.detail;
    Files all;
    for (std::size_t i = 0; outcome.files && i < outcome.files->count(); ++i) {
      std::string& bytes = all[outcome.files->path(i)];
      bytes.resize(outcome.files->size(i));
      EXPECT_EQ(outcome.files->read(i, 0, bytes), bytes.size());
    }
    return all;
  }

  /// Returns the disk space of the unlinked files that this process holds in the test's directory.
  [[nodiscard]] std::int64_t disk_bytes() const {
    std::int64_t bytes = 0;
    for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
      struct stat status{};
      if (!read_symlink(entry).string().starts_with(canonical(outside).string())) continue;
      EXPECT_EQ(::stat(entry.path().c_str(), &status), 0);
      bytes += status.st_blocks * 512;
    }
    return bytes;
  }

  std::string large = std::string(1 << 20, 'L');
  std::string small = "12345";
  std::vector<InputFile> inputs{{"large", large}, {"data/deep/small", small}};

 protected:
  /// Stores a text, and returns its address and size as two arguments.
  static std::string text(int address, std::string_view characters) {
    std::string stores;
    for (int at = address; const char character : characters) {
      stores += fmt::format("(i32.store8 (i32.const {}) (i32.const {}))", at++, int{character});
    }
    return fmt::format("{} (i32.const {}) (i32.const {})", stores, address, characters.size());
  }
  static std::string call(std::string_view function, std::string_view path) {
    return fmt::format("(call $path_{} (i32.const 3) {})", function, text(3'000, path));
  }
};

TEST_F(Scratch, MakesEverythingWritableAndKeepsOnlyTheOutput) {
  const Outcome outcome = perform({file("tmp/a", 1), file("b", 1), mkdir("data/deep/new"),
                                   unlink("large"), create("out/c"), append(2)});
  EXPECT_EQ(numbers(outcome), (Numbers{0, 0, 0, 0, 0, 0}));
  EXPECT_EQ(result(outcome), (Files{{"c", "xx"}}));
}

TEST_F(Scratch, WarnsOfAResultThatIsLeftBesideTheOutput) {
  const std::string kept = file("out/a", 1);
  EXPECT_THAT(perform({kept, file("data/b", 1)}).log, testing::HasSubstr("data/b was discarded"));
  EXPECT_THAT(perform({kept, create("data/deep/small"), append(1)}).log,
              testing::HasSubstr("data/deep/small was discarded"));
  EXPECT_EQ(perform({kept, file("tmp/b", 1), file(".cache", 1), file("lock", 0)}).log, "");
  EXPECT_EQ(perform({file("b", 1), link("b", "out/b")}).log, "");
}

TEST_F(Scratch, NeedsNeitherInputNorOutputFiles) {
  const Outcome outcome = perform({file("tmp/a", 1), open("out")}, {.scratch = limited().scratch});
  EXPECT_EQ(numbers(outcome), (Numbers{0, kNoEntry}));
  EXPECT_EQ(outcome.files, nullptr);
}

TEST_F(Scratch, IsTheOnlySourceOfTmp) {
  Invocation invocation = limited();
  invocation.scratch.reset();
  EXPECT_EQ(numbers(perform({open("tmp")}, invocation)), (Numbers{kNoEntry}));
}

TEST_F(Scratch, KeepsInputFilesUnderTmp) {
  inputs.push_back({"tmp/given", small});
  EXPECT_EQ(errors({open("tmp/given"), file("tmp/new", 1)}), (Numbers{0, 0}));
}

TEST_F(Scratch, FillsUpLikeADisk) {
  EXPECT_EQ(errors({file("a", 400), create("tmp/b"), append(700), written(), append(1), resize(601),
                    resize(std::uint64_t{1} << 62), unlink("a"), append(400), written()}),
            (Numbers{0, 0, 0, 600, kNoSpace, kNoSpace, kNoSpace, 0, 0, 400}));
}

TEST_F(Scratch, CountsADeletedFileUntilItIsClosed) {
  const std::string close_deleted = "(call $fd_close (i32.const 4))";
  EXPECT_EQ(errors({create("a"), resize(1'000), unlink("a"), file("b", 1), close_deleted,
                    file("b", 1'000)}),
            (Numbers{0, 0, 0, kNoSpace, 0, 0}));
}

TEST_F(Scratch, IsIndependentOfTheOutputLimit) {
  EXPECT_EQ(errors({file("a", 1'000), file("out/b", 500)}), (Numbers{0, 0}));
  EXPECT_EQ(perform({file("out/b", 501)}).status, RunStatus::output_too_large);
}

TEST_F(Scratch, ChargesAChangedInputFileByTheBlock) {
  Invocation invocation = limited();
  invocation.scratch->bytes = 65'536;
  EXPECT_EQ(numbers(perform({create("large"), append(1), append(9), file("a", 1)}, invocation)),
            (Numbers{0, 0, 0, kNoSpace}));
  EXPECT_EQ(errors({create("large"), append(1), resize(0), append(1)}),
            (Numbers{0, kNoSpace, 0, 0}));
}

TEST_F(Scratch, LetsAnInputFileBecomeOutputThatOutlivesIt) {
  inputs.push_back({"same", small});
  const Outcome outcome = perform(
      {create("data/deep/small"), append(2), rename("data", "out/data"), link("same", "out/same")});
  EXPECT_EQ(small, "12345");
  small.assign(5, '!');
  EXPECT_EQ(result(outcome), (Files{{"data/deep/small", "xx345"}, {"same", "12345"}}));
}

TEST_F(Scratch, IsFreedByAMoveToTheOutput) {
  EXPECT_EQ(errors({mkdir("d"), file("d/a", 500), rename("d", "out/d"), file("b", 1'000)}),
            (Numbers{0, 0, 0, 0}));
}

TEST_F(Scratch, CannotBringMoreIntoTheOutputThanItsLimit) {
  for (const std::string& step : {rename("tmp/a", "out/a"), link("tmp/a", "out/a"),
                                  rename("tmp", "out/d"), rename("large", "out/a")}) {
    const Outcome outcome = perform({file("out/b", 100), file("tmp/a", 401), step});
    EXPECT_EQ(outcome.status, RunStatus::output_too_large);
    EXPECT_THAT(outcome.detail, testing::HasSubstr("a move or a link"));
  }
  EXPECT_EQ(perform({create("a"), rename("a", "out/a"), append(501)}).status,
            RunStatus::output_too_large);
}

TEST_F(Scratch, CanReplaceAnOutputFileThatFillsTheLimit) {
  EXPECT_EQ(result(perform({file("out/a", 500), create("new"), append(3), rename("new", "out/a")})),
            (Files{{"a", "xxx"}}));
}

TEST_F(Scratch, TakesFilesFromTheOutputOnlyIfTheyFit) {
  const Outcome outcome =
      perform({file("a", 999), mkdir("out/d"), create("out/d/b"), append(2), rename("out/d", "d"),
               rename("out/d/b", "b"), link("out/d/b", "b"), open("b"), file("c", 1)});
  EXPECT_EQ(numbers(outcome), (Numbers{0, 0, 0, 0, kNoSpace, kNoSpace, kNoSpace, kNoEntry, 0}));
  EXPECT_EQ(result(outcome), (Files{{"d/b", "xx"}}));
  EXPECT_EQ(errors({file("out/a", 500), rename("out/a", "a"), file("out/b", 500), file("b", 501)}),
            (Numbers{0, 0, 0, kNoSpace}));
}

TEST_F(Scratch, CountsALinkedFileInBothAreas) {
  EXPECT_EQ(errors({file("a", 500), link("a", "out/a"), link("a", "again"), file("b", 501),
                    file("b", 500), unlink("a"), file("c", 1), unlink("again"), file("c", 500)}),
            (Numbers{0, 0, 0, kNoSpace, 0, 0, kNoSpace, 0, 0}));
}

TEST_F(Scratch, CountsEachNameOfAnOutputFileInTheResult) {
  EXPECT_EQ(perform({file("out/a", 251), link("out/a", "out/b")}).status,
            RunStatus::output_too_large);
}

TEST_F(Scratch, IsNotNeededForEachNameOfAnOutputFileToCount) {
  Invocation invocation = limited();
  invocation.scratch.reset();
  EXPECT_EQ(result(perform({file("out/a", 250), link("out/a", "out/b")}, invocation)).size(), 2U);
  EXPECT_EQ(perform({file("out/a", 251), link("out/a", "out/b")}, invocation).status,
            RunStatus::output_too_large);
}

TEST_F(Scratch, DoesNotCountAFileThatARenameReplaces) {
  const std::string full = file("a", 1'000);
  const std::string other = file("out/b", 400);
  const std::string replace = rename("out/b", "a");
  EXPECT_EQ(errors({full, other, replace, file("c", 601), file("c", 600)}),
            (Numbers{0, 0, 0, kNoSpace, 0}));
  EXPECT_EQ(errors({full, other, open("a"), replace}), (Numbers{0, 0, 0, kNoSpace}));
  EXPECT_EQ(errors({full, other, link("a", "again"), replace}), (Numbers{0, 0, 0, kNoSpace}));
  EXPECT_EQ(errors({file("a", 100), file("c", 601), other, replace}), (Numbers{0, 0, 0, kNoSpace}));
  EXPECT_EQ(errors({file("a", 100), file("c", 600), other, link("a", "out/a"), open("a"), replace}),
            (Numbers{0, 0, 0, 0, 0, 0}));
}

TEST_F(Scratch, ChargesForEachNameThatMovesToOrFromTheOutput) {
  const auto gas = [this](std::string_view there) {
    const Outcome outcome = perform({rename("data", there), rename(there, "data")});
    EXPECT_EQ(numbers(outcome), (Numbers{0, 0}));
    return outcome.gas_used;
  };
  EXPECT_EQ(gas("out/d") - gas("tmp/d"), 2U * 3 * 100);  // data, deep and small move twice
}

TEST_F(Scratch, IsRefusedIfTheInputHasTooManyNames) {
  std::string deep;
  for (int i = 0; i < 499; ++i) deep += "/d";
  std::vector<std::string> paths(100);
  inputs.clear();
  for (std::string& path : paths) {
    path = std::to_string(inputs.size()) + deep;
    inputs.push_back({path, small});
  }
  EXPECT_EQ(errors({file("tmp/a", 1)}), (Numbers{0}));
  inputs.push_back({"0/d/another", small});
  const Outcome outcome = perform({});
  EXPECT_EQ(outcome.status, RunStatus::output_too_large);
  EXPECT_THAT(outcome.detail, testing::HasSubstr("has 50001 files and directories"));
  EXPECT_EQ(perform({}, {.files = inputs}).status, RunStatus::ok);
}

TEST_F(Scratch, LeavesTheOutputDirectoryInPlace) {
  EXPECT_EQ(errors({rmdir("out"), rename("out", "moved"), rename("tmp", "out"), rmdir("tmp")}),
            (Numbers{kBusy, kBusy, kBusy, 0}));
}

TEST_F(Scratch, RunsOutOfNamesWithoutEndingTheCall) {
  EXPECT_EQ(errors({fill("tmp/", kNewDirectory), create("a"), link("large", "a"), unlink("large"),
                    create("a")}),
            (Numbers{20'001, kNoSpace, kNoSpace, 0, 0}));
}

TEST_F(Scratch, EndsTheCallIfTheOutputRunsOutOfNames) {
  expect_too_large(perform({fill("out/", kNewDirectory)}), "too many files and directories");
}

TEST_F(Scratch, GivesNoResultThatLacksSomeOfTooManyOutputFiles) {
  const std::string new_name = "$path_link (i32.const 3) (i32.const 0) " + text(4'000, "a");
  EXPECT_EQ(result(perform({create("a"), fill("out/", new_name, 10'000)})).size(), 10'000U);
  expect_too_large(perform({create("a"), fill("out/", new_name, 10'001)}), "left 10001 files");
}

TEST_F(Scratch, GivesNoResultThatLacksAFileWhosePathHasGrownTooLong) {
  const std::string name(250, 'n');
  // Each round moves the tree one level down, so no single path that the program names is long.
  const std::string deepen =
      must(mkdir("b")) + must(rename("a", "b/" + name)) + must(rename("b", "a"));
  const std::string round = "(block (result i32) " + deepen + " (i32.const 0))";
  expect_too_large(
      perform({mkdir("a"), create("a/f"), round, round, round, round, round, rename("a", "out/a")}),
      "whose path has more than 1024 bytes");
}

TEST_F(Scratch, NeverGivesBackARightThatADescriptorHasDropped) {
  const auto keep = [](int rights) {
    return on_file("fd_fdstat_set_rights", fmt::format("(i64.const {}) (i64.const 0)", rights));
  };
  const Outcome outcome =
      perform({create("out/a"), append(1), keep(2), keep(2 | 1 << 6), append(1)});
  EXPECT_THAT(numbers(outcome), testing::ElementsAre(0, 0, 0, kNotCapable, testing::Ne(0)));
  EXPECT_EQ(result(outcome), (Files{{"a", "x"}}));
}

TEST_F(Scratch, CountsAllocatedSpaceAndNeverShortensAFileForIt) {
  const auto allocate = [](std::int64_t offset, std::int64_t size) {
    return on_file("fd_allocate", fmt::format("(i64.const {}) (i64.const {})", offset, size));
  };
  EXPECT_EQ(errors({create("a"), allocate(900, 101), allocate(900, 100), allocate(0, 1),
                    allocate(2, -1), file("b", 1)}),
            (Numbers{0, kNoSpace, 0, 0, kInvalid, kNoSpace}));
}

TEST_F(Scratch, HandsTheCallBackIfTheMachineHasLessThanItUses) {
  Invocation invocation = limited();
  invocation.scratch->bytes = 10'000;
  invocation.scratch->available_bytes = 4'096;
  EXPECT_EQ(numbers(perform({file("a", 4'096), file("b", 5'905)}, invocation)),
            (Numbers{0, kNoSpace}));
  EXPECT_EQ(perform({create("a"), append(4'097)}, invocation).status, RunStatus::handed_back);
  // Each file takes at least a page of the disk.
  EXPECT_EQ(perform({file("a", 1), file("b", 1)}, invocation).status, RunStatus::handed_back);
  EXPECT_EQ(perform({file("a", 1), file("out/b", 1), rename("out/b", "b")}, invocation).status,
            RunStatus::handed_back);
}

TEST_F(Scratch, KeepsNoDiskSpaceForWhatWasDeletedOrCutOff) {
  constexpr std::size_t kFiles = 16;
  const std::string block(Storage::kBlockBytes, 'x');
  const auto storage = Storage::create(outside).value();
  std::deque<StoredFile> files;
  const auto add_files = [&](std::string_view bytes) {
    for (std::size_t i = 0; i < kFiles; ++i)
      ASSERT_TRUE(files.emplace_back(storage).write(0, bytes));
  };
  // One page for each file, and as much again for the file system's own records.
  constexpr std::int64_t kMostBytes = kFiles * 2 * 4'096;

  add_files(block);
  for (StoredFile& each : files) ASSERT_TRUE(each.resize(1));
  EXPECT_LE(disk_bytes(), kMostBytes);

  add_files(block);
  files.clear();
  add_files("x");
  EXPECT_LE(disk_bytes(), kMostBytes);
}

TEST_F(Scratch, LeavesTheDiskBeforeTheOutputDoes) {
  Invocation invocation = limited();
  invocation.scratch->bytes = 1 << 20;
  const std::string part = append(50'000);
  const Outcome outcome =
      perform({create("a"), part, part, create("out/b"), append(1), create("c"), part}, invocation);
  EXPECT_EQ(result(outcome), (Files{{"b", "x"}}));
  EXPECT_THAT(disk_bytes(), testing::AllOf(testing::Gt(0), testing::Le(65'536)));
}

}  // namespace
}  // namespace vcp::wasm

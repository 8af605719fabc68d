// SPDX-License-Identifier: Apache-2.0
// Counts the machine instructions of file operations whose gas does not depend on the size of what
// they work on.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "files/file_tree.hpp"
#include "lib/wasm/data_directory.hpp"
#include "lib/wasm/instruction_count.hpp"
#include "vcp/base/random.hpp"

namespace vcp::wasm {
namespace {

class CountedFileWork : public DataDirectory {
 protected:
  static constexpr std::uint64_t kBytes = std::uint64_t{16} << 30;

  static FileTree::Place place(const TreeNodePtr& directory, std::string_view name) {
    return FileTree::find(directory, name, FileTree::LastLink::change).value();
  }

  /// Creates directories with this name, each within the last, and returns them.
  std::vector<TreeNodePtr> nest(std::string_view name, int depth) {
    std::vector<TreeNodePtr> chain;
    for (TreeNodePtr at = tree_.root(); std::ssize(chain) < depth; chain.push_back(at)) {
      at = tree_.make(place(at, name), wasi::FileType::directory).value();
    }
    return chain;
  }

  /// Counts the last few of many calls, because a single one may pay off what earlier ones saved.
  static std::int64_t count_repeated(const std::function<void()>& work) {
    for (int i = 0; i < 100; ++i) work();
    return count_instructions([&work] {
      for (int i = 0; i < 3; ++i) work();
    });
  }

  FileTree tree_{{},
                 OutputDirectory{.storage = outside, .bytes = kBytes},
                 Storage::create(outside).value(),
                 ScratchSpace{.storage = outside, .bytes = kBytes}};
};

TEST_F(CountedFileWork, OfAFileHardlyGrowsWithTheDepthOfItsDirectory) {
  SeededRandom random(1);
  const auto count = [&](const std::vector<TreeNodePtr>& chain) {
    return count_repeated([&] {
      const TreeNodePtr& directory = chain[chain.size() - 1 - random.below(chain.size() / 2)];
      const TreeNodePtr file = tree_.make(place(directory, "f"), wasi::FileType::regular).value();
      EXPECT_EQ(tree_.link(file, place(directory, "g")), wasi::Errno::success);
      EXPECT_EQ(tree_.rename(place(directory, "g"), place(directory, "h")), wasi::Errno::success);
      EXPECT_EQ(tree_.remove(place(directory, "f"), false), wasi::Errno::success);
      EXPECT_EQ(tree_.remove(place(directory, "h"), false), wasi::Errno::success);
    });
  };
  EXPECT_LE(count(nest("deep", 19'000)), 2 * count(nest("shallow", 4)));
}

TEST_F(CountedFileWork, OfMovingATreeHardlyGrowsWithItsSizeOrDepth) {
  const auto count = [this](const std::string& name, int depth) {
    const TreeNodePtr bottom = nest(name + "-target", depth).back();
    const TreeNodePtr own_bottom = nest(name, depth).back();
    const auto move = [&](const TreeNodePtr& from, const TreeNodePtr& to) {
      return tree_.rename(place(from, name), place(to, name));
    };
    return count_repeated([&] {
      EXPECT_EQ(move(tree_.root(), bottom), wasi::Errno::success);
      EXPECT_EQ(move(bottom, own_bottom), wasi::Errno::invalid);
      EXPECT_EQ(move(bottom, tree_.root()), wasi::Errno::success);
    });
  };
  EXPECT_LE(count("deep", 9'000), 2 * count("shallow", 4));
}

TEST_F(CountedFileWork, OfAWriteDoesNotGrowWithTheHoleBeforeIt) {
  const TreeNodePtr file = tree_.make(place(tree_.root(), "f"), wasi::FileType::regular).value();
  const auto count = [&](std::uint64_t offset) {
    return count_repeated([&] {
      EXPECT_TRUE(tree_.write(*file, offset, "x"));
      EXPECT_TRUE(tree_.resize(*file, 0));
    });
  };
  EXPECT_LE(count(kBytes - 1), 2 * count(0));
}

TEST_F(CountedFileWork, OfAListingThatEndsEarlyHardlyGrowsWithTheDirectory) {
  std::vector<std::string> paths;
  for (int i = 0; i < 10'000; ++i)
    paths.push_back(fmt::format("{}/{}", i < 10 ? "few" : "many", i));
  std::vector<InputFile> files;
  for (const std::string& path : paths) files.push_back({.path = path, .bytes = {}});
  const FileTree inputs(files, std::nullopt, nullptr);
  const auto count = [&inputs](std::string_view name) {
    const TreeNodePtr directory = find_entry(inputs.root(), name);
    return count_repeated([&directory] {
      for_each_entry(*directory, [](std::string_view, const TreeNodePtr&) { return false; });
    });
  };
  EXPECT_LE(count("many"), 2 * count("few"));
}

}  // namespace
}  // namespace vcp::wasm

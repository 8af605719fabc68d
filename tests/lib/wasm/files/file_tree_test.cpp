// SPDX-License-Identifier: Apache-2.0
#include "files/file_tree.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "host/descriptor.hpp"
#include "lib/wasm/data_directory.hpp"
#include "vcp/base/random.hpp"

namespace vcp::wasm {
namespace {

using wasi::Errno;
using wasi::FileType;

/// Returns a path of up to four components from a small set, so that paths often collide.
std::string random_path(Random& random, bool ends_with_name) {
  std::string path;
  for (std::uint64_t left = random.below(4); left > 0; --left) {
    constexpr std::array<std::string_view, 6> kNames{"a", "b", "c", "d", "..", "."};
    path.append(kNames[random.below(kNames.size())]).append(random.below(8) == 0 ? "//" : "/");
  }
  path += static_cast<char>('a' + random.below(4));
  if (!ends_with_name && random.below(4) == 0) path += "/..";
  if (random.below(8) == 0) path += '/';
  return path;
}

/// The reference model, which applies the same changes to a real Linux directory.
class Model {
 public:
  explicit Model(const std::filesystem::path& directory)
      : root_(::open(directory.c_str(), O_PATH | O_DIRECTORY)) {}

  /// Opens a path. On failure, returns a negative descriptor and sets `errno`.
  [[nodiscard]] Descriptor find(const std::string& path, bool follow) const {
    return look(root_.get(), path, follow ? 0 : O_NOFOLLOW);
  }

  template <class Change>
  bool change(const std::string& path, const Change& act) const {
    const std::size_t end = path.find_last_not_of('/');
    const std::size_t slash = path.rfind('/', end);
    const std::string above = slash == std::string::npos ? "." : path.substr(0, slash);
    const Descriptor directory = look(root_.get(), above, O_DIRECTORY);
    const std::string name = slash == std::string::npos ? path : path.substr(slash + 1);
    return directory.get() >= 0 && act(directory.get(), name.c_str()) == 0;
  }

 private:
  static Descriptor look(int from, const std::string& path, std::uint64_t flags) {
    const open_how how{.flags = flags | O_PATH | O_CLOEXEC, .mode = 0, .resolve = RESOLVE_BENEATH};
    int found = -1;
    do {
      found = static_cast<int>(syscall(SYS_openat2, from, path.c_str(), &how, sizeof how));
    } while (found < 0 && errno == EAGAIN);  // any concurrent rename can cause this
    return Descriptor(found);
  }

  Descriptor root_;
};

Errno errno_of(int error) {
  switch (error) {
    case ENOENT:
      return Errno::no_such_file;
    case ENOTDIR:
      return Errno::not_a_directory;
    case ELOOP:
      return Errno::too_many_links;
    case EXDEV:
      return Errno::not_capable;
    default:
      return Errno::input_output;
  }
}

class FileTreeOfOutput : public DataDirectory {
 public:
  FileTree tree{{},
                OutputDirectory{.path = "", .storage = outside, .bytes = 2 << 20},
                Storage::create(outside).value()};

  /// Returns whether the tree accepted the change at this path.
  template <class Change>
  bool changed(const std::string& path, const Change& act) {
    const auto place = FileTree::find(tree.root(), path, FileTree::LastLink::change);
    return place && act(*place) == Errno::success;
  }
  bool made(const std::string& path, FileType type, const std::string& target = {}) {
    return changed(path, [&](const FileTree::Place& place) {
      const auto node = tree.make(place, type);
      if (node) (*node)->target = target;
      return node ? Errno::success : node.error();
    });
  }
};

/// Numbers the files and directories in order of first appearance in the sorted paths.
std::map<std::string, std::uint64_t> expected_inodes(const std::set<std::string>& files) {
  std::map<std::string, std::uint64_t> inodes{{".", 1}};
  for (const std::string& path : files) {
    for (std::size_t end = 0; end != std::string::npos;) {
      end = path.find('/', end + 1);
      inodes.try_emplace("./" + path.substr(0, end), inodes.size() + 1);
    }
  }
  return inodes;
}

/// Lists a directory recursively, and checks that looking up each name matches the listing.
void list_inodes(const TreeNodePtr& directory, const std::string& path,
                 std::map<std::string, std::uint64_t>& inodes) {
  inodes[path] = directory->inode;
  TreeEntries entries;
  for_each_entry(*directory, [&entries](std::string_view name, const TreeNodePtr& node) {
    EXPECT_TRUE(entries.empty() || entries.rbegin()->first < name) << name << " is out of order";
    return entries.emplace(name, node).second;
  });
  for (const auto& [name, listed] : entries) {
    const TreeNodePtr node = find_entry(directory, name);
    ASSERT_NE(node, nullptr);
    EXPECT_EQ(node->inode, listed->inode);
    if (node->is(FileType::directory)) {
      EXPECT_EQ(node->dotdot_inode(), directory->inode);
    }
    EXPECT_EQ(find_entry(directory, name + "!"), nullptr);
    list_inodes(node, path + "/" + name, inodes);
  }
}

TEST_F(FileTreeOfOutput, NumbersGivenFilesInTheOrderOfTheirPaths) {
  // Some sort before the slash and some after it.
  constexpr std::array<std::string_view, 4> kNames{"a", "a.b", "a0", "b"};
  SeededRandom random(3);
  std::set<std::string> paths;
  while (paths.size() < 200) {
    std::string path;
    for (std::uint64_t left = random.below(5); left > 0; --left) {
      path.append(kNames[random.below(kNames.size())]).append("/");
    }
    paths.insert(path.append(kNames[random.below(kNames.size())]).append(".txt"));
  }
  std::vector<InputFile> files;
  files.reserve(paths.size());
  for (const std::string& path : paths) files.push_back({.path = path, .bytes = path});
  std::ranges::reverse(files);
  const FileTree given(files, OutputDirectory{.path = "a0", .storage = outside, .bytes = 1},
                       Storage::create(outside).value());
  std::map<std::string, std::uint64_t> inodes;
  list_inodes(given.root(), ".", inodes);
  EXPECT_EQ(inodes, expected_inodes(paths));
}

TEST_F(FileTreeOfOutput, GivenStateCanBeChangedAndFreesItsBytes) {
  const std::vector<InputFile> files{{.path = "state/a/b/c", .bytes = "123"},
                                     {.path = "state/d/e", .bytes = "4"}};
  FileTree state(files, OutputDirectory{.path = "state", .storage = outside, .bytes = 4},
                 Storage::create(outside).value());
  ASSERT_TRUE(state.make_inputs_writable());
  const auto place = [&state](std::string_view path) {
    return FileTree::find(state.root(), path, FileTree::LastLink::change).value();
  };
  EXPECT_EQ(state.remove(place("state/d"), true), Errno::not_empty);
  EXPECT_EQ(state.rename(place("state/d"), place("state/moved")), Errno::success);
  EXPECT_EQ(state.remove(place("state/a/b/c"), false), Errno::success);
  EXPECT_TRUE(state.write(*place("state/moved/e").node, 1, "567"));
  const OutputFiles left = state.written().value();
  ASSERT_EQ(left.count(), 1U);
  EXPECT_EQ(left.path(0), "moved/e");
  EXPECT_EQ(left.size(0), 4U);
}

TEST_F(FileTreeOfOutput, ChangesAndFindsNamesAsLinuxDoes) {
  const Model model(data);
  SeededRandom random(17);
  int agreed = 0;
  for (int step = 0; step < 20'000; ++step) {
    const std::string path = random_path(random, true);
    const std::string other = random_path(random, true);
    bool mine = false;
    bool linux = false;
    const auto what = random.below(7);
    switch (what) {
      case 0:
        mine = made(path, FileType::directory);
        linux =
            model.change(path, [](int at, const char* name) { return mkdirat(at, name, 0700); });
        break;
      case 1:
        mine = made(path, FileType::regular);
        linux = model.change(
            path, [](int at, const char* name) { return mknodat(at, name, S_IFREG | 0600, 0); });
        break;
      case 2:
        mine = made(path, FileType::link, other);
        linux = model.change(
            path, [&](int at, const char* name) { return symlinkat(other.c_str(), at, name); });
        break;
      case 3:
      case 4: {
        const bool directory = what == 3;
        mine = changed(path, [&](const auto& place) { return tree.remove(place, directory); });
        linux = model.change(path, [&](int at, const char* name) {
          return unlinkat(at, name, directory ? AT_REMOVEDIR : 0);
        });
        break;
      }
      default: {
        const bool renames = what == 5;
        const auto from = FileTree::find(
            tree.root(), path, renames ? FileTree::LastLink::change : FileTree::LastLink::keep);
        mine = from && changed(other, [&](const FileTree::Place& place) {
                 if (renames) return tree.rename(*from, place);
                 return from->node ? tree.link(from->node, place) : Errno::no_such_file;
               });
        linux = model.change(path, [&](int from_at, const char* from_name) {
          return model.change(other,
                              [&](int at, const char* name) {
                                return renames ? renameat(from_at, from_name, at, name)
                                               : linkat(from_at, from_name, at, name, 0);
                              })
                     ? 0
                     : -1;
        });
      }
    }
    ASSERT_EQ(mine, linux) << "step " << step << ", change " << what << " of " << path << " and "
                           << other;
    agreed += mine ? 1 : 0;

    const std::string looked_up = random_path(random, false);
    const bool follow = random.below(2) == 0;
    const auto place = FileTree::find(
        tree.root(), looked_up, follow ? FileTree::LastLink::follow : FileTree::LastLink::keep);
    const Errno found = !place         ? place.error()
                        : !place->node ? Errno::no_such_file
                                       : Errno::success;
    const Descriptor expected = model.find(looked_up, follow);
    ASSERT_EQ(found, expected.get() >= 0 ? Errno::success : errno_of(errno))
        << "step " << step << ", " << looked_up << (follow ? ", followed" : "");
  }
  EXPECT_GT(agreed, 1'000);
}

TEST_F(FileTreeOfOutput, KeepsContentsAsTheyWereWritten) {
  SeededRandom random(18);
  constexpr std::size_t kFiles = 4;
  std::vector<std::string> expected(kFiles);
  for (std::size_t i = 0; i < kFiles; ++i) ASSERT_TRUE(made(std::to_string(i), FileType::regular));
  for (int step = 0; step < 3'000; ++step) {
    const std::size_t index = random.below(kFiles);
    std::string& content = expected[index];
    const TreeNodePtr file = tree.root()->entries.at(std::to_string(index));
    const std::size_t offset = random.below(200'000);
    if (random.below(4) == 0) {
      content.resize(offset);
      ASSERT_TRUE(tree.resize(*file, offset));
    } else {
      const std::string bytes(random.below(100'000), static_cast<char>('a' + random.below(26)));
      if (!bytes.empty()) content.resize(std::max(content.size(), offset + bytes.size()));
      content.replace(bytes.empty() ? 0 : offset, bytes.size(), bytes);
      ASSERT_TRUE(tree.write(*file, offset, bytes)) << offset << " " << bytes.size();
    }
    std::string read(300'001, '\0');
    const std::size_t from = random.below(300'000);
    const auto count = file->read(from, read);
    ASSERT_TRUE(count);
    read.resize(*count);
    ASSERT_TRUE(read == (from < content.size() ? content.substr(from) : "")) << "step " << step;
  }
}

}  // namespace
}  // namespace vcp::wasm

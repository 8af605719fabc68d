// SPDX-License-Identifier: Apache-2.0
#include "files/writable_file.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>

#include "lib/wasm/data_directory.hpp"
#include "vcp/base/random.hpp"

namespace vcp::wasm {
namespace {

constexpr std::size_t kCopyUnit = 64 << 10;

/// The reference model of an input file in scratch space.
struct ModelFile {
  std::string content;
  std::size_t original_size = content.size();
  std::set<std::size_t> changed_blocks = {};

  void write(std::size_t offset, std::string_view bytes) {
    if (bytes.empty()) return;
    content.resize(std::max(content.size(), offset + bytes.size()));
    content.replace(offset, bytes.size(), bytes);
    for (std::size_t block = offset / kCopyUnit; block * kCopyUnit < offset + bytes.size();) {
      changed_blocks.insert(block++);
    }
  }

  void resize(std::size_t size) {
    content.resize(size);
    original_size = std::min(original_size, size);
  }

  [[nodiscard]] std::size_t cost() const {
    std::size_t bytes = content.size() - original_size;
    for (const std::size_t block : changed_blocks) {
      bytes += std::min(kCopyUnit, original_size - std::min(original_size, block * kCopyUnit));
    }
    return bytes;
  }
};

class CopyOnWrite : public DataDirectory {
 public:
  std::shared_ptr<FileSpace> space =
      std::make_shared<FileSpace>(FileSpace{.storage = Storage::create(outside).value()});
  SeededRandom random{19};

  /// Returns a size or an offset, which is often at the edge of a block or next to it.
  std::size_t position() {
    if (random.below(2) == 0) return random.below(6 * kCopyUnit);
    return (1 + random.below(5)) * kCopyUnit + random.below(3) - 1;
  }

  /// Writes as much as fits a random amount of room, and checks that one more byte would not.
  void write_what_fits(WritableFile& file, ModelFile& model) {
    const std::size_t offset = position();
    const std::string bytes(1 + random.below(100'000), static_cast<char>('a' + random.below(26)));
    const std::size_t room = random.below(3 * kCopyUnit);
    const std::size_t limit = model.cost() + room;
    const std::size_t count = file.fitting(offset, bytes.size(), room);
    ModelFile greedy = model;
    greedy.write(offset, bytes.substr(0, count + 1));
    EXPECT_EQ(greedy.cost() > limit, count < bytes.size());
    if (count == 0) return;
    model.write(offset, bytes.substr(0, count));
    EXPECT_LE(model.cost(), limit);
    EXPECT_TRUE(file.write(offset, bytes.substr(0, count)));
  }
};

template <class Contents>
std::string read_from(const Contents& file, std::size_t offset) {
  std::string bytes(8 * kCopyUnit, '?');
  bytes.resize(file.read(offset, bytes).value());
  return bytes;
}

TEST_F(CopyOnWrite, ReadsAsWrittenAndCostsTheChangedBlocks) {
  std::string given(6 * kCopyUnit, '\0');
  for (std::size_t i = 0; i < given.size(); ++i) given[i] = static_cast<char>(1 + i % 251);
  for (int round = 0; round < 100; ++round) {
    std::string original = given.substr(0, position());
    ModelFile model{.content = original};
    auto file = std::make_unique<WritableFile>(space, Area::scratch, original);
    for (int step = 0; step < 6; ++step) {
      if (random.below(3) == 0) {
        model.resize(position());
        ASSERT_TRUE(file->resize(model.content.size()));
      } else {
        write_what_fits(*file, model);
      }
      ASSERT_EQ(space->used.scratch, model.cost()) << "round " << round;
      const std::size_t from = std::min(position(), model.content.size());
      ASSERT_TRUE(read_from(*file, from) == model.content.substr(from)) << "round " << round;
    }
    const auto detached = file->detach().value();
    file.reset();
    ASSERT_TRUE(given.starts_with(original));
    original.assign(original.size(), '!');
    ASSERT_TRUE(read_from(*detached, 0) == model.content) << "round " << round;
    ASSERT_EQ(space->used.scratch, 0U);
  }
}

}  // namespace
}  // namespace vcp::wasm

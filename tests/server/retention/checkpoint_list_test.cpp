// SPDX-License-Identifier: Apache-2.0
#include "state/tasks/checkpoint_list.hpp"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "vcp/store/memory.hpp"

namespace vcp::server {
namespace {

class CheckpointList : public testing::Test {
 protected:
  static TaskId task(std::uint8_t number) {
    TaskId id;
    id.bytes.back() = number;
    return id;
  }

  /// Stores checkpoints whose gas counts up from `gas`, and returns them.
  std::vector<Checkpoint> put(const TaskId& id, std::uint64_t first, std::uint64_t count,
                              std::uint64_t gas = 1) {
    std::vector<Checkpoint> list;
    for (std::uint64_t i = gas; i < gas + count; ++i) {
      list.push_back({.gas = i, .hash = sha256(std::to_string(i))});
    }
    store::Batch batch;
    put_checkpoints(batch, id, first, list);
    EXPECT_TRUE(backend_.commit(batch));
    return list;
  }

  [[nodiscard]] std::size_t stored_keys() const {
    std::size_t keys = 0;
    EXPECT_TRUE(backend_.scan(store::Table::meta, "", "", store::Order::ascending,
                              [&keys](std::string_view, std::string_view) { return ++keys > 0; }));
    return keys;
  }

  store::MemoryBackend backend_;
};

TEST_F(CheckpointList, IsReplacedFromWhereATaskWentBack) {
  const std::vector<Checkpoint> before = put(task(1), 0, 300);
  const std::vector<Checkpoint> after = put(task(1), 256, 2, 1'000);
  EXPECT_EQ(read_checkpoints(backend_, task(1), 255, 258).value(),
            (std::vector{before[255], after[0], after[1]}));
}

TEST_F(CheckpointList, IsErasedInBoundedStepsThatSpareOtherTasks) {
  put(task(1), 0, 25);
  const std::vector<Checkpoint> kept = put(task(2), 0, 5);
  put(task(3), 0, 10);
  store::Batch marks;
  forget_checkpoints(marks, task(1));
  forget_checkpoints(marks, task(3));
  ASSERT_TRUE(backend_.commit(marks));

  std::string reached;
  for (bool more = true; more;) {
    store::Batch step;
    more = erase_forgotten_checkpoints(backend_, step, 10, reached).value();
    EXPECT_LE(step.size(), 11U);
    ASSERT_TRUE(backend_.commit(step));
  }
  EXPECT_EQ(stored_keys(), kept.size());
  EXPECT_EQ(read_checkpoints(backend_, task(2), 0, 5).value(), kept);
}

}  // namespace
}  // namespace vcp::server

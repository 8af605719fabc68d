// SPDX-License-Identifier: Apache-2.0
// Puts tasks that ended long ago into the store of a server that does not run, as its writer would
// have, but for their receipts: `ended_tasks DATA_DIR COUNT`. To see what history costs.
#include <charconv>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <memory>
#include <utility>

#include "records/keys.hpp"
#include "records/records.hpp"
#include "state/recovery.hpp"
#include "vcp/base/random.hpp"
#include "vcp/store/committer.hpp"
#include "vcp/store/rocksdb.hpp"

namespace {

using namespace vcp;
using server::encode;
using store::Table;

constexpr std::uint64_t kTurn = 10'000;
constexpr Time kLongAgo{Duration(1'700'000'000'000)};

model::Task completed_task() {
  auto spec = std::make_shared<model::TaskSpec>();
  spec->owner = "default";
  spec->input = {.bytes = std::string(64, 'i'), .content = {}, .size = 64};
  auto result = std::make_shared<model::TaskResult>();
  result->output = {.bytes = std::string(64, 'o'), .content = {}, .size = 64};
  model::Task task;
  task.spec = std::move(spec);
  task.status = model::TaskStatus::completed;
  task.created_at = task.updated_at = kLongAgo;
  task.node_results.push_back({.lease = {.node = {"node-1"}, .granted_at = kLongAgo},
                               .detail = {},
                               .result = std::move(result),
                               .judgement = model::Judgement::accepted});
  return task;
}

Result<> fill(store::Backend& backend, std::uint64_t count) {
  const auto last = store::last_commit(backend);
  if (!last) return std::unexpected(last.error());
  SystemRandom system;
  BufferedRandom random(system);
  UuidSource ids(random);
  model::Task task = completed_task();
  store::Committer committer(backend, {}, store::Committer::Writes::when_stepped);
  for (std::uint64_t made = 0; made < count;) {
    store::Batch batch;
    for (const std::uint64_t end = std::min(made + kTurn, count); made < end; ++made) {
      task.id = ids.next<TaskId>(kLongAgo);
      batch.put(Table::finished, task.id.view(), encode(task));
      batch.put(Table::by_owner, server::owned_key(task.spec->owner, task.id.view()), "");
    }
    server::put_ended(batch, {.completed = made});
    committer.commit(*last + (made + kTurn - 1) / kTurn, std::move(batch), [](const Result<>&) {});
    committer.step();
    if (const auto failure = committer.failure()) return std::unexpected(*failure);
  }
  return {};
}

}  // namespace

int main(int argc, char** argv) {
  std::uint64_t count = 0;
  if (argc != 3 ||
      std::from_chars(argv[2], argv[2] + std::strlen(argv[2]), count).ec != std::errc{}) {
    std::cerr << "usage: ended_tasks DATA_DIR COUNT\n";
    return 2;
  }
  auto backend = store::open_rocksdb(std::filesystem::path(argv[1]) / "store");
  const Result<> filled = backend ? fill(**backend, count) : std::unexpected(backend.error());
  if (!filled) std::cerr << filled.error().message << '\n';
  return filled ? 0 : 1;
}

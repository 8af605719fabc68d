// SPDX-License-Identifier: Apache-2.0
// Tasks with different requirements share classes, which must never show in a placement.
#include <algorithm>
#include <map>
#include <set>

#include "scheduler/mesh.hpp"

namespace vcp::scheduler {
namespace {

/// Nodes that come, change and go, and tasks with all kinds of requirements. The values are coarse,
/// so that many tasks just fit.
class ChangingMesh {
 public:
  explicit ChangingMesh(std::uint64_t seed) : random_(seed) {}

  void step() {
    const std::string id = "n" + std::to_string(random_.below(6));
    switch (random_.below(8)) {
      case 0:
        return register_node(id);
      case 1:
        if (random_.below(3) == 0)
          static_cast<void>(mesh_.scheduler().remove_node(mesh_.now(), {id}));
        return mesh_.turn();
      case 2:
        return static_cast<void>(mesh_.beat(id, {.avg_latency_ms = amount()}));
      case 3:
        return finish_one();
      default:
        tasks_.push_back(mesh_.submit(any_task()));
    }
  }

  /// Lets all nodes ask for work, and expects that nothing is left that one of them could start.
  void check() {
    for (int i = 0; i < 6; ++i) {
      const std::string id = "n" + std::to_string(i);
      if (mesh_.node(id)) take(id);
    }
  }

 private:
  double amount() { return static_cast<double>(1 + random_.below(8)); }
  std::string letter() { return {static_cast<char>('a' + random_.below(3))}; }

  void register_node(const std::string& id) {
    Registration node;
    node.id.value = id;
    node.region = letter();
    node.slots = node.threads = 3;
    node.capabilities.memory_gb = amount();
    node.capabilities.bandwidth_mbps = amount();
    const std::string key = letter();
    node.labels[key] = letter();
    const bool again = mesh_.node(id) != nullptr;
    ASSERT_TRUE(mesh_.scheduler().register_node(mesh_.now(), node, again).has_value());
    mesh_.turn();
  }

  TaskSpec any_task() {
    TaskSpec spec;
    spec.owner = letter();
    spec.limits.memory_mb = static_cast<std::uint32_t>(128 * (1 + random_.below(40)));
    Constraints wanted;
    if (random_.below(3) == 0) wanted.min_memory_gb = amount();
    if (random_.below(3) == 0) wanted.min_bandwidth_mbps = amount();
    if (random_.below(5) == 0) wanted.max_latency_ms = amount();
    if (random_.below(5) == 0) wanted.min_health_score = 50 + amount();
    while (random_.below(4) == 0) wanted.regions.push_back(letter());
    if (random_.below(4) == 0) {
      const std::string key = letter();
      wanted.labels.emplace_back(key,
                                 random_.below(2) == 0 ? std::optional(letter()) : std::nullopt);
    }
    spec.requirements.constraints = std::move(wanted);
    return spec;
  }

  void take(const std::string& id) {
    for (const Offer& offer : mesh_.lease(id, 3)) running_.push_back(offer);
    const Node& node = *mesh_.node(id);
    std::erase_if(tasks_,
                  [this](const TaskPtr& each) { return is_final(mesh_.task(each)->status); });
    for (const TaskPtr& task : tasks_) {
      const bool fits =
          has_room(node, *task->spec) && meets(node, task->spec->requirements.constraints);
      ASSERT_FALSE(fits && mesh_.task(task)->status == TaskStatus::pending) << id;
    }
  }

  void finish_one() {
    if (running_.empty()) return;
    std::swap(running_[random_.below(running_.size())], running_.back());
    static_cast<void>(mesh_.report(running_.back(), RunStatus::ok));  // Its node may be gone.
    running_.pop_back();
  }

  SeededRandom random_;
  Mesh mesh_;
  std::vector<TaskPtr> tasks_;
  std::vector<Offer> running_;
};

// The scheduler itself checks that no task gets a node that does not suit it.
TEST(Classes, StrandNoTaskThatANodeCouldStart) {
  for (std::uint64_t seed = 0; seed < 20 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    ChangingMesh mesh(seed);
    for (int i = 0; i < 300; ++i) {
      mesh.step();
      if (i % 3 == 0) mesh.check();
    }
  }
}

TaskSpec with_memory(std::uint32_t memory_mb) {
  TaskSpec spec;
  spec.limits.memory_mb = memory_mb;
  return spec;
}

TEST(Classes, GiveAGapToTheOldestTaskThatFits) {
  Mesh mesh;
  mesh.add_node("a", 8, 1);
  for (const std::uint32_t memory_mb : {600U, 900U, 200U, 400U, 100U})
    mesh.submit(with_memory(memory_mb));
  std::vector<std::uint64_t> started;
  for (const Offer& offer : mesh.lease("a", 8)) started.push_back(offer.task->spec->memory_mb());
  EXPECT_EQ(started, (std::vector<std::uint64_t>{600, 200, 100}));
}

TEST(Classes, DrawOnlyWhereEnoughNodesSuitTheExactSize) {
  Mesh mesh;
  for (int i = 0; i < 8; ++i) {
    Registration node;
    node.id.value = node.owner = std::to_string(i);
    node.capabilities.memory_gb = (i < 3 ? 1'001.0 : 1'000.0) / 1'024;
    mesh.add_node(node);
  }
  for (const std::uint32_t memory_mb : {1'000U, 1'001U}) {
    TaskSpec spec = with_memory(memory_mb);
    spec.verification = {.mode = VerificationMode::quorum, .adaptive = false};
    for (int i = 0; i < 8; ++i) mesh.wait_for_lease(std::to_string(i));
    const TaskPtr task = mesh.submit(spec);
    for (const Offer& offer : mesh.take_all())
      ASSERT_TRUE(mesh.report(offer, RunStatus::ok).has_value());
    ASSERT_EQ(mesh.task(task)->status, TaskStatus::completed);
    EXPECT_EQ(mesh.task(task)->checks.has_skipped_draw(), memory_mb == 1'001);
  }
}

TEST(Classes, ShowInTheDemandWithTheirExactSizes) {
  Mesh mesh;
  mesh.add_node("a");
  for (const std::uint32_t memory_mb : {300U, 301U, 302U}) mesh.submit(with_memory(memory_mb));
  ASSERT_EQ(mesh.lease("a").size(), 1U);
  PoolOffer pool;
  pool.node.capabilities.memory_gb = 301.0 / 1'024;
  std::map<std::uint64_t, bool> fits;
  DemandSurvey survey = mesh.scheduler().survey_demand(pool);
  while (const std::optional<Demand> slice = survey()) {
    for (const DemandPart& part : *slice) fits[part.memory_mb] = part.fits_pool;
  }
  EXPECT_EQ(fits, (std::map<std::uint64_t, bool>{{300, true}, {301, true}, {302, false}}));
}

}  // namespace
}  // namespace vcp::scheduler

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <tuple>

#include "job_promises.hpp"
#include "sim/machine.hpp"

namespace vcp::sim {

/// The owner of the learning jobs, and their clients. They keep listing the jobs and acting on what
/// they see, so their requests are often late or repeated. Once it is calm, they finish every job.
class JobClients {
 public:
  /// `strike` injects a fault. It is called now and then just after a job was changed, because
  /// faults at random times rarely meet such a commit.
  JobClients(const Stage& stage, JobPromises& promises, std::function<void()> strike);

  void start() { go_on(); }
  void calm_down() { calm_ = true; }

 private:
  void go_on();
  void act_on(const server::FlJobView& view);
  void create();
  void set_model(const FlJobId& id);
  void train(const server::FlJob& job);
  void send_update(const FlJobId& id, std::uint64_t round, const std::string& client);
  void evaluate(const server::FlJob& job, const std::string& client);
  void erase(const FlJobId& id);

  template <class Operation>
  void change(Operation operation);

  template <class T>
  void call(Network::Request<T> request);

  const Stage& stage_;
  JobPromises& promises_;
  const std::function<void()> strike_;
  const double diligence_;  ///< the chance that a client trains when it sees an open round
  std::set<std::tuple<FlJobId, std::uint64_t, std::string>> sent_;  ///< acknowledged updates
  bool calm_ = false;
};

}  // namespace vcp::sim

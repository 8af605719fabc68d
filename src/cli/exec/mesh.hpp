// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "api/responses.hpp"
#include "api/server_limits.hpp"
#include "api/wait_options.hpp"
#include "more_memory.hpp"
#include "tasks/submission.hpp"

namespace vcp::cli::exec {

/// Runs tasks with settings that suit the mesh. Standard error belongs to the program, so this
/// prints only what keeps a task from running.
class Mesh {
 public:
  [[nodiscard]] static Result<Mesh> connect(const client::SessionOptions& connection,
                                            const WaitOptions& waiting);

  [[nodiscard]] Session& session() const { return *session_; }
  [[nodiscard]] ServerLimits& limits() const { return *limits_; }

  struct Request {
    Submission task;
    std::string module_id;
    Input input = {};
    std::vector<SentFile> files = {};
    // These ask for a default amount, or for as much of it as the server allows.
    bool wants_out = false;
    bool wants_scratch = false;
  };

  /// Returns the task once it has ended. A signal cancels it. If the request has no memory limit, a
  /// larger task may replace one that runs out of memory, so the request should have a seed.
  [[nodiscard]] Result<TaskInfo> run(Request request);

  /// Returns the task once it has ended or, with `may_give_up`, once it lacks nodes and has no
  /// saved work.
  [[nodiscard]] Result<TaskInfo> wait_for(const std::string& id, bool may_give_up = false) const;

 private:
  /// The settings that all further tasks of this call get once one has run out of memory.
  struct RaisedMemory {
    MoreMemory limit;
    std::string verify;
    unsigned count = 0;
  };

  /// Chooses the verification, unless the request names one.
  [[nodiscard]] Result<TaskInfo> run_in_best_mode(Request& request);

  /// Returns whether a task that ran out of memory gets more, and tells the user.
  [[nodiscard]] bool raise_memory(const Submission& submission, const TaskInfo& failed);

  [[nodiscard]] Result<TaskInfo> run_with_raised_memory(Request& request,
                                                        const RaisedMemory& raised) const;

  /// Returns the ended task, or nothing if it was given up and deleted. See wait_for().
  [[nodiscard]] Result<std::optional<TaskInfo>> run_once(Request& request, bool may_give_up) const;

  [[nodiscard]] Result<std::string> submit(Request& request) const;

  client::SessionOptions connection_;
  std::unique_ptr<Session> session_;
  std::unique_ptr<ServerLimits> limits_;
  bool has_several_nodes_ = false;
  std::optional<RaisedMemory> raised_;
};

}  // namespace vcp::cli::exec

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <span>
#include <string>

#include "api/responses.hpp"
#include "api/server_limits.hpp"
#include "api/wait_options.hpp"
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

  /// Returns the task once it has ended. A signal cancels it.
  [[nodiscard]] Result<TaskInfo> run(Request request);

  /// Returns the task once it has ended or, with `may_give_up`, once it lacks nodes and has no
  /// saved work.
  [[nodiscard]] Result<TaskInfo> wait_for(const std::string& id, bool may_give_up = false) const;

 private:
  [[nodiscard]] Result<std::string> submit(Request& request) const;

  client::SessionOptions connection_;
  std::unique_ptr<Session> session_;
  std::unique_ptr<ServerLimits> limits_;
  bool has_several_nodes_ = false;
};

}  // namespace vcp::cli::exec

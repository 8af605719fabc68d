// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/coordinator/event_log.hpp"
#include "vcp/coordinator/once.hpp"
#include "vcp/coordinator/parts.hpp"
#include "vcp/coordinator/records.hpp"
#include "vcp/mesh/core.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::coordinator {

/// What commands work on, for one turn: they decide in the core, and read and change records here.
/// What becomes of the changes is for whoever runs the turn.
class Writer {
 public:
  Writer(mesh::Core& core_of_all, Time at, std::uint64_t number, store::Batch& changes,
         UuidSource& source, Parts& parts)
      : core(core_of_all),
        now(at),
        commit(number),
        batch(changes),
        views(parts.views),
        random(parts.random),
        ids_(source),
        parts_(parts) {}

  mesh::Core& core;
  const Time now;
  const std::uint64_t commit;
  store::Batch& batch;
  const Views& views;
  Random& random;

  /// As the views say, but without their locks for what was asked last: a turn takes many tasks of
  /// one kind.
  [[nodiscard]] Result<> check_token(const TokenId& id);
  [[nodiscard]] bool has_module(const std::string& owner, const Digest& digest);

  void put_token(Token token);
  void erase_token(const TokenId& id);
  [[nodiscard]] Result<> remove_node(const NodeId& id);  ///< with its token
  void put_module(Module module);
  void change_module(Module module);  ///< one that is there; with its description
  void erase_module(const Module& module);
  void put_blob(Blob blob);
  void renew_blob(const Blob& blob);  ///< notes that it was uploaded once more
  void erase_blob(const Blob& blob);
  void put_circuit(Circuit circuit);  ///< a new one, or one with other files
  [[nodiscard]] TokenId next_token_id() { return ids_.next<TokenId>(now); }

  /// As Core::report and Core::cancel, but also for tasks that ended long ago.
  [[nodiscard]] Result<mesh::TaskPtr> report(const mesh::Report& report);
  [[nodiscard]] Result<mesh::TaskPtr> cancel(const TaskId& id);

  /// As Core::submit and counting the reference to a large input. `invalid` if what it comes
  /// after is not there, or did not complete.
  [[nodiscard]] Result<mesh::TaskPtr> submit(mesh::TaskSpec&& spec,
                                             std::optional<mesh::TaskStatus> again = std::nullopt);

  /// Completes a task that is to run now with the answer of an equal one, if there is one.
  void answer(const mesh::Task& task);

  /// Records the place of a new task in its set, and its references to contents.
  void record_new(const mesh::Task& task);

  /// Tells those who follow events, once this commit is durable.
  void announce(Event::OfRound round) {
    announced.push_back({.at = now, .subject = std::move(round)});
  }

  /// One reference to content more, which counts for its owner.
  void refer(const std::string& owner, const Digest& digest, std::uint64_t size);

  /// One reference fewer; the file goes when that is durable and nothing needs it. `used_at` is
  /// when the record last used the content, if that is known.
  void release(const std::string& owner, const Digest& digest, Time used_at = {});

  /// Takes ended tasks out of the views. The caller erases their records.
  void forget_tasks(std::span<const TaskId> ids);

  Events announced = {};
  std::uint64_t forgotten = 0;            ///< how many tasks were deleted
  std::vector<Digest> unreferenced = {};  ///< content that may go once this commit is durable

 private:
  struct KnownAnswer;
  [[nodiscard]] Result<std::optional<KnownAnswer>> find_answer(const mesh::TaskSpec& spec);
  [[nodiscard]] Result<mesh::TaskPtr> submit_or_reuse(mesh::TaskSpec&& spec,
                                                      std::optional<mesh::TaskStatus> again);
  void refer_to_answers(const mesh::Task& task);

  UuidSource& ids_;
  Parts& parts_;
  std::optional<TokenId> last_token_;
  Catalog<Module>::Ptr last_module_;
};

/// Renders the answer to a creation; called once placement is done, still before the commit.
using Render = std::move_only_function<Answer()>;

/// What one turn of the loop gathers: it runs the steps that wait, places tasks, and commits.
struct Turn {
  /// Placement may still change what was made, and a repetition must get the same answer.
  struct Unanswered {
    Render render;
    const std::optional<Once>& once;
    Answer& answer;
  };

  Writer writer;
  std::vector<Unanswered> after_placement = {};
  std::vector<std::move_only_function<void(const Result<>&)>> when_durable = {};
};

/// Called in a turn, or with why there will be none.
using Step = std::move_only_function<void(Result<Turn*>)>;

}  // namespace vcp::coordinator

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "assembly/assembly.hpp"
#include "bucket/object_store.hpp"
#include "schedule.hpp"

namespace vcp::sim {

/// The coordinator as it is in the server, its turns, commits and pool stepped by the schedule, on
/// a machine that can be switched off between any two steps.
class Server {
 public:
  /// `watch` is called whenever readers may see something new, `committed` after each commit and
  /// before anybody hears of it.
  Server(Schedule& schedule, Random& random, store::ContentStore& files, server::Options options,
         std::function<void()> watch, std::function<void()> committed);
  ~Server() { kill(); }
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  [[nodiscard]] bool is_up() const { return parts_ != nullptr; }
  [[nodiscard]] server::Assembly& parts() { return *parts_; }

  /// From now on `commit` is given to this, and `done` called once it has returned.
  void commit_by(
      std::function<void(std::function<void()> commit, std::function<void()> done)> run) {
    run_commit_ = std::move(run);
  }

  /// Makes the directory of the files a cache of `bucket` from the next boot on, unless it is null.
  void keep_content_in(ObjectStore* bucket) { bucket_ = bucket; }

  /// Starts it from what is stored; the error if it will not.
  [[nodiscard]] Result<> boot(store::Backend& store);

  /// It does nothing until then.
  void stop_until(Time time) { stopped_until_ = time; }

  /// It tells nobody anything more.
  void close() { ++life_; }

  /// At once, with all that it had not written, and nobody is told.
  void kill();

  /// Starts an operation; `then` is called with what the server answers, if it lives to.
  template <class T>
  void start(Async<Result<T>> operation, std::move_only_function<void(Result<T>)> then) {
    asio::co_spawn(
        parts_->io.get_executor(), std::move(operation),
        [then = std::move(then)](const std::exception_ptr& thrown, Result<T> answer) mutable {
          if (thrown) std::rethrow_exception(thrown);
          then(std::move(answer));
        });
    settle();
  }

  /// Returns a function that runs `action` on the server, unless the server has crashed since.
  [[nodiscard]] std::function<void()> in_this_life(std::function<void()> action);

  /// How long a commit takes at most, from when its turn is done.
  static constexpr Duration kSlowestCommit{500};

 private:
  void settle();
  void plan_commit();
  void plan_work();
  void plan_wake();
  void committed();

  Schedule& schedule_;
  Random& random_;
  store::ContentStore& files_;
  const server::Options options_;
  const std::function<void()> watch_;
  const std::function<void()> committed_;
  std::function<void(std::function<void()>, std::function<void()>)> run_commit_ =
      [](const auto& commit, const auto& done) {
        commit();
        done();
      };

  ObjectStore* bucket_ = nullptr;
  std::optional<server::BucketContents> bucket_contents_;
  std::optional<store::ContentStore> cache_;
  std::unique_ptr<server::Assembly> parts_;
  std::uint64_t life_ = 0;
  Time stopped_until_;
  bool commit_planned_ = false;
  bool work_planned_ = false;
  std::optional<Time> wake_planned_;
};

}  // namespace vcp::sim

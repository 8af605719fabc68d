// SPDX-License-Identifier: Apache-2.0
#include "database_contents.hpp"

#include <algorithm>
#include <chrono>

#include "postgresql/database_error.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

/// The time limit for a round of removals, whose thread must also probe for the end of outages.
constexpr std::chrono::seconds kRemovalRoundLimit{1};

}  // namespace

/// An exclusive lock on one digest. Without it, two transactions for the same content would wait
/// for each other's locks in the database and time out.
class DatabaseContents::DigestLock {
 public:
  DigestLock(DatabaseContents& contents, const Digest& digest)
      : contents_(contents), digest_(digest) {
    MutexLock lock(contents_.mutex_);
    contents_.released_.wait(lock, [this]() VCP_REQUIRES(contents_.mutex_) {
      return contents_.claimed_.insert(digest_).second;
    });
  }
  /// Tries to lock without waiting. The lock converts to false if the digest is already locked.
  DigestLock(DatabaseContents& contents, const Digest& digest, std::try_to_lock_t /*unused*/)
      : contents_(contents), digest_(digest) {
    const MutexLock lock(contents_.mutex_);
    is_held_ = contents_.claimed_.insert(digest_).second;
  }
  ~DigestLock() {
    if (!is_held_) return;
    const MutexLock lock(contents_.mutex_);
    contents_.claimed_.erase(digest_);
    contents_.released_.notify_all();
  }
  DigestLock(const DigestLock&) = delete;
  DigestLock& operator=(const DigestLock&) = delete;

  explicit operator bool() const { return is_held_; }

 private:
  DatabaseContents& contents_;
  const Digest digest_;
  bool is_held_ = true;
};

Result<> DatabaseContents::put(const Digest& digest, const File& file) {
  const DigestLock claim(*this, digest);
  return run(Work::upload, [&](Connection& connection) {
    // An unacknowledged removal may still commit, so the existing pieces cannot be relied on.
    const Result<> settled = is_leftover(digest) ? erase(connection, digest) : Result<>();
    return settled ? insert(connection, digest, file) : settled;
  });
}

Result<> DatabaseContents::get(const Digest& digest, const Sink& sink) {
  for (std::uint64_t number = 0;; ++number) {
    VCP_TRY_ASSIGN(const auto bytes, piece(digest, number));
    if (!bytes && number == 0) return fail(Code::not_found, "the database has no such content");
    if (!bytes) return {};
    VCP_TRY(sink(*bytes));
  }
}

Result<std::optional<std::string>> DatabaseContents::piece(const Digest& digest,
                                                           std::uint64_t number) {
  std::optional<std::string> bytes;
  if (is_leftover(digest)) return bytes;
  const Result<> read = run(Work::download, [&](Connection& connection) -> Result<> {
    if (retrier_.is_overdue()) return fail(Code::unavailable, "the server is shutting down");
    VCP_TRY_ASSIGN(const auto found,
                   connection.run("select piece from vcp_content where digest = $1 and number = $2",
                                  {digest.view(), number}));
    if (found.count() == 1) bytes = found.bytes(0, 0);
    return {};
  });
  VCP_TRY(read);
  return bytes;
}

Result<> DatabaseContents::remove(const Digest& digest) {
  const DigestLock claim(*this, digest);
  if (!lease_.holds()) return leadership_lost();
  if (log_.has_failed()) {
    return fail(Code::unavailable, "a commit with an unknown outcome may refer to it");
  }
  // A removal blocks uploads, so try it only once, and not at all while removals are failing.
  Result<> erased;
  if (!health_.error(Work::removal)) {
    erased =
        pool_.use(wait_policy(), [&](Connection& connection) { return erase(connection, digest); });
    if (erased) return {};
    if (!lease_.holds()) return leadership_lost();
  }
  const MutexLock lock(mutex_);
  leftovers_.insert(digest);
  if (!erased && is_database_error(erased.error())) health_.gave_up(Work::removal, erased.error());
  return {};
}

void DatabaseContents::remove_leftovers(const WaitPolicy& keeps_waiting) {
  if (untried_.empty()) {
    const MutexLock lock(mutex_);
    untried_.assign(leftovers_.begin(), leftovers_.end());
  }
  const auto until = std::chrono::steady_clock::now() + kRemovalRoundLimit;
  while (!untried_.empty() && keeps_waiting({}) && std::chrono::steady_clock::now() < until) {
    const Digest digest = untried_.back();
    untried_.pop_back();
    const DigestLock claim(*this, digest, std::try_to_lock);
    if (!claim || !is_leftover(digest)) continue;  // it is being or has been stored again
    const Result<> erased =
        pool_.use(keeps_waiting, [&](Connection& connection) { return erase(connection, digest); });
    if (erased) continue;
    if (is_database_error(erased.error()) && keeps_waiting({})) {
      health_.gave_up(Work::removal, erased.error());
    }
    return;
  }
  const MutexLock lock(mutex_);
  if (leftovers_.empty()) health_.succeeded(Work::removal);
}

Result<> DatabaseContents::for_each(const std::function<void(const Digest&)>& visit) {
  return run(Work::download, [&](Connection& connection) {
    return connection.for_each("select digest from vcp_content where number = 0", {},
                               [&](const Connection::Rows& row) -> Result<> {
                                 Digest digest;
                                 if (row.bytes(0, 0).size() != digest.bytes.size()) return {};
                                 std::ranges::copy(row.bytes(0, 0), digest.bytes.begin());
                                 visit(digest);
                                 return {};
                               });
  });
}

WaitPolicy DatabaseContents::wait_policy() const {
  return [this](auto silence) { return retrier_.keeps_waiting(silence); };
}

Result<> DatabaseContents::run(Work work, const std::function<Result<>(Connection&)>& attempt) {
  return retrier_.run(work, [&] { return pool_.use(wait_policy(), attempt); });
}

/// Commits even if the content exists, since the standby may not have confirmed it yet. Piece sizes
/// vary between attempts, so a conflict with another attempt must be an error.
Result<> DatabaseContents::insert(Connection& connection, const Digest& digest, const File& file) {
  VCP_TRY_ASSIGN(const std::uint64_t size, file.size());
  VCP_TRY(connection.execute("begin"));
  VCP_TRY_ASSIGN(
      const auto there,
      connection.run("select from vcp_content where digest = $1 and number = 0", {digest.view()}));
  if (there.count() == 1) return commit_as_leader(connection);
  std::uint64_t number = 0;
  const Result<> sent =
      Pace(pacer_).in_steps(size, [&](std::uint64_t offset, std::size_t length) -> Result<> {
        VCP_TRY_ASSIGN(const std::string piece, file.read_at(offset, length));
        return connection.execute("insert into vcp_content values ($1, $2, $3)",
                                  {digest.view(), number++, piece});
      });
  return sent ? commit_as_leader(connection) : sent;
}

Result<> DatabaseContents::erase(Connection& connection, const Digest& digest) {
  const Deletion pieces{
      .table = "vcp_content", .key = "number", .column = "piece", .condition = "digest = $1"};
  Result<> done = connection.execute("begin");
  if (done) done = delete_in_steps(connection, pacer_, pieces, digest.view());
  if (done) done = commit_as_leader(connection);
  VCP_TRY(done);
  const MutexLock lock(mutex_);
  leftovers_.erase(digest);
  return {};
}

/// Commits the transaction only if this coordinator's term is still current, and locks the term.
Result<> DatabaseContents::commit_as_leader(Connection& connection) {
  VCP_TRY_ASSIGN(
      const auto leads,
      connection.run("select from vcp_mesh where term = $1 for key share", {lease_.term()}));
  if (leads.count() == 1) return connection.commit("commit");
  lease_.lose();
  return leadership_lost();
}

bool DatabaseContents::is_leftover(const Digest& digest) {
  const MutexLock lock(mutex_);
  return leftovers_.contains(digest);
}

}  // namespace vcp::store

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "postgresql/shared_tables.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/store/memory.hpp"

namespace vcp::sim {

/// The simulated shared database: its tables and their state on its synchronous standby. Each
/// function is one transaction, as in the PostgreSQL implementation.
class Database {
 public:
  using Leader = store::Leader;
  using Outcome = store::SharedTables::Outcome;
  using Position = store::Position;

  using Content = std::map<Digest, std::string>;

  struct Row {
    Position position;
    std::string batch;
  };

  /// `stored` is called with each batch that has reached the standby.
  explicit Database(std::function<void(const store::Batch&)> stored) : stored_(std::move(stored)) {}

  /// Starts or stops the database. It does not respond while it is down.
  void set_up(bool up) { up_ = up; }
  [[nodiscard]] bool is_up() const { return up_; }

  /// While the standby is down, changes are committed without it.
  void set_standby(bool there);

  /// Promotes the standby. The old primary never returns.
  void promote_standby();

  /// Returns the records that have reached the standby, which can never be lost.
  [[nodiscard]] const store::Backend& safe_records() const { return safe_; }

  /// Returns the content, which may be changed only while there is a standby.
  [[nodiscard]] Content& content() { return content_; }
  [[nodiscard]] bool has_standby() const { return has_standby_; }

  [[nodiscard]] const Leader& leader() const { return leader_; }
  [[nodiscard]] const std::vector<Row>& log() const { return log_; }
  [[nodiscard]] Result<Outcome> take_over(const Leader& last, std::uint64_t term,
                                          const std::string& url);
  [[nodiscard]] Result<Outcome> renew(std::uint64_t term);
  [[nodiscard]] Result<Outcome> resign(std::uint64_t term);
  [[nodiscard]] Result<Outcome> append(Position row, std::string_view batch);
  [[nodiscard]] Result<Outcome> settle(Position row, std::string_view batch);
  [[nodiscard]] bool has(Position row) const;

 private:
  [[nodiscard]] Outcome changed();
  void replicate();

  const std::function<void(const store::Batch&)> stored_;
  Content content_;
  Leader leader_;
  std::uint64_t beats_ = 0;  ///< never decreases
  std::vector<Row> log_ = {Row{}};
  bool up_ = true;

  bool has_standby_ = true;
  Leader safe_leader_;
  std::size_t safe_rows_ = 1;
  store::MemoryBackend safe_;
};

}  // namespace vcp::sim

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "sim/promises/promises.hpp"

namespace vcp::sim {

/// The metric in which a client reports the round that it trained from. It tells a client's updates
/// apart in the record of a round.
inline constexpr const char* kBase = "base";

/// The promises about learning jobs. It keeps a ledger of everything that became durable, in which
/// it computes each model itself, and compares responses, views and content with that ledger.
class JobPromises final : public Watcher {
 public:
  JobPromises(const Schedule& schedule, Promises& promises)
      : schedule_(schedule), promises_(promises) {}

  void stored(const store::Batch& batch, const Durable& durable) override;
  void started(server::Assembly& parts) override;
  void look(server::Assembly& parts, bool disk_failed) override;

  // --- Responses.

  void showed(const server::FlJob& job);
  void took_update(const FlJobId& id, const server::FlUpdate& update, bool is_new);
  void deleted(const FlJobId& id);

  /// Notes that the owner has asked for the job's deletion.
  void allow_deletion(const FlJobId& id) { doomed_.insert(id); }

  /// Returns how many stored jobs have not completed.
  [[nodiscard]] std::size_t unfinished() const;

  /// Checks that a server that has restarted without faults keeps no file in vain.
  void check_files(server::Assembly& parts);

 private:
  using UpdateKey = server::FlJobEntry::UpdateKey;
  using References = std::map<Digest, std::uint64_t>;

  struct Update {
    server::FlUpdate record;
    double weight = 0;
    bool is_counted = false;
    bool is_acknowledged = false;
  };

  /// The durable history of a job.
  struct Ledger {
    server::FlJob job;
    std::set<std::tuple<server::FlState, std::uint64_t, Time>> versions;
    std::map<UpdateKey, Update> updates;
    std::vector<double> models;  ///< the weight that each round must train from
    double momentum = 0;
    bool is_deleted = false;

    [[nodiscard]] std::uint64_t pending() const;
  };

  /// A period in which a running job waits for the same thing.
  struct Phase {
    std::uint64_t round = 0;
    bool extended = false;
    bool closing = false;
    bool is_full = false;

    friend bool operator==(const Phase&, const Phase&) = default;
  };

  struct Wait {
    Phase phase;
    Time since;             ///< on the steady clock
    bool is_whole = false;  ///< whether the round's timeout began at `since`
  };

  void store_job(const server::FlJob& job, const Durable& durable);
  void check_choice(const Ledger& ledger, const server::FlJob& job, const Durable& durable);
  void count_transition(const server::FlJob& before, const server::FlJob& job);
  void store_update(Ledger& ledger, const server::FlUpdate& update, const Durable& durable);
  void store_round(Ledger& ledger, const server::FlRound& round);
  static void aggregate(Ledger& ledger, const std::vector<const Update*>& updates);
  [[nodiscard]] double read_weight(const server::StoredFile& file, const Durable& durable);

  [[nodiscard]] std::vector<server::StoredFile> files_in_use() const;
  void check_references(const Durable& durable);
  [[nodiscard]] std::uint64_t bytes_in_use() const;
  [[nodiscard]] bool is_stored(const std::vector<server::FlJobView>& views) const;
  void check_views(const server::Assembly& parts, std::string_view when);
  [[nodiscard]] Wait follow(const server::FlJobView& view, const store::ContentStore& files);
  void check_progress(const server::FlJob& job, const Wait& wait, std::optional<Time> wakes_at);

  const Schedule& schedule_;
  Promises& promises_;
  std::map<FlJobId, Ledger> ledgers_;
  std::set<FlJobId> doomed_;
  std::set<Digest> files_;               ///< those with references, as last checked
  std::vector<server::FlJobView> seen_;  ///< by readers, at the last look
  std::map<FlJobId, Wait> waits_;
  Time looked_at_;  ///< on the steady clock
};

}  // namespace vcp::sim

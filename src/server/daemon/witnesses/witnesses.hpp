// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "cosigned_checkpoints.hpp"
#include "cosigned_sizes.hpp"
#include "rest/witnessing.hpp"
#include "state/receipts/receipt_log.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "witness_client.hpp"

namespace vcp::daemon {

/// A signed note may have at most 100 signatures, and the log's own keys need some of them.
inline constexpr std::size_t kMaxWitnesses = 32;

struct WitnessOptions {
  std::vector<WitnessAddress> addresses;
  std::string ca_file;
  std::chrono::milliseconds interval;  ///< time between checkpoints
  std::chrono::milliseconds timeout;   ///< time limit for one request
  std::filesystem::path data_dir;
  bool is_shared = false;  ///< whether other coordinators may have led
  std::vector<std::shared_ptr<WitnessClient>> clients = {};  ///< one for each address
};

/// Creates `options.clients`. They last as long as the process, so that a takeover does not depend
/// on reading `ca_file` again.
[[nodiscard]] Result<> open_witness_clients(WitnessOptions& options);

/// Sends the log's checkpoints to its witnesses and keeps their cosignatures, in memory only:
/// after a restart, the witnesses cosign the first checkpoint, which covers every receipt.
/// Each witness has its own thread, so it cannot delay the server or other witnesses. Thread-safe.
class Witnesses {
 public:
  /// Starts sending with `options.clients`. `log` must outlive the result. `leads` returns true
  /// while no other coordinator can have continued the log. If it returns false, a witness with a
  /// larger tree does not raise an alarm.
  [[nodiscard]] static Result<std::unique_ptr<Witnesses>> start(const WitnessOptions& options,
                                                                const server::ReceiptLog& log,
                                                                std::function<bool()> leads);

  /// Cancels requests in progress.
  ~Witnesses();

  [[nodiscard]] std::vector<rest::WitnessStatus> status() const;

  /// Returns the callbacks for the API. They must not outlive this object.
  [[nodiscard]] rest::Witnessing services() const;

 private:
  using Clock = std::chrono::steady_clock;
  using Entry = CosignedCheckpoints::Entry;

  struct Witness {
    std::shared_ptr<WitnessClient> client;  ///< used only by the witness's thread
    rest::WitnessStatus status;
    std::optional<Code> failure = {};  ///< error of the last request; changes are logged
    Clock::time_point refresh_at = {};
    unsigned conflicts = 0;       ///< size corrections since the last cosignature
    std::uint64_t must_know = 0;  ///< size of its last cosignature, also from before a restart
    bool is_forgetting = false;   ///< it forgot the log, and has not remembered a tree since
  };

  Witnesses(const WitnessOptions& options, const server::ReceiptLog& log,
            std::function<bool()> leads);

  void run(std::size_t index, const std::stop_token& stop);
  [[nodiscard]] std::shared_ptr<Entry> wait_for_checkpoint(std::size_t index,
                                                           const std::stop_token& stop);
  [[nodiscard]] Result<WitnessClient::Response> send(std::size_t index, const Entry& entry,
                                                     const std::stop_token& stop);
  [[nodiscard]] Result<> record_old_size(std::size_t index, std::uint64_t size)
      VCP_REQUIRES(mutex_);
  void record_cosignature(std::size_t index, const std::shared_ptr<Entry>& entry, std::string line)
      VCP_REQUIRES(mutex_);
  void record_memory(std::size_t index, std::uint64_t size) VCP_REQUIRES(mutex_);
  void record_failure(std::size_t index, const Error& error) VCP_REQUIRES(mutex_);

  const server::ReceiptLog& log_;
  const std::function<bool()> leads_;
  const std::chrono::milliseconds interval_;
  const bool is_shared_;
  CosignedSizes sizes_;  ///< waits for the disk, so it is not used with `mutex_` held

  mutable Mutex mutex_;
  std::condition_variable_any sleep_;  ///< never notified; only a stop ends a wait early
  CosignedCheckpoints checkpoints_ VCP_GUARDED_BY(mutex_);
  Clock::time_point next_offer_ VCP_GUARDED_BY(mutex_);
  std::vector<Witness> witnesses_ VCP_GUARDED_BY(mutex_);

  std::vector<std::jthread> threads_;
};

}  // namespace vcp::daemon

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "cosigned_checkpoints.hpp"
#include "vcp/api/witnessing.hpp"
#include "vcp/base/result.hpp"
#include "vcp/coordinator/receipt_log.hpp"
#include "witness_client.hpp"

namespace vcp::daemon {

/// Notes may have 100 signatures, and the log's own keys need some of them.
inline constexpr std::size_t kMaxWitnesses = 32;

struct WitnessOptions {
  std::vector<WitnessAddress> addresses;
  std::string ca_file;
  std::chrono::milliseconds interval;                        ///< between checkpoints that are sent
  std::chrono::milliseconds timeout;                         ///< of one request
  std::vector<std::shared_ptr<WitnessClient>> clients = {};  ///< one for each address
};

/// Creates `options.clients`. They last as long as the process, so that a takeover does not depend
/// on reading `ca_file` again.
[[nodiscard]] Result<> open_witness_clients(WitnessOptions& options);

/// Sends the log's checkpoints to its witnesses and keeps their cosignatures, in memory only:
/// after a restart, the witnesses cosign the first checkpoint, which covers every receipt.
/// Each witness has a thread, so it can delay neither the server nor another witness. Thread-safe.
class Witnesses {
 public:
  /// Starts sending with `options.clients`. `log` must outlive the result. `leads` tells whether no
  /// other coordinator can have continued the log; if one can, a larger tree is no reason for an
  /// alarm.
  [[nodiscard]] static Result<std::unique_ptr<Witnesses>> start(const WitnessOptions& options,
                                                                const coordinator::ReceiptLog& log,
                                                                std::function<bool()> leads);

  /// Breaks off running requests.
  ~Witnesses();

  [[nodiscard]] std::vector<api::WitnessStatus> status() const;

  /// Returns the functions for the API, which are valid as long as this object.
  [[nodiscard]] api::Witnessing services() const;

 private:
  using Clock = std::chrono::steady_clock;
  using Entry = CosignedCheckpoints::Entry;

  struct Witness {
    std::shared_ptr<WitnessClient> client;  ///< used only by the witness's thread
    api::WitnessStatus status;
    std::optional<Code> failure = {};  ///< of the last request; a change is logged
    Clock::time_point refresh_at = {};
    unsigned conflicts = 0;  ///< responses with another size since the last cosignature
  };

  Witnesses(const WitnessOptions& options, const coordinator::ReceiptLog& log,
            std::function<bool()> leads);

  void run(std::size_t index, const std::stop_token& stop);
  [[nodiscard]] std::shared_ptr<Entry> wait_for_checkpoint(std::size_t index,
                                                           const std::stop_token& stop);
  [[nodiscard]] Result<WitnessClient::Answer> send(std::size_t index, const Entry& entry,
                                                   const std::stop_token& stop);
  [[nodiscard]] Result<> record_old_size(std::size_t index, std::uint64_t size);
  void record_cosignature(std::size_t index, const std::shared_ptr<Entry>& entry, std::string line);
  void record_failure(std::size_t index, const Error& error);

  const coordinator::ReceiptLog& log_;
  const std::function<bool()> leads_;
  const std::chrono::milliseconds interval_;

  mutable std::mutex mutex_;
  std::condition_variable_any sleep_;  ///< never notified; only a stop ends a wait early
  CosignedCheckpoints checkpoints_;
  Clock::time_point next_offer_;
  std::vector<Witness> witnesses_;

  std::vector<std::jthread> threads_;
};

}  // namespace vcp::daemon

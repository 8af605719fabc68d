// SPDX-License-Identifier: Apache-2.0
#include "witnesses.hpp"

#include <utility>

#include "vcp/base/check.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/backoff.hpp"
#include "vcp/log/tile.hpp"

namespace vcp::daemon {
namespace {

constexpr int kLongestBackoffIntervals = 10;

/// An unchanged checkpoint is sent again after this many intervals. This renews the timestamps,
/// and shows whether a witness has gone down or has been shown another tree meanwhile.
constexpr int kRefreshIntervals = 60;

/// A witness that corrects its size more than this many times in a row counts as failing.
constexpr unsigned kMaxWitnessConflicts = 3;

Result<log::Proof> consistency_proof(const server::ReceiptLog& receipts, std::uint64_t old_size,
                                     std::uint64_t size) {
  const auto read = [&receipts](const log::TilePath& path) -> Result<log::Tile> {
    VCP_TRY_ASSIGN(const std::string bytes, receipts.read(path));
    return log::Tile::parse(bytes);
  };
  return log::prove_consistency(old_size, size, log::nodes_in_tiles(size, read));
}

}  // namespace

Result<> open_witness_clients(WitnessOptions& options) {
  for (const WitnessAddress& address : options.addresses) {
    auto client = WitnessClient::open(address, options.ca_file, options.timeout);
    if (!client) return fail(client.error().code, "ca_file: " + client.error().message);
    options.clients.push_back(std::move(*client));
  }
  return {};
}

Witnesses::Witnesses(const WitnessOptions& options, const server::ReceiptLog& log,
                     std::function<bool()> leads)
    : log_(log),
      leads_(std::move(leads)),
      interval_(options.interval),
      is_shared_(options.is_shared),
      sizes_(options.data_dir / "witnessed", log.name(), options.addresses),
      checkpoints_(options.addresses.size(), log.published()) {}

Result<std::unique_ptr<Witnesses>> Witnesses::start(const WitnessOptions& options,
                                                    const server::ReceiptLog& log,
                                                    std::function<bool()> leads) {
  std::unique_ptr<Witnesses> started(new Witnesses(options, log, std::move(leads)));
  VCP_CHECK(options.clients.size() == options.addresses.size());
  for (std::size_t index = 0; index < options.addresses.size(); ++index) {
    const std::uint64_t must_know = started->sizes_.get(index);
    const MutexLock lock(started->mutex_);
    started->witnesses_.push_back({.client = options.clients[index],
                                   .status = {.name = options.addresses[index].key.name},
                                   .must_know = must_know});
    // A larger size cannot be sent. The witness will report it, and so raise the alarm.
    if (must_know <= log.published()->tree.size()) {
      started->checkpoints_.set_old_size(index, must_know);
    }
  }
  for (std::size_t index = 0; index < options.addresses.size(); ++index) {
    started->threads_.emplace_back(
        [self = started.get(), index](const std::stop_token& stop) { self->run(index, stop); });
  }
  return started;
}

Witnesses::~Witnesses() {
  for (std::jthread& thread : threads_) thread.request_stop();
}

std::vector<rest::WitnessStatus> Witnesses::status() const {
  const MutexLock lock(mutex_);
  std::vector<rest::WitnessStatus> all;
  for (const Witness& witness : witnesses_) all.push_back(witness.status);
  return all;
}

rest::Witnessing Witnesses::services() const {
  const auto most_cosigned = [this](std::uint64_t leaves) {
    const MutexLock lock(mutex_);
    return checkpoints_.most_cosigned(leaves);
  };
  const auto latest_agreed = [this] {
    const MutexLock lock(mutex_);
    return witnesses_.empty() ? log_.published() : checkpoints_.latest_agreed();
  };
  return {.most_cosigned = most_cosigned, .latest_agreed = latest_agreed, .status = [this] {
            return status();
          }};
}

void Witnesses::run(std::size_t index, const std::stop_token& stop) {
  SystemRandom random;
  client::Backoff backoff(random, interval_, interval_ * kLongestBackoffIntervals);
  while (const std::shared_ptr<Entry> entry = wait_for_checkpoint(index, stop)) {
    Result<WitnessClient::Response> response = send(index, *entry, stop);
    if (stop.stop_requested() || !leads_()) continue;

    const bool is_cosigned = response && !response->old_size;
    if (is_cosigned) sizes_.set(index, entry->size());
    MutexLock lock(mutex_);
    if (is_cosigned) {
      record_cosignature(index, entry, std::move(response->cosignature));
      backoff.reset();
      continue;
    }
    const Result<> corrected =
        response ? record_old_size(index, *response->old_size) : std::unexpected(response.error());
    if (corrected) continue;
    record_failure(index, corrected.error());
    const std::chrono::seconds retry_after = witnesses_[index].client->retry_after();
    sleep_.wait_for(lock, stop, backoff.next(retry_after), [] { return false; });
  }
}

/// Waits for the next checkpoint to send. Returns null once a stop is requested. All idle threads
/// wake at the same time, so they get the same checkpoint.
std::shared_ptr<Witnesses::Entry> Witnesses::wait_for_checkpoint(std::size_t index,
                                                                 const std::stop_token& stop) {
  MutexLock lock(mutex_);
  while (!stop.stop_requested()) {
    const Clock::time_point now = Clock::now();
    if (now >= next_offer_) {
      checkpoints_.offer(log_.published());
      next_offer_ = now + interval_;
    }
    auto entry = checkpoints_.next(index, now >= witnesses_[index].refresh_at);
    if (entry && leads_()) return entry;
    const Clock::time_point wake_at = next_offer_;
    sleep_.wait_until(lock, stop, wake_at, [] { return false; });
  }
  return nullptr;
}

Result<WitnessClient::Response> Witnesses::send(std::size_t index, const Entry& entry,
                                                const std::stop_token& stop) {
  MutexLock lock(mutex_);
  const std::uint64_t old_size = checkpoints_.old_size(index);
  WitnessClient& client = *witnesses_[index].client;
  lock.unlock();
  Result<log::Proof> proof = consistency_proof(log_, old_size, entry.size());
  if (!proof) return fail(Code::internal, "cannot read the log: " + proof.error().message);
  return client.add_checkpoint({.old_size = old_size,
                                .size = entry.size(),
                                .proof = std::move(*proof),
                                .checkpoint = entry.plain->checkpoint},
                               stop);
}

Result<> Witnesses::record_old_size(std::size_t index, std::uint64_t size) {
  // Use the published size, not the one sent: a third party may have sent a newer checkpoint.
  const std::uint64_t published = log_.published()->tree.size();
  if (size > published) {
    return fail(Code::conflict, "it has cosigned a larger tree, of " + std::to_string(size) +
                                    " leaves, but this log has only " + std::to_string(published));
  }
  record_memory(index, size);
  checkpoints_.set_old_size(index, size);
  if (++witnesses_[index].conflicts <= kMaxWitnessConflicts) return {};
  return fail(Code::unavailable, "it reports a different tree size after every request");
}

void Witnesses::record_cosignature(std::size_t index, const std::shared_ptr<Entry>& entry,
                                   std::string line) {
  Witness& witness = witnesses_[index];
  // A witness cosigns only if the request named the size that it has.
  const std::uint64_t old_size = checkpoints_.old_size(index);
  record_memory(index, old_size);
  if (old_size == 0 && witness.must_know == 0 && !witness.status.up && entry->size() > 0) {
    // With several coordinators, only the one that led before may know what the witness cosigned.
    spdlog::log(is_shared_ ? spdlog::level::warn : spdlog::level::info,
                "witness {} starts to follow the log at {} leaves. That is expected only if the "
                "witness or the log is new; otherwise ask its operator whether it lost its data",
                witness.status.name, entry->size());
  }
  if (old_size > 0 && old_size >= witness.must_know) witness.is_forgetting = false;
  witness.must_know = entry->size();
  checkpoints_.add(index, entry, std::move(line));
  if (!witness.status.up) spdlog::info("witness {} is cosigning the log", witness.status.name);
  witness.status.up = true;
  witness.status.cosigned_leaves = entry->size();
  witness.failure.reset();
  witness.refresh_at = Clock::now() + interval_ * kRefreshIntervals;
  witness.conflicts = 0;
}

/// Warns if the size that a witness has is below one that it cosigned. A witness that forgets after
/// every request is reported only once, so that it cannot flood the server's log.
void Witnesses::record_memory(std::size_t index, std::uint64_t size) {
  Witness& witness = witnesses_[index];
  if (size >= witness.must_know || std::exchange(witness.is_forgetting, true)) return;
  witness.status.forgot = true;
  spdlog::warn(
      "witness {} has forgotten the log: it cosigned {} leaves, but its size went back to {}. "
      "It is sent the log again, but may have cosigned another history meanwhile. Ask its operator "
      "what happened; see witnesses.md",
      witness.status.name, witness.must_know, size);
}

void Witnesses::record_failure(std::size_t index, const Error& error) {
  Witness& witness = witnesses_[index];
  checkpoints_.add_failure(index);
  witness.status.up = false;
  if (std::exchange(witness.failure, error.code) == error.code) return;
  if (error.code != Code::conflict) {
    spdlog::warn("witness {} is not cosigning the log: {}", witness.status.name, error.message);
    return;
  }
  witness.status.alarm = true;
  spdlog::error(
      "ALARM from witness {}: {}. The log {} was rolled back, or another server signs with its "
      "key; see witnesses.md",
      witness.status.name, error.message, log_.name());
}

}  // namespace vcp::daemon

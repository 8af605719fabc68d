// SPDX-License-Identifier: Apache-2.0
#include "assembly.hpp"

#include <algorithm>

#include "backup/restored.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// These threads mostly wait for the network.
constexpr std::size_t kBucketThreads = 16;

Pool make_pool(asio::io_context& io, const Options& options, std::size_t threads) {
  return {io, options.stepped ? 0 : threads, options.max_pool_queue};
}

}  // namespace

Assembly::Assembly(store::Backend& backend, store::ContentStore& files, const Clock& clock,
                   Random& random, const Options& options, const Observer& observer,
                   std::uint64_t last_commit)
    : services{
          .clock = clock,
          .random = random,
          .pools = {.quick = make_pool(io, options, options.pool_threads),
                    .slow = make_pool(io, options, 1),
                    .reruns = make_pool(io, options, options.pool_threads),
                    .checks =
                        make_pool(io, options, RerunQueue::check_threads(options.pool_threads)),
                    .backup = make_pool(io, options, 1),
                    .bucket = make_pool(io, options, options.bucket.contents ? kBucketThreads : 0),
                    .has_bucket = options.bucket.contents != nullptr},
          .views = {.store = backend,
                    .settings = options.mesh,
                    .nodes = NodeRegistry(observer.copied_out),
                    .tasks = TaskStore(backend, options.keep_ended_in_memory, observer.copied_out),
                    .events = EventLog(options.keep_events),
                    .history = History(clock.now())},
          .contents = Contents(
              files, backend, [this](const Digest& digest) { services.remove_later(digest); },
              options.disk_reserve_bytes, options.bucket.contents),
          .live_logs = LiveLogs(clock),
          .receipts = ReceiptLog(backend, random, options.receipts),
          .proofs =
              ProofVerifier(files, options.receipt_verifiers, random, observer.verified_proofs)},
      backend_(backend),
      writer_(services, io, backend, last_commit,
              {.max_queued_commands = options.max_queued_commands,
               .stepped = options.stepped,
               .committed = observer.committed}),
      consumers(services, io, backend, writer_, options) {}

Result<std::unique_ptr<Assembly>> Assembly::open(store::Backend& backend,
                                                 store::ContentStore& files, const Clock& clock,
                                                 Random& random, const Options& options,
                                                 const Observer& observer) {
  VCP_TRY(adopt_copy(backend, clock.now()));
  VCP_TRY_ASSIGN(const auto last_commit, store::last_commit(backend));
  std::unique_ptr<Assembly> parts(
      new Assembly(backend, files, clock, random, options, observer, last_commit));
  VCP_TRY(parts->writer_.load(parts->consumers.in_order));
  const Result<> swept = parts->services.contents.remove_all_unused();
  // If the database cannot list its content now, unused content is removed at the next start.
  if (!swept && swept.error().code != Code::unavailable && swept.error().code != Code::no_space) {
    return std::unexpected(swept.error());
  }
  parts->writer_.start();
  return parts;
}

void Assembly::close() {
  backend_.prepare_to_stop();
  writer_.close();
  services.live_logs.close();
}

void Assembly::join() {
  services.pools.stopping.request_stop();
  for (Pool* pool : services.pools.all()) pool->join();
  writer_.join();
}

void Assembly::discard_work() {
  join();
  // Asio hands a coroutine to `io` when its callback is destroyed, so `io` comes last.
  for (Pool* pool : services.pools.all()) pool->discard_work();
  writer_.discard_waits();
  io.discard_work();
}

bool Assembly::step_pools() { return std::ranges::any_of(services.pools.all(), &Pool::step); }

}  // namespace vcp::server

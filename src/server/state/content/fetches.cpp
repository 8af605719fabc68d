// SPDX-License-Identifier: Apache-2.0
#include "fetches.hpp"

#include <boost/asio/this_coro.hpp>

#include "state/latch.hpp"

namespace vcp::server {

struct Fetches::Fetch {
  std::shared_ptr<Latch> ended;
  Result<store::ContentStore::Kept> outcome;  ///< written before `ended` opens
};

Async<Result<store::ContentStore::Kept>> Fetches::keep(const store::ContentStore& files, Pool& pool,
                                                       Digest digest) {
  const Executor executor = co_await asio::this_coro::executor;
  const auto own = std::make_shared<Fetch>();
  own->ended = std::make_shared<Latch>(executor);
  if (const std::shared_ptr<Fetch> fetch = join(digest, own); fetch != own) {
    co_await Latch::wait(fetch->ended);
    co_return fetch->outcome;
  }
  own->outcome = co_await pool.run([&] { return files.keep(digest); });
  end(digest);
  own->ended->open();
  co_return own->outcome;
}

bool Fetches::is_awaited(const Digest& digest) const {
  const MutexLock lock(mutex_);
  return under_way_.contains(digest);
}

std::shared_ptr<Fetches::Fetch> Fetches::join(const Digest& digest,
                                              const std::shared_ptr<Fetch>& fresh) {
  const MutexLock lock(mutex_);
  return under_way_.try_emplace(digest, fresh).first->second;
}

void Fetches::end(const Digest& digest) {
  const MutexLock lock(mutex_);
  under_way_.erase(digest);
}

}  // namespace vcp::server

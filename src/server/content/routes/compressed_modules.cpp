// SPDX-License-Identifier: Apache-2.0
#include "compressed_modules.hpp"

#include <zlib.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <utility>

#include "engine/local_content.hpp"
#include "rest/authorization.hpp"
#include "rest/responses.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/try.hpp"
#include "vcp/http/conditions.hpp"

namespace vcp::rest {

namespace {

constexpr std::uint64_t kLeastCompressedModule = 1 << 10;
constexpr std::uint64_t kLargestCompressedModule = 128 << 20;
constexpr std::uint64_t kQuicklyCompressedModule = 1 << 20;

constexpr std::size_t kCompressedCacheBytes = 64 << 20;
constexpr std::size_t kCompressedCacheEntries = 1'000;
constexpr std::ptrdiff_t kMostQueuedCompressions = 8;

/// The pool may be busy with other long jobs, and nodes give up after 30 seconds of silence.
constexpr std::chrono::seconds kCompressionPatience{10};

constexpr std::size_t kCompressedPart = 256 << 10;

/// Returns the gzip form, or null unless it saves a tenth and fits the cache.
CompressedModules::Bytes gzip_form(std::string& plain) {
  std::string packed(std::min(plain.size() - plain.size() / 10, kCompressedCacheBytes), '\0');
  constexpr int kGzipFraming = 16;
  z_stream stream{};
  if (deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, MAX_WBITS + kGzipFraming, 8,
                   Z_DEFAULT_STRATEGY) != Z_OK) {
    return nullptr;
  }
  stream.next_in = reinterpret_cast<Bytef*>(plain.data());
  stream.avail_in = static_cast<uInt>(plain.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  const bool fits = deflate(&stream, Z_FINISH) == Z_STREAM_END;
  deflateEnd(&stream);
  if (!fits) return nullptr;
  return std::make_shared<const std::string>(packed, 0, packed.size() - stream.avail_out);
}

bool wants_all_compressed(const http::Request& request) {
  const auto is_condition = [](const auto& header) {
    return lower_case(header.first).starts_with("if-");
  };
  return http::accepts_gzip(request.header("Accept-Encoding")) && !request.has_header("Range") &&
         std::ranges::none_of(request.headers, is_condition);
}

}  // namespace

Async<CompressedModules::Bytes> CompressedModules::find(State& api, Digest module,
                                                        std::uint64_t size) {
  if (size < kLeastCompressedModule || size > kLargestCompressedModule) co_return nullptr;
  const Executor executor = co_await asio::this_coro::executor;
  if (begin(module, executor)) {
    auto kept = co_await server::keep_local(api, module);
    if (!kept) {
      finish(module, std::unexpected(std::move(kept.error())));
      co_return nullptr;
    }
    server::Pool& pool = size <= kQuicklyCompressedModule ? api.pools.quick : api.pools.slow;
    pool.post([this, &files = api.contents.files(), module, local = std::move(*kept)] {
      auto compress = [&]() -> Result<Bytes> {
        VCP_TRY_ASSIGN(std::string plain, files.read(module));
        return gzip_form(plain);
      };
      finish(module, server::Pool::guarded(compress));
    });
  }
  const Entry entry = use(module);
  if (!entry.queued) co_return entry.bytes;
  co_await server::Latch::wait(entry.queued);
  co_return use(module).bytes;
}

bool CompressedModules::begin(const Digest& module, const Executor& executor) {
  const MutexLock lock(mutex_);
  const auto is_queued = [](const auto& each) { return each.second.queued != nullptr; };
  if (entries_.contains(module)) return false;
  if (std::ranges::count_if(entries_, is_queued) >= kMostQueuedCompressions) return false;
  entries_[module].queued =
      std::make_shared<server::Latch>(executor, Clock::now() + kCompressionPatience);
  return true;
}

CompressedModules::Entry CompressedModules::use(const Digest& module) {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(module);
  if (found == entries_.end()) return {};
  found->second.used_at = Clock::now();
  return found->second;
}

void CompressedModules::finish(const Digest& module, const Result<Bytes>& bytes) {
  const MutexLock lock(mutex_);
  entries_.at(module).queued->open();  // The waiters need the lock to look at the entry again.
  if (!bytes) {
    entries_.erase(module);  // The request reports the error when it reads the module itself.
    return;
  }
  entries_[module] = {.bytes = *bytes, .used_at = Clock::now()};
  if (*bytes) bytes_ += (*bytes)->size();
  const auto age = [](const auto& each) {
    return std::pair(each.second.queued != nullptr, each.second.used_at);
  };
  while (bytes_ > kCompressedCacheBytes || entries_.size() > kCompressedCacheEntries) {
    const auto oldest = std::ranges::min_element(entries_, {}, age);
    if (oldest->second.bytes) bytes_ -= oldest->second.bytes->size();
    entries_.erase(oldest);
  }
}

Async<Result<>> send_module(ContentState& api, http::Exchange& exchange, Digest module,
                            std::uint64_t size, ContentHead head) {
  head.headers.emplace_back("Vary", "Accept-Encoding");
  CompressedModules::Bytes packed;
  if (wants_all_compressed(exchange.request())) {
    packed = co_await api.compressed.find(api, module, size);
  }
  if (!packed) co_return co_await send_content(api, exchange, module, size, std::move(head));

  http::Response response{.content_type = head.media_type, .headers = std::move(head.headers)};
  response.headers.emplace_back("Content-Encoding", "gzip");
  // A weak tag still answers If-None-Match, but no client joins a range to these bytes by it.
  response.headers.emplace_back("ETag", "W/\"" + module.hex() + "\"");
  mark_as_attachment(response, head.filename);
  Result<> sent = co_await exchange.start(std::move(response), packed->size());
  std::string_view rest = *packed;
  while (sent && !rest.empty() && check_token(api, exchange.request().principal)) {
    const std::string_view part = rest.substr(0, kCompressedPart);
    rest.remove_prefix(part.size());
    sent = co_await exchange.write(part);
  }
  co_return Result<>();
}

}  // namespace vcp::rest

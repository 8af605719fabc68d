// SPDX-License-Identifier: Apache-2.0
#include "ndjson.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/this_coro.hpp>
#include <map>
#include <memory>
#include <stdexcept>

#include "spool.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/system/signal.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Exchange;

namespace {

constexpr std::size_t kMaxLinesPerGroup = 512;
constexpr std::size_t kMaxGroupBytes = std::size_t{1} << 20;
constexpr std::size_t kMaxGroupsInFlight = 16;
constexpr std::size_t kMaxBytesInFlight = std::size_t{64} << 20;

/// Splits a request body into groups of lines.
class LineSplitter {
 public:
  explicit LineSplitter(std::size_t max_line_bytes) : max_line_bytes_(max_line_bytes) {}

  /// Moves complete lines from `bytes` to `group` until it is full. Buffers a trailing partial
  /// line.
  void cut(std::string_view& bytes, LineGroup& group) {
    while (!bytes.empty() && group.size() < kMaxLinesPerGroup) {
      const std::size_t end = bytes.find('\n');
      if (end == std::string_view::npos) {
        keep(bytes);
        bytes = {};
        return;
      }
      if (group.size() == 0) group.reserve(partial_.size() + bytes.size());
      if (partial_.empty() && !too_long_) {
        add(bytes.substr(0, end), group);
      } else {
        keep(bytes.substr(0, end));
        finish(group);
      }
      bytes.remove_prefix(end + 1);
      if (group_bytes_ > kMaxGroupBytes) return;
    }
  }

  /// Adds the buffered line to `group`. The last line of a body needs no newline.
  void finish(LineGroup& group) {
    if (too_long_) {
      group.add_too_long();
    } else {
      add(partial_, group);
    }
    partial_.clear();
    too_long_ = false;
  }

  void begin_group() { group_bytes_ = 0; }

 private:
  void keep(std::string_view bytes) {
    const std::size_t most = max_line_bytes_ + 1;  // allow for the CR of a CRLF
    too_long_ = too_long_ || partial_.size() + bytes.size() > most;
    if (too_long_) {
      partial_.clear();
    } else {
      partial_.append(bytes);
    }
  }

  void add(std::string_view line, LineGroup& group) {
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.size() > max_line_bytes_) return group.add_too_long();
    if (line.find_first_not_of(" \t") == std::string_view::npos) return;
    group.add(line);
    group_bytes_ += line.size();
  }

  std::size_t max_line_bytes_;
  std::size_t group_bytes_ = 0;
  std::string partial_;
  bool too_long_ = false;
};

/// A queue that puts the responses of groups back in order. Thread-safe.
class ResponseQueue {
 public:
  explicit ResponseQueue(std::filesystem::path spool_directory)
      : spool_(std::move(spool_directory)) {}

  /// Adds the response for group `number`.
  void put(std::uint64_t number, std::string text) {
    {
      const MutexLock lock(mutex_);
      early_.emplace(number, std::move(text));
      for (auto next = early_.find(next_); next != early_.end(); next = early_.find(++next_)) {
        if (!failure_ && !unwanted_) push(next->second);
        early_.erase(next);
      }
    }
    changed_.set();
  }

  /// Records that a group failed to produce a response.
  void fail(Error error) {
    {
      const MutexLock lock(mutex_);
      if (!failure_) failure_ = std::move(error);
    }
    changed_.set();
  }

  /// Discards all further responses, because they can no longer be sent.
  void drop() {
    const MutexLock lock(mutex_);
    unwanted_ = true;
  }

  [[nodiscard]] bool failed() {
    const MutexLock lock(mutex_);
    return failure_.has_value();
  }

  /// Marks the end of the responses. Call it after the last group has finished.
  void close() {
    {
      const MutexLock lock(mutex_);
      closed_ = true;
    }
    changed_.set();
  }

  /// Returns the next bytes to send, or an empty string at the end. Fails if a response was lost.
  /// Supports only one consumer.
  Async<Result<std::string>> next() {
    while (true) {
      {
        const MutexLock lock(mutex_);
        if (!spool_.empty()) co_return spool_.pop();
        if (failure_) co_return std::unexpected(*failure_);
        if (closed_) co_return std::string();
        changed_.reset();
      }
      co_await changed_.wait();
    }
  }

 private:
  void push(std::string_view text) VCP_REQUIRES(mutex_) {
    if (const Result<> pushed = spool_.push(text); !pushed) failure_ = pushed.error();
  }

  Mutex mutex_;
  Spool spool_ VCP_GUARDED_BY(mutex_);
  // Responses that wait for an earlier group.
  std::map<std::uint64_t, std::string> early_ VCP_GUARDED_BY(mutex_);
  std::uint64_t next_ VCP_GUARDED_BY(mutex_) = 0;
  bool closed_ VCP_GUARDED_BY(mutex_) = false;
  bool unwanted_ VCP_GUARDED_BY(mutex_) = false;
  std::optional<Error> failure_ VCP_GUARDED_BY(mutex_);
  Signal changed_;
};

/// Counts the groups being processed, so that the reader can pause when there are too many.
class InFlightGroups {
 public:
  void begin(std::size_t bytes) {
    const MutexLock lock(mutex_);
    ++count_;
    bytes_ += bytes;
  }

  void end(std::size_t bytes) {
    // Signal under the lock: once the last group has ended, the waiter may destroy this object.
    const MutexLock lock(mutex_);
    --count_;
    bytes_ -= bytes;
    fewer_.set();
  }

  /// Completes once fewer than `groups` groups, totalling less than `bytes`, are in flight.
  Async<void> below(std::size_t groups, std::size_t bytes) {
    while (true) {
      {
        const MutexLock lock(mutex_);
        if (count_ < groups && bytes_ < bytes) co_return;
        fewer_.reset();
      }
      co_await fewer_.wait();
    }
  }

 private:
  Mutex mutex_;
  std::size_t count_ VCP_GUARDED_BY(mutex_) = 0;
  std::size_t bytes_ VCP_GUARDED_BY(mutex_) = 0;
  Signal fewer_;
};

/// State shared by the reader, the writer and the groups of one request. The reader outlives the
/// others.
struct Pipeline {
  Exchange& exchange;
  ProcessGroup process;
  ResponseQueue responses;
  InFlightGroups in_flight;
  Result<> outcome;  ///< an error if responses were lost
  Signal written;
};

Async<void> run_group(Pipeline& pipeline, LineGroup group, std::uint64_t number) {
  std::string text = co_await pipeline.process(group);
  pipeline.responses.put(number, std::move(text));
}

/// Sends the responses to the client. Fails if one was lost, but not if the client disconnects.
Async<Result<>> write_responses(Pipeline& pipeline) {
  http::Response head{.status = 200, .content_type = "application/x-ndjson", .body = {}};
  Result<> sent = co_await pipeline.exchange.start(std::move(head), std::nullopt);
  while (sent) {
    VCP_CO_TRY_ASSIGN(const auto part, co_await pipeline.responses.next());
    if (part.empty()) break;
    sent = co_await pipeline.exchange.write(part);
  }
  co_return Result<>{};
}

Error error_of(const std::exception_ptr& escaped) {
  try {
    std::rethrow_exception(escaped);
  } catch (const std::exception& exception) {
    return {.code = Code::internal, .message = exception.what()};
  }
}

/// Reads the body and starts a coroutine for each group. Stops early if a response was lost.
Async<Result<>> read_lines(Pipeline& pipeline, std::size_t max_line_bytes) {
  const Executor executor = co_await asio::this_coro::executor;
  LineSplitter splitter(max_line_bytes);
  std::uint64_t number = 0;
  LineGroup group(0);
  const auto begin_group = [&] {
    LineGroup full = std::exchange(group, LineGroup(group.next_index()));
    splitter.begin_group();
    const std::size_t bytes = full.bytes();
    pipeline.in_flight.begin(bytes);
    asio::co_spawn(executor, run_group(pipeline, std::move(full), number++),
                   [&pipeline, bytes](const std::exception_ptr& escaped) {
                     if (escaped) pipeline.responses.fail(error_of(escaped));
                     pipeline.in_flight.end(bytes);
                   });
  };
  while (true) {
    VCP_CO_TRY_ASSIGN(const auto part, co_await pipeline.exchange.read());
    if (pipeline.responses.failed()) co_return Result<>{};
    if (part.empty()) break;
    std::string_view rest = part;
    while (!rest.empty()) {
      splitter.cut(rest, group);
      if (group.size() > 0) begin_group();
      co_await pipeline.in_flight.below(kMaxGroupsInFlight, kMaxBytesInFlight);
    }
  }
  splitter.finish(group);
  if (group.size() > 0) begin_group();
  co_return Result<>{};
}

}  // namespace

Async<void> serve_lines(Exchange& exchange, ProcessGroup process, std::size_t max_line_bytes,
                        std::filesystem::path spool_directory) {
  Pipeline pipeline{.exchange = exchange,
                    .process = std::move(process),
                    .responses = ResponseQueue(std::move(spool_directory)),
                    .in_flight = {},
                    .outcome = {},
                    .written = {}};
  const Executor executor = co_await asio::this_coro::executor;
  asio::co_spawn(executor, write_responses(pipeline),
                 [&pipeline](const std::exception_ptr& escaped, Result<> outcome) {
                   pipeline.outcome =
                       escaped ? std::unexpected(error_of(escaped)) : std::move(outcome);
                   pipeline.responses.drop();
                   pipeline.written.set();
                 });
  // A truncated body closes the connection, but the lines already read still take effect.
  try {
    const Result<> read = co_await read_lines(pipeline, max_line_bytes);
    if (!read) spdlog::info("a batch was interrupted: {}", read.error().message);
  } catch (const std::exception&) {
    // Running groups refer to the pipeline, so we must wait for them even when out of memory.
    pipeline.responses.fail(error_of(std::current_exception()));
  }
  co_await pipeline.in_flight.below(1, 1);
  pipeline.responses.close();
  co_await pipeline.written.wait();
  // An incomplete response must not look complete. Throwing aborts the connection.
  if (!pipeline.outcome) throw std::runtime_error(pipeline.outcome.error().message);
}

std::unexpected<Error> line_too_long() {
  return fail(Code::too_large, "the line exceeds the size limit of a request body");
}

void append_problem(std::string& out, std::uint64_t index, const Error& error) {
  json::Writer writer(out);
  writer.begin_object()
      .member("index", index)
      .key("problem")
      .raw(http::problem_json(error))
      .end_object();
  out.push_back('\n');
}

}  // namespace vcp::rest

// SPDX-License-Identifier: Apache-2.0
#include "batch.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>

#include "interruption.hpp"

namespace vcp::load {
namespace {

constexpr std::uint64_t kMaxBlockLines = 256;
constexpr std::size_t kBlockBytes = 256 * 1024;

}  // namespace

BatchStream::BatchStream(Target& target, const std::string& task, std::uint64_t first,
                         std::uint64_t count, BodyCheck check)
    : target_(target),
      channel_(target.io(), target.peer()),
      watch_timer_(target.io()),
      line_(task + '\n'),
      first_(first),
      count_(count),
      block_lines_(std::clamp<std::uint64_t>(kBlockBytes / line_.size(), 1, kMaxBlockLines)),
      check_(std::move(check)) {}

void BatchStream::start(Recorder& recorder) {
  last_answer_ = Clock::now();
  // The other two end at the latest when the reader closes the channel.
  spawn(watch_timer_.get_executor(), watch());
  spawn(watch_timer_.get_executor(), write());
  spawn(watch_timer_.get_executor(), read(recorder));
}

Async<void> BatchStream::write() {
  std::string block =
      head_of(target_.request("POST", "/api/v1/tasks/batch", "application/x-ndjson"),
              line_.size() * count_);
  error_code error = co_await channel_.write(block);
  for (std::uint64_t line = 0; line < count_ && !error && !is_interrupted();) {
    block.clear();
    const std::uint64_t end = std::min(line + block_lines_, count_);
    for (; line < end; ++line) block += line_.at(first_ + line);
    sent_.push_back(Clock::now());
    error = co_await channel_.write(block);
    co_await asio::post(watch_timer_.get_executor(), use_async);  // Gives the reader its turn.
  }
}

Async<void> BatchStream::read(Recorder& recorder) {
  std::vector<char> buffer(kBlockBytes);
  auto state = ResponseParser::State::more;
  while (state == ResponseParser::State::more && body_.size() <= kMaxResponseBytes) {
    const auto [error, count] = co_await channel_.read_some(buffer);
    state = parser_.feed({buffer.data(), count});
    if (parser_.status() == 200) take_answers(recorder);
    if (!error) continue;
    if (state == ResponseParser::State::more) note_outage(recorder, error);
    break;
  }
  channel_.close();
  watch_timer_.cancel();
  record_missing(recorder);
}

Async<void> BatchStream::watch() {
  while (channel_.is_open()) {
    const auto silence = Clock::now() - last_answer_;
    has_given_up_ = silence > target_.response_timeout();
    if (has_given_up_ || (is_interrupted() && silence > kGrace)) channel_.close();
    watch_timer_.expires_after(kWatchInterval);
    co_await watch_timer_.async_wait(asio::as_tuple(use_async));
  }
}

/// Counts the lines that are complete.
void BatchStream::take_answers(Recorder& recorder) {
  const Moment now = Clock::now();
  std::size_t start = 0;
  for (std::size_t end = body_.find('\n'); end != std::string::npos && answered_ < lines_sent();
       end = body_.find('\n', start)) {
    const Moment sent = sent_[answered_++ / block_lines_];
    recorder.record(check_({body_.data() + start, end - start}, sent, now), sent, now);
    last_answer_ = now;
    start = end + 1;
  }
  body_.erase(0, start);
}

/// Notes that the response broke off. A batch is never sent again, so it sees no end of the outage.
void BatchStream::note_outage(Recorder& recorder, const error_code& error) const {
  if (is_interrupted() || is_refused() || answered_ == count_) return;
  const Moment now = Clock::now();
  if (has_given_up_) return recorder.outages().note_absence(last_answer_, now, kSilence);
  recorder.outages().note_absence(now, now, "the connection was lost: " + error.message());
}

void BatchStream::record_missing(Recorder& recorder) {
  const std::optional failure = is_refused()
                                    ? unexpected_status(parser_.status(), body_)
                                    : Failure{.reason = "no answer", .is_unfinished = true};
  const Moment now = Clock::now();
  for (; answered_ < lines_sent(); ++answered_) {
    recorder.record(failure, sent_[answered_ / block_lines_], now);
  }
  if (!is_interrupted()) recorder.failed(failure->reason, count_ - answered_);
}

bool BatchStream::is_refused() const { return parser_.status() != 200 && parser_.status() != 0; }

std::uint64_t BatchStream::lines_sent() const {
  return std::min<std::uint64_t>(count_, sent_.size() * block_lines_);
}

}  // namespace vcp::load

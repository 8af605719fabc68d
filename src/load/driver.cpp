// SPDX-License-Identifier: Apache-2.0
#include "driver.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <optional>
#include <utility>

#include "interruption.hpp"
#include "response_parser.hpp"
#include "vcp/base/try.hpp"

namespace vcp::load {
namespace {

constexpr std::size_t kReadBytes = 16 * 1024;

/// How long a server may be gone before a connection is given up, and how often it is tried.
constexpr int kConnectAttempts = 300;
constexpr std::chrono::milliseconds kConnectInterval{100};

/// A server may close a connection that has been idle for this long, and that is no failure.
constexpr std::chrono::milliseconds kIdle{500};

constexpr auto kToTuple = asio::as_tuple(use_async);

}  // namespace

/// A connection, and the request that is under way on it.
struct Driver::Lane {
  explicit Lane(Target& target) : channel(target.io(), target.peer()), timer(target.io()) {}

  Channel channel;
  Timer timer;
  std::optional<Moment> busy_since;
  bool timed_out = false;
  std::string body;
  std::optional<ResponseParser> parser;
  std::array<char, kReadBytes> buffer;
};

Driver::Driver(Target& target, Plan plan)
    : target_(target),
      plan_(std::move(plan)),
      schedule_(Moment(), {}),
      recorder_(plan_.name, Moment()),
      watch_timer_(target.io()) {}

Driver::~Driver() = default;

Result<> Driver::connect() {
  while (lanes_.size() < plan_.connections) {
    lanes_.push_back(std::make_unique<Lane>(target_));
    VCP_TRY(lanes_.back()->channel.open_within(target_.patience()));
  }
  return {};
}

void Driver::start() {
  const Moment now = Clock::now();
  schedule_ = Schedule(now, plan_.bounds);
  recorder_ = Recorder(plan_.name, now, !plan_.bounds.rate);
  serving_ = lanes_.size();
  spawn(watch_timer_.get_executor(), watch());
  for (const auto& lane : lanes_) spawn(watch_timer_.get_executor(), serve(*lane));
}

Async<void> Driver::serve(Lane& lane) {
  while (!stopped_) {
    const Moment now = Clock::now();
    const std::optional<Ticket> ticket = schedule_.next(now);
    if (!ticket) break;
    if (ticket->due > now) {
      lane.timer.expires_at(ticket->due);
      co_await lane.timer.async_wait(kToTuple);
      if (has_given_up_) recorder_.failed("not sent");
      if (stopped_) break;
      if (ticket->due - now > kIdle && lane.channel.is_closed_by_server()) lane.channel.close();
    }
    lane.busy_since = Clock::now();
    lane.timed_out = false;
    co_await exchange(lane, *ticket);
    lane.busy_since.reset();
  }
  if (--serving_ == 0) finish();
}

void Driver::finish() {
  watch_timer_.cancel();
  // Otherwise a few quick responses would show a higher rate than was offered.
  if (!stopped_) recorder_.lasted_until(schedule_.due(last_response_));
  // Only a closed loop that ends by the clock never makes up for the time that it has lost.
  const Schedule::Bounds& bounds = plan_.bounds;
  if (bounds.rate || !bounds.duration || schedule_.taken() == bounds.count) return;
  const Moment end = std::min(Clock::now(), recorder_.start() + *bounds.duration);
  recorder_.outages().estimate_omitted(recorder_.count(), recorder_.start(), end);
}

Async<void> Driver::exchange(Lane& lane, const Ticket& ticket) {
  if (!lane.channel.is_open()) {
    const Result<> opened = co_await reconnect(lane);
    if (!opened) {
      give_up_if_silent_since(*lane.busy_since);
      lose(lane, ticket, {.reason = "no connection", .example = opened.error().message});
      co_return;
    }
  }
  lane.parser.emplace(lane.body);
  lane.body.clear();
  const Moment sent = Clock::now();
  error_code error = co_await lane.channel.write(plan_.request.at(ticket.number));
  if (!error) error = co_await receive(lane);
  if (error) {
    lose(lane, ticket, {.reason = lane.timed_out ? "timed out" : error.message()});
    co_return;
  }
  judge(lane, ticket, sent);
  if (!lane.parser->keep_alive()) lane.channel.close();
}

Async<error_code> Driver::receive(Lane& lane) {
  auto state = ResponseParser::State::more;
  while (state == ResponseParser::State::more && lane.body.size() <= kMaxResponseBytes) {
    const auto [error, count] = co_await lane.channel.read_some(lane.buffer);
    if (error) co_return error;
    state = lane.parser->feed({lane.buffer.data(), count});
  }
  error_code outcome;
  if (state != ResponseParser::State::done) {
    outcome = make_error_code(boost::system::errc::bad_message);
  }
  co_return outcome;
}

void Driver::judge(const Lane& lane, const Ticket& ticket, Moment sent) {
  const Moment now = last_response_ = Clock::now();
  std::optional<Failure> failure;
  if (lane.parser->status() != plan_.status) {
    failure = unexpected_status(lane.parser->status(), lane.body);
  } else if (plan_.check) {
    failure = plan_.check(lane.body, ticket.due, now);
  }
  recorder_.record(failure, ticket.due, now);
  if (!failure) recorder_.outages().note_success(ticket.due, sent);
}

void Driver::lose(Lane& lane, const Ticket& ticket, Failure failure) {
  failure.is_unfinished = lane.timed_out;
  recorder_.record(std::move(failure), ticket.due, Clock::now());
  lane.channel.close();
}

/// Tries for as long as a server may take to start again.
Async<Result<>> Driver::reconnect(Lane& lane) {
  for (int attempt = 1;; ++attempt) {
    Result<> opened = co_await lane.channel.open();
    const Moment now = Clock::now();
    if (opened) {
      recorder_.outages().note_presence(now);
    } else if (!lane.timed_out) {
      recorder_.outages().note_absence(now, now, opened.error().message);
    }
    if (opened || lane.timed_out || stopped_ || attempt == kConnectAttempts) co_return opened;
    lane.timer.expires_after(kConnectInterval);
    co_await lane.timer.async_wait(kToTuple);
  }
}

/// Breaks off what takes too long.
Async<void> Driver::watch() {
  while (serving_ > 0) {
    if (is_interrupted()) stop();
    const Moment now = Clock::now();
    const bool is_over = has_given_up_ || (stopped_ && now - *stopped_ > kGrace);
    for (const auto& lane : lanes_) {
      if (!lane->busy_since) continue;
      if (!is_over && now - *lane->busy_since < target_.response_timeout()) continue;
      give_up_if_silent_since(*lane->busy_since);
      lane->timed_out = true;
      lane->channel.close();
    }
    watch_timer_.expires_after(kWatchInterval);
    co_await watch_timer_.async_wait(kToTuple);
  }
}

/// Ends the run, in which each remaining request would otherwise wait for a timeout of its own.
void Driver::give_up_if_silent_since(Moment moment) {
  if (stopped_ || last_response_ > moment) return;
  has_given_up_ = true;
  recorder_.outages().note_absence(moment, Clock::now(), kSilence);
  recorder_.failed("not sent", schedule_.remaining());
  stop();
}

void Driver::stop() {
  if (stopped_) return;
  stopped_ = Clock::now();
  for (const auto& lane : lanes_) lane->timer.cancel();
}

}  // namespace vcp::load

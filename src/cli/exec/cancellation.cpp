// SPDX-License-Identifier: Apache-2.0
#include "cancellation.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "base/output/warning.hpp"
#include "vcp/base/check.hpp"

namespace vcp::cli::exec {
namespace {

constexpr std::array kEndingSignals{SIGINT, SIGTERM, SIGHUP};

}  // namespace

BlockedSignals::BlockedSignals() {
  sigemptyset(&signals_);
  for (const int signal : kEndingSignals) {
    struct sigaction action{};
    ::sigaction(signal, nullptr, &action);
    if (action.sa_handler != SIG_IGN) sigaddset(&signals_, signal);
  }
  ::pthread_sigmask(SIG_BLOCK, &signals_, &before_);
}

BlockedSignals::~BlockedSignals() { ::pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

bool BlockedSignals::has_pending() const {
  sigset_t pending{};
  ::sigpending(&pending);
  return std::ranges::any_of(kEndingSignals, [&](int signal) {
    return sigismember(&pending, signal) == 1 && sigismember(&signals_, signal) == 1;
  });
}

CancelOnSignal::CancelOnSignal(client::SessionOptions connection)
    : connection_(std::move(connection)),
      arrivals_(::signalfd(-1, &blocked_.signals(), SFD_CLOEXEC)),
      stop_(::eventfd(0, EFD_CLOEXEC)),
      thread_([this] { watch(); }) {
  VCP_CHECK(arrivals_ && stop_);
}

CancelOnSignal::~CancelOnSignal() { ::eventfd_write(stop_.get(), 1); }

void CancelOnSignal::set_task(const std::string& id) {
  const std::string notice =
      "vcp: the task continues; to deliver it, repeat this call with --accept " + id + '\n';
  timeout_notice_.emplace([this, notice] {
    if (!is_cancelling_) (void)!::write(STDERR_FILENO, notice.data(), notice.size());
  });
  task_.set_value(id);
}

void CancelOnSignal::watch() {
  std::array<pollfd, 2> events{{{arrivals_.get(), POLLIN, 0}, {stop_.get(), POLLIN, 0}}};
  while (::poll(events.data(), events.size(), -1) < 0 && errno == EINTR) {
  }
  if (events[0].revents == 0) return;
  is_cancelling_ = true;
  // Further signals stay blocked meanwhile, because make and timeout pass on a second one.
  cancel();
  ::pthread_sigmask(SIG_UNBLOCK, &blocked_.signals(), nullptr);
}

void CancelOnSignal::cancel() {
  constexpr std::chrono::seconds kLimit{10};
  std::future<std::string> submitted = task_.get_future();
  if (submitted.wait_for(kLimit) != std::future_status::ready) {
    print_warning("the submission was not confirmed; `vcp tasks` shows whether its task runs");
    return;
  }
  const std::string id = submitted.get();
  connection_.attempts = 2;
  const auto session = client::Session::open(connection_);
  const auto cancelled = session ? (*session)->post("/tasks/" + id + "/cancel", {}, {}, kLimit)
                                 : std::unexpected(session.error());
  if (!cancelled && cancelled.error().code != Code::conflict) {
    print_warning(cancelled.error().message + "; to stop the task, run `vcp tasks cancel " + id +
                  "`");
  }
}

}  // namespace vcp::cli::exec

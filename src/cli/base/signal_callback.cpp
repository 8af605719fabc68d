// SPDX-License-Identifier: Apache-2.0
#include "signal_callback.hpp"

#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <utility>

#include "exit.hpp"

namespace vcp::cli {

namespace {

constexpr std::array kSignals{SIGINT, SIGTERM, SIGHUP};

/// How long a SignalHold may put off the timeout.
constexpr unsigned kSecondsToUndo = 5;

// The state of SignalHold. It is global because a signal handler can only reach globals, and
// atomic because the handler may run on any thread.
std::atomic<bool> is_holding = false;
std::atomic<int> held_signal = 0;
std::string_view hold_notice;

void hold(int signal) {
  const int interrupted_errno = errno;
  held_signal = signal;
  for (const int each : kSignals) {
    if (std::signal(each, SIG_DFL) == SIG_IGN) std::signal(each, SIG_IGN);
  }
  (void)!::write(STDERR_FILENO, hold_notice.data(), hold_notice.size());
  errno = interrupted_errno;
}

}  // namespace

SignalCallback* SignalCallback::newest = nullptr;

SignalCallback::SignalCallback(std::function<void()> act) : act_(std::move(act)), older_(newest) {
  newest = this;
  if (older_ != nullptr) return;
  for (const int signal : kSignals) {
    // A signal that is ignored, as under nohup, must stay ignored.
    if (std::signal(signal, handle) == SIG_IGN) std::signal(signal, SIG_IGN);
  }
}

SignalCallback::~SignalCallback() {
  SignalCallback** at = &newest;
  while (*at != this) at = &(*at)->older_;
  *at = older_;
}

void SignalCallback::start_timeout(std::uint32_t seconds) {
  std::signal(SIGALRM, handle_timeout);
  ::alarm(seconds);
}

void SignalCallback::run_all() {
  for (const SignalCallback* each = newest; each != nullptr; each = each->older_) each->act_();
}

void SignalCallback::handle_timeout(int signal) {
  if (is_holding && held_signal == 0) {
    hold(signal);
    ::alarm(kSecondsToUndo);
    return;
  }
  run_all();
  constexpr std::string_view kNotice = "vcp: timed out, because --timeout has passed\n";
  (void)!::write(STDERR_FILENO, kNotice.data(), kNotice.size());
  ::_exit(static_cast<int>(Exit::timed_out));
}

void SignalCallback::handle(int signal) {
  const int interrupted_errno = errno;
  run_all();
  std::signal(signal, SIG_DFL);
  std::raise(signal);
  errno = interrupted_errno;
}

SignalHold::SignalHold(std::string_view notice) {
  held_signal = 0;
  hold_notice = notice;
  is_holding = true;
  for (std::size_t i = 0; i < kSignals.size(); ++i) {
    before_[i] = std::signal(kSignals[i], hold);
    if (before_[i] == SIG_IGN) std::signal(kSignals[i], SIG_IGN);
  }
}

SignalHold::~SignalHold() {
  is_holding = false;
  for (std::size_t i = 0; i < kSignals.size(); ++i) std::signal(kSignals[i], before_[i]);
  if (held_signal != 0) std::raise(held_signal);
}

bool SignalHold::signal_received() const { return held_signal != 0; }

BrokenPipeHold::BrokenPipeHold() {
  sigset_t held{};
  sigemptyset(&held);
  sigaddset(&held, SIGPIPE);
  ::pthread_sigmask(SIG_BLOCK, &held, &before_);
}

BrokenPipeHold::~BrokenPipeHold() { ::pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include "cli/at_signal.hpp"

#include <unistd.h>

#include <csignal>
#include <utility>

namespace vcp::cli {

namespace {

constexpr std::array kSignals{SIGINT, SIGTERM, SIGHUP};

// The state of SignalHold. It is global because a signal handler can only reach globals.
volatile std::sig_atomic_t held = 0;
std::string_view notice_of_hold;

void hold(int signal) {
  held = signal;
  for (const int each : kSignals) {
    if (std::signal(each, SIG_DFL) == SIG_IGN) std::signal(each, SIG_IGN);
  }
  (void)!::write(STDERR_FILENO, notice_of_hold.data(), notice_of_hold.size());
}

}  // namespace

AtSignal* AtSignal::newest = nullptr;

AtSignal::AtSignal(std::function<void()> act) : act_(std::move(act)), older_(newest) {
  newest = this;
  if (older_ != nullptr) return;
  for (const int signal : kSignals) {
    // A signal that is ignored, as under nohup, must stay ignored.
    if (std::signal(signal, handle) == SIG_IGN) std::signal(signal, SIG_IGN);
  }
}

AtSignal::~AtSignal() {
  AtSignal** at = &newest;
  while (*at != this) at = &(*at)->older_;
  *at = older_;
}

void AtSignal::handle(int signal) {
  for (const AtSignal* each = newest; each != nullptr; each = each->older_) each->act_();
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

SignalHold::SignalHold(std::string_view notice) {
  held = 0;
  notice_of_hold = notice;
  for (std::size_t i = 0; i < kSignals.size(); ++i) {
    before_[i] = std::signal(kSignals[i], hold);
    if (before_[i] == SIG_IGN) std::signal(kSignals[i], SIG_IGN);
  }
}

SignalHold::~SignalHold() {
  for (std::size_t i = 0; i < kSignals.size(); ++i) std::signal(kSignals[i], before_[i]);
  if (held != 0) std::raise(held);
}

bool SignalHold::has_come() const { return held != 0; }

}  // namespace vcp::cli

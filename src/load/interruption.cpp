// SPDX-License-Identifier: Apache-2.0
#include "interruption.hpp"

#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <initializer_list>
#include <string_view>

namespace vcp::load {
namespace {

std::atomic<int> noted_signal = 0;  // A signal handler can only reach globals.

void handle_signals_with(void (*handler)(int)) {
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    // A signal that is ignored, as under nohup, must stay ignored.
    if (std::signal(signal, handler) == SIG_IGN) std::signal(signal, SIG_IGN);
  }
}

void note_signal(int signal) {
  const int interrupted_errno = errno;
  noted_signal = signal;
  handle_signals_with(SIG_DFL);
  constexpr std::string_view kNotice = "vcp-load: stopping; interrupt again to end at once\n";
  (void)!::write(STDERR_FILENO, kNotice.data(), kNotice.size());
  errno = interrupted_errno;
}

}  // namespace

void catch_interruptions() {
  handle_signals_with(note_signal);
  std::signal(SIGPIPE, SIG_IGN);  // Ctrl-C also ends a `tee` that reads the output.
}

bool is_interrupted() { return noted_signal != 0; }

int take_interruption() {
  handle_signals_with(SIG_DFL);
  return noted_signal.exchange(0);
}

}  // namespace vcp::load

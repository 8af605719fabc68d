// SPDX-License-Identifier: Apache-2.0
#include "interruption.hpp"

#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <forward_list>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "schedule.hpp"

namespace vcp::load {
namespace {

constexpr std::chrono::seconds kSameInterruption{1};

// A signal handler can only reach globals, and only those that need no lock.
std::atomic<int> noted_signal = 0;
std::atomic<Moment> noted_at = Moment::max();
std::atomic<const char*> leftovers = "";
static_assert(std::atomic<Moment>::is_always_lock_free);

void say(std::string_view text) { (void)!::write(STDERR_FILENO, text.data(), text.size()); }

void end_by(int signal) {
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

void handle_signal(int signal) {
  const int interrupted_errno = errno;
  const Moment now = Clock::now();
  if (Moment first = Moment::max(); noted_at.compare_exchange_strong(first, now)) {
    noted_signal = signal;
    say("vcp-load: stopping; interrupt again to end at once\n");
  } else if (now - first >= kSameInterruption) {
    say("vcp-load: ended at once, without writing the reports");
    say(leftovers.load());
    say("\n");
    end_by(signal);
  }
  errno = interrupted_errno;
}

}  // namespace

void catch_interruptions() {
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    // A signal that is ignored, as under nohup, must stay ignored.
    if (std::signal(signal, handle_signal) == SIG_IGN) std::signal(signal, SIG_IGN);
  }
  std::signal(SIGPIPE, SIG_IGN);  // Ctrl-C also ends a `tee` that reads the output.
}

bool is_interrupted() { return noted_signal != 0; }

void note_leftovers(std::string text) {
  // The handler may be reading an earlier text in another thread, so all of them are kept.
  static std::forward_list<std::string> texts;
  leftovers = texts.emplace_front(std::move(text)).c_str();
}

void end_if_interrupted() {
  if (is_interrupted()) end_by(noted_signal);
}

}  // namespace vcp::load

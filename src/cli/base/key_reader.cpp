// SPDX-License-Identifier: Apache-2.0
#include "key_reader.hpp"

#include <poll.h>
#include <unistd.h>

#include <thread>

namespace vcp::cli {

KeyReader::KeyReader() {
  if (isatty(STDIN_FILENO) == 0 || tcgetattr(STDIN_FILENO, &before_) != 0) return;
  restore_ =
      std::make_unique<SignalCallback>([this] { tcsetattr(STDIN_FILENO, TCSANOW, &before_); });
  termios raw = before_;
  raw.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
  tcsetattr(STDIN_FILENO, TCSANOW, &raw);
}

KeyReader::~KeyReader() {
  if (restore_) tcsetattr(STDIN_FILENO, TCSANOW, &before_);
}

char KeyReader::next(std::chrono::milliseconds wait) {
  char key = 0;
  pollfd input{.fd = restore_ ? STDIN_FILENO : -1, .events = POLLIN, .revents = 0};
  if (::poll(&input, 1, static_cast<int>(wait.count())) > 0 && ::read(STDIN_FILENO, &key, 1) != 1) {
    std::this_thread::sleep_for(wait);  // The terminal has been closed.
  }
  return key;
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include "child_process.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>
#include <thread>
#include <utility>

#include "host/descriptor.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm {
namespace {

constexpr std::size_t kMessageBytes = 2'000;
constexpr std::size_t kReceiveBytes = std::size_t{64} << 10;

std::unexpected<Error> unavailable(std::string_view what, int error) {
  return fail(Code::unavailable,
              fmt::format("{}: {}", what, std::generic_category().message(error)));
}

std::vector<char*> pointers(const std::vector<std::string>& strings) {
  std::vector<char*> all;
  all.reserve(strings.size() + 1);
  for (const std::string& text : strings) all.push_back(const_cast<char*>(text.c_str()));
  all.push_back(nullptr);
  return all;
}

/// The actions and attributes of posix_spawn: three descriptors and default signal actions.
class SpawnSetup {
 public:
  SpawnSetup(int input, int output, int message) {
    posix_spawn_file_actions_init(&actions_);
    posix_spawn_file_actions_adddup2(&actions_, input, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions_, output, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&actions_, message, STDERR_FILENO);
    posix_spawn_file_actions_addclosefrom_np(&actions_, STDERR_FILENO + 1);
    posix_spawnattr_init(&attributes_);
    sigset_t signals;
    sigemptyset(&signals);
    // Block these from the start, so that there is no window in which they could kill the child.
    for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1})
      sigaddset(&signals, signal);
    posix_spawnattr_setsigmask(&attributes_, &signals);
    sigfillset(&signals);
    posix_spawnattr_setsigdefault(&attributes_, &signals);
    posix_spawnattr_setflags(&attributes_, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  }
  ~SpawnSetup() {
    posix_spawn_file_actions_destroy(&actions_);
    posix_spawnattr_destroy(&attributes_);
  }
  SpawnSetup(const SpawnSetup&) = delete;
  SpawnSetup& operator=(const SpawnSetup&) = delete;

  [[nodiscard]] int spawn(pid_t& child, const ChildCommand& command) const {
    return posix_spawn(&child, command.program.c_str(), &actions_, &attributes_,
                       pointers(command.arguments).data(), pointers(command.environment).data());
  }

 private:
  posix_spawn_file_actions_t actions_;
  posix_spawnattr_t attributes_;
};

/// A running child and the parent's ends of its standard streams. The destructor kills the child.
class Child {
 public:
  explicit Child(const ChildCommand& command)
      : command_(command),
        unsent_(command.input),
        deadline_(std::chrono::steady_clock::now() + command.timeout) {}
  ~Child() {
    if (pid_ == 0) return;
    kill(pid_, SIGKILL);
    while (waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
    }
  }
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  Result<> start() {
    std::vector<Descriptor> theirs;
    for (Descriptor* ours : {&input_, &output_, &message_}) {
      std::array<int, 2> ends{};
      if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
        return unavailable("cannot create sockets for the compiler process", errno);
      }
      *ours = Descriptor(ends[0]);
      theirs.emplace_back(ends[1]);
    }
    const SpawnSetup setup(theirs[0].get(), theirs[1].get(), theirs[2].get());
    pid_t started = 0;
    if (const int error = setup.spawn(started, command_); error != 0) {
      return unavailable("cannot start " + command_.program, error);
    }
    pid_ = started;
    return {};
  }

  /// Sends the input and receives the outputs until the child closes them or exceeds a limit.
  Result<> communicate(const std::stop_token& stop) {
    const std::stop_callback killed(stop, [this] { kill(pid_, SIGKILL); });
    while ((output_.get() >= 0 || message_.get() >= 0) && !over_limit()) {
      std::array<pollfd, 3> events{
          {{input_.get(), POLLOUT, 0}, {output_.get(), POLLIN, 0}, {message_.get(), POLLIN, 0}}};
      constexpr int kPollMs = 100;
      if (poll(events.data(), events.size(), kPollMs) < 0 && errno != EINTR) {
        return unavailable("cannot wait for " + command_.program, errno);
      }
      if (events[0].revents != 0) send_input();
      if (events[1].revents != 0) result_.output += receive(output_);
      if (events[2].revents != 0) kept_message_.append(receive(message_));
    }
    return {};
  }

  /// Waits for the exit status, which normally arrives right after the outputs are closed.
  Result<ChildResult> finish(const std::stop_token& stop) {
    while (!over_limit() && !stop.stop_requested()) {
      int status = 0;
      const pid_t ended = waitpid(pid_, &status, WNOHANG);
      if (ended != 0) {
        pid_ = 0;
        if (ended < 0) return unavailable("cannot wait for " + command_.program, errno);
        result_.signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
        result_.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 0;
        break;
      }
      std::this_thread::sleep_for(std::chrono::microseconds(200));
    }
    if (pid_ != 0) result_.signal = SIGKILL;  // The destructor sends the signal.
    result_.message = with_cut_shown(std::move(kept_message_).take());
    return std::move(result_);
  }

 private:
  bool over_limit() {
    result_.timed_out = std::chrono::steady_clock::now() >= deadline_;
    result_.wrote_too_much = result_.output.size() > command_.output_bytes;
    return result_.timed_out || result_.wrote_too_much;
  }

  void send_input() {
    const ssize_t sent =
        send(input_.get(), unsent_.data(), unsent_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (sent > 0) unsent_.remove_prefix(static_cast<std::size_t>(sent));
    if (sent < 0 || unsent_.empty()) input_ = Descriptor(-1);
  }

  /// Returns the bytes that have arrived. Closes the socket at end of stream.
  std::string_view receive(Descriptor& socket) {
    const ssize_t count = recv(socket.get(), buffer_.data(), buffer_.size(), MSG_DONTWAIT);
    if (count > 0) return {buffer_.data(), static_cast<std::size_t>(count)};
    if (count == 0 || (errno != EAGAIN && errno != EINTR)) socket = Descriptor(-1);
    return {};
  }

  const ChildCommand& command_;
  std::string_view unsent_;
  std::chrono::steady_clock::time_point deadline_;
  pid_t pid_ = 0;  ///< 0 unless there is a child to wait for
  Descriptor input_{-1};
  Descriptor output_{-1};
  Descriptor message_{-1};
  std::vector<char> buffer_ = std::vector<char>(kReceiveBytes);
  LogBuffer kept_message_{kMessageBytes};  ///< keeps the end too: Wasmtime names the cause last
  ChildResult result_;
};

}  // namespace

Result<ChildResult> run_child(const ChildCommand& command, const std::stop_token& stop) {
  Child child(command);
  VCP_TRY(child.start());
  VCP_TRY(child.communicate(stop));
  return child.finish(stop);
}

}  // namespace vcp::wasm

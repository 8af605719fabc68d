// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/child_process.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>

#include "vcp/base/try.hpp"

namespace vcp {

namespace {

std::string read_until_closed(int descriptor) {
  std::string text;
  std::array<char, 4096> buffer{};
  for (;;) {
    const ssize_t count = ::read(descriptor, buffer.data(), buffer.size());
    if (count > 0) {
      text.append(buffer.data(), static_cast<std::size_t>(count));
    } else if (count == 0 || errno != EINTR) {
      return text;
    }
  }
}

/// Starts a program from the PATH with `output` as its standard output.
Result<pid_t> start_program(std::vector<std::string> words, int output) {
  std::vector<char*> argv(words.size() + 1);
  std::ranges::transform(words, argv.begin(), [](std::string& word) { return word.data(); });
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  pid_t child = 0;
  const int error = ::posix_spawnp(&child, argv.front(), &actions, nullptr, argv.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  if (error == 0) return child;
  return fail(error == ENOENT ? Code::not_found : Code::io,
              "cannot run " + words.front() + ": " + std::generic_category().message(error));
}

}  // namespace

Result<std::string> output_of_program(const std::vector<std::string>& words) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
    return fail(Code::io, "cannot create a pipe: " + std::generic_category().message(errno));
  }
  const Result<pid_t> child = start_program(words, ends[1]);
  ::close(ends[1]);
  std::string output = read_until_closed(ends[0]);
  ::close(ends[0]);
  VCP_TRY(child);
  int status = 0;
  while (::waitpid(*child, &status, 0) < 0 && errno == EINTR) {
  }
  if (status != 0) return fail(Code::io, words.front() + " failed");
  return output;
}

}  // namespace vcp

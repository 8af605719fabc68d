// SPDX-License-Identifier: Apache-2.0
#include "piped_arguments.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <ranges>

#include "base/files/files.hpp"
#include "base/files/folder_entry.hpp"
#include "base/output/warning.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exec {
namespace {

constexpr std::string_view kShellsPipeFolder = "/dev/fd/";
constexpr std::string_view kSentPipeFolder = "/proc/self/fd/";

/// Files in memory, by the descriptors of the pipes whose contents they get.
using PipeCopies = std::map<int, OwnedDescriptor>;

std::unexpected<Error> cannot_copy_pipe() {
  return fail(Code::io,
              "cannot read the pipe of an argument: " + std::generic_category().message(errno));
}

/// Returns whether vcp has inherited this descriptor as the end of a pipe from which it can read.
bool is_inherited_pipe(int descriptor) {
  const auto stamp = FileStamp::of(descriptor);
  return descriptor > STDERR_FILENO && stamp && S_ISFIFO(stamp->mode) &&
         ::fcntl(descriptor, F_GETFD) == 0 &&
         (::fcntl(descriptor, F_GETFL) & O_ACCMODE) == O_RDONLY;
}

/// If the argument names a pipe, gives it the name under which it is sent, and returns the pipe.
std::optional<int> rename_pipe_in(std::string& argument) {
  const PathRules rules("/", {argument}, {});
  for (const std::string& path : rules.named()) {
    const std::string folder = with_slash(parent_of(path));
    if (!argument.ends_with(path) || (folder != kShellsPipeFolder && folder != kSentPipeFolder))
      continue;
    const std::uint64_t number = parse_number(path.substr(folder.size())).value_or(0);
    if (!std::in_range<int>(number) || !is_inherited_pipe(static_cast<int>(number))) continue;
    argument.resize(argument.size() - path.size());
    argument.append(kSentPipeFolder).append(std::to_string(number));
    return static_cast<int>(number);
  }
  return std::nullopt;
}

/// Reads the pipes side by side, because one command may feed several of them.
Result<> drain_pipes(const PipeCopies& copies) {
  std::vector<pollfd> open;
  for (const int pipe : std::views::keys(copies))
    open.push_back({.fd = pipe, .events = POLLIN, .revents = 0});
  std::size_t total = 0;
  while (!open.empty()) {
    if (::poll(open.data(), open.size(), -1) < 0) return cannot_copy_pipe();
    for (pollfd& pipe : open) {
      if (pipe.revents == 0) continue;
      const ssize_t count =
          ::splice(pipe.fd, nullptr, copies.at(pipe.fd).get(), nullptr, kMaxInputBytes, 0);
      if (count < 0) return cannot_copy_pipe();
      if (count == 0) pipe.fd = -1;
      total += static_cast<std::size_t>(count);
    }
    if (total > kMaxInputBytes)
      return fail(Code::too_large, "the pipes of the arguments hold more than 1 GiB, so use files");
    std::erase_if(open, [](const pollfd& pipe) { return pipe.fd < 0; });
  }
  return {};
}

}  // namespace

Result<> take_piped_arguments(Call& call) {
  PipeCopies copies;
  for (std::string& argument : call.task.argv) {
    if (const auto pipe = rename_pipe_in(argument))
      copies[*pipe] = OwnedDescriptor(::memfd_create("vcp-exec", MFD_CLOEXEC));
  }
  if (!copies.empty() && !call.accept.empty()) {
    return fail(Code::invalid,
                "--accept cannot tell whether a pipe holds the same as before; run the "
                "call again, or get the task's files with `vcp tasks files`");
  }
  VCP_TRY(drain_pipes(copies));
  for (const auto& [pipe, copy] : copies) {
    // The copy takes the place of the pipe, so that its path is an ordinary file from now on. It is
    // touched so that the order of the files' times does not depend on which command was faster.
    if (::futimens(copy.get(), nullptr) != 0 || ::dup2(copy.get(), pipe) < 0)
      return cannot_copy_pipe();
    call.paths.files.push_back(std::string(kSentPipeFolder) + std::to_string(pipe));
  }
  call.has_pipes = !copies.empty();
  return {};
}

void warn_of_renamed_pipes(const Call& call, const TaskResult& result) {
  if (!call.has_pipes) return;
  const auto quotes_name = [](std::string_view bytes) { return bytes.contains(kSentPipeFolder); };
  if (quotes_name(result.output) ||
      std::ranges::any_of(std::views::values(result.files), quotes_name))
    print_warning("the result names a pipe as /proc/self/fd/N, where your shell may say /dev/fd/N");
}

}  // namespace vcp::cli::exec

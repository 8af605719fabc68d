// SPDX-License-Identifier: Apache-2.0
#include "hub.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <system_error>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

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

/// Runs a program and returns its standard output. Its own messages go to standard error.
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

bool is_part_of_hub_name(std::string_view part) {
  const auto is_alphanumeric = [](unsigned char c) { return std::isalnum(c) != 0; };
  return !part.empty() && is_alphanumeric(static_cast<unsigned char>(part.front())) &&
         std::ranges::all_of(part, [&](unsigned char c) {
           return is_alphanumeric(c) || c == '-' || c == '_' || c == '.';
         });
}

}  // namespace

bool is_hub_name(std::string_view text) {
  const std::size_t slash = text.find('/');
  return slash != std::string_view::npos && is_part_of_hub_name(text.substr(0, slash)) &&
         is_part_of_hub_name(text.substr(slash + 1));
}

Result<fs::path> download_model(const std::string& name, std::span<const std::string_view> files) {
  std::vector<std::string> words{"hf", "download", name, "--quiet"};
  for (const std::string_view file : files) words.push_back("--include=" + std::string(file));
  const Result<std::string> output = output_of_program(words);
  if (!output) {
    const bool is_missing = output.error().code == Code::not_found;
    return fail(output.error().code,
                "'" + name + "' is not a folder, and downloading it from huggingface.co " +
                    (is_missing ? "needs the program hf: run `pipx install huggingface_hub`"
                                : "did not work: " + output.error().message));
  }
  // The folder is on the last line.
  const std::string lines = output->substr(0, output->find_last_not_of('\n') + 1);
  return fs::path(lines.substr(lines.rfind('\n') + 1));
}

Result<> check_download(const fs::path& file, std::string_view content) {
  // The cache links a large file to a blob that is named by the published SHA-256.
  std::error_code ignored;
  const fs::path blob = fs::read_symlink(file, ignored);
  const auto published = Digest::parse("sha256:" + blob.filename().string());
  if (!published || *published == sha256(content)) return {};
  return fail(Code::corrupt, file.string() +
                                 " is damaged: its SHA-256 is not the published one; fetch it "
                                 "again with `hf download --force-download`");
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include "files.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <iostream>
#include <system_error>

#include "base/output/warning.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kReadBytes = std::size_t{1} << 20;

/// How long to wait for the first byte before telling the user that vcp is reading standard input.
constexpr int kStdinHintDelayMs = 3'000;

std::unexpected<Error> failed(const std::string& name) {
  return fail(Code::io, name + ": " + std::generic_category().message(errno));
}

/// Reads the rest of an open file. `name` is used in error messages.
Result<std::string> read_rest(int descriptor, const std::string& name, std::size_t max_bytes) {
  std::string bytes;
  std::string part(kReadBytes, '\0');
  while (true) {
    const ssize_t count = ::read(descriptor, part.data(), part.size());
    if (count == 0) return bytes;
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return failed(name);
    bytes.append(part, 0, static_cast<std::size_t>(count));
    if (bytes.size() > max_bytes) {
      return fail(Code::too_large, name + ": is over " + std::to_string(max_bytes) + " bytes");
    }
  }
}

void print_hint_if_stdin_idle() {
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  if (::poll(&input, 1, kStdinHintDelayMs) == 0) {
    std::cerr << "vcp: reading standard input until it ends; if there is none, add </dev/null\n";
  }
}

}  // namespace

Result<std::string> read_file(const std::string& path, std::size_t max_bytes) {
  if (path == "-") {
    print_hint_if_stdin_idle();
    return read_rest(STDIN_FILENO, "standard input", max_bytes);
  }
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return failed(path);
  auto bytes = read_rest(file, path, max_bytes);
  ::close(file);
  return bytes;
}

Result<std::string> read_json_file(const std::string& path, std::size_t max_bytes) {
  VCP_TRY_ASSIGN(auto bytes, read_file(path, max_bytes));
  std::string converted;
  return std::string(as_utf8(bytes, converted));
}

Result<std::vector<std::string>> list_input_folder(const std::string& path) {
  namespace fs = std::filesystem;
  std::vector<std::string> names;
  std::vector<std::string> others;
  std::error_code error;
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    if (name.starts_with('.')) continue;
    if (!at->is_regular_file(error)) {
      others.push_back(name);
      continue;
    }
    if (!is_utf8(name)) return fail(Code::invalid, path + ": a file has a name that is not UTF-8");
    names.push_back(name);
  }
  if (error) return fail(Code::io, path + ": " + error.message());
  if (!others.empty()) {
    print_warning(path + ": folders and broken links get no task: " + list_names(others));
  }
  if (names.empty()) return fail(Code::invalid, path + ": there are no files in it");
  std::ranges::sort(names);
  return names;
}

bool has_standard_input() {
  struct stat status{};
  return ::fstat(STDIN_FILENO, &status) == 0 &&
         (S_ISREG(status.st_mode) || S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode));
}

Result<std::string> read_standard_input(std::size_t max_bytes) {
  const off_t place = ::lseek(STDIN_FILENO, 0, SEEK_CUR);
  auto bytes = read_file("-", max_bytes);
  if (place >= 0) (void)::lseek(STDIN_FILENO, place, SEEK_SET);
  return bytes;
}

}  // namespace vcp::cli

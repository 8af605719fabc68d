// SPDX-License-Identifier: Apache-2.0
#include "files.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <cerrno>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <system_error>

#include "base/output/warning.hpp"
#include "vcp/base/text/ascii.hpp"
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

Result<std::string> read_table_file(const std::string& path, std::size_t max_bytes,
                                    const std::string& encoding) {
  // Windows-1252 differs from Latin-1 only from 0x80 to 0x9F. A space marks an unused byte.
  // iconv is no option, because a static program cannot load its converters.
  constexpr std::u32string_view kWindows = U"€ ‚ƒ„…†‡ˆ‰Š‹Œ Ž  ‘’“”•–—˜™š›œ žŸ";
  std::string name = lower_case(encoding);
  std::erase_if(name, [](char c) { return c == '-' || c == '_'; });
  if (name.empty() || name == "utf8" || name == "utf8sig" || name == "utf16")
    return read_json_file(path, max_bytes);
  const bool is_windows = name == "windows1252" || name == "cp1252";
  if (!is_windows && name != "latin1" && name != "iso88591") {
    return fail(Code::invalid,
                "--encoding is windows-1252 or latin-1; convert other tables with `iconv -f " +
                    encoding + " -t utf-8`");
  }
  VCP_TRY_ASSIGN(const std::string bytes, read_file(path, max_bytes));
  std::string text;
  if (!foreign_encoding(bytes).empty()) return std::string(as_utf8(bytes, text));
  for (const char byte : bytes) {
    char32_t character = static_cast<unsigned char>(byte);
    if (is_windows && character >= 0x80 && character < 0xA0) {
      character = kWindows[character - 0x80];
      if (character == U' ') return fail(Code::invalid, path + " is not " + encoding);
    }
    boost::locale::utf::utf_traits<char>::encode(character, std::back_inserter(text));
  }
  if (text != bytes && is_utf8(bytes)) {
    print_warning(path + " looks like UTF-8, which " + encoding + " garbles; leave out --encoding");
  }
  return text;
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

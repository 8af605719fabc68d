// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/time.hpp"

#include <algorithm>
#include <array>
#include <cstring>

#include "vcp/base/text/ascii.hpp"

namespace vcp {
namespace {

using std::chrono::days;
using std::chrono::floor;
using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;
using std::chrono::sys_days;
using std::chrono::year_month_day;

using namespace std::chrono_literals;

/// The range of times that have a four-digit year.
constexpr Time kFirst = sys_days(0000y / 1 / 1);
constexpr Time kLast = sys_days(9999y / 12 / 31) + days(1) - Duration(1);

/// Writes `value`, which must be below 100, as two digits at `out`.
void put(char* out, unsigned value) {
  static constexpr auto kPairs = [] {
    std::array<std::array<char, 2>, 100> pairs{};
    for (unsigned i = 0; i < pairs.size(); ++i) {
      pairs[i] = {static_cast<char>('0' + i / 10), static_cast<char>('0' + i % 10)};
    }
    return pairs;
  }();
  std::memcpy(out, kPairs[value].data(), 2);
}

/// Consumes a text from left to right. After the first mismatch, `failed()` returns true.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : rest_(text) {}

  /// Reads a number of exactly `width` digits in the range [low, high].
  int number(std::size_t width, int low, int high) {
    int value = 0;
    for (std::size_t i = 0; i < width; ++i) value = value * 10 + digit();
    if (value < low || value > high) failed_ = true;
    return value;
  }

  void expect(char c) {
    if (!accept(c)) failed_ = true;
  }

  bool accept(char c) {
    if (rest_.empty() || rest_.front() != c) return false;
    rest_.remove_prefix(1);
    return true;
  }

  /// Reads the digits after the decimal point of a second, truncating to milliseconds.
  Duration fraction() {
    int milliseconds = digit() * 100;
    for (int unit = 10; !rest_.empty() && is_digit(rest_.front()); unit /= 10) {
      milliseconds += digit() * unit;
    }
    return Duration(milliseconds);
  }

  [[nodiscard]] bool failed() const { return failed_; }
  [[nodiscard]] bool at_end() const { return rest_.empty(); }

 private:
  int digit() {
    if (rest_.empty() || !is_digit(rest_.front())) {
      failed_ = true;
      return 0;
    }
    const int value = rest_.front() - '0';
    rest_.remove_prefix(1);
    return value;
  }

  std::string_view rest_;
  bool failed_ = false;
};

/// Reads an RFC 3339 time-offset: the amount by which the written time is ahead of UTC.
minutes scan_offset(Scanner& scanner) {
  if (scanner.accept('Z') || scanner.accept('z')) return minutes(0);
  const bool behind = scanner.accept('-');
  if (!behind) scanner.expect('+');
  const hours hour(scanner.number(2, 0, 23));
  scanner.expect(':');
  const minutes offset = hour + minutes(scanner.number(2, 0, 59));
  return behind ? -offset : offset;
}

}  // namespace

std::array<char, 24> rfc3339_text(Time time) {
  time = std::clamp(time, kFirst, kLast);
  const sys_days day = floor<days>(time);
  const year_month_day date(day);
  const auto year = static_cast<unsigned>(static_cast<int>(date.year()));
  const auto milliseconds = static_cast<unsigned>((time - day).count());
  const unsigned second = milliseconds / 1'000;

  std::array<char, 24> text;
  std::string_view("0000-00-00T00:00:00.000Z").copy(text.data(), text.size());
  put(&text[0], year / 100);
  put(&text[2], year % 100);
  put(&text[5], static_cast<unsigned>(date.month()));
  put(&text[8], static_cast<unsigned>(date.day()));
  put(&text[11], second / 3'600);
  put(&text[14], second / 60 % 60);
  put(&text[17], second % 60);
  text[20] = static_cast<char>('0' + milliseconds % 1'000 / 100);
  put(&text[21], milliseconds % 100);
  return text;
}

std::string to_rfc3339(Time time) {
  const auto text = rfc3339_text(time);
  return {text.begin(), text.end()};
}

std::optional<Time> parse_rfc3339(std::string_view text) {
  Scanner scanner(text);
  const std::chrono::year year(scanner.number(4, 0, 9999));
  scanner.expect('-');
  const std::chrono::month month(static_cast<unsigned>(scanner.number(2, 1, 12)));
  scanner.expect('-');
  const std::chrono::day day(static_cast<unsigned>(scanner.number(2, 1, 31)));
  if (!scanner.accept('t')) scanner.expect('T');
  const hours hour(scanner.number(2, 0, 23));
  scanner.expect(':');
  const minutes minute(scanner.number(2, 0, 59));
  scanner.expect(':');
  const seconds second(scanner.number(2, 0, 60));
  const Duration fraction = scanner.accept('.') ? scanner.fraction() : Duration(0);
  const minutes offset = scan_offset(scanner);

  const year_month_day date(year, month, day);
  if (scanner.failed() || !scanner.at_end() || !date.ok()) return std::nullopt;
  const auto whole = sys_days(date) + hour + minute + second - offset;
  if (second == 60s) {
    // A leap second occurs only at the end of a UTC month. As in POSIX, it maps to the next second.
    const sys_days next = floor<days>(whole);
    if (whole != next || year_month_day(next).day() != std::chrono::day(1)) return std::nullopt;
  }
  const Time time = whole + fraction;
  if (time < kFirst || time > kLast) return std::nullopt;
  return time;
}

Time SystemClock::now() const { return floor<Duration>(std::chrono::system_clock::now()); }

Time SystemClock::steady() const {
  return Time(floor<Duration>(std::chrono::steady_clock::now().time_since_epoch()));
}

}  // namespace vcp

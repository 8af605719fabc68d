// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/schedule.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <optional>
#include <string>
#include <string_view>

namespace vcp::node {

namespace {

constexpr std::chrono::minutes kDay = std::chrono::hours(24);

std::optional<int> two_digits(std::string_view text) {
  auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (text.size() != 2 || !std::ranges::all_of(text, is_digit)) return std::nullopt;
  return (text[0] - '0') * 10 + (text[1] - '0');
}

/// Parses "HH:MM", up to "24:00".
std::optional<std::chrono::minutes> parse_time_of_day(std::string_view text) {
  if (text.size() != 5 || text[2] != ':') return std::nullopt;
  auto hours = two_digits(text.substr(0, 2));
  auto minutes = two_digits(text.substr(3));
  if (!hours || !minutes || *minutes > 59) return std::nullopt;
  auto time = std::chrono::hours(*hours) + std::chrono::minutes(*minutes);
  if (time > std::chrono::hours(24)) return std::nullopt;
  return time;
}

/// Normalizes ranges such as "22:00 – 06:30", with the spaces and en dash of a word processor.
std::string plain_hours(std::string_view rule) {
  constexpr std::string_view kEnDash = "\u2013";
  std::string plain(rule);
  if (const auto at = plain.find(kEnDash); at != std::string::npos) {
    plain.replace(at, kEnDash.size(), "-");
  }
  std::erase(plain, ' ');
  return plain;
}

}  // namespace

Result<> Schedule::add(std::string_view rule) {
  if (rule == "idle") {
    idle_ = true;
    return {};
  }
  if (rule == "mains") {
    mains_ = true;
    return {};
  }
  const std::string hours = plain_hours(rule);
  const std::size_t dash = std::min(hours.find('-'), hours.size());
  const auto from = parse_time_of_day(std::string_view(hours).substr(0, dash));
  const auto until =
      parse_time_of_day(std::string_view(hours).substr(std::min(dash + 1, hours.size())));
  if (!from || !until || *from == *until) {
    return fail(Code::invalid,
                std::string(rule) + ": must be idle, mains or hours such as 22:00-06:30");
  }
  hours_.push_back({*from, *until});
  return {};
}

std::string Schedule::pause_reason(const Conditions& conditions) const {
  if (idle_ && !conditions.idle) return "the machine is in use";
  if (mains_ && !conditions.on_mains) return "on battery";
  const std::chrono::minutes now = conditions.time_of_day;
  const auto within = [now](const Hours& hours) {
    if (hours.from < hours.until) return now >= hours.from && now < hours.until;
    return now >= hours.from || now < hours.until;
  };
  if (hours_.empty() || std::ranges::any_of(hours_, within)) return {};
  const auto wait = [now](const Hours& hours) { return (hours.from - now + kDay) % kDay; };
  const std::chrono::minutes next = std::ranges::min_element(hours_, {}, wait)->from;
  std::string until = "00:00";
  const auto put = [&until](std::size_t at, std::int64_t value) {
    until[at] = static_cast<char>('0' + value / 10);
    until[at + 1] = static_cast<char>('0' + value % 10);
  };
  put(0, next / std::chrono::hours(1) % 24);
  put(3, next.count() % 60);
  return "outside of its owner's hours, until " + until;
}

std::chrono::minutes local_time_of_day(std::chrono::sys_seconds now) {
  std::time_t seconds = now.time_since_epoch().count();
  std::tm local{};
  tzset();  // localtime_r is not required to notice that the time zone has changed
  localtime_r(&seconds, &local);
  return std::chrono::hours(local.tm_hour) + std::chrono::minutes(local.tm_min);
}

}  // namespace vcp::node

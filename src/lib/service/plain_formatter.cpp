// SPDX-License-Identifier: Apache-2.0
#include "vcp/service/plain_formatter.hpp"

#include <spdlog/details/log_msg.h>

#include <string>
#include <string_view>
#include <utility>

#include "vcp/base/text/plain_text.hpp"
#include "vcp/service/systemd.hpp"

namespace vcp {
namespace {

systemd::Priority priority_of(spdlog::level::level_enum level) {
  switch (level) {
    case spdlog::level::critical:
      return systemd::Priority::critical;
    case spdlog::level::err:
      return systemd::Priority::error;
    case spdlog::level::warn:
      return systemd::Priority::warning;
    case spdlog::level::info:
      return systemd::Priority::info;
    default:
      return systemd::Priority::debug;
  }
}

class PlainFormatter final : public spdlog::formatter {
 public:
  explicit PlainFormatter(std::unique_ptr<spdlog::formatter> inner) : inner_(std::move(inner)) {}

  void format(const spdlog::details::log_msg& entry, spdlog::memory_buf_t& out) override {
    const std::string text = plain_text({entry.payload.data(), entry.payload.size()});
    spdlog::details::log_msg plain = entry;
    plain.payload = text;
    spdlog::memory_buf_t formatted;
    inner_->format(plain, formatted);
    const std::string line =
        systemd::with_priority(priority_of(entry.level), {formatted.data(), formatted.size()});
    out.append(line.data(), line.data() + line.size());
  }

  [[nodiscard]] std::unique_ptr<formatter> clone() const override {
    return std::make_unique<PlainFormatter>(inner_->clone());
  }

 private:
  const std::unique_ptr<spdlog::formatter> inner_;
};

}  // namespace

std::unique_ptr<spdlog::formatter> make_plain_formatter(
    std::unique_ptr<spdlog::formatter> formatter) {
  return std::make_unique<PlainFormatter>(std::move(formatter));
}

}  // namespace vcp

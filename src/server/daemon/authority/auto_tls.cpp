// SPDX-License-Identifier: Apache-2.0
#include "auto_tls.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <utility>

#include "authority_file.hpp"
#include "daemon/identity/data_directory.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/system/threads.hpp"
#include "vcp/base/try.hpp"

namespace vcp::daemon {
namespace {

constexpr std::chrono::seconds kRenewalCheckInterval{2};
constexpr std::chrono::minutes kRenewalRetryInterval{1};

/// Early enough that a client whose clock is weeks ahead still connects.
constexpr std::chrono::days kRenewalAge = kCertificateLifetime / 3;

/// A smaller step back is a correction, which the certificate's backdating covers.
constexpr std::chrono::hours kClockSetBack{1};

constexpr const char* kCertificateFile = "certificate.key";

bool needs_renewal(Duration age) { return age >= kRenewalAge || age < -kClockSetBack; }

/// Returns the names without the addresses of the machine's interfaces.
ServerNames chosen_names(const AutoTlsOptions& options) {
  ServerNames names = options.names;
  for (const char* loopback : {"localhost", "127.0.0.1", "::1"}) names.add(loopback);
  if (options.adds_host_name) names.add_host_name();
  return names;
}

/// Returns "" if the file is missing or unreadable, since a new certificate can take its place.
std::string read_kept_certificate(const std::filesystem::path& data_dir) {
  const auto text = read_short_file(data_dir / kCertificateFile);
  if (text) return text->value_or("");
  spdlog::warn("cannot read the last certificate: {}", text.error().message);
  return "";
}

/// Only warns of a failure, because a full disk must not stop a renewal.
void write_certificate_file(const std::filesystem::path& path, const std::string& text) {
  if (const Result<> written = replace_file(path, text); !written) {
    spdlog::warn("cannot keep the certificate on disk: {}", written.error().message);
  }
}

}  // namespace

void warn_of_open_domains(const AutoTlsOptions& options) {
  const ServerNames names = chosen_names(options);
  for (const std::string& host : names.hosts) {
    const std::optional<std::string> below = names.find_below(host);
    if (!below) continue;
    spdlog::warn(
        "tls_names: {0} is below {1}, so the authority can sign for the whole domain {1}, and "
        "browsers that have installed it would believe that. To prevent it, use only one of the "
        "two names",
        *below, host);
  }
}

AutoTls::AutoTls(AutoTlsOptions options)
    : options_(std::move(options)),
      certificate_(http::Certificate::issued_by([this] { return issue(); })) {}

Result<Digest> AutoTls::open(const std::optional<Digest>& recorded, const MeshId& mesh) {
  VCP_TRY_ASSIGN(const AuthorityKeys keys, open_authority(options_.data_dir, recorded, mesh));
  const Digest fingerprint = keys.current().fingerprint;
  const bool is_first = !renewal_.joinable();
  std::string kept = is_first ? read_kept_certificate(options_.data_dir) : "";
  {
    const MutexLock lock(mutex_);
    if (is_first) kept_ = std::move(kept);
    const bool is_in_use = authority_ && authority_->fingerprint == fingerprint &&
                           keys.keys.size() == keys_.keys.size();
    if (is_in_use) return fingerprint;
    keys_ = keys;
  }
  VCP_TRY(certificate_->reload());
  spdlog::info("the fingerprint of the certificate authority is {}", fingerprint.to_string());
  if (keys.keys.size() > 1) {
    spdlog::info("clients that trust {} still connect, until you run --retire-authority",
                 keys.keys.front().fingerprint.to_string());
  }
  if (is_first) {
    warn_of_open_domains(options_);
    renewal_ = std::jthread([this](const std::stop_token& stop) { renew_until(stop); });
  }
  return fingerprint;
}

std::optional<rest::Authority> AutoTls::authority() const {
  const MutexLock lock(mutex_);
  return authority_;
}

Result<http::TlsPem> AutoTls::issue() {
  const ServerNames names = current_names();
  const Time now = SystemClock().now();
  MutexLock lock(mutex_);
  if (keys_.keys.empty()) return fail(Code::unavailable, "the authority's key is not loaded yet");
  VCP_TRY_ASSIGN(IssuedCertificates issued, keep_or_renew(names, now));
  authority_ = {.fingerprint = keys_.current().fingerprint, .certificate = issued.authority};
  issued_for_ = names;
  issued_at_ = issued.issued_at;
  const bool is_new = std::exchange(kept_, issued.text) != issued.text;
  lock.unlock();  // Requests must not wait for the disk.

  // Writing an unchanged certificate too repairs lost files, and their permissions.
  write_certificate_file(options_.data_dir / kCertificateFile, issued.text);
  write_certificate_file(options_.data_dir / "authority.pem", issued.authority);
  spdlog::info("{} for {}, {}, valid until {}",
               is_new ? "issued a certificate" : "keeping the certificate",
               fmt::join(names.hosts, ", "), fmt::join(names.addresses, ", "),
               to_rfc3339(issued.issued_at + kCertificateLifetime));
  return std::move(issued.server);
}

Result<IssuedCertificates> AutoTls::keep_or_renew(const ServerNames& names, Time now) {
  if (kept_.empty()) return issue_certificates(keys_, names, now);
  Result<IssuedCertificates> last = read_certificates(kept_, keys_, names);
  if (last && !needs_renewal(now - last->issued_at)) return last;
  const std::string reason = last ? fmt::format("it was issued at {}, and the clock shows {}",
                                                to_rfc3339(last->issued_at), to_rfc3339(now))
                                  : last.error().message;
  const bool is_damaged = !last && last.error().code != Code::conflict;
  spdlog::log(is_damaged ? spdlog::level::warn : spdlog::level::info,
              "replacing {}, because {}; browsers that went past their warning will warn again",
              kCertificateFile, reason);
  return issue_certificates(keys_, names, now);
}

ServerNames AutoTls::current_names() {
  ServerNames names = chosen_names(options_);
  if (!names.add_machine_addresses()) {
    std::call_once(warned_of_addresses_, [] {
      spdlog::warn(
          "cannot list this machine's addresses; put those that browsers use in tls_names");
    });
  }
  return names;
}

bool AutoTls::is_due() {
  const ServerNames names = current_names();
  const MutexLock lock(mutex_);
  return names != issued_for_ || needs_renewal(SystemClock().now() - issued_at_);
}

void AutoTls::renew_until(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const Result<> renewed = is_due() ? certificate_->reload() : Result<>();
    if (!renewed) spdlog::error("keeping the old certificate: {}", renewed.error().message);
    sleep_for(renewed ? kRenewalCheckInterval : kRenewalRetryInterval, stop);
  }
}

}  // namespace vcp::daemon

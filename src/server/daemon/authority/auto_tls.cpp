// SPDX-License-Identifier: Apache-2.0
#include "auto_tls.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <utility>

#include "authority_file.hpp"
#include "certificates.hpp"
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

}  // namespace

AutoTls::AutoTls(AutoTlsOptions options)
    : options_(std::move(options)),
      certificate_(http::Certificate::issued_by([this] { return issue(); })) {}

Result<Digest> AutoTls::open(const std::optional<Digest>& recorded, const MeshId& mesh) {
  VCP_TRY_ASSIGN(const AuthorityKeys keys, open_authority(options_.data_dir, recorded, mesh));
  const Digest fingerprint = keys.current().fingerprint;
  {
    const MutexLock lock(mutex_);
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
  if (!renewal_.joinable()) {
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
  VCP_TRY_ASSIGN(IssuedCertificates issued, issue_certificates(keys_, names, now));
  authority_ = {.fingerprint = keys_.current().fingerprint, .certificate = issued.authority};
  issued_for_ = names;
  issued_at_ = now;
  lock.unlock();  // Requests must not wait for the disk.

  // A full disk must not stop the renewal.
  if (const auto kept = replace_file(options_.data_dir / "authority.pem", issued.authority);
      !kept) {
    spdlog::warn("cannot write the authority's certificate: {}", kept.error().message);
  }
  spdlog::info("issued a certificate for {}, {}, valid until {}", fmt::join(names.hosts, ", "),
               fmt::join(names.addresses, ", "), to_rfc3339(now + kCertificateLifetime));
  return std::move(issued.server);
}

ServerNames AutoTls::current_names() {
  ServerNames names = options_.names;
  for (const char* loopback : {"localhost", "127.0.0.1", "::1"}) names.add(loopback);
  if (options_.adds_host_name) names.add_host_name();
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
  const Duration age = SystemClock().now() - issued_at_;
  return names != issued_for_ || age >= kRenewalAge || age < -kClockSetBack;
}

void AutoTls::renew_until(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const Result<> renewed = is_due() ? certificate_->reload() : Result<>();
    if (!renewed) spdlog::error("keeping the old certificate: {}", renewed.error().message);
    sleep_for(renewed ? kRenewalCheckInterval : kRenewalRetryInterval, stop);
  }
}

}  // namespace vcp::daemon

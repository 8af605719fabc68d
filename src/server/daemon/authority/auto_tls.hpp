// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "authority_keys.hpp"
#include "certificates.hpp"
#include "rest/state.hpp"
#include "server_names.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/time.hpp"
#include "vcp/http/tls.hpp"

namespace vcp::daemon {

struct AutoTlsOptions {
  std::filesystem::path data_dir;
  ServerNames names;  ///< the machine's addresses are added to these
  bool adds_host_name = true;
};

/// Logs a warning for each name whose whole domain the authority can sign for.
void warn_of_open_domains(const AutoTlsOptions& options);

/// Keeps the server supplied with a certificate from the mesh's own authority. Issues a new one
/// when the names or the authorities change, when the last one is a month old, and when the clock
/// has been set back. Otherwise the last one stays, also across restarts, because a browser that
/// went past its warning accepts no other.
///
/// The key and its certificates share the file `certificate.key`, so a crash cannot part them.
class AutoTls {
 public:
  explicit AutoTls(AutoTlsOptions options);

  /// Returns the server's certificate, which is usable once open() has succeeded. This object must
  /// outlive its reloads.
  [[nodiscard]] const std::shared_ptr<http::Certificate>& certificate() const {
    return certificate_;
  }

  /// Reads the authority's keys as open_authority() does, and uses them from now on. Returns the
  /// current fingerprint. The first call starts a thread, so it must follow the Supervisor. Calls
  /// must not overlap.
  [[nodiscard]] Result<Digest> open(const std::optional<Digest>& recorded, const MeshId& mesh);

  /// Returns the authority in use, or nothing before open() has succeeded. Thread-safe.
  [[nodiscard]] std::optional<rest::Authority> authority() const;

 private:
  [[nodiscard]] Result<http::TlsPem> issue();
  [[nodiscard]] Result<IssuedCertificates> keep_or_renew(const ServerNames& names, Time now)
      VCP_REQUIRES(mutex_);
  [[nodiscard]] ServerNames current_names();
  [[nodiscard]] bool is_due();
  void renew_until(const std::stop_token& stop);

  const AutoTlsOptions options_;
  const std::shared_ptr<http::Certificate> certificate_;
  std::once_flag warned_of_addresses_;

  mutable Mutex mutex_;
  AuthorityKeys keys_ VCP_GUARDED_BY(mutex_);
  std::optional<rest::Authority> authority_ VCP_GUARDED_BY(mutex_);
  std::string kept_ VCP_GUARDED_BY(mutex_);  ///< what `certificate.key` should hold
  ServerNames issued_for_ VCP_GUARDED_BY(mutex_);
  Time issued_at_ VCP_GUARDED_BY(mutex_) = {};

  std::jthread renewal_;
};

}  // namespace vcp::daemon

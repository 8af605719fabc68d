// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/http/server.hpp"

namespace vcp::http {

class TlsContext;

/// A certificate chain and its key in PEM.
struct TlsPem {
  std::string chain;
  std::string key;
  /// Other chains of the same key, for clients that ask for these lower-case names (SNI).
  std::map<std::string, std::string> chains_by_name = {};
};

/// A certificate chain and its key, as last loaded successfully. It can outlive a server and be
/// passed to the next one. Thread-safe.
class Certificate {
 public:
  /// Reads the files. Fails with `invalid`, naming the file, if a file is unusable or the key does
  /// not match the certificate.
  [[nodiscard]] static Result<std::shared_ptr<Certificate>> load(TlsFiles files);

  /// Creates a certificate that each reload() gets from `issue`, one call at a time. It must be
  /// reloaded successfully before a server uses it.
  [[nodiscard]] static std::shared_ptr<Certificate> issued_by(
      std::function<Result<TlsPem>()> issue);

  /// Reloads the certificate for new connections. On failure, the old certificate remains in use.
  [[nodiscard]] Result<> reload();

  /// Returns the TLS context for new connections.
  [[nodiscard]] std::shared_ptr<TlsContext> context() const;

 private:
  Certificate(TlsFiles names, std::function<Result<TlsPem>()> source);

  const TlsFiles names_;  ///< for error messages
  const std::function<Result<TlsPem>()> source_;
  Mutex reloading_;
  mutable Mutex mutex_;
  std::shared_ptr<TlsContext> context_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::http

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <mutex>

#include "vcp/base/result.hpp"
#include "vcp/http/server.hpp"

namespace vcp::http {

class TlsContext;

/// A certificate chain and its key, as last read successfully from their files. It can outlive a
/// server and be passed to the next one. Thread-safe.
class Certificate {
 public:
  /// Reads the files. Fails with `invalid`, naming the file, if a file is unusable or the key does
  /// not match the certificate.
  [[nodiscard]] static Result<std::shared_ptr<Certificate>> load(TlsFiles files);

  /// Reloads the files for new connections. On failure, the old certificate remains in use.
  [[nodiscard]] Result<> reload();

  /// Returns the TLS context for new connections.
  [[nodiscard]] std::shared_ptr<TlsContext> context() const;

 private:
  explicit Certificate(TlsFiles files);

  const TlsFiles files_;
  mutable std::mutex mutex_;
  std::shared_ptr<TlsContext> context_;
};

}  // namespace vcp::http

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <mutex>

#include "vcp/base/result.hpp"
#include "vcp/http/server.hpp"

namespace vcp::http {

class TlsContext;

/// A certificate chain and its key, as they were when their files were last read successfully. It
/// can outlive a server and be passed to the next one. Thread-safe.
class Certificate {
 public:
  /// Reads the files. Fails with `invalid`, naming the file, if one is unusable or they do not
  /// belong together.
  [[nodiscard]] static Result<std::shared_ptr<Certificate>> load(TlsFiles files);

  /// Reads the files again, for new connections. After a failure, the old certificate stays.
  [[nodiscard]] Result<> reload();

  /// Returns what a new connection is to use.
  [[nodiscard]] std::shared_ptr<TlsContext> context() const;

 private:
  explicit Certificate(TlsFiles files);

  const TlsFiles files_;
  mutable std::mutex mutex_;
  std::shared_ptr<TlsContext> context_;
};

}  // namespace vcp::http

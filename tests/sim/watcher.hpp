// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>

#include "assembly/assembly.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::sim {

/// The records and the content that no fault can take back.
struct Durable {
  const store::Backend& records;
  std::function<Result<std::string>(const Digest&)> read_content;
};

/// Checks the promises of one feature. Promises tells it what happens.
class Watcher {
 public:
  virtual ~Watcher() = default;

  /// Follows a batch that has just become durable. Each batch is shown once, in order.
  virtual void stored(const store::Batch& batch, const Durable& durable) = 0;

  /// Checks a server that has loaded the durable state, and has done nothing yet.
  virtual void started(server::Assembly& parts) = 0;

  /// Checks that server whenever its readers may see something new.
  virtual void look(server::Assembly& parts, bool disk_failed) = 0;
};

}  // namespace vcp::sim

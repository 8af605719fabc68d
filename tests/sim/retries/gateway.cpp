// SPDX-License-Identifier: Apache-2.0
#include "gateway.hpp"

namespace vcp::sim {

Async<Result<server::SubmitTask>> Gateway::prepare(model::TaskSpec spec) {
  shared_.before_submission(server_.services.views, spec);
  // The promises count submissions by name.
  spec.name = *spec.name + " again " + std::to_string(++shared_.submissions);
  server::Module module{
      .digest = spec.module, .owner = spec.owner, .description = "{}", .created_at = {}};
  server::SubmitTask submit{.spec = std::move(spec), .module = std::move(module)};
  co_return submit;
}

Result<Gateway::Hold> Gateway::hold(std::string name) {
  std::weak_ptr<void>& current = shared_.holds[{&server_, std::move(name)}];
  if (!current.expired()) return fail(Code::conflict, "another request has the hold");
  Hold held = std::make_shared<bool>();
  current = held;
  return held;
}

}  // namespace vcp::sim

// SPDX-License-Identifier: Apache-2.0
#include "task.hpp"

#include <utility>

#include "vcp/base/try.hpp"

namespace vcp::server {

Async<Result<RetryTask>> prepare_retry(const Core& core, RetryGateway& gateway,
                                       const RetryRequest& asked, model::TaskPtr ended,
                                       RetryScope scope) {
  const auto plan = [&] { return plan_retry(core.views, *ended, asked.options, scope); };
  Result<model::TaskSpec> planned = co_await core.pools.quick.carry_on(plan);
  co_return co_await prepare_planned_retry(core, gateway, asked, ended, std::move(planned));
}

Async<Result<RetryTask>> prepare_planned_retry(const Core& core, RetryGateway& gateway,
                                               const RetryRequest& asked, model::TaskPtr ended,
                                               Result<model::TaskSpec> planned) {
  VCP_CO_TRY(planned);
  if (asked.has_options) VCP_CO_TRY(gateway.check_limits(*planned));
  VCP_CO_TRY_ASSIGN(auto submit, co_await gateway.prepare(std::move(*planned)));
  RetryTask retry{.ended = ended, .submit = std::move(submit), .start = RetryStart(asked.report)};
  const auto choose = [&] {
    return retry.start.choose(core.views, core.contents, ended, asked.options.resume,
                              retry.submit.spec);
  };
  if (ended->stretches) {
    VCP_CO_TRY(co_await core.coordinator.durable(ended->commit));
    VCP_CO_TRY(co_await core.pools.quick.run(choose));
  } else {
    VCP_CO_TRY(choose());  // There is nothing to read.
  }
  co_return retry;
}

}  // namespace vcp::server

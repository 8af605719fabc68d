// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "assembly/options.hpp"
#include "daemon/authority/auto_tls.hpp"
#include "daemon/witnesses/witnesses.hpp"
#include "rest/state.hpp"
#include "settings.hpp"
#include "vcp/base/result.hpp"
#include "vcp/client/guarded_http.hpp"
#include "vcp/http/server.hpp"

namespace vcp::daemon {

/// These convert the settings to each component's options. Errors name the invalid setting.
[[nodiscard]] Result<http::ServerOptions> server_options(const Settings& settings);
[[nodiscard]] Result<server::Options> coordinator_options(const Settings& settings);
[[nodiscard]] Result<WitnessOptions> witness_options(const Settings& settings);
[[nodiscard]] Result<client::GuardedHttp::Options> webhook_options(const Settings& settings);
[[nodiscard]] AutoTlsOptions auto_tls_options(const Settings& settings);
[[nodiscard]] rest::Limits api_limits(const Settings& settings);
[[nodiscard]] std::uint32_t io_threads(const Settings& settings);

/// Sets up logging to standard error, with the configured format and level.
void set_up_log(const Settings& settings);

}  // namespace vcp::daemon

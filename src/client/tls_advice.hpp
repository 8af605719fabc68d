// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/client/url.hpp"

/// Explains failures of TLS, and names the setting that helps.
namespace vcp::client {

/// Says what is wrong with the server's certificate. `verdict` is OpenSSL's, such as X509_V_OK.
[[nodiscard]] std::string certificate_problem(const Url& server, long verdict);

/// Whether libcurl's message for a failed handshake means that the server speaks no TLS.
[[nodiscard]] bool is_answer_without_tls(std::string_view message);

/// Suggests the other one of http and https, as the end of a message.
[[nodiscard]] std::string scheme_advice(const Url& server);

}  // namespace vcp::client

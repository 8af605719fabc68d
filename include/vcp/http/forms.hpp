// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/http/message.hpp"

// No route takes a multipart form, but many people upload files as one out of habit.
namespace vcp::http {

inline constexpr std::string_view kFormAdvice =
    "the body is a multipart form, which wraps a file in boundaries and headers; send the file "
    "alone, as curl does with --data-binary @FILE instead of -F";

[[nodiscard]] inline bool is_form(const Request& request) {
  const std::string type = lower_case(request.header("Content-Type"));
  // If curl is given another type for a form, it appends the boundary to that.
  return type.starts_with("multipart/form-data") || type.contains("boundary=");
}

/// Adds the advice to an error about a request's body, if that body is a form.
[[nodiscard]] inline Error with_form_advice(Error error, const Request& request) {
  const bool is_about_body = error.code == Code::invalid || error.code == Code::malformed ||
                             error.code == Code::unsupported_type;
  if (is_about_body && is_form(request)) error.message += " (" + std::string(kFormAdvice) + ")";
  return error;
}

}  // namespace vcp::http

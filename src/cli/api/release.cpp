// SPDX-License-Identifier: Apache-2.0
#include "release.hpp"

#include <string_view>

#include "responses.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

Result<bool> is_older_than(Session& session, Release release) {
  VCP_TRY_ASSIGN(const std::string version, string_member(session.get("/health"), "version"));
  std::string_view rest = version;
  const auto first = take_number<unsigned>(rest);
  // Every earlier release has a version of this form.
  if (!first || !rest.starts_with('.')) return false;
  return Release{*first, leading_number<unsigned>(rest.substr(1)).value_or(0)} < release;
}

Result<> require_release(Session& session, Release release, const std::string& subject,
                         const std::string& done) {
  VCP_TRY_ASSIGN(const bool is_older, is_older_than(session, release));
  if (!is_older) return {};
  return fail(Code::conflict,
              subject + " a coordinator of release " + std::to_string(release.major_number) + '.' +
                  std::to_string(release.minor_number) + ".0 or later, so nothing was " + done);
}

}  // namespace vcp::cli

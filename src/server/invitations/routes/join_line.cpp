// SPDX-License-Identifier: Apache-2.0
#include "join_line.hpp"

#include "vcp/base/text/shell_word.hpp"

namespace vcp::rest {

namespace {

/// Follows the secret inside its quotes, where vcp-node ignores it. csh cannot set a variable for a
/// command, and shows this in its error. It also takes the line break that follows a long word.
constexpr std::string_view kRemarkForCsh = " (in csh, start sh first)";

/// Returns code that sets $s to the script and $u to the first URL that served it, and exits unless
/// the script has the right hash. It needs no trusted certificate and no temporary file.
std::string fetch_script(const std::vector<std::string>& urls, const Digest& script,
                         bool has_own_authority) {
  std::string words;
  for (const std::string& url : urls) words += " " + shell_word(url);
  std::string code = R"(stop() { echo "$@" >&2; exit 1; }; has() { command -v $1 >/dev/null; }; )";
  code += R"(has sha256sum || stop Install sha256sum first.; )";
  // BusyBox has no -V, some builds of it crash on -T, and its own TLS may be too old for vcpd.
  code += R"(g="wget -qO- --no-check-certificate" b="For https, BusyBox may need openssl."; )";
  code += R"(wget -V >/dev/null 2>&1 && g="$g -t1 -T20" b=; has curl && g="curl -fsSkm20" b=; )";
  code += "has $g || stop Install curl or wget first.; ";
  code += "for u in" + words + R"(; do s=$($g "$u/join/install.sh") && break; )";
  code += R"(echo "Cannot reach $u" >&2; false; done || stop Is vcpd running there)";
  code += has_own_authority ? " with --auto-tls? $b; " : "? $b; ";
  code += R"(case $(printf "%s\n" "$s" | sha256sum) in )" + script.hex() + "*) ;; ";
  return code + "*) stop The script has changed. Ask for a new invitation.;; esac; ";
}

}  // namespace

std::string join_line(const JoinInstructions& instructions) {
  const auto& [invitation, urls, script, as_service] = instructions;
  std::string list;
  for (const std::string& url : urls) list += (list.empty() ? "" : ",") + url;
  std::string flags = script && urls.size() == 1 ? "" : " --coordinator " + shell_word(list);
  flags += as_service ? R"( --service "$@")" : R"( "$@")";

  const std::string code = script ? fetch_script(urls, *script, invitation.authority.has_value()) +
                                        R"(set -- "$u")" + flags + R"(; eval "$s")"
                                  : "exec vcp-node join" + flags;
  // Because $1 is not quoted, eval gets the code with spaces in place of any line breaks.
  return "VCP_INVITATION=" + shell_word(client::to_text(invitation).append(kRemarkForCsh)) +
         " sh -fc 'eval $1' sh " + shell_word("shift; " + code);
}

}  // namespace vcp::rest

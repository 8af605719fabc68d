// SPDX-License-Identifier: Apache-2.0
#include "kept_files.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "base/files/files.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

constexpr std::string_view kKeepFilesVariable = "VCP_KEEP_FILES";

/// Searches the module for the variable's name, because those of release 0.5.0 have no other mark.
Result<bool> reads_keep_files_variable(Session& session, const std::string& module_id) {
  bool is_found = false;
  std::string window;
  const auto search = [&](std::string_view part) -> Result<> {
    window.erase(0, window.size() - std::min(window.size(), kKeepFilesVariable.size()));
    is_found = is_found || window.append(part).contains(kKeepFilesVariable);
    return {};
  };
  VCP_TRY(session.download("/modules/" + client::percent_encode(module_id) + "/content", search,
                           std::chrono::minutes(5), kMaxModuleBytes));
  return is_found;
}

}  // namespace

void declare_keep_files(CLI::App& app, std::string& folder) {
  app.add_option(
         "--keep-files", folder,
         "like --out, but also keep what a program from vcp-build writes into its working folder")
      ->type_name("FOLDER")
      ->check([](const std::string& value) {
        const bool is_folder =
            !value.empty() && value != "true" && value != "false" && !value.starts_with("--");
        return is_folder ? "" : "needs the folder for the results, such as \"results\"";
      });
}

Result<> ask_to_keep_files(Session& session, const std::string& module_id, Submission& pattern) {
  if (pattern.segments) {
    return fail(Code::invalid, "--keep-files does not work with --segments; use --checkpoints");
  }
  VCP_TRY_ASSIGN(const bool can_keep, reads_keep_files_variable(session, module_id));
  if (!can_keep) {
    return fail(Code::invalid,
                "--keep-files needs a program from vcp-build, and " + pattern.module +
                    " is not one; let it write below /out, and use --out-mb N with --out FOLDER");
  }
  pattern.out_mb = pattern.out_mb.value_or(kDefaultOutMb);
  pattern.scratch_mb = pattern.scratch_mb.value_or(kDefaultOutMb);
  const std::string assignment = std::string(kKeepFilesVariable) + "=";
  std::erase_if(pattern.env, [&](const std::string& pair) { return pair.starts_with(assignment); });
  pattern.env.push_back(assignment + "1");
  return {};
}

}  // namespace vcp::cli

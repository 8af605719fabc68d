// SPDX-License-Identifier: Apache-2.0
#include "install.hpp"

#include <filesystem>
#include <iostream>

#include "base/files/files.hpp"
#include "base/files/output_file.hpp"
#include "sandbox_files.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/text/shell_word.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exec {
namespace {

constexpr std::string_view kScriptStart =
    "#!/bin/sh\n# Written by vcp exec --install. Nodes can read the files that it sends.\n";
constexpr std::size_t kMaxScriptBytes = std::size_t{1} << 20;

std::string absolute_word(const std::string& path) {
  std::error_code ignored;
  return shell_word(std::filesystem::absolute(path, ignored).string());
}

/// Returns the file that has the connection's token, or "" if it comes from elsewhere. vcp looks
/// for a local coordinator's token only if no server is named, and a script names one.
std::string token_file_of(const ConnectionSettings& settings, const std::string& token) {
  if (!settings.token_file.empty() || token.empty()) return settings.token_file;
  for (const char* file : {"vcp-data/admin.token", "/var/lib/vcpd/admin.token"}) {
    if (read_file(file, kMaxScriptBytes).value_or("").contains(token)) return file;
  }
  return {};
}

std::string connection_flags(const ConnectionSettings& settings,
                             const client::SessionOptions& connection) {
  std::string flags = " --server " + shell_word(connection.server);
  const std::string token_file = token_file_of(settings, connection.token);
  if (!token_file.empty()) flags += " --token-file " + absolute_word(token_file);
  if (!connection.ca_file.empty()) flags += " --ca-file " + absolute_word(connection.ca_file);
  if (!settings.ca_fingerprint.empty())
    flags += " --ca-fingerprint " + shell_word(settings.ca_fingerprint);
  return flags;
}

Result<std::string> module_word(const std::string& module) {
  if (FileStamp::of(module).value_or(FileStamp()).is_file()) return absolute_word(module);
  if (module.empty() || tool_name(module) != module)
    return fail(Code::not_found, "there is no file '" + module + "'");
  return shell_word(module);
}

}  // namespace

Result<> install_tools(const std::string& folder, const std::vector<std::string>& modules,
                       const ConnectionSettings& settings, const std::string& flags) {
  VCP_TRY_ASSIGN(const auto connection, find_connection(settings));
  const std::string start = std::string(kScriptStart) + "exec " +
                            shell_word(real_path("/proc/self/exe")) + " exec" +
                            connection_flags(settings, connection) + flags + ' ';
  std::map<std::string, std::string> scripts;
  for (const std::string& module : modules) {
    VCP_TRY_ASSIGN(const std::string word, module_word(module));
    const std::string path = std::filesystem::path(folder) / tool_name(module);
    if (FileStamp::of(path) &&
        !read_file(path, kMaxScriptBytes).value_or("").starts_with(kScriptStart)) {
      return fail(Code::conflict, path + " exists, and vcp exec --install did not write it");
    }
    if (!scripts.emplace(path, start + word + " -- \"$@\"\n").second)
      return fail(Code::invalid, "two modules would be installed as " + path);
  }
  VCP_TRY(make_folder(folder));
  for (const auto& [path, script] : scripts) {
    VCP_TRY(write_file(path, script, ACCESSPERMS));
    std::cerr << "vcp: " << plain_text(path + " runs on " + connection.server) << '\n';
  }
  std::cerr << "vcp: nodes can read what is sent: the arguments, the input, the files that "
               "arguments name, and their NAME.* neighbours\n";
  return {};
}

}  // namespace vcp::cli::exec

// SPDX-License-Identifier: Apache-2.0
#include "exported.hpp"

#include <filesystem>
#include <optional>
#include <system_error>

#include "base/options.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

constexpr const char* kExportedFolderOptions = "For an exported folder";

/// Also accepts the bare digits, which `sha256sum manifest.json` prints.
std::optional<Digest> parse_cited_hash(const std::string& text) {
  return Digest::parse(text.contains(':') ? text : "sha256:" + text);
}

}  // namespace

bool is_folder_or_zip(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored))
    return std::filesystem::is_directory(path, ignored);
  const Result<MappedFile> file = MappedFile::open(path);
  return file && file->bytes().starts_with("PK\3\4");
}

void declare_expected_hash(CLI::App& verb, std::string& hash) {
  begin_options(verb, kExportedFolderOptions);
  verb.add_option("--expect", hash, "the hash that the export printed")
      ->option_text("HASH")
      ->check([](const std::string& text) {
        return parse_cited_hash(text) ? "" : "is not a SHA-256 hash";
      });
}

std::string find_unsuitable_option(const CLI::App& verb, bool is_folder,
                                   std::set<std::string> common) {
  common.insert({"--key", "--witness", "--witnesses"});
  for (const CLI::Option* option : verb.get_options()) {
    const std::string name = option->get_name();
    if (option->count() == 0 || !option->nonpositional() || common.contains(name)) continue;
    if (is_folder == (option->get_group() == kExportedFolderOptions)) continue;
    return name + (is_folder ? " does not apply" : " applies only") +
           " to a folder from `vcp receipts export`";
  }
  return "";
}

Result<exports::CheckedFolder> check_exported(Session& session, const std::string& path,
                                              const std::string& expected_hash,
                                              const TrustArguments& trust) {
  std::optional<log::TrustPolicy> policy;
  if (has_log_key(trust)) {
    VCP_TRY_ASSIGN(policy, read_policy(session, trust));
  } else if (!trust.witnesses.empty()) {
    return fail(Code::invalid, "--witness needs --key, or VCP_LOG_KEY");
  }
  return exports::check_folder(path, parse_cited_hash(expected_hash), policy);
}

}  // namespace vcp::cli

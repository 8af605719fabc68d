// SPDX-License-Identifier: Apache-2.0
#include "hub.hpp"

#include <algorithm>
#include <cctype>
#include <system_error>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/system/child_process.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

bool is_part_of_hub_name(std::string_view part) {
  const auto is_alphanumeric = [](unsigned char c) { return std::isalnum(c) != 0; };
  return !part.empty() && is_alphanumeric(static_cast<unsigned char>(part.front())) &&
         std::ranges::all_of(part, [&](unsigned char c) {
           return is_alphanumeric(c) || c == '-' || c == '_' || c == '.';
         });
}

}  // namespace

bool is_hub_name(std::string_view text) {
  const std::size_t slash = text.find('/');
  return slash != std::string_view::npos && is_part_of_hub_name(text.substr(0, slash)) &&
         is_part_of_hub_name(text.substr(slash + 1));
}

Result<fs::path> download_model(const std::string& name, std::span<const std::string_view> files) {
  std::vector<std::string> words{"hf", "download", name, "--quiet"};
  for (const std::string_view file : files) words.push_back("--include=" + std::string(file));
  const Result<std::string> output = output_of_program(words);
  if (!output) {
    const bool is_missing = output.error().code == Code::not_found;
    return fail(output.error().code,
                "'" + name + "' is not a folder, and downloading it from huggingface.co " +
                    (is_missing ? "needs the program hf: run `pipx install huggingface_hub`"
                                : "did not work: " + output.error().message));
  }
  // The folder is on the last line.
  const std::string lines = output->substr(0, output->find_last_not_of('\n') + 1);
  return fs::path(lines.substr(lines.rfind('\n') + 1));
}

Result<> check_download(const fs::path& file, std::string_view content) {
  // The cache links a large file to a blob that is named by the published SHA-256.
  std::error_code ignored;
  const fs::path blob = fs::read_symlink(file, ignored);
  const auto published = Digest::parse("sha256:" + blob.filename().string());
  if (!published || *published == sha256(content)) return {};
  return fail(Code::corrupt, file.string() +
                                 " is damaged: its SHA-256 is not the published one; fetch it "
                                 "again with `hf download --force-download`");
}

}  // namespace vcp::cli

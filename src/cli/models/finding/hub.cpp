// SPDX-License-Identifier: Apache-2.0
#include "hub.hpp"

#include <algorithm>
#include <sstream>
#include <system_error>

#include "base/files/files.hpp"
#include "base/files/output_file.hpp"
#include "layout.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/system/child_process.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxListingBytes = std::size_t{64} << 20;

/// Prints a revision's files as newer clients cache them. An old `hf` cannot list them, but its
/// library can. The current folder leaves the path, because the user's files could hide modules.
constexpr const char* kListingScript = R"(
import sys
sys.path[:] = filter(None, sys.path)
try:
    import json, huggingface_hub
    name, commit = sys.argv[1].split("@")
    tree = huggingface_hub.HfApi().list_repo_tree(name, revision=commit, recursive=True)
    print(json.dumps({"files": {it.path: {"size": it.size} for it in tree if hasattr(it, "size")}}))
except Exception:
    sys.exit(1)
)";

/// Returns whether the text is up to `most` plain names with slashes between them.
bool is_hub_path(std::string_view text, int most) {
  const auto is_alphanumeric = [](char c) { return is_alpha(c) || is_digit(c); };
  const std::size_t slash = text.find('/');
  const std::string_view part = text.substr(0, slash);
  const bool is_plain =
      !part.empty() && is_alphanumeric(part.front()) && std::ranges::all_of(part, [&](char c) {
        return is_alphanumeric(c) || c == '-' || c == '_' || c == '.';
      });
  if (!is_plain || slash == std::string_view::npos) return is_plain;
  return most > 1 && is_hub_path(text.substr(slash + 1), most - 1);
}

std::vector<std::string> download_command(const std::string& name) {
  const std::size_t at = name.find('@');
  std::vector<std::string> words{"hf", "download", name.substr(0, at), "--quiet"};
  if (at != std::string::npos) words.push_back("--revision=" + name.substr(at + 1));
  return words;
}

/// Reads the list that newer clients keep of each revision that the hub has described to them.
std::optional<FileSizes> files_in_tree(const Result<std::string>& text) {
  if (!text) return std::nullopt;
  json::Document document;
  const auto tree = document.parse(*text);
  const auto entries = tree ? tree->find("files") : std::nullopt;
  if (!entries || !entries->is(json::Kind::object)) return std::nullopt;
  FileSizes files;
  for (const auto& [path, entry] : *entries) {
    const auto size = entry.find("size");
    files.emplace(path, size ? size->as_uint64() : std::nullopt);
  }
  return files;
}

/// Takes a model's files from the first word of each line.
FileSizes files_in_table(const std::string& table) {
  const ModelLayout& layout = model_layout();
  FileSizes files;
  std::istringstream lines(table);
  for (std::string line; std::getline(lines, line);) {
    const std::string path = line.substr(0, line.find_first_of(" \t"));
    if (matches_pattern(path, layout.small_files) || matches_pattern(path, layout.weights)) {
      files.emplace(path, std::nullopt);
    }
  }
  return files;
}

}  // namespace

bool is_hub_name(std::string_view text) {
  constexpr int kMaxRevisionParts = 8;  // as in refs/pr/7
  const std::size_t at = text.find('@');
  return is_hub_path(text.substr(0, at), 2) &&
         (at == std::string_view::npos || is_hub_path(text.substr(at + 1), kMaxRevisionParts));
}

bool has_old_hub_client() {
  static const bool kIsOld =
      output_of_program({"hf", "version"}).value_or("").contains("version: 0.");
  return kIsOld;
}

Result<fs::path> download_model(const std::string& name, const std::vector<std::string>& patterns) {
  std::vector<std::string> words = download_command(name);
  // An old client keeps only the last --include, but takes several patterns after it.
  const bool is_old = has_old_hub_client();
  if (is_old) words.emplace_back("--include");
  for (const std::string& pattern : patterns)
    words.push_back((is_old ? "" : "--include=") + pattern);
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
  if (lines.empty()) return fail(Code::io, "hf did not say where it has put '" + name + "'");
  return fs::path(lines.substr(lines.rfind('\n') + 1));
}

std::string cached_commit(const fs::path& folder) {
  return folder.parent_path().filename() == "snapshots" ? folder.filename().string() : "";
}

std::string pinned_name(const std::string& name, const fs::path& folder) {
  const std::string commit = cached_commit(folder);
  return commit.empty() ? name : name.substr(0, name.find('@')) + "@" + commit;
}

std::optional<FileSizes> list_revision(const std::string& name, const fs::path& folder) {
  const fs::path repository = folder.parent_path().parent_path();
  const std::string commit = cached_commit(folder);
  // Only the newest clients keep a list. For the others we keep one, with sizes or only with names.
  const std::string record = (repository / (".ambient-vcp-" + commit)).string();
  for (const std::string& tree : {(repository / "trees" / commit).string(), record}) {
    if (auto files = files_in_tree(read_file(tree + ".json", kMaxListingBytes))) return files;
  }
  FileSizes files = files_in_table(read_file(record, kMaxListingBytes).value_or(""));
  if (!files.empty()) return files;
  if (has_old_hub_client()) {
    const auto tree =
        output_of_program({"python3", "-c", kListingScript, pinned_name(name, folder)});
    if (tree) (void)write_file(record + ".json", *tree, 0666);
    return files_in_tree(tree);
  }
  std::vector<std::string> words = download_command(pinned_name(name, folder));
  words.emplace_back("--dry-run");
  files = files_in_table(output_of_program(words).value_or(""));
  if (files.empty()) return std::nullopt;
  std::string lines;
  for (const auto& [path, size] : files) lines += path + "\n";
  (void)write_file(record, lines, 0666);  // If the cache is read-only, the hub is asked again.
  return files;
}

Result<> check_download(const fs::path& file, const Digest& content) {
  // The cache links a large file to a blob that is named by the published SHA-256.
  std::error_code ignored;
  const fs::path blob = fs::read_symlink(file, ignored);
  const auto published = Digest::parse("sha256:" + blob.filename().string());
  if (!published || *published == content) return {};
  return fail(Code::corrupt, file.string() +
                                 " is damaged: its SHA-256 is not the published one; fetch it "
                                 "again with `hf download --force-download`");
}

}  // namespace vcp::cli

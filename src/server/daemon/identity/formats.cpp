// SPDX-License-Identifier: Apache-2.0
#include "formats.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::daemon {
namespace {

constexpr std::string_view kMeshWord = "mesh ";
constexpr std::string_view kMeshComment = "# mesh ";
constexpr std::string_view kEndWord = "end ";
constexpr std::string_view kCommitWord = "commit ";
constexpr std::string_view kAuthorityWord = "authority ";
constexpr std::string_view kInDirectory = "records in this directory";
constexpr std::string_view kInDatabase = "records in a database";
constexpr std::size_t kMeshIdDigits = 32;

/// Returns the id if the line consists of `prefix` and an id.
std::optional<MeshId> mesh_after(std::string_view prefix, std::string_view line) {
  if (!line.starts_with(prefix)) return std::nullopt;
  line.remove_prefix(prefix.size());
  const bool is_id = line.size() == kMeshIdDigits &&
                     line.find_first_not_of("0123456789abcdef") == std::string_view::npos;
  return is_id ? std::optional<MeshId>(line) : std::nullopt;
}

/// Returns the number if the line consists of `prefix` and a number.
std::optional<std::uint64_t> number_after(std::string_view prefix, std::string_view line) {
  if (!line.starts_with(prefix)) return std::nullopt;
  return parse_number(line.substr(prefix.size()));
}

std::string end_lines(const std::vector<std::string>& logs) {
  std::string lines;
  for (const std::string& name : logs) lines += fmt::format("{}{}\n", kEndWord, name);
  return lines;
}

std::string mesh_line(std::string_view prefix, const MeshId& mesh) {
  return mesh.empty() ? std::string() : fmt::format("{}{}\n", prefix, mesh);
}

}  // namespace

std::vector<std::string_view> nonempty_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    const std::size_t last = line.find_last_not_of(" \t\r");
    if (last != std::string_view::npos) lines.push_back(line.substr(0, last + 1));
  }
  return lines;
}

MeshId mesh_id_from(const Digest& digest) { return digest.hex().substr(0, kMeshIdDigits); }

std::string to_text(const Label& label) {
  std::string text = mesh_line(kMeshWord, label.mesh);
  if (label.place) {
    text += *label.place == StoreLocation::database ? kInDatabase : kInDirectory;
    text += '\n';
  }
  return text;
}

Result<Label> parse_label(std::string_view text) {
  Label label;
  for (const std::string_view line : nonempty_lines(text)) {
    if (auto mesh = mesh_after(kMeshWord, line)) {
      label.mesh = std::move(*mesh);
    } else if (line == kInDirectory || line == kInDatabase) {
      label.place = line == kInDatabase ? StoreLocation::database : StoreLocation::directory;
    } else {
      return fail(Code::malformed, "it is not a valid mesh label");
    }
  }
  return label;
}

Result<KeyFile> parse_key_file(std::string_view text) {
  KeyFile file;
  for (const std::string_view line : nonempty_lines(text)) {
    if (auto mesh = mesh_in_comment(line)) {
      if (!file.mesh.empty() && file.mesh != *mesh) {
        return fail(Code::malformed, "it contains keys of two meshes");
      }
      file.mesh = std::move(*mesh);
    }
    if (line.starts_with('#')) continue;
    VCP_TRY_ASSIGN(auto key, log::SignerKey::parse(line));
    if (!file.keys.empty() && key.verifier().name != file.keys.front().verifier().name) {
      return fail(Code::malformed, "all keys of a log must have the same name");
    }
    file.keys.push_back(std::move(key));
  }
  if (file.keys.empty()) return fail(Code::malformed, "it contains no key");
  return file;
}

std::string key_file_comment(const MeshId& mesh) { return mesh_line(kMeshComment, mesh); }

std::optional<MeshId> mesh_in_comment(std::string_view line) {
  return mesh_after(kMeshComment, line);
}

std::string to_text(const SharedNote& note) {
  // The keys come first, because release 0.2.0 shows the first line as a key.
  std::string text = verifier_lines(note.keys) + mesh_line(kMeshWord, note.mesh);
  if (note.commit > 0) text += fmt::format("{}{}\n", kCommitWord, note.commit);
  if (note.authority) text += fmt::format("{}{}\n", kAuthorityWord, note.authority->to_string());
  return text + end_lines(note.logs_to_end);
}

SharedNote parse_shared_note(std::string_view text) {
  SharedNote note;
  for (const std::string_view line : nonempty_lines(text)) {
    if (auto mesh = mesh_after(kMeshWord, line)) {
      note.mesh = std::move(*mesh);
    } else if (const auto commit = number_after(kCommitWord, line)) {
      note.commit = *commit;
    } else if (line.starts_with(kEndWord)) {
      note.logs_to_end.emplace_back(line.substr(kEndWord.size()));
    } else if (line.starts_with(kAuthorityWord)) {
      note.authority = Digest::parse(line.substr(kAuthorityWord.size()));
    } else if (auto key = log::VerifierKey::parse(line)) {
      note.keys.push_back(std::move(*key));
    }
  }
  return note;
}

std::string verifier_lines(const std::vector<log::VerifierKey>& keys) {
  std::string lines;
  for (const log::VerifierKey& key : keys) lines += key.to_string() + '\n';
  return lines;
}

std::string to_text(const Progress& progress) {
  return fmt::format("{}{}{}\n{}", log::to_text(progress.checkpoint), kCommitWord, progress.commit,
                     end_lines(progress.earlier_logs));
}

Result<Progress> parse_progress(std::string_view text) {
  VCP_TRY_ASSIGN(auto checkpoint, log::parse_checkpoint(text));
  Progress progress{.checkpoint = std::move(checkpoint)};
  for (const std::string_view line : nonempty_lines(text)) {
    progress.commit = number_after(kCommitWord, line).value_or(progress.commit);
    if (line.starts_with(kEndWord))
      progress.earlier_logs.emplace_back(line.substr(kEndWord.size()));
  }
  if (to_text(progress) != text) return fail(Code::malformed, "its last lines cannot be read");
  return progress;
}

std::string to_text(const Witnessed& witnessed) {
  std::string text = witnessed.log_name + '\n';
  for (const auto& [key, size] : witnessed.lines) text += fmt::format("{} {}\n", key, size);
  return text;
}

Result<Witnessed> parse_witnessed(std::string_view text) {
  const std::vector<std::string_view> lines = nonempty_lines(text);
  if (lines.size() < 2) return fail(Code::malformed, "it names no witness");
  Witnessed witnessed{.log_name = std::string(lines.front())};
  for (const std::string_view line : std::span(lines).subspan(1)) {
    const std::string_view key = line.substr(0, line.find(' '));
    const std::optional<std::uint64_t> size = number_after(line.substr(0, key.size() + 1), line);
    if (!size) return fail(Code::malformed, "a line lacks the size");
    witnessed.lines.push_back({.key = std::string(key), .size = *size});
  }
  return witnessed;
}

}  // namespace vcp::daemon

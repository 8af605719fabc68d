// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/checkpoint.hpp"
#include "vcp/log/note.hpp"

/// The short texts in which the parts of a mesh say which mesh they belong to, and how far it has
/// come. docs/storage.md describes them. The parsers fail with `malformed`.
namespace vcp::daemon {

/// 32 hexadecimal digits. It is empty where the mesh is not known, as in release 0.2.0.
using MeshId = std::string;

[[nodiscard]] MeshId mesh_id_from(const Digest& digest);

/// Where the records of a mesh are.
enum class Place : std::uint8_t { directory, database };

/// The file `mesh` of the data directory, of `store/` and of `content/`.
struct Label {
  MeshId mesh = {};
  std::optional<Place> place = {};  ///< only in the data directory's own label

  friend bool operator==(const Label&, const Label&) = default;
};

[[nodiscard]] std::string to_text(const Label& label);
[[nodiscard]] Result<Label> parse_label(std::string_view text);

/// The file `log.key`. All keys have the same name.
struct KeyFile {
  std::vector<log::SignerKey> keys;
  MeshId mesh;  ///< set once the keys have been used
};

[[nodiscard]] Result<KeyFile> parse_key_file(std::string_view text);

/// The comment line by which a key file names its mesh.
[[nodiscard]] std::string key_file_comment(const MeshId& mesh);

/// The note that the leader leaves in the database for the other coordinators.
struct SharedNote {
  std::vector<log::VerifierKey> keys = {};  ///< those that sign the log
  MeshId mesh = {};
  std::uint64_t commit = 0;                   ///< the last one when the note was written
  std::vector<std::string> logs_to_end = {};  ///< names of logs that must not be continued

  friend bool operator==(const SharedNote&, const SharedNote&) = default;
};

[[nodiscard]] std::string to_text(const SharedNote& note);

/// Ignores lines that it does not know, which a later version may add.
[[nodiscard]] SharedNote parse_shared_note(std::string_view text);

/// The keys as verifiers know them, one per line.
[[nodiscard]] std::string verifier_lines(const std::vector<log::VerifierKey>& keys);

/// The file `checkpoint`: the newest state of the mesh that a coordinator has seen.
struct Progress {
  log::Checkpoint checkpoint;
  std::uint64_t commit = 0;
  std::vector<std::string> earlier_logs = {};  ///< the names of those that are known to have ended

  friend bool operator==(const Progress&, const Progress&) = default;
};

[[nodiscard]] std::string to_text(const Progress& progress);
[[nodiscard]] Result<Progress> parse_progress(std::string_view text);

}  // namespace vcp::daemon

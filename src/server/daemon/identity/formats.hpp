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

/// The small text formats that record which mesh each part belongs to, and how far that mesh has
/// progressed. The manual's storage page describes them. The parsers fail with `malformed`.
namespace vcp::daemon {

/// Returns the non-empty lines, without any trailing whitespace that an editor may have left.
[[nodiscard]] std::vector<std::string_view> nonempty_lines(std::string_view text);

/// A mesh's id: 32 hexadecimal digits, or empty if it is unknown, as in data from release 0.2.0.
using MeshId = std::string;

[[nodiscard]] MeshId mesh_id_from(const Digest& digest);

/// The location of a mesh's records.
enum class StoreLocation : std::uint8_t { directory, database };

/// The contents of the file `mesh` in the data directory, in `store/` and in `content/`.
struct Label {
  MeshId mesh = {};
  std::optional<StoreLocation> place = {};  ///< only in the data directory's own label

  friend bool operator==(const Label&, const Label&) = default;
};

[[nodiscard]] std::string to_text(const Label& label);
[[nodiscard]] Result<Label> parse_label(std::string_view text);

/// The contents of the file `log.key`. All keys have the same name.
struct KeyFile {
  std::vector<log::SignerKey> keys;
  MeshId mesh;  ///< set once the keys have been used
};

[[nodiscard]] Result<KeyFile> parse_key_file(std::string_view text);

/// Returns the comment line that records the mesh id in a key file.
[[nodiscard]] std::string key_file_comment(const MeshId& mesh);

/// Returns the mesh id if the line is such a comment.
[[nodiscard]] std::optional<MeshId> mesh_in_comment(std::string_view line);

/// The note that the leader leaves in the database for the other coordinators.
struct SharedNote {
  std::vector<log::VerifierKey> keys = {};  ///< the keys that sign the log
  MeshId mesh = {};
  std::uint64_t commit = 0;                   ///< the latest commit when the note was written
  std::vector<std::string> logs_to_end = {};  ///< names of logs that must not be continued
  std::optional<Digest> authority = {};  ///< the fingerprint of the mesh's certificate authority

  friend bool operator==(const SharedNote&, const SharedNote&) = default;
};

[[nodiscard]] std::string to_text(const SharedNote& note);

/// Parses a note. Unknown lines, which a later version may add, are ignored.
[[nodiscard]] SharedNote parse_shared_note(std::string_view text);

/// Returns the verifier keys as text, one per line.
[[nodiscard]] std::string verifier_lines(const std::vector<log::VerifierKey>& keys);

/// The contents of the file `checkpoint`: the newest mesh state that a coordinator has seen.
struct Progress {
  log::Checkpoint checkpoint;
  std::uint64_t commit = 0;
  std::vector<std::string> earlier_logs = {};  ///< names of logs known to have ended

  friend bool operator==(const Progress&, const Progress&) = default;
};

[[nodiscard]] std::string to_text(const Progress& progress);
[[nodiscard]] Result<Progress> parse_progress(std::string_view text);

/// The contents of the file `witnessed`: the size of the last tree that each witness cosigned.
struct Witnessed {
  struct Line {
    std::string key;
    std::uint64_t size = 0;

    friend bool operator==(const Line&, const Line&) = default;
  };

  std::string log_name;
  std::vector<Line> lines = {};

  friend bool operator==(const Witnessed&, const Witnessed&) = default;
};

[[nodiscard]] std::string to_text(const Witnessed& witnessed);
[[nodiscard]] Result<Witnessed> parse_witnessed(std::string_view text);

}  // namespace vcp::daemon

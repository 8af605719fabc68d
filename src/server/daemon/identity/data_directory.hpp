// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "formats.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"

namespace vcp::daemon {

/// The parts of a mesh that a data directory holds, and the mesh id that each is labelled with.
struct DataDirectory {
  std::filesystem::path path;
  Label label = {};
  MeshId store_mesh = {};
  MeshId content_mesh = {};
  KeyFile key_file = {};  ///< has no keys if the file does not exist
  bool has_store = false;
  bool has_moved_store = false;       ///< the original that --move-in leaves behind
  bool has_unfinished_store = false;  ///< the copy that --move-out is making
  bool has_replica = false;
  bool has_content = false;  ///< true as soon as a coordinator has served from this directory
  bool has_progress = false;

  /// Inspects the directory without changing it. A directory that does not exist has no parts.
  [[nodiscard]] static Result<DataDirectory> read(const std::filesystem::path& path);

  [[nodiscard]] std::filesystem::path store() const { return path / "store"; }
  [[nodiscard]] std::filesystem::path new_store() const { return path / "store.new"; }
  [[nodiscard]] std::filesystem::path content() const { return path / "content"; }
  [[nodiscard]] std::filesystem::path replica() const { return path / "replica"; }
  [[nodiscard]] std::filesystem::path keys() const { return path / "log.key"; }
  [[nodiscard]] std::filesystem::path progress() const { return path / "checkpoint"; }

  /// Returns the mesh id from the label of the directory, its content or its keys.
  [[nodiscard]] const MeshId& mesh() const;

  /// Returns true if the records are in a database. For directories from release 0.2.0, this is
  /// inferred from the files that exist.
  [[nodiscard]] bool uses_database() const;

  /// Returns true if --move-in has handed the mesh to the database, but not yet retired the store.
  [[nodiscard]] bool is_moving_in() const;

  /// Returns true if --move-out has made its copy, but not yet moved it into place.
  [[nodiscard]] bool is_moving_out() const;

  /// Returns true if anything here shows that a mesh exists, so that a new one must not be created.
  [[nodiscard]] bool belongs_to_a_mesh() const;

  /// Writes the directory's own label, if it has changed.
  [[nodiscard]] Result<> set_label(const Label& next);

  /// Labels every part with the mesh id.
  [[nodiscard]] Result<> label_all(const MeshId& id, StoreLocation place);

  /// Rereads the key file, which the operator may have replaced.
  [[nodiscard]] Result<> read_keys();

  /// Adds a key with the same name as the existing keys. The first key is named `name`, or gets a
  /// random name if `name` is empty.
  [[nodiscard]] Result<> add_key(const std::string& name, Random& random);
};

/// Reads a short file. Returns nothing if it does not exist.
[[nodiscard]] Result<std::optional<std::string>> read_short_file(const std::filesystem::path& file);

/// Appends in place, which preserves the file's owner and mode, and works if it is a mount point.
[[nodiscard]] Result<> append_line(const std::filesystem::path& path, const std::string& line);

}  // namespace vcp::daemon
